#include "node/api/request/audit_entry.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/json_get.h"
#include "lib/base/json_members.h"
#include "lib/base/logging.h"
#include "node/api/request/answer.h"
#include "node/api/request/operation.h"
#include "node/api/request/origin.h"
#include "node/api/request/request_internal.h"
#include "node/job/masks.h"
#include "state/audit/rows.h"

#define NOTE_NS UINT64_C(5000000000) /* the longest time that a client waits for a row */

/* --- documents --- */

struct audit_side audit_side_of(cJSON *json)
{
    return (struct audit_side){json, json};
}

void audit_side_deinit(struct audit_side *side)
{
    if (side->shown != side->stored)
        cJSON_Delete(side->shown);
    cJSON_Delete(side->stored);
    *side = (struct audit_side){NULL, NULL};
}

struct audit_side audit_side_masked(const struct api *api, cJSON *document)
{
    if (document != NULL && json_get(document, "config") == NULL)
        return audit_side_of(document);
    struct audit_side side = {.stored = document, .shown = cJSON_Duplicate(document, true)};
    if (side.shown == NULL || !masks_apply(api->config.registry, side.shown, PLUGIN_READER_KNOWN))
        audit_side_deinit(&side);
    return side;
}

struct audit_side audit_side_of_text(struct bytes stored, struct bytes shown)
{
    struct audit_side side = {NULL, NULL};
    struct error ignored; /* a damaged document shows no members */
    if (json_parse(stored.data, stored.size, &side.stored, &ignored) != STATUS_OK)
        return side;
    if (shown.size == 0)
        side.shown = side.stored;
    else if (json_parse(shown.data, shown.size, &side.shown, &ignored) != STATUS_OK)
        audit_side_deinit(&side);
    return side;
}

/* --- the members that differ --- */

struct side_finder {
    struct json_finder stored, shown;
};

static struct side_finder finder_of(const struct audit_side *side)
{
    struct side_finder finder;
    json_finder_init(&finder.stored, side->stored);
    json_finder_init(&finder.shown, side->shown);
    return finder;
}

static void finder_deinit(struct side_finder *finder)
{
    json_finder_deinit(&finder->stored);
    json_finder_deinit(&finder->shown);
}

static struct audit_side find_member(struct side_finder *finder, const char *name)
{
    return (struct audit_side){json_finder_get(&finder->stored, name), json_finder_get(&finder->shown, name)};
}

static bool differ(const struct audit_side *a, const struct audit_side *b)
{
    if (a->stored == NULL && b->stored == NULL) /* a member that only the shown document has */
        return !json_equal(a->shown, b->shown);
    return !json_equal(a->stored, b->stored);
}

static bool is_object(const struct audit_side *side)
{
    return cJSON_IsObject(side->stored) && cJSON_IsObject(side->shown);
}

static cJSON *find_changed(const struct audit_side *mine, const struct audit_side *other, bool is_before);

static bool is_mask(const cJSON *value)
{
    return cJSON_IsString(value) && strcmp(value->valuestring, PLUGIN_SECRET_MASK) == 0;
}

/* A value that becomes a secret may still be the same one. */
static cJSON *copy_shown(const cJSON *member, const struct audit_side *other, bool is_before)
{
    return cJSON_Duplicate(is_before && cJSON_IsString(member) && is_mask(other->shown) ? other->shown : member, true);
}

/* False: out of memory. */
static bool add_changed(cJSON *changed, const cJSON *member, struct side_finder *mine, struct side_finder *other,
                        bool is_before)
{
    struct audit_side here = find_member(mine, member->string), there = find_member(other, member->string);
    if (!differ(&here, &there))
        return true;
    cJSON *value = is_object(&here) && is_object(&there) ? find_changed(&here, &there, is_before)
                                                         : copy_shown(member, &there, is_before);
    if (value != NULL && cJSON_AddItemToObject(changed, member->string, value))
        return true;
    cJSON_Delete(value);
    return false;
}

/* The shown members of `mine` that `other` has not, or has with another value. NULL: out of memory. */
static cJSON *find_changed(const struct audit_side *mine, const struct audit_side *other, bool is_before)
{
    struct side_finder here = finder_of(mine), there = finder_of(other);
    cJSON *changed = cJSON_CreateObject();
    const cJSON *member;
    cJSON_ArrayForEach(member, mine->shown) {
        if (add_changed(changed, member, &here, &there, is_before))
            continue;
        cJSON_Delete(changed);
        changed = NULL;
        break;
    }
    finder_deinit(&here);
    finder_deinit(&there);
    return changed;
}

/* Size and hash stand for a text that is too large. */
static void append_value(struct buffer *out, struct bytes text, size_t most)
{
    char hash[AUDIT_HASH_TEXT_SIZE];
    struct error ignored;
    if (text.size <= most)
        buffer_append(out, text.data, text.size);
    else if (audit_hash(text, hash, &ignored) == STATUS_OK)
        buffer_appendf(out, "{\"bytes\":%zu,\"sha256\":\"%s\"}", text.size, hash);
    else
        out->failed = STATUS_NO_MEMORY;
}

static void append_members(struct buffer *out, const cJSON *changed)
{
    struct buffer whole, value;
    const cJSON *member;
    buffer_init(&whole, API_ANSWER_MAX);
    buffer_init(&value, API_ANSWER_MAX);
    struct json_writer w = json_writer_on(out);
    json_object_begin(&w);
    cJSON_ArrayForEach(member, changed) {
        buffer_clear(&whole);
        buffer_clear(&value);
        json_print(&whole, member);
        append_value(&value, buffer_bytes(&whole), AUDIT_VALUE_MAX);
        json_key(&w, member->string);
        if (whole.failed == STATUS_OK && value.failed == STATUS_OK)
            json_raw(&w, value.data, value.size);
        else
            out->failed = STATUS_NO_MEMORY;
    }
    json_object_end(&w);
    buffer_deinit(&whole);
    buffer_deinit(&value);
}

/* Usual texts need no allocation. */
static void reuse(struct buffer *text)
{
    if (text->capacity > SCRATCH_KEPT_MAX)
        buffer_deinit(text);
    buffer_clear(text);
    text->limit = ENTRY_SIZE_MAX;
}

/* `changed` NULL: out of memory. */
static void write_changed(struct buffer *out, const cJSON *changed)
{
    struct buffer members;
    buffer_init(&members, API_ANSWER_MAX);
    if (changed != NULL)
        append_members(&members, changed);
    else
        members.failed = STATUS_NO_MEMORY;
    append_value(out, buffer_bytes(&members), AUDIT_CHANGE_MAX);
    if (members.failed != STATUS_OK)
        out->failed = members.failed;
    buffer_deinit(&members);
}

/* Leaves `out` empty if `mine` is nothing. */
static void write_side(struct buffer *out, const struct audit_side *mine, const struct audit_side *other,
                       bool is_before)
{
    static const struct audit_side nothing = {NULL, NULL};
    reuse(out);
    if (mine == NULL)
        return;
    cJSON *changed = find_changed(mine, other != NULL ? other : &nothing, is_before);
    write_changed(out, changed);
    cJSON_Delete(changed);
}

/* No member of a short text is too large, so it needs no tree. */
static void write_new(struct buffer *out, struct bytes shown)
{
    struct error ignored; /* a lack of memory */
    cJSON *json = NULL;
    reuse(out);
    if (shown.size <= AUDIT_VALUE_MAX) {
        buffer_append(out, shown.data, shown.size);
        return;
    }
    if (json_parse(shown.data, shown.size, &json, &ignored) != STATUS_OK)
        json = NULL;
    write_changed(out, json);
    cJSON_Delete(json);
}

/* --- the entry --- */

static void write_target(struct buffer *out, const struct audit_target *target)
{
    char job[ID_TEXT_SIZE];
    reuse(out);
    struct json_writer w = json_writer_on(out);
    json_object_begin(&w);
    json_member_string(&w, "type", target->type);
    if (target->id != NULL)
        json_member_string(&w, "id", target->id);
    if (target->job != NULL) {
        id_format(JOB_ID_PREFIX, target->job, job);
        json_member_string(&w, "job_id", job);
    }
    if (target->name != NULL)
        json_member_string(&w, target->job != NULL ? "job_name" : "name", target->name);
    json_object_end(&w);
}

/* texts[1] and texts[2] are written. */
static struct audit_entry entry_of(struct api *api, const char *action, const struct audit_target *target)
{
    const char *node = cluster_node_id(api->config.cluster);
    struct buffer *texts = api->pending->audit;
    write_target(&texts[0], target);
    reuse(&texts[3]);
    buffer_append_string(&texts[3], action);
    for (int i = 0; i < AUDIT_TEXTS; i++)
        if (texts[i].failed != STATUS_OK)
            buffer_clear(&texts[i]); /* out of memory: the row says who and when, and null in place of this text */
    return (struct audit_entry){.action = buffer_bytes(&texts[3]),
                                .target = buffer_bytes(&texts[0]),
                                .before = buffer_bytes(&texts[1]),
                                .after = buffer_bytes(&texts[2]),
                                .node = {node, strlen(node)}};
}

struct audit_entry audit_describe(struct api *api, const char *action, const struct audit_target *target,
                                  const struct audit_side *before, const struct audit_side *after)
{
    write_side(&api->pending->audit[1], before, after, true);
    write_side(&api->pending->audit[2], after, before, false);
    return entry_of(api, action, target);
}

struct audit_entry audit_describe_new(struct api *api, const char *action, const struct audit_target *target,
                                      struct bytes shown)
{
    reuse(&api->pending->audit[1]);
    write_new(&api->pending->audit[2], shown);
    return entry_of(api, action, target);
}

/* --- changes without an entry of their own --- */

/* Takes the place of the operation's data while its row is being written. */
struct written_note {
    struct buffer command;
    uint64_t until_ns; /* monotonic */
    struct outcome outcome;
    operation_step done, step;
    void *data;
    void (*discard)(void *data);
};

static void discard_note(void *data)
{
    struct written_note *note = data;
    buffer_deinit(&note->command);
    if (note->discard != NULL)
        note->discard(note->data);
    free(note);
}

/* Gives the operation back. */
static void end_note(struct operation *operation)
{
    struct written_note *note = operation->data;
    const struct outcome outcome = note->outcome;
    operation_step done = note->done;
    operation->step = note->step;
    operation->data = note->data;
    operation->discard = note->discard;
    note->discard = NULL;
    discard_note(note);
    done(operation, &outcome);
}

static void propose_note(struct operation *operation);

/* After a transfer of leadership there is no leader for a moment. */
static void fail_note(struct operation *operation, enum status status, const char *reason)
{
    const struct written_note *note = operation->data;
    if (status != STATUS_OUTCOME_UNKNOWN && api_monotonic_ns(operation->api) < note->until_ns) {
        operation_retry_later(operation, propose_note);
        return;
    }
    LOG_WARN("a change of the cluster may be missing in the audit log", LOG_STRING("request_id", operation->request_id),
             LOG_STRING("reason", reason));
    end_note(operation);
}

static void on_noted(struct operation *operation, const struct outcome *outcome)
{
    if (outcome->status == STATUS_OK)
        end_note(operation);
    else
        fail_note(operation, outcome->status, outcome->message);
}

static void propose_note(struct operation *operation)
{
    struct api *api = operation->api;
    const struct written_note *note = operation->data;
    struct error err;
    const struct waiter waiter = {operation_outcome, api, operation_token(operation)};
    /* A report has no deadline, so it would wait for ever on a leader that has lost its majority. */
    enum status status =
        cluster_propose(api->config.cluster, PROPOSE_CLIENT, buffer_bytes(&note->command), waiter, &err);
    if (status != STATUS_OK && status != STATUS_NO_QUORUM)
        status = cluster_propose(api->config.cluster, PROPOSE_REPORT, buffer_bytes(&note->command), waiter, &err);
    if (status != STATUS_OK)
        fail_note(operation, status, err.message);
}

void audit_note(struct operation *operation, const struct audit_entry *row, const struct outcome *outcome,
                operation_step done)
{
    struct written_note *note = calloc(1, sizeof *note);
    if (note == NULL) {
        done(operation, outcome);
        return;
    }
    *note = (struct written_note){.until_ns = api_monotonic_ns(operation->api) + NOTE_NS,
                                  .outcome = {.status = outcome->status, .result = outcome->result, .message = ""},
                                  .done = done,
                                  .step = operation->step,
                                  .data = operation->data,
                                  .discard = operation->discard};
    operation->origin.audit = *row;
    buffer_init(&note->command, ENTRY_SIZE_MAX);
    noop_encode(&note->command);
    origin_sign(operation, &note->command);
    operation->origin.audit = (struct audit_entry){.action = {NULL, 0}};
    operation->step = on_noted;
    operation->data = note;
    operation->discard = discard_note;
    if (note->command.failed == STATUS_OK)
        propose_note(operation);
    else
        fail_note(operation, STATUS_OUTCOME_UNKNOWN, "out of memory");
}
