#include "node/api/request/job_scope.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/messages/cause.h"
#include "node/api/request/context.h"
#include "node/api/request/query.h"
#include "node/views/run_json.h"

/* In "/jobs/:job/executions/:execution" it is the second parameter. */
enum status execution_parse(const struct route_match *match, struct id *ret, struct error *err)
{
    const bool has_job = strstr(match->route->pattern, "/:job/") != NULL;
    struct bytes text = match->params[has_job];
    if (id_parse(EXECUTION_ID_PREFIX, text.data, text.size, ret))
        return STATUS_OK;
    return error_set(err, STATUS_NOT_FOUND,
                     "\"%.*s\" is not the id of a run: " EXECUTION_ID_PREFIX "... and 26 digits; "
                     "GET /api/v1%s/runs?limit=1 returns the newest run",
                     (int)(text.size < 64 ? text.size : 64), (const char *)text.data, has_job ? "/jobs/{job}" : "");
}

/* --- paths --- */

static bool is_put_of_job(const struct route *route)
{
    return route->method == METHOD_PUT && strcmp(route->pattern, "/api/v1/jobs/:job") == 0;
}

bool request_is_upsert(const struct http_request *request, const struct route_match *match)
{
    bool upserts = false;
    enum status status;
    struct error ignored; /* the handler reports it */
    if (is_put_of_job(match->route))
        (void)query_bool(request, "upsert", &upserts, &status, &ignored);
    return upserts;
}

bool request_is_plain_put(const struct http_request *request, const struct route_match *match)
{
    const bool has_condition =
        http_header_get(request, "If-Match").data != NULL || http_header_get(request, "If-None-Match").data != NULL;
    return is_put_of_job(match->route) && !has_condition;
}

enum status job_missing_for_put(struct bytes reference, struct error *err)
{
    struct id id;
    const enum status status = job_missing(reference, err);
    if (id_parse(JOB_ID_PREFIX, reference.data, reference.size, &id))
        return status;

    (void)snprintf(err->message, sizeof err->message, "there is no job \"%s\"; to create it, add ?upsert=true",
                   err->cause.name);
    return error_advise(err, "GET /api/v1/jobs lists the jobs");
}

static enum status check_run(struct state_view *view, const struct route_match *match, const struct scope *scope,
                             struct error *err)
{
    struct id execution;
    enum status status = execution_parse(match, &execution, err);
    if (status == STATUS_OK && !scope_has_run(view, &execution, scope))
        status = execution_missing(&execution, err);
    return status;
}

enum status scope_check_path(const struct api *api, struct route_match *match, char id_text[ID_TEXT_SIZE],
                             struct error *err)
{
    static const char jobs[] = "/api/v1/jobs/:job", runs[] = "/api/v1/executions/:execution";
    const struct scope *scope = &api->caller.scope;
    const char *pattern = match->route->pattern;
    struct state_view view;
    struct id job;
    const bool has_job = strncmp(pattern, jobs, sizeof jobs - 1) == 0;
    if (scope_sees_all(scope) || (!has_job && strncmp(pattern, runs, sizeof runs - 1) != 0))
        return STATUS_OK;
    enum status status = state_view_begin(cluster_state(api->config.cluster), &view, err);
    if (status != STATUS_OK)
        return status;
    bool is_there = has_job && job_lookup(&view, match->params[0], &job, err) == STATUS_OK;
    if (is_there)
        status = scope_lookup(&view, match->params[0], scope, &job, err);
    else if (!has_job)
        status = check_run(&view, match, scope, err);
    state_view_end(&view);
    if (status == STATUS_OK && is_there) {
        id_format(JOB_ID_PREFIX, &job, id_text);
        match->params[0] = (struct bytes){id_text, strlen(id_text)};
    }
    return status;
}
