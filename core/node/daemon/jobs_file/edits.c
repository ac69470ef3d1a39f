/* A job that leaves the file is the predecessor of the most similar new line. A run never waits for a newer run that
 * has not started, so an edit that is undone cannot make two runs wait for each other. */
#include "node/daemon/jobs_file/edits.h"

#include <stdio.h>

#include "lib/base/array.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/base/logging.h"
#include "model/document.h"
#include "model/jobs_file/content.h"
#include "node/daemon/jobs_file/line_names.h"
#include "state/jobs/selection.h"
#include "state/scheduler/scheduler.h"
#include "state/sources/jobs_file.h"
#include "state/sources/sources.h"
#include "state/tables.h"

enum {
    EDITS_MAX = 2 * JOBS_FILE_DOCUMENTS_MAX,
    IDLE_JOBS_MAX = 256, /* each is compared with all new lines, and matters only if it starts during the plan */
};

struct search {
    struct line_edits *edits;
    struct state_view *view;
    struct scheduler *waiting;
    struct map in_file; /* the documents of jobs, by name */
    cJSON *new_lines;   /* likewise, as references */
    uint32_t idle_count;
    struct error *err;
};

/* --- the state; other readers report its errors --- */

static bool find_job(struct state_view *view, const char *name, struct job_row *ret)
{
    struct id id;
    struct error ignored;
    if (state_find_job(view, name, strlen(name), &id, &ignored) != STATUS_OK)
        return false;
    return state_get_job(view, &id, ret, &ignored) == STATUS_OK;
}

static bool is_active(struct state_view *view, const char *name)
{
    struct job_row row;
    return find_job(view, name, &row) && !jobs_file_has_retired(row.document);
}

/* `newer` NULL: any run counts. */
static bool is_running(struct state_view *view, const char *name, const struct open_run *newer)
{
    struct job_row row;
    if (!find_job(view, name, &row))
        return false;

    struct error ignored;
    bool is_found = false;
    struct rows rows = rows_of(view, KEY(&open_by_job_table, row.serial), &ignored);
    while (!is_found && rows_next_key(&rows)) {
        const struct id execution = key_id(&rows.key, 1);
        struct open_run run;
        if (state_get_open(view, &execution, &run, &ignored) != STATUS_OK)
            continue;
        const bool is_older = newer == NULL || id_compare(&execution, &newer->execution) < 0;
        is_found = run.phase == PHASE_RUNNING || (run.phase == PHASE_ASSIGNED && is_older);
    }
    return rows_end(&rows, STATUS_OK) == STATUS_OK && is_found;
}

/* --- the list --- */

static bool is_in_file(const struct search *s, const char *name)
{
    return map_get(&s->in_file, name, strlen(name)) != NULL;
}

static bool may_run(const struct search *s, const char *name)
{
    return is_active(s->view, name) || is_running(s->view, name, NULL);
}

static void drop_outdated(const struct search *s)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < s->edits->count; i++) {
        const struct line_edit edit = s->edits->items[i];
        const bool may_wait = is_in_file(s, edit.job) ? !is_in_file(s, edit.predecessor) : may_run(s, edit.job);
        if (may_wait && may_run(s, edit.predecessor))
            s->edits->items[kept++] = edit;
    }
    s->edits->count = kept;
}

static enum status add(const struct search *s, const char *job, const char *predecessor)
{
    struct line_edits *edits = s->edits;
    if (edits->count == EDITS_MAX || is_in_file(s, predecessor))
        return STATUS_OK;
    for (uint32_t i = 0; i < edits->count; i++)
        if (strcmp(edits->items[i].job, job) == 0 && strcmp(edits->items[i].predecessor, predecessor) == 0)
            return STATUS_OK;

    struct line_edit edit = {.job = ""};
    (void)snprintf(edit.job, sizeof edit.job, "%s", job);
    (void)snprintf(edit.predecessor, sizeof edit.predecessor, "%s", predecessor);
    if (!ARRAY_RESERVE(&edits->items, &edits->capacity, edits->count + 1))
        return error_no_memory(s->err);
    edits->items[edits->count++] = edit;
    return STATUS_OK;
}

/* --- due times that an edit loses --- */

/* `old` is the stored job of the line. */
static enum status note_due_time(const struct search *s, const struct job_row *old, const char *line)
{
    struct job_marks marks;
    struct job_spec spec;
    if (s->waiting == NULL || !old->enabled)
        return STATUS_OK;
    TRY(state_get_marks(s->view, old->serial, &marks, s->err));
    TRY(state_get_spec(s->view, old->serial, &spec, s->err));

    struct schedule *schedule = NULL;
    struct error ignored; /* the edit may be the repair of this schedule */
    if (job_spec_compile(&spec, s->waiting, &schedule, &ignored) != STATUS_OK)
        return STATUS_OK;
    int64_t due_ms, until_ms;
    const bool has_time = schedule_next(schedule, marks.mark_ms, &due_ms);
    schedule_free(schedule);

    if (!has_time || scheduler_job_is_paused(s->waiting, old->serial, due_ms, &until_ms))
        return STATUS_OK;
    if (cJSON_AddNumberToObject(s->edits->due_times, line, (double)due_ms) == NULL)
        return error_no_memory(s->err);
    return STATUS_OK;
}

void line_edits_log_missed(const struct line_edits *edits, const struct state *state)
{
    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    struct error ignored; /* the list of the jobs has reported it */
    if (state_view_begin(state, &view, &ignored) != STATUS_OK)
        return;

    const cJSON *time;
    cJSON_ArrayForEach(time, edits->due_times) {
        struct job_row row;
        const int64_t due_ms = (int64_t)time->valuedouble;
        if (!find_job(&view, time->string, &row) || due_ms > row.updated_ms)
            continue;

        char due[TIME_TEXT_SIZE], command[sizeof "chronosctl job trigger " + JOB_NAME_MAX];
        time_format(due_ms, due);
        (void)snprintf(command, sizeof command, "chronosctl job trigger %s", time->string);
        LOG_WARN("due time missed: the line was edited while Chronos was stopped", LOG_STRING("job", time->string),
                 LOG_STRING("due", due), LOG_STRING("to_run_it", command));
    }
}

/* --- pairs --- */

/* Counts the words of `old` that `new` has too. */
static uint32_t percent_kept(const char *old, const char *new)
{
    enum { WORDS_MAX = 32 };
    uint32_t count = 0, kept = 0;
    for (const size_t new_size = strlen(new); *old != '\0' && count < WORDS_MAX; count++) {
        const size_t size = strcspn(old, " \t");
        kept += memmem(new, new_size, old, size) != NULL;
        old += size + strspn(old + size, " \t");
    }
    return count > 0 ? 100 * kept / count : 0;
}

/* An edit keeps the schedule or half of the words. NULL: the line was only removed. */
static const char *find_successor(const struct search *s, const cJSON *job)
{
    enum { HALF = 50 };
    const char *successor = NULL, *command = line_command_of(json_get(job, "config"));
    uint32_t best = 0;
    const cJSON *line;
    cJSON_ArrayForEach(line, s->new_lines) {
        const bool keeps_schedule = json_has_string(line, "schedule", json_get_text(job, "schedule"));
        const uint32_t percent = percent_kept(command, line_command_of(line)), score = 2 * percent + keeps_schedule;
        const bool is_edit = keeps_schedule || percent >= HALF;
        if (is_edit && score > best) {
            best = score;
            successor = line->string;
        }
    }
    return successor;
}

static enum status pair(struct search *s, const char *name)
{
    static const char *const keys[] = {"schedule", "config", NULL};
    if (is_in_file(s, name) || !is_active(s->view, name))
        return STATUS_OK;
    if (!is_running(s->view, name, NULL) && ++s->idle_count > IDLE_JOBS_MAX)
        return STATUS_OK;

    struct job_row row;
    auto_json cJSON *job = NULL;
    if (!find_job(s->view, name, &row))
        return STATUS_OK;
    TRY(document_parse_members(row.document, keys, &job, s->err));
    const char *successor = find_successor(s, job);
    if (successor == NULL)
        return STATUS_OK;

    TRY(note_due_time(s, &row, successor));
    if (!json_has_string(json_get(s->new_lines, successor), "concurrency", "forbid"))
        return STATUS_OK;

    /* The line may be edited twice during one run. */
    for (uint32_t i = 0, count = s->edits->count; i < count; i++)
        if (strcmp(s->edits->items[i].job, name) == 0)
            TRY(add(s, successor, s->edits->items[i].predecessor));
    return add(s, successor, name);
}

static enum status index_job(struct search *s, const struct manifest_item *item, const char *name)
{
    if (map_put(&s->in_file, name, strlen(name), item->json, NULL) != STATUS_OK)
        return error_no_memory(s->err);

    if (!jobs_item_is_line(item) || is_active(s->view, name))
        return STATUS_OK;
    if (!cJSON_AddItemReferenceToObject(s->new_lines, name, item->json))
        return error_no_memory(s->err);
    return STATUS_OK;
}

static void search_deinit(struct search *s)
{
    map_deinit(&s->in_file);
    cJSON_Delete(s->new_lines);
}

enum status line_edits_find(struct line_edits *edits, struct state_view *view, const struct manifest *manifest,
                            const cJSON *renames, struct scheduler *waiting, struct error *err)
{
    cJSON_Delete(edits->due_times);
    edits->due_times = cJSON_CreateObject();

    __attribute__((cleanup(search_deinit))) struct search s = {
        .edits = edits, .view = view, .waiting = waiting, .new_lines = cJSON_CreateObject(), .err = err};
    map_init(&s.in_file);
    for (size_t i = 0; i < manifest->count; i++)
        if (manifest->items[i].kind == KIND_JOB)
            TRY(index_job(&s, &manifest->items[i], line_names_get(renames, &manifest->items[i])));

    drop_outdated(&s);
    if (cJSON_GetArraySize(s.new_lines) == 0)
        return STATUS_OK;

    struct source_row row;
    enum status status = STATUS_OK;
    struct rows rows = rows_of(view, KEY(&sources_table, MANAGED_JOB), err);
    while (status == STATUS_OK && rows_next(&rows, &row))
        if (strcmp(row.source, JOBS_FILE_SOURCE) == 0)
            status = pair(&s, key_text(&rows.key, 1));
    return rows_end(&rows, status);
}

/* --- starts --- */

static bool edit_holds(struct line_edit *edit, const struct state *state, const struct open_run *run)
{
    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    struct error ignored; /* the start of the run reports it */
    if (state_view_begin(state, &view, &ignored) != STATUS_OK)
        return false;
    if (!is_running(&view, edit->predecessor, run))
        return false;

    if (id_compare(&edit->logged, &run->execution) != 0)
        LOG_INFO("an edited line waits for the run of its predecessor", LOG_STRING("job", edit->job),
                 LOG_STRING("predecessor", edit->predecessor));
    edit->logged = run->execution;
    return true;
}

bool line_edits_hold(struct line_edits *edits, const struct state *state, const struct open_run *run)
{
    for (uint32_t i = 0; i < edits->count; i++)
        if (strcmp(edits->items[i].job, run->job_name) == 0 && edit_holds(&edits->items[i], state, run))
            return true;
    return false;
}

void line_edits_deinit(struct line_edits *edits)
{
    free(edits->items);
    cJSON_Delete(edits->due_times);
}
