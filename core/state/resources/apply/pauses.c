/* A pause covers jobs, not names: its list follows each rename and deletion. */
#include "state/resources/apply/pauses.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "state/jobs/selection.h"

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
        const cJSON *time = json_get(pause, times[i]);
        if (time != NULL && (!cJSON_IsString(time) || strcmp(time->valuestring, now) > 0))
            is_done = replace_member(pause, times[i], now);
    }
    return is_done;
}

enum effect { EFFECT_NONE, EFFECT_LIST, EFFECT_END };

/* An empty list would mean all jobs, so the pause keeps the last name and ends. False: out of memory. */
static bool edit_names(cJSON *pause, const char *before, const char *name, int64_t wall_ms, enum effect *ret)
{
    cJSON *jobs = json_get(pause, "jobs");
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
    return apply_publish(a, CHANGE_PAUSED_NAME, KEY(&names_table, job->before), (struct bytes){name, strlen(name)});
}

/* `resource` borrows from the store until the first write. */
static enum status follow(struct apply *a, const struct row_key *key, struct resource_row resource,
                          struct renaming *job)
{
    struct buffer *document = &a->state->scratch;
    cJSON *pause = NULL;
    enum effect effect = EFFECT_NONE;
    char quoted[JOB_NAME_TEXT_SIZE + 2];
    (void)snprintf(quoted, sizeof quoted, "\"%s\"", job->before); /* fits */
    if (memmem(resource.document.data, resource.document.size, quoted, strlen(quoted)) == NULL)
        return STATUS_OK;
    if (json_parse(resource.document.data, resource.document.size, &pause, a->err))
        return key_wrap_error(key, a->err);
    bool is_done = edit_names(pause, job->before, job->name, a->wall_ms, &effect);
    buffer_clear(document);
    json_print(document, pause);
    cJSON_Delete(pause);
    if (!is_done || document->failed)
        return error_set(a->err, STATUS_NO_MEMORY, "out of memory for a pause");
    if (effect == EFFECT_NONE)
        return STATUS_OK;
    resource.document = buffer_bytes(document);
    enum status status = publish_name(a, job);
    if (status)
        return status;
    if (effect == EFFECT_END)
        return apply_put_published(a, CHANGE_RESOURCE, key, &resource);
    return apply_put(a, key, &resource);
}

enum status pauses_follow_name(struct apply *a, const char *before, const char *name)
{
    struct rows rows = apply_rows(a, KEY(&resources_table, RESOURCE_PAUSE));
    struct renaming job = {before, name, false};
    struct resource_row pause;
    enum status status = STATUS_OK;
    while (!status && rows_next(&rows, &pause))
        status = follow(a, &rows.key, pause, &job);
    return rows_end(&rows, status);
}

/* --- taking a job out --- */

bool pause_is_taken_out(const struct apply *a, struct bytes document)
{
    return has_rule(a, RULE_PAUSE_SPLITS) && document_member(document, "taken_from").size > 0;
}

enum status pause_take_out(struct apply *a, struct bytes document)
{
    auto_json cJSON *own = NULL;
    TRY(json_parse(document.data, document.size, &own, a->err));
    const char *from = json_get_text(own, "taken_from");
    const char *job = cJSON_GetStringValue(cJSON_GetArrayItem(json_get(own, "jobs"), 0));
    if (job == NULL || strlen(from) >= ID_TEXT_SIZE)
        return apply_malformed(a);

    const struct row_key *key = KEY(&resources_table, RESOURCE_PAUSE, from);
    struct resource_row row;
    const enum status status = apply_get(a, key, &row);
    if (status == STATUS_NOT_FOUND)
        return apply_refuse(a, STATUS_CONFLICT);
    TRY(status);

    auto_json cJSON *shared = NULL;
    enum effect effect = EFFECT_NONE;
    TRY(json_parse(row.document.data, row.document.size, &shared, a->err));
    if (!edit_names(shared, job, NULL, a->wall_ms, &effect))
        return error_no_memory(a->err);
    if (effect != EFFECT_LIST)
        return apply_refuse(a, STATUS_CONFLICT);

    auto_buffer struct buffer text = {.limit = ENTRY_SIZE_MAX};
    json_print(&text, shared);
    if (text.failed)
        return error_no_memory(a->err);
    row.document = buffer_bytes(&text);
    row.version++;
    row.updated_ms = a->wall_ms;
    return apply_put_published(a, CHANGE_RESOURCE, key, &row);
}
