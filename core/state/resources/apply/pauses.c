/* A pause covers jobs, not names: its list follows each rename and deletion. */
#include <stdio.h>
#include <string.h>

#include "lib/base/clock.h"
#include "lib/base/json.h"
#include "state/rounds/apply/rounds_internal.h"

static bool replace_member(cJSON *object, const char *name, const char *text)
{
    cJSON *value = cJSON_CreateString(text);
    if (value != NULL && cJSON_ReplaceItemInObjectCaseSensitive(object, name, value))
        return true;
    cJSON_Delete(value);
    return false;
}

/* Stored times have one form, so they compare as texts. */
static bool end_pause(cJSON *pause, int64_t wall_ms)
{
    static const char *const times[] = {"from", "until"};
    char now[TIME_TEXT_SIZE];
    bool is_done = true;
    time_format(wall_ms, now);
    for (size_t i = 0; i < sizeof times / sizeof times[0] && is_done; i++) {
        const cJSON *time = cJSON_GetObjectItemCaseSensitive(pause, times[i]);
        if (time != NULL && (!cJSON_IsString(time) || strcmp(time->valuestring, now) > 0))
            is_done = replace_member(pause, times[i], now);
    }
    return is_done;
}

enum effect { EFFECT_NONE, EFFECT_LIST, EFFECT_END };

/* An empty list would mean all jobs, so the pause keeps the last name and ends. False: out of memory. */
static bool edit_names(cJSON *pause, const char *before, const char *name, int64_t wall_ms, enum effect *ret)
{
    cJSON *jobs = cJSON_GetObjectItemCaseSensitive(pause, "jobs");
    bool is_done = true;
    for (cJSON *job = cJSON_IsArray(jobs) ? jobs->child : NULL, *next; job != NULL && is_done; job = next) {
        next = job->next;
        if (!cJSON_IsString(job) || strcmp(job->valuestring, before) != 0)
            continue;
        *ret = name == NULL && jobs->child->next == NULL ? EFFECT_END : EFFECT_LIST;
        if (name != NULL)
            is_done = cJSON_SetValuestring(job, name) != NULL;
        else if (*ret == EFFECT_LIST)
            cJSON_Delete(cJSON_DetachItemViaPointer(jobs, job));
        else
            is_done = end_pause(pause, wall_ms);
    }
    return is_done;
}

struct renaming {
    const char *before, *name; /* `name` NULL: the job is deleted */
    bool is_published;
};

static enum status publish_name(struct apply *a, struct renaming *job)
{
    const char *name = job->name != NULL ? job->name : "";
    if (job->is_published)
        return STATUS_OK;
    job->is_published = true;
    return apply_publish(a, CHANGE_PAUSED_NAME, (struct bytes){job->before, strlen(job->before)},
                         (struct bytes){name, strlen(name)});
}

/* `row` is borrowed from the store until the first write. */
static enum status follow(struct apply *a, const struct resource_key *key, struct bytes row, struct renaming *job)
{
    const struct bytes at = {key->bytes, key->size};
    struct buffer *document = &a->state->scratch;
    struct resource_row resource;
    cJSON *pause = NULL;
    enum effect effect = EFFECT_NONE;
    char quoted[JOB_NAME_TEXT_SIZE + 2];
    (void)snprintf(quoted, sizeof quoted, "\"%s\"", job->before); /* fits */
    if (memmem(row.data, row.size, quoted, strlen(quoted)) == NULL)
        return STATUS_OK;
    if (resource_row_decode(row, &resource, a->err) ||
        json_parse(resource.document.data, resource.document.size, &pause, a->err))
        return state_wrap_row(a->err, STATE_RESOURCES, at);
    bool is_done = edit_names(pause, job->before, job->name, a->wall_ms, &effect);
    buffer_clear(document);
    json_print(document, pause);
    cJSON_Delete(pause);
    if (!is_done || document->failed)
        return error_set(a->err, STATUS_NO_MEMORY, "out of memory for a pause");
    if (effect == EFFECT_NONE)
        return STATUS_OK;
    resource.document = buffer_bytes(document);
    resource_row_encode(&resource, apply_new_row(a));
    enum status status = publish_name(a, job);
    if (!status && effect == EFFECT_END)
        status = apply_publish(a, CHANGE_RESOURCE, at, buffer_bytes(&a->state->row));
    return status ? status : apply_put_row(a, STATE_RESOURCES, at);
}

enum status pauses_follow_name(struct apply *a, const char *before, const char *name)
{
    struct resource_key at = resource_key(RESOURCE_PAUSE, "");
    struct renaming job = {before, name, false};
    struct store_cursor cursor;
    struct bytes key, row;
    enum status status = store_cursor_open(&a->txn, a->state->tables[STATE_RESOURCES], &cursor, a->err);
    if (status)
        return error_wrap(a->err, "table resources");
    for (int32_t op = CHRONOS_CURSOR_SEEK_GE; !status; op = CHRONOS_CURSOR_NEXT) {
        status = store_cursor_move(&cursor, op, (struct bytes){at.bytes, at.size}, &key, &row, a->err);
        if (status || key.size > sizeof at.bytes || *(const uint8_t *)key.data != RESOURCE_PAUSE)
            break;
        memcpy(at.bytes, key.data, key.size);
        at.size = key.size;
        status = follow(a, &at, row, &job);
    }
    store_cursor_close(&cursor);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}
