/* Deletes calls by key, and repeats or drops failed ones, CALLS_PER_REQUEST_MAX in each entry of the log. */
#include <stdio.h>

#include "lib/base/json_get.h"
#include "node/api/calls/calls_internal.h"
#include "node/api/request/route.h"
#include "node/views/dropped_work.h"
#include "node/views/retry/words.h"

/* --- failed calls --- */

struct changing {
    struct change change;
    struct called job;
    cJSON *body;
    const cJSON *key; /* of `keys`: the one whose calls come next */
    struct call_query query;
    char group[CALL_GROUP_MAX + 1];
    bool is_listed;              /* `command` has the next calls */
    bool is_complete;            /* it has the last ones */
    uint32_t listed;             /* in the command */
    int64_t changed, lost;       /* the second: listed calls whose result is unknown */
    struct buffer command, keys; /* `keys`: texts, of the calls in the command */
    struct health_reader reader;
    struct plan_words words;
};

static void deinit(struct change *change)
{
    struct changing *c = (struct changing *)change;
    cJSON_Delete(c->body);
    buffer_deinit(&c->command);
    buffer_deinit(&c->keys);
    plan_words_deinit(&c->words);
    health_reader_deinit(&c->reader);
}

static bool list_call(void *arg, const struct call *call)
{
    struct changing *c = arg;
    struct call named = *call;
    if (c->listed == CALLS_PER_REQUEST_MAX)
        return false;
    c->listed++;
    c->lost += call->losses > 0;
    texts_add(&c->keys, call->key);
    if (c->change.lists_dropped)
        dropped_call_add(&c->words.warnings, call);
    named.params.size = 0;
    calls_add(&c->command, &named);
    return true;
}

/* On the thread pool. */
static enum status list_failed(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    struct changing *c = data;
    enum status status;
    (void)out;
    c->is_listed = true;
    c->listed = 0;
    c->query.serial = c->job.serial;
    buffer_clear(&c->command);
    buffer_clear(&c->keys);
    calls_begin(&c->command, (enum calls_action)c->change.type->variant, c->job.serial);
    do {
        c->query.key = c->key != NULL ? c->key->valuestring : NULL;
        status = state_list_calls(view, &c->query, list_call, c, err);
    } while (!status && c->query.cursor_size == 0 && c->key != NULL && (c->key = c->key->next) != NULL);
    c->is_complete = c->query.cursor_size == 0;
    calls_end(&c->command);
    if (status || c->listed == 0 || c->change.type->variant != CALLS_REPEAT)
        return status;
    return or_absent(plan_words_add_calls(&c->words, view, c->job.serial, texts_of(&c->keys), err));
}

static enum status read_selection(struct change *change, const struct http_request *request, struct error *err)
{
    struct changing *c = (struct changing *)change;
    char checked[CALL_KEY_MAX + 1];
    (void)request;
    c->body = change_take_body(change);
    buffer_init(&c->command, ENTRY_SIZE_MAX);
    buffer_init(&c->keys, ENTRY_SIZE_MAX);
    plan_words_init(&c->words);
    c->words.reader = &c->reader;
    const cJSON *keys = json_get(c->body, "keys");
    const cJSON *group = json_get(c->body, "group");
    const int count = cJSON_IsArray(keys) ? cJSON_GetArraySize(keys) : 0;
    if (keys != NULL && (count == 0 || count > CALLS_PER_REQUEST_MAX))
        return error_set_field(err, STATUS_INVALID, "/keys", "must be a list of 1 to %d keys", CALLS_PER_REQUEST_MAX);
    c->key = keys != NULL ? keys->child : NULL;
    for (const cJSON *key = c->key; key != NULL; key = key->next)
        if (call_name_of_json(key, CALL_KEY_MAX, "/keys", checked, err) != STATUS_OK)
            return err->code;
    c->query = (struct call_query){.status = CALL_FAILED};
    if (group == NULL)
        return STATUS_OK;
    c->query.group = c->group;
    return call_name_of_json(group, CALL_GROUP_MAX, "/group", c->group, err);
}

static void describe_selection(struct changing *c)
{
    const cJSON *keys = json_get(c->body, "keys");
    struct buffer details;
    struct json_writer w = json_writer_on(&details);
    buffer_init(&details, ENTRY_SIZE_MAX);
    json_object_begin(&w);
    json_member_bool(&w, "all", keys == NULL && c->query.group == NULL);
    if (c->query.group != NULL)
        json_member_string(&w, "group", c->group);
    if (keys != NULL) {
        json_member_int(&w, "keys", cJSON_GetArraySize(keys));
        json_member_string(&w, "first_key", keys->child->valuestring);
    }
    if (c->is_complete) /* otherwise the number is not known yet */
        json_member_int(&w, "calls", c->listed);
    json_object_end(&w);
    calls_audit(&c->change, &c->job, buffer_bytes(&details));
    buffer_deinit(&details);
}

static enum status build_selection(struct change *change, struct state_view *view, struct error *err)
{
    struct changing *c = (struct changing *)change;
    struct job_spec spec;
    if (c->job.serial == 0 && called_find(change, view, &c->job, &spec, err) != STATUS_OK)
        return err->code;
    if (c->reader.scope == NULL &&
        !health_reader_init(&c->reader, change->api->config.registry, change->api->config.scheduler, change->now_ms,
                            &change->caller->scope))
        return error_no_memory(err);
    if (!c->is_listed || (c->listed == 0 && !c->is_complete))
        return change_scan(change, list_failed);
    if (c->command.failed)
        return error_set(err, c->command.failed, "the calls are too large for one request; send fewer at once");
    if (c->listed == 0)
        return STATUS_OK;
    buffer_append(change->command, c->command.data, c->command.size);
    change->is_partial = !c->is_complete;
    if (c->job.starts_rounds && c->changed == 0) /* a refusal of a later command would hide the earlier ones */
        change_use(change, SHARE_OPEN_RUNS, c->listed);
    if (c->changed == 0) /* one audit entry for all commands */
        describe_selection(c);
    return STATUS_OK;
}

static enum status judge_selection(struct change *change, struct state_view *view, struct error *err)
{
    struct changing *c = (struct changing *)change;
    const bool is_void = change->result.status == STATUS_STALE;
    (void)view;
    if (change->result.status != STATUS_OK && !is_void)
        return change_check_result(change, err);
    c->changed += c->listed - change->result.stale_count;
    c->is_listed = false;
    return c->is_complete ? STATUS_OK : change_defer(change, change_continue);
}

static enum status answer_count(struct change *change, struct state_view *view, struct error *err)
{
    struct changing *c = (struct changing *)change;
    (void)view;
    (void)err;
    buffer_appendf(change->out, "{\"count\":%lld}", (long long)c->changed);
    if (c->lost > 0 && change->type->variant == CALLS_REPEAT)
        warnings_add(&c->words.warnings, "may_repeat_work", "",
                     "%lld call%s had a lost attempt, which may have done the work", (long long)c->lost,
                     c->lost == 1 ? "" : "s");
    if (!warnings_empty(&c->words.warnings))
        warnings_append(&c->words.warnings, change->out);
    return STATUS_OK;
}

/* --- one key --- */

struct deleting {
    struct change change;
    struct called job;
    struct call call;
};

static bool note_running(void *arg, const struct call *call)
{
    *(struct id *)arg = call->execution;
    return false;
}

static enum status explain_absence(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    const struct deleting *deleting = data;
    struct call_query query = {.serial = deleting->job.serial, .status = CALL_RUNNING, .key = deleting->call.key};
    struct id execution = {{0}};
    char id[ID_TEXT_SIZE];
    (void)out;
    enum status status = state_list_calls(view, &query, note_running, &execution, err);
    const bool is_last_attempt = deleting->change.result.sweep_deleted > 0;
    if (status)
        return status;
    if (id_is_zero(&execution))
        return error_set(err, STATUS_NOT_FOUND,
                         is_last_attempt ? "the call has just run" : "the job has no call with this key");
    id_format(EXECUTION_ID_PREFIX, &execution, id);
    return error_set(err, STATUS_CONFLICT, "the call has started%s; to end it, cancel the run %s",
                     is_last_attempt ? ", and gets no further attempt" : "", id);
}

static enum status build_deletion(struct change *change, struct state_view *view, struct error *err)
{
    struct deleting *deleting = (struct deleting *)change;
    char details[CALL_KEY_MAX + 16];
    struct job_spec spec;
    const enum status status = called_find(change, view, &deleting->job, &spec, err);
    if (status)
        return status;
    if (!deleting->job.has_calls ||
        call_name_read(change->match.params[1], CALL_KEY_MAX, "", deleting->call.key, err) != STATUS_OK)
        return error_set(err, STATUS_NOT_FOUND, "the job has no call with this key");
    calls_begin(change->command, CALLS_DELETE, deleting->job.serial);
    calls_add(change->command, &deleting->call);
    calls_end(change->command);
    const int size = snprintf(details, sizeof details, "{\"key\":\"%s\"}", deleting->call.key);
    calls_audit(change, &deleting->job, (struct bytes){details, (size_t)size});
    if (!change->lists_dropped)
        return STATUS_OK;
    return dropped_with_key(&(struct dropping){view, &change->caller->scope, &change->warnings, err},
                            deleting->job.serial, deleting->call.key);
}

static enum status judge_deletion(struct change *change, struct state_view *view, struct error *err)
{
    (void)view;
    if (change->result.status == STATUS_STALE || change->result.sweep_deleted > 0)
        return change_scan(change, explain_absence);
    return change_check_result(change, err);
}

/* --- routes --- */

#define SELECTION                                                                                                      \
    .fields = CHANGE_NAMES("keys", "group"), .http_status = 200, .read = read_selection, .build = build_selection,     \
    .refusal = "the job was deleted", .applied = judge_selection, .answer = answer_count,                              \
    .size = sizeof(struct changing), .deinit = deinit

static const struct change_type repeats = {SELECTION, .action = "call.repeat", .variant = CALLS_REPEAT};
static const struct change_type drops = {SELECTION, .action = "call.drop", .variant = CALLS_DROP, .is_removal = true,
                                         .may_list_dropped = true};
static const struct change_type deletes = {
    .action = "call.delete",
    .http_status = 204,
    .build = build_deletion,
    .refusal = "the job was deleted",
    .applied = judge_deletion,
    .size = sizeof(struct deleting),
    .may_list_dropped = true,
};

const struct route call_change_routes[] = {
    {METHOD_DELETE, "/api/v1/jobs/:job/calls/:call", change_handle, ROLE_OPERATOR, &deletes},
    {METHOD_POST, "/api/v1/jobs/:job/calls/repeat", change_handle, ROLE_OPERATOR, &repeats},
    {METHOD_POST, "/api/v1/jobs/:job/calls/drop", change_handle, ROLE_OPERATOR, &drops},
    {.pattern = NULL},
};
