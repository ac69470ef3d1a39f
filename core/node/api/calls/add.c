/* POST /jobs/:job/calls: checks the calls of a request, and adds all of them or none. */
#include <stdio.h>

#include "lib/base/clock.h"
#include "lib/base/json_get.h"
#include "node/api/calls/calls_internal.h"
#include "node/api/request/refusals.h"
#include "node/api/request/route.h"
#include "node/api/request/share_use.h"
#include "model/effects/unused.h"
#include "state/values/params.h"

enum { LONG_AGO_MS = 10 * 60 * 1000 };                   /* more than clock skew and slow requests explain */
enum { ENTRY_RESERVE = 8192 };                           /* for the origin and the audit record */
static const int64_t latest_ms = INT64_C(7258118400000); /* 2200-01-01, which a host can still be told */

static const char *const call_fields[] = {"key", "group", "at", "delay", "params", NULL}, *const nothing[] = {NULL};

struct adding {
    struct change change;
    cJSON *body;
    struct id made_key; /* calls without a key get this one, with their number */
    struct params *declared;
    struct buffer params;
    struct warnings warnings;
    struct state_view *view; /* this and the next: during `build` */
    uint64_t serial;
    uint32_t count, past_count, new_count;
    int64_t added_bytes;
    int64_t earliest_ms; /* of the given times; a call without one counts as now */
    bool has_older;      /* the only call is for later, and a call with its key has a run */
    char first_key[CALL_KEY_MAX + 1];
};

static void deinit(struct change *change)
{
    struct adding *adding = (struct adding *)change;
    cJSON_Delete(adding->body);
    params_free(adding->declared);
    buffer_deinit(&adding->params);
    warnings_deinit(&adding->warnings);
}

/* --- one call --- */

static enum status read_time(const struct adding *adding, const cJSON *object, int64_t *ret_ms, struct error *err)
{
    const cJSON *at = json_get_given(object, "at"), *delay = json_get_given(object, "delay"),
                *given = at != NULL ? at : delay;
    int64_t ms = 0;
    if (at != NULL && delay != NULL)
        return error_set_field(err, STATUS_INVALID, "/delay", "give at or delay, not both");
    if (given == NULL)
        return STATUS_OK;
    const char *text = cJSON_IsString(given) ? given->valuestring : "";
    if (at != NULL && (time_parse(text, strlen(text), &ms, err) != STATUS_OK || ms <= 0 || ms > latest_ms))
        return error_set_field(err, STATUS_INVALID, "/at",
                               "must have the form \"2027-01-01T00:00:00Z\" (RFC 3339), after 1970 and before 2200");
    if (at == NULL &&
        (duration_parse(text, strlen(text), &ms, err) != STATUS_OK || ms > latest_ms - adding->change.now_ms))
        return error_set_field(err, STATUS_INVALID, "/delay", "must be a duration such as \"72h\"");
    *ret_ms = at == NULL ? adding->change.now_ms + ms : ms;
    return STATUS_OK;
}

static enum status read_key(const struct adding *adding, const cJSON *object, uint32_t index,
                            char ret[CALL_KEY_MAX + 1], struct error *err)
{
    const cJSON *key = json_get_given(object, "key");
    struct id made = adding->made_key;
    if (key != NULL)
        return call_name_of_json(key, CALL_KEY_MAX, "/key", ret, err);
    store_le16(made.bytes + 14, (uint16_t)index);
    id_format("", &made, ret);
    return STATUS_OK;
}

static void note_time(struct adding *adding, int64_t at_ms)
{
    adding->past_count += at_ms < adding->change.now_ms - LONG_AGO_MS;
    if (adding->count == 0 || at_ms < adding->earliest_ms)
        adding->earliest_ms = at_ms;
}

/* A call that has had a run is not replaced. */
static bool note_replaced(void *arg, const struct call *call)
{
    if (call->attempts > 0 || !id_is_zero(&call->execution))
        return true;
    *(int64_t *)arg = CALL_ROW_BYTES + (int64_t)call->params.size;
    return false;
}

/* A smaller call frees nothing for the other ones, because a request may repeat its key. */
static enum status note_growth(struct adding *adding, const struct call *call, bool has_key, struct error *err)
{
    struct call_query query = {.serial = adding->serial, .status = CALL_WAITING, .key = call->key};
    const int64_t size = CALL_ROW_BYTES + (int64_t)call->params.size;
    int64_t replaced = 0;
    enum status status = STATUS_OK;
    if (has_key && !scope_is_all(&adding->change.caller->scope))
        status = state_list_calls(adding->view, &query, note_replaced, &replaced, err);
    adding->new_count += replaced == 0;
    adding->added_bytes += size > replaced ? size - replaced : 0;
    return status;
}

static enum status add_call(struct adding *adding, const cJSON *object, struct error *err)
{
    const cJSON *group = json_get_given(object, "group");
    struct call call = {.at_ms = 0};
    enum status status = read_key(adding, object, adding->count, call.key, err);
    if (status == STATUS_OK && group != NULL)
        status = call_name_of_json(group, CALL_GROUP_MAX, "/group", call.group, err);
    if (status == STATUS_OK)
        status = read_time(adding, object, &call.at_ms, err);
    if (status == STATUS_OK)
        status = params_read(adding->declared, json_get_given(object, "params"), true, &adding->params, err);
    if (status)
        return status;
    if (adding->params.size > CALL_PARAMS_MAX)
        return error_set_field(err, STATUS_INVALID, "/params", "a call has at most %d bytes of them", CALL_PARAMS_MAX);
    params_mark_distinct(adding->declared, &adding->params);
    call.params = buffer_bytes(&adding->params);
    calls_add(adding->change.command, &call);
    note_time(adding, call.at_ms != 0 ? call.at_ms : adding->change.now_ms);
    if (adding->count++ == 0)
        memcpy(adding->first_key, call.key, sizeof call.key);
    return note_growth(adding, &call, json_get_given(object, "key") != NULL, err);
}

/* --- the request --- */

static enum status add_item(struct adding *adding, const cJSON *item, struct error *err)
{
    char prefix[32], field[sizeof prefix + ERROR_FIELD_SIZE];
    const struct fields fields = {.object = item, .prefix = prefix, .errors = adding->change.body.errors};
    (void)snprintf(prefix, sizeof prefix, "/calls/%u", adding->count); /* fits */
    if (!cJSON_IsObject(item))
        return error_set_field(err, STATUS_INVALID, prefix, "must be an object");
    fields_check_known(&fields, call_fields, nothing);
    if (fields.errors->count > 0)
        return STATUS_INVALID;
    const enum status status = add_call(adding, item, err);
    if (status == STATUS_OK)
        return STATUS_OK;
    (void)snprintf(field, sizeof field, "%s%s", prefix, err->field); /* fits */
    memcpy(err->field, field, sizeof err->field - 1);
    err->field[sizeof err->field - 1] = '\0';
    return status;
}

static enum status add_calls(struct adding *adding, struct error *err)
{
    const struct fields body = {.object = adding->body, .prefix = "", .errors = adding->change.body.errors};
    const cJSON *list = json_get_given(adding->body, "calls");
    if (list == NULL)
        return add_call(adding, adding->body, err);
    const int count = cJSON_IsArray(list) ? cJSON_GetArraySize(list) : 0;
    if (count == 0 || count > CALLS_PER_REQUEST_MAX)
        return error_set_field(err, STATUS_INVALID, "/calls", "must be a list of 1 to %d calls", CALLS_PER_REQUEST_MAX);
    fields_check_known(&body, CHANGE_NAMES("calls"), nothing);
    enum status status = STATUS_OK;
    for (const cJSON *item = list->child; status == STATUS_OK && item != NULL; item = item->next)
        status = add_item(adding, item, err);
    return status;
}

static void warn_of_past(struct adding *adding)
{
    char time[TIME_TEXT_SIZE];
    time_format(adding->earliest_ms, time);
    if (adding->past_count == 1)
        warnings_add(&adding->warnings, "time_in_past", "/at", "%s is in the past, so the call runs at once", time);
    else if (adding->past_count > 1)
        warnings_add(&adding->warnings, "time_in_past", "/at",
                     "is in the past for %u calls, back to %s; they run at once", adding->past_count, time);
}

static enum status warn_of_dependents(struct adding *adding, struct state_view *view, const struct job_spec *spec,
                                      struct error *err)
{
    struct job_marks marks;
    const enum status status = state_get_marks(view, spec->serial, &marks, err);
    if (!status && (marks.flags & MARKS_HAS_DEPENDENTS) != 0 && !spec->rules.calls_dependents)
        warnings_add(&adding->warnings, "dependents_not_started", "/calls/dependents",
                     "a call does not start the jobs that depend on this one; set it to true to run the pipeline");
    return status;
}

static bool note_older(void *arg, const struct call *call)
{
    (void)call;
    ((struct adding *)arg)->has_older = true;
    return false;
}

/* Only the start of a call ends the retries of an older one. */
static enum status find_older(struct adding *adding, struct state_view *view, uint64_t serial, struct error *err)
{
    struct call_query query = {.serial = serial, .status = CALL_RUNNING, .key = adding->first_key};
    if (adding->count != 1 || adding->earliest_ms <= adding->change.now_ms)
        return STATUS_OK;
    return state_list_calls(view, &query, note_older, adding, err);
}

static enum status read_job(struct adding *adding, struct state_view *view, struct called *ret, struct error *err)
{
    struct job_spec spec;
    struct job_row job;
    enum status status = called_find(&adding->change, view, ret, &spec, err);
    if (status)
        return status;
    const char *obstacle = calls_obstacle(&spec.rules, spec.placement == PLACEMENT_ALL);
    if (obstacle == NULL && strchr(spec.name, ':') != NULL)
        obstacle = "this name";
    if (obstacle != NULL)
        return error_set(err, STATUS_CONFLICT, "a job with %s takes no calls", obstacle);
    if (!spec.rules.hook_in_order || !principal_is_hook(adding->change.caller->name))
        unused_warn_of_calls(&config_in_force(adding->change.api->config.config)->scheduler, &spec, &adding->warnings);
    status = warn_of_dependents(adding, view, &spec, err);
    if (status || (status = state_get_job(view, &ret->id, &job, err)))
        return status;
    status = params_of_document(job.document, &adding->declared, err);
    if (status == STATUS_OK && params_use_distinct(adding->declared))
        warnings_add(&adding->warnings, "no_effect", "/params",
                     "\"distinct\" does not apply to calls; their keys tell them apart");
    return status;
}

static enum status read_calls(struct change *change, const struct http_request *request, struct error *err)
{
    struct adding *adding = (struct adding *)change;
    (void)request;
    (void)err;
    adding->body = change_take_body(change);
    buffer_init(&adding->params, ENTRY_SIZE_MAX);
    warnings_init(&adding->warnings);
    if (change->has_key) /* so that a repeated request gets the same answer */
        memcpy(adding->made_key.bytes, change->key.key, sizeof adding->made_key.bytes);
    else
        random_bytes_secure(adding->made_key.bytes, sizeof adding->made_key.bytes);
    return STATUS_OK;
}

static void forget_build(struct adding *adding)
{
    params_free(adding->declared);
    adding->declared = NULL;
    adding->count = adding->past_count = adding->new_count = 0;
    adding->added_bytes = 0;
    adding->has_older = false;
    warnings_deinit(&adding->warnings);
    warnings_init(&adding->warnings);
}

static enum status build_calls(struct change *change, struct state_view *view, struct error *err)
{
    struct adding *adding = (struct adding *)change;
    char details[CALL_KEY_MAX + 64];
    struct called job;
    forget_build(adding);
    enum status status = read_job(adding, view, &job, err);
    if (status)
        return status;
    adding->view = view;
    adding->serial = job.serial;
    calls_begin(change->command, CALLS_PUT, job.serial);
    status = add_calls(adding, err);
    if (status || (status = find_older(adding, view, job.serial, err)))
        return status;
    calls_end(change->command);
    warn_of_past(adding);
    if (change->command->failed == STATUS_TOO_LARGE || change->command->size > ENTRY_SIZE_MAX - ENTRY_RESERVE)
        return error_set(err, STATUS_TOO_LARGE, "the calls are too large for one request; send fewer at once");
    change_use(change, SHARE_CALL_BYTES, adding->added_bytes);
    if (job.starts_rounds)
        change_use(change, SHARE_OPEN_RUNS, adding->new_count);
    const int size =
        snprintf(details, sizeof details, "{\"calls\":%u,\"first_key\":\"%s\"}", adding->count, adding->first_key);
    if (!principal_is_hook(change->caller->name)) /* a flood of events would replace the entries of people */
        calls_audit(change, &job, (struct bytes){details, (size_t)size});
    return STATUS_OK;
}

static enum status judge_calls(struct change *change, struct state_view *view, struct error *err)
{
    (void)view;
    if (change->result.status == STATUS_TOO_MANY)
        return error_set(err, STATUS_TOO_MANY, "a job has at most %d calls", CALLS_PER_JOB_MAX);
    if (change->result.status == STATUS_CONFLICT)
        return error_set(err, STATUS_CONFLICT, "the job was edited, and takes no calls");
    return change_check_result(change, err);
}

/* The sender's log shows the answer, but often not its headers. */
static void note_event(struct adding *adding, struct json_writer *w)
{
    static const char reason[] =
        "this delivery id came before, so it makes no new call; if its call has failed, use chronosctl call retry";
    struct change *change = &adding->change;
    hook_events_add(change->api, change->is_replay ? HOOK_REPEATED : HOOK_ACCEPTED);
    if (!change->is_replay)
        return;
    hook_events_log(change->api, HOOK_REPEATED, change->caller->name + strlen(HOOK_PRINCIPAL), reason);
    json_member_string(w, "repeated", reason);
}

static enum status answer_keys(struct change *change, struct state_view *view, struct error *err)
{
    struct adding *adding = (struct adding *)change;
    const cJSON *list = json_get_given(adding->body, "calls");
    const cJSON *item = list != NULL ? list->child : adding->body; /* NULL: one call, without a body */
    struct json_writer w = json_writer_on(change->out);
    char key[CALL_KEY_MAX + 1];
    uint32_t index = 0;
    (void)view;
    json_object_begin(&w);
    json_key(&w, "keys");
    json_array_begin(&w);
    do {
        const enum status status = read_key(adding, item, index++, key, err);
        if (status)
            return status;
        json_string(&w, key);
    } while (item != NULL && (item = item->next) != NULL);
    json_array_end(&w);
    if (principal_is_hook(change->caller->name))
        note_event(adding, &w);
    if (!change->is_replay) {
        json_member_int(&w, "replaced", change->result.sweep_deleted);
        json_member_time(&w, "due_at", adding->earliest_ms > change->now_ms ? adding->earliest_ms : change->now_ms);
    }
    json_object_end(&w);
    if (adding->has_older && !change->is_replay && change->result.sweep_deleted == 0)
        warnings_add(&adding->warnings, "call_key_in_use", "/key",
                     "an older call with this key is still being tried, with its own values; to end its retries, "
                     "delete the key (chronosctl call delete), and add this call again");
    if (!warnings_empty(&adding->warnings))
        warnings_append(&adding->warnings, change->out);
    return STATUS_OK;
}

static const struct change_type addition = {
    .action = "call.create",
    .fields = CHANGE_NAMES("calls", "key", "group", "at", "delay", "params"),
    .http_status = 202,
    .read = read_calls,
    .build = build_calls,
    .refusal = "the job was deleted",
    .applied = judge_calls,
    .answer = answer_keys,
    .size = sizeof(struct adding),
    .deinit = deinit,
};

const struct route call_add_routes[] = {
    {METHOD_POST, "/api/v1/jobs/:job/calls", change_handle, ROLE_OPERATOR, &addition},
    {.pattern = NULL},
};
