/* Pauses and resumes one job, as `chronosctl job pause` and `job resume` do.
 *
 * These steps only choose the pause. resource_build checks the rights and writes the command, as it does for the
 * requests below /pauses. A resume succeeds only if the job is enabled and no pause holds it afterwards. */
#include "node/api/resources/job_pauses.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/json_get.h"
#include "model/scope.h"
#include "node/api/jobs/jobs.h"
#include "state/scheduler/named_pauses.h"

#define auto_label __attribute__((cleanup(job_label_deinit)))

static struct resource_edit *edit_of(struct change *change)
{
    return (struct resource_edit *)change;
}

/* NULL: there are no pauses. */
static struct pause_table *table_of(const struct change *change)
{
    return scheduler_pause_table(change->api->config.scheduler);
}

/* Reads the job in the path, within the caller's scope. */
static enum status read_job(const struct change *change, struct state_view *view, struct id *ret_id,
                            struct job_row *ret, struct error *err)
{
    TRY(scope_lookup(view, change->match.params[0], &change->caller->scope, ret_id, err));
    return state_get_job(view, ret_id, ret, err);
}

/* Reads the name and tags of that job. `ret_enabled` may be NULL. */
static enum status read_label(const struct change *change, struct state_view *view, struct job_label *ret,
                              bool *ret_enabled, struct error *err)
{
    struct id id;
    struct job_row row;
    TRY(read_job(change, view, &id, &row, err));
    if (ret_enabled != NULL)
        *ret_enabled = row.enabled;
    return state_read_label(view, row.serial, ret, err);
}

/* --- pause --- */

/* Finds an active pause of only this job that has no end, and makes it the pause of the response. NOT_FOUND: the
 * caller sees no such pause. */
static enum status choose_open_pause(struct change *change, struct state_view *view, const struct job_label *job,
                                     struct error *err)
{
    struct resource_edit *edit = edit_of(change);
    for (uint32_t cursor = 0;;) {
        const struct pause *pause = named_pauses_next(table_of(change), job, change->now_ms, &cursor);
        if (pause == NULL)
            return STATUS_NOT_FOUND;
        if (pause->name_count != 1 || pause->until_ms != INT64_MAX)
            continue;

        struct resource stored;
        const enum status status = resource_find(edit->type, view, pause->id, &change->caller->scope, &stored, err);
        if (status == STATUS_NOT_FOUND)
            continue;
        TRY(status);

        (void)snprintf(edit->name, sizeof edit->name, "%.*s", ID_TEXT_SIZE, pause->id);
        edit->version = stored.row.version;
        edit->created_ms = stored.row.created_ms;
        buffer_clear(&edit->written);
        buffer_append(&edit->written, stored.row.document.data, stored.row.document.size);
        return STATUS_OK;
    }
}

/* Makes the body that of POST /pauses, and builds that request. */
static enum status create_pause(struct change *change, struct state_view *view, const char *job, struct error *err)
{
    if (change->json == NULL)
        change->json = cJSON_CreateObject();
    change->body.object = change->json;

    cJSON *jobs = cJSON_AddArrayToObject(change->json, "jobs");
    if (jobs == NULL)
        return error_no_memory(err);
    if (!cJSON_AddItemToArray(jobs, cJSON_CreateString(job)))
        return error_no_memory(err);

    return resource_build(change, view, err);
}

enum status job_pause_build(struct change *change, struct state_view *view, struct error *err)
{
    auto_label struct job_label job = {.tags = NULL};
    TRY(read_label(change, view, &job, NULL, err));

    enum status status = STATUS_NOT_FOUND;
    if (json_get_given(change->json, "from") == NULL)
        status = choose_open_pause(change, view, &job, err);
    if (status == STATUS_NOT_FOUND)
        return create_pause(change, view, job.name, err);
    TRY(status);

    /* The job would stay paused after the time that the caller names. */
    if (json_get_given(change->json, "until") != NULL || json_get_given(change->json, "duration") != NULL)
        return error_set(err, STATUS_CONFLICT,
                         "the job \"%s\" has a pause without an end; end it first: POST /api/v1/jobs/%s/resume",
                         job.name, job.name);

    change->http_status = 200;
    if (change->is_dry_run)
        return resource_answer(change, view, err);
    return change_skip(change, (uint32_t)edit_of(change)->version);
}

enum status job_pause_answer(struct change *change, struct state_view *view, struct error *err)
{
    /* The key of a request that has changed nothing stores no id. */
    if (change->is_replay && id_is_zero(&change->result.id)) {
        auto_label struct job_label job = {.tags = NULL};
        TRY(read_label(change, view, &job, NULL, err));
        TRY(choose_open_pause(change, view, &job, err));
        const char *id = edit_of(change)->name;
        if (!id_parse(PAUSE_ID_PREFIX, id, strlen(id), &change->result.id))
            return STATUS_NOT_FOUND;
    }
    return resource_answer(change, view, err);
}

/* --- resume --- */

/* Builds the command that takes the job out of one pause. NOT_FOUND: no pause is left that the caller may change. */
static enum status leave_next_pause(struct change *change, struct state_view *view, const struct job_label *job,
                                    struct error *err)
{
    struct resource_edit *edit = edit_of(change);
    for (uint32_t cursor = 0;;) {
        const struct pause *pause = named_pauses_next(table_of(change), job, change->now_ms, &cursor);
        if (pause == NULL)
            return STATUS_NOT_FOUND;

        (void)snprintf(edit->name, sizeof edit->name, "%.*s", ID_TEXT_SIZE, pause->id);
        const enum status status = resource_build(change, view, err);
        if (status == STATUS_FORBIDDEN || status == STATUS_NOT_FOUND)
            continue;
        TRY(status);

        if (change->command->size == 0) /* The pause has just ended, and the table does not know that yet. */
            return change_wait(change, err);
        change->is_partial = true;
        return STATUS_OK;
    }
}

/* Returns CONFLICT with the way to end a pause that still holds the job. */
static enum status refuse_still_paused(struct change *change, struct state_view *view, const char *job,
                                       const struct pause *pause, struct error *err)
{
    const struct scope *scope = &change->caller->scope;
    if (pause->is_named && scope_is_all(scope)) /* Another request has just taken the job out. */
        return change_wait(change, err);

    struct resource stored;
    const enum status status = resource_find(edit_of(change)->type, view, pause->id, scope, &stored, err);
    TRY(or_absent(status));
    if (pause->is_named || status == STATUS_NOT_FOUND)
        return error_set(err, STATUS_CONFLICT,
                         "the job \"%s\" stays in a pause that you cannot end; ask an administrator to resume it", job);
    return error_set(
        err, STATUS_CONFLICT,
        "the job \"%s\" stays in a pause that can hold other jobs, too; to end it: DELETE /api/v1/pauses/%s", job,
        pause->id);
}

enum status job_resume_build(struct change *change, struct state_view *view, struct error *err)
{
    auto_label struct job_label job = {.tags = NULL};
    bool is_enabled;
    TRY(read_label(change, view, &job, &is_enabled, err));

    const enum status status = leave_next_pause(change, view, &job, err);
    if (status != STATUS_NOT_FOUND)
        return status;

    struct pause_found found;
    struct pause_table *table = table_of(change);
    if (table != NULL && pause_table_find(table, &job, change->now_ms, &found))
        return refuse_still_paused(change, view, job.name, pause_table_get(table, found.id), err);
    if (!is_enabled)
        return error_set(err, STATUS_CONFLICT, "the job \"%s\" is disabled; to start it: POST /api/v1/jobs/%s/enable",
                         job.name, job.name);
    return change_skip(change, 0);
}

enum status job_resume_applied(struct change *change, struct state_view *view, struct error *err)
{
    TRY(resource_judge(change, view, err));
    return change_retry(change, err); /* for the next pause */
}

enum status job_resume_answer(struct change *change, struct state_view *view, struct error *err)
{
    struct id id;
    struct job_row row;
    TRY(read_job(change, view, &id, &row, err));
    change_set_etag(change, row.version);
    return job_write(change->api, change->caller, view, &id, &row, change->out, err);
}
