/* The record of one run. output_get.c reads output, list.c has the lists. */

#include <stdlib.h>
#include <string.h>

#include "node/api/request/answer.h"
#include "node/api/request/job_scope.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "node/api/runs/approvals.h"
#include "node/api/runs/newest.h"
#include "node/api/runs/runs.h"
#include "node/api/runs/wait.h"
#include "node/views/deadlines.h"
#include "node/views/last_error.h"
#include "node/views/lock_users.h"
#include "node/views/private_params.h"
#include "node/views/result_description.h"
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
    result_description_add(out, 0);
    attempt_descriptions_add(out, 0);
    warning_lines_add(out);
    return status;
}

struct wanted_run {
    struct id id;
    bool has_overview;
};

static enum status write_run(const struct api *api, const struct caller *caller, struct state_view *view,
                             const struct wanted_run *run, struct buffer *out, struct error *err)
{
    struct deadline_reader deadlines;
    enum status status = execution_write(view, &run->id, out, err);
    private_params_hide_in_run(view, &caller->scope, out, 0);
    if (status == STATUS_OK)
        status = approval_append_config(view, &run->id, api->config.registry, caller, out, err);
    if (status == STATUS_OK)
        status = lock_wait_append(view, &run->id, &caller->scope, out, err);
    if (status == STATUS_OK)
        status = run_in_front_append(view, &run->id, out, err);
    if (status != STATUS_OK)
        return status;
    deadline_reader_init(&deadlines, view, &caller->scope, cluster_wall_ms(api->config.cluster), err);
    status = deadline_append_to_run(&deadlines, &run->id, out);
    return status == STATUS_OK && run->has_overview ? add_overview(view, &run->id, out, err) : status;
}

/* Sends nothing after an error. */
static enum status send_run(struct api *api, const struct caller *caller, struct http_token token,
                            const struct wanted_run *run, struct error *err)
{
    struct state_view view;
    struct buffer body;
    enum status status = state_view_begin(cluster_state(api->config.cluster), &view, err);
    if (status)
        return status;
    buffer_init(&body, API_ANSWER_MAX);
    status = write_run(api, caller, &view, run, &body, err);
    state_view_end(&view);
    if (status == STATUS_OK)
        answer_json(api, token, 200, &body, NULL);
    else
        buffer_deinit(&body);
    return status;
}

static void on_waited(struct operation *operation)
{
    struct error err;
    if (send_run(operation->api, &operation->caller, operation->token, operation->data, &err) == STATUS_OK)
        operation_end(operation);
    else
        operation_refuse(operation, &err);
}

/* OK: the request gets an answer. */
static enum status begin_waiting(struct api *api, const struct http_request *request, const struct wanted_run *run,
                                 const struct api_wait *wait, struct error *err)
{
    struct wanted_run *kept = malloc(sizeof *kept);
    if (kept == NULL)
        return error_no_memory(err);
    *kept = *run;
    struct operation *operation = operation_begin(api, request, NULL, kept, free);
    if (operation != NULL && run_wait_start(operation, wait, &run->id, on_waited, err) != STATUS_OK)
        operation_refuse(operation, err);
    return STATUS_OK;
}

enum status execution_read_path(const struct api *api, const struct route_match *match, struct id *ret,
                                struct error *err)
{
    static const char latest[] = "latest";
    const struct bytes job = execution_job(match), run = match->params[job.size > 0];
    const bool is_latest = run.size == strlen(latest) && memcmp(run.data, latest, run.size) == 0;
    if (is_latest && job.size > 0)
        return newest_run_find_any(api, job, ret, err);

    struct state_view view;
    enum status status = execution_parse(match, ret, err);
    if (status == STATUS_OK)
        status = state_view_begin(cluster_state(api->config.cluster), &view, err);
    if (status)
        return status;
    status = execution_check_owner(&view, execution_job(match), ret, err);
    state_view_end(&view);
    return status;
}

static void handle_execution_get(void *arg, const struct http_request *request, const struct route_match *match)
{
    static const char *const known[] = {"consistent", "overview", "wait", NULL};
    struct api *api = arg;
    struct wanted_run run = {.has_overview = false};
    struct api_wait wait = {.ms = 0};
    struct error err;
    enum status status = query_check(request, known, &err);
    if (status == STATUS_OK)
        (void)query_bool(request, "overview", &run.has_overview, &status, &err);
    if (status == STATUS_OK)
        status = run_wait_read(api, request, &wait, &err);
    if (status == STATUS_OK)
        status = execution_read_path(api, match, &run.id, &err);
    if (status == STATUS_OK)
        status = wait.ms > 0 ? begin_waiting(api, request, &run, &wait, &err)
                             : send_run(api, &api->caller, request->token, &run, &err);
    if (status)
        answer_error(api, request->token, request->request_id, &err);
}

const struct route run_routes[] = {
    {METHOD_GET, "/api/v1/jobs/:job/executions/:execution", handle_execution_get, ROLE_VIEWER, NULL},
    {METHOD_GET, "/api/v1/executions/:execution", handle_execution_get, ROLE_VIEWER, NULL},
    {.pattern = NULL},
};
