/* The record of one run. output_get.c reads output, list.c has the lists. */

#include <stdio.h>
#include <string.h>

#include "node/api/request/answer.h"
#include "node/api/request/job_scope.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "node/api/runs/approvals.h"
#include "node/api/runs/runs.h"
#include "node/views/deadlines.h"
#include "node/views/lock_users.h"
#include "node/views/private_params.h"
#include "node/views/run_in_front.h"
#include "node/views/run_history.h"
#include "node/views/run_json.h"

/* --- one --- */

struct bytes execution_job(const struct route_match *match)
{
    return match->param_count < 2 ? (struct bytes){NULL, 0} : match->params[0];
}

enum status execution_check_owner(struct state_view *view, struct bytes reference, const struct id *execution,
                                  struct error *err)
{
    static struct open_run open;
    struct execution_row ended;
    struct job_row job;
    struct id id;
    uint64_t serial = 0;
    if (reference.size == 0)
        return STATUS_OK;
    enum status status = job_lookup(view, reference, &id, err);
    if (status == STATUS_OK)
        status = state_get_job(view, &id, &job, err);
    if (status != STATUS_OK)
        return status;
    uint64_t owner = job.serial;
    status = state_get_open(view, execution, &open, err);
    if (status == STATUS_OK)
        serial = open.serial;
    else if (status == STATUS_NOT_FOUND) {
        status = state_get_execution(view, execution, &ended, err);
        serial = status == STATUS_OK ? ended.serial : 0;
    }
    if (status != STATUS_OK && status != STATUS_NOT_FOUND)
        return status;
    return serial == owner ? STATUS_OK
                           : error_set(err, STATUS_NOT_FOUND, "no such run of this job; retention may have deleted it");
}

static enum status add_overview(struct state_view *view, const struct id *execution, struct buffer *out,
                                struct error *err)
{
    static struct open_run open;
    struct execution_row ended;
    uint64_t serial = 0;
    int64_t due_ms = 0;
    enum status status = state_get_open(view, execution, &open, err);
    bool has_overrides = false;
    if (status == STATUS_OK) {
        serial = open.serial;
        due_ms = open.scheduled_ms;
        has_overrides = open.overrides.size > 0;
    } else if (status == STATUS_NOT_FOUND &&
               (status = state_get_execution(view, execution, &ended, err)) == STATUS_OK) {
        serial = ended.serial;
        due_ms = ended.scheduled_ms;
        has_overrides = ended.overrides.size > 0;
    }
    if (status != STATUS_OK || out->size == 0)
        return status;
    out->size--; /* the closing brace */
    if (has_overrides)
        buffer_append_string(out, ",\"has_overrides\":true");
    status = typical_append(view, serial, due_ms, out, err);
    buffer_append_char(out, '}');
    return status;
}

static enum status add_deadline(const struct api *api, struct state_view *view, const struct id *execution,
                                struct buffer *out, struct error *err)
{
    struct deadline_reader reader;
    deadline_reader_init(&reader, view, &api->caller.scope, cluster_wall_ms(api->config.cluster), err);
    return deadline_append_to_run(&reader, execution, out);
}

static void handle_execution_get(void *arg, const struct http_request *request, const struct route_match *match)
{
    static const char *const known[] = {"consistent", "overview", NULL};
    struct api *api = arg;
    struct id execution;
    struct state_view view;
    struct buffer body;
    struct error err;
    bool has_overview = false;
    buffer_init(&body, API_ANSWER_MAX);
    enum status status = query_check(request, known, &err);
    if (status == STATUS_OK)
        (void)query_bool(request, "overview", &has_overview, &status, &err);
    if (status == STATUS_OK)
        status = execution_parse(match, &execution, &err);
    if (status == STATUS_OK)
        status = state_view_begin(cluster_state(api->config.cluster), &view, &err);
    if (status == STATUS_OK) {
        status = execution_check_owner(&view, execution_job(match), &execution, &err);
        if (status == STATUS_OK)
            status = execution_write(&view, &execution, &body, &err);
        private_params_hide_in_run(&view, &api->caller.scope, &body, 0);
        if (status == STATUS_OK)
            status = approval_append_config(&view, &execution, api->config.registry, &api->caller, &body, &err);
        if (status == STATUS_OK)
            status = lock_wait_append(&view, &execution, &api->caller.scope, &body, &err);
        if (status == STATUS_OK)
            status = run_in_front_append(&view, &execution, &body, &err);
        if (status == STATUS_OK)
            status = add_deadline(api, &view, &execution, &body, &err);
        if (status == STATUS_OK && has_overview)
            status = add_overview(&view, &execution, &body, &err);
        state_view_end(&view);
    }
    if (status == STATUS_OK) {
        answer_json(api, request->token, 200, &body, NULL);
        return;
    }
    buffer_deinit(&body);
    answer_error(api, request->token, request->request_id, &err);
}

const struct route run_routes[] = {
    {METHOD_GET, "/api/v1/jobs/:job/executions/:execution", handle_execution_get, ROLE_VIEWER, NULL},
    {METHOD_GET, "/api/v1/executions/:execution", handle_execution_get, ROLE_VIEWER, NULL},
    {.pattern = NULL},
};
