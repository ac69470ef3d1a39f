/* GET /approvals. */
#include "node/api/runs/approvals.h"

#include <stdlib.h>
#include <string.h>

#include "exec/attempt/params.h"
#include "lib/base/json_get.h"
#include "lib/secrets/variable.h"
#include "node/api/request/answer.h"
#include "node/api/request/list_filters.h"
#include "node/api/request/pagination.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "node/api/request/scan.h"
#include "node/job/masks.h"
#include "node/job/version.h"
#include "model/references.h"
#include "node/views/approval_decision.h"
#include "node/views/private_params.h"
#include "node/views/run_json.h"
#include "state/jobs/selection.h"
#include "state/rounds/resume.h"
#include "state/runs/approval.h"
#include "state/runs/ended.h"
#include "state/runs/inputs.h"
#include "state/rounds/values.h"

enum { CURSOR_KIND = 'V' };

enum status approval_check_caller(const struct run_approval *approval, const struct caller *caller, bool approves,
                                  struct error *err)
{
    if (caller->role < approval->role && approval->role < ROLE_COUNT)
        return error_set(err, STATUS_FORBIDDEN, "the approval of this run needs the role %s; you have the role %s",
                         role_name((enum role)approval->role), role_name(caller->role));
    if (!approves || !approval_bars(approval, caller->name))
        return STATUS_OK;
    return error_set(err, STATUS_FORBIDDEN, "the job has approval.others_only, %s",
                     caller->name[0] == '\0' ? "which needs authentication"
                                             : "and you started this round or gave it a value; ask another person");
}

/* --- what will run --- */

struct run_version {
    uint64_t serial;
    uint32_t version;
    cJSON *overrides; /* NULL: none */
};

/* NOT_FOUND: the run has no approval. */
static enum status read_run_version(struct state_view *view, const struct id *execution, struct run_version *ret,
                                    struct error *err)
{
    struct open_run open;
    struct execution_row ended;
    struct bytes overrides;
    enum status status = state_get_open(view, execution, &open, err);
    if (status == STATUS_OK && open.extras.approval.state != APPROVAL_NONE) {
        *ret = (struct run_version){open.serial, open.job_version, NULL};
        overrides = open.overrides;
    } else if (status == STATUS_NOT_FOUND &&
               (status = state_get_execution(view, execution, &ended, err)) == STATUS_OK &&
               document_member(ended.json, "approval").size > 0) {
        *ret = (struct run_version){ended.serial, ended_job_version(&ended), NULL};
        overrides = ended.overrides;
    } else {
        return status ? status : STATUS_NOT_FOUND;
    }
    return overrides.size > 0 ? json_parse(overrides.data, overrides.size, &ret->overrides, err) : STATUS_OK;
}

static bool lay_over(cJSON *document, const cJSON *overrides)
{
    cJSON *merged = config_merge(json_get(document, "config"), overrides);
    cJSON_DeleteItemFromObjectCaseSensitive(document, "config");
    if (merged != NULL && cJSON_AddItemToObject(document, "config", merged))
        return true;
    cJSON_Delete(merged);
    return false;
}

/* A record of an older release has the plain document of a variable that is secret by its name. */
static bool is_secret_variable(const struct input *input)
{
    struct variable variable;
    struct error ignored; /* a record without the document shows no value */
    const struct bytes document = {input->value, strlen(input->value)};
    return input_is_secret(input) ||
           (variable_look(input->name, document, &variable, &ignored) == STATUS_OK && variable_is_masked(&variable));
}

/* Appends "variables" for an open run: the values that its record binds. */
static enum status append_variables(struct state_view *view, const struct id *execution, const struct caller *caller,
                                    struct buffer *out, struct error *err)
{
    struct open_run run;
    const enum status status = state_get_open(view, execution, &run, err);
    uint32_t count = 0;
    for (struct input input = {.value = NULL}; !status && inputs_next(run.extras.approval.inputs, &input);) {
        if (input.kind != INPUT_VARIABLE)
            continue;
        const bool is_masked = is_secret_variable(&input) || job_reader(caller) == PLUGIN_READER_ANYBODY;
        if (!is_masked && input.value[0] == '\0')
            continue;
        const struct bytes value = is_masked
                                       ? (struct bytes){"\"" PLUGIN_SECRET_MASK "\"", sizeof PLUGIN_SECRET_MASK + 1}
                                       : document_member((struct bytes){input.value, strlen(input.value)}, "value");
        buffer_appendf(out, "%s\"%s\":", count++ > 0 ? "," : ",\"variables\":{", input.name); /* it needs no escapes */
        buffer_append(out, value.data, value.size);
    }
    buffer_append_string(out, count > 0 ? "}" : "");
    return or_absent(status);
}

/* Appends "changed_options". `kept`: the config of the run's version. */
static enum status append_changed(struct state_view *view, const struct run_version *run, const cJSON *kept,
                                  struct buffer *out, struct error *err)
{
    struct job_spec spec;
    struct job_row job;
    enum status status = state_get_spec(view, run->serial, &spec, err);
    if (status || spec.version == run->version || (status = state_get_job(view, &spec.id, &job, err)))
        return or_absent(status);
    cJSON *present = document_member_parse(job.document, "config");
    const cJSON *option;
    buffer_append_string(out, ",\"changed_options\":");
    struct json_writer w = json_writer_on(out);
    json_array_begin(&w);
    cJSON_ArrayForEach(option, kept)
        if (!cJSON_Compare(option, json_get(present, option->string), true))
            json_string(&w, option->string);
    cJSON_ArrayForEach(option, present)
        if (json_get(kept, option->string) == NULL)
            json_string(&w, option->string);
    json_array_end(&w);
    cJSON_Delete(present);
    return STATUS_OK;
}

enum status approval_append_config(struct state_view *view, const struct id *execution,
                                   const struct plugin_registry *registry, const struct caller *caller,
                                   struct buffer *out, struct error *err)
{
    struct run_version run = {.overrides = NULL};
    cJSON *document = NULL;
    enum status status = read_run_version(view, execution, &run, err);
    if (status == STATUS_OK)
        status = job_version_read(view, run.serial, run.version, &document, err);
    if (status == STATUS_OK && out->failed == STATUS_OK) {
        out->size--; /* the closing brace */
        if ((status = append_changed(view, &run, json_get(document, "config"), out, err)) == STATUS_OK)
            status = append_variables(view, execution, caller, out, err);
        buffer_append_char(out, '}');
    }
    if (status == STATUS_OK && ((run.overrides != NULL && !lay_over(document, run.overrides)) ||
                                !masks_apply(registry, document, job_reader(caller))))
        status = error_no_memory(err);
    if (status == STATUS_OK && out->failed == STATUS_OK && json_get(document, "config") != NULL) {
        const size_t begin = --out->size; /* the closing brace */
        buffer_append_string(out, ",\"config\":");
        json_print(out, json_get(document, "config"));
        buffer_append_char(out, '}');
        references_show_names(view, out, begin);
    }
    cJSON_Delete(run.overrides);
    cJSON_Delete(document);
    return or_absent(status); /* retention may have deleted the version of an ended run */
}

/* --- the walk --- */

struct approval_walk {
    const struct scope *scope;
    const struct query_tags *tags; /* NULL: any */
    uint64_t job;                  /* 0: any */
    struct id at;                  /* the run that was read last */
    uint32_t read;
    struct open_run run;
};

/* NOT_FOUND: there is no further one. TOO_MANY: the walk has read its limit. Neither sets `err`. */
static enum status walk_next(struct state_view *view, struct approval_walk *walk, struct error *err)
{
    while (walk->read++ < SCAN_ROWS_MAX) {
        uint64_t serial;
        enum status status = state_next_approval(view, &walk->at, &walk->at, &serial, err);
        if (status != STATUS_OK)
            return status;
        if ((walk->job != 0 && serial != walk->job) || !scope_has_job(view, serial, walk->scope) ||
            (walk->tags != NULL && !query_tags_select(walk->tags, view, serial)))
            continue;
        if ((status = approval_read_decision(view, &walk->at, &walk->run, err)) != STATUS_NOT_FOUND)
            return status;
    }
    return STATUS_TOO_MANY;
}

/* --- GET /approvals --- */

struct listing {
    const struct plugin_registry *registry;
    struct caller caller;
    struct page page;
    struct query_tags tags;
    char job[JOB_NAME_TEXT_SIZE];
};

static enum status write_item(struct state_view *view, const struct open_run *run, const struct listing *listing,
                              struct buffer *out, struct error *err)
{
    const struct caller *caller = &listing->caller;
    const bool can_refuse = approval_check_caller(&run->extras.approval, caller, false, err) == STATUS_OK,
               can_approve = approval_check_caller(&run->extras.approval, caller, true, err) == STATUS_OK;
    const bool has_own_config = run->overrides.size > 0;
    const size_t begin = out->size;
    bool has_changed = false;
    enum status status = state_job_has_changed(view, run->serial, run->job_version, &has_changed, err);
    if (status == STATUS_OK)
        status = execution_write(view, &run->execution, out, err);
    private_params_hide_in_run(view, &caller->scope, out, begin);
    if (status == STATUS_OK)
        status = approval_append_config(view, &run->execution, listing->registry, caller, out, err);
    if (status != STATUS_OK || out->failed != STATUS_OK)
        return status;
    out->size--; /* the closing brace */
    buffer_appendf(out, ",\"can_approve\":%s,\"can_refuse\":%s,\"has_own_config\":%s,\"has_old_version\":%s}",
                   can_approve ? "true" : "false", can_refuse ? "true" : "false", has_own_config ? "true" : "false",
                   has_changed ? "true" : "false");
    return STATUS_OK;
}

static enum status find_job(struct state_view *view, const struct listing *listing, uint64_t *ret, struct error *err)
{
    struct job_row row;
    struct id id;
    enum status status =
        scope_lookup(view, (struct bytes){listing->job, strlen(listing->job)}, &listing->caller.scope, &id, err);
    if (status == STATUS_OK && (status = state_get_job(view, &id, &row, err)) == STATUS_OK)
        *ret = row.serial;
    return status;
}

static enum status read_list(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    const struct listing *listing = data;
    struct approval_walk walk = {.scope = &listing->caller.scope, .tags = &listing->tags};
    char cursor[CURSOR_TEXT_SIZE];
    enum status status = listing->job[0] != '\0' ? find_job(view, listing, &walk.job, err) : STATUS_OK;
    if (status != STATUS_OK)
        return status;
    if (listing->page.cursor_size == sizeof walk.at)
        memcpy(&walk.at, listing->page.cursor, sizeof walk.at);
    struct id last = walk.at;
    buffer_append_string(out, "{\"approvals\":[");
    for (uint32_t count = 0; status == STATUS_OK && (status = walk_next(view, &walk, err)) == STATUS_OK; count++) {
        if (count == listing->page.limit || out->size > API_PAGE_BYTES)
            break;
        buffer_append_string(out, count > 0 ? "," : "");
        status = write_item(view, &walk.run, listing, out, err);
        last = walk.at;
    }
    if (pagination_next(
            CURSOR_KIND,
            (struct bytes){status == STATUS_OK ? &last : &walk.at, status == STATUS_NOT_FOUND ? 0 : sizeof last},
            cursor))
        buffer_appendf(out, "],\"next_cursor\":\"%s\"}", cursor);
    else
        buffer_append_string(out, "],\"next_cursor\":null}");
    return status == STATUS_NOT_FOUND || status == STATUS_TOO_MANY ? STATUS_OK : status;
}

static void handle_approvals(void *arg, const struct http_request *request, const struct route_match *match)
{
    static const char *const known[] = {"job", "tag.", "limit", "cursor", "consistent", NULL};
    struct api *api = arg;
    struct listing *listing = calloc(1, sizeof *listing);
    struct error err;
    (void)match;
    enum status status = listing != NULL ? query_check(request, known, &err) : error_no_memory(&err);
    if (listing != NULL && status == STATUS_OK &&
        pagination_parse(request, CURSOR_KIND, &listing->page, &err) == STATUS_OK &&
        query_tags_read(request, &listing->tags, &err) == STATUS_OK &&
        query_text(request, "job", listing->job, sizeof listing->job, &err) == STATUS_OK) {
        listing->caller = api->caller;
        listing->registry = api->config.registry;
        scan_start(api, request, read_list, listing, free);
        return;
    }
    free(listing);
    answer_error(api, request->token, request->request_id, &err);
}

const struct route approval_routes[] = {
    {METHOD_GET, "/api/v1/approvals", handle_approvals, ROLE_VIEWER, NULL},
    {.pattern = NULL},
};
