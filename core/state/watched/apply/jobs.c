/* The life of a watched job: its creation, the settings that it shares, its retirement and its end. */
#include <stdio.h>

#include "state/copies/apply/copies_internal.h"
#include "state/copies/read.h"
#include "state/hosts/apply/hosts_internal.h"
#include "state/jobs/apply/jobs_internal.h"
#include "state/jobs/selection.h"
#include "state/problems/apply/problems_internal.h"
#include "state/watched/apply/watched_internal.h"

enum { COST_LOOK = 8, COST_EDIT = 4 * COST_CHANGE };

/* A stored job, as the command that would write it. */
struct kept_job {
    struct job_put put;
    struct job_row row;
};

/* NOT_FOUND. */
static enum status kept_job_load(struct apply *a, struct kept_job *job)
{
    TRY(apply_get(a, KEY(&jobs_table, &job->put.id), &job->row));
    job->put.document = job->row.document;
    return need_spec(a, job->row.serial, &job->put.spec);
}

/* Moves *at to the next job of the same user and command. NOT_FOUND. */
static enum status next_sibling(struct apply *a, int64_t watched, struct id *at)
{
    struct row_key next;
    const enum status status =
        apply_next_key(a, KEY(&watched_jobs_table, watched), KEY(&watched_jobs_table, watched, at), &next);
    if (!status)
        *at = key_id(&next, 1);
    return status;
}

enum status watched_index(struct job_of_copies *j, const struct job_spec *spec, bool adds)
{
    const struct row_key *key = KEY(&watched_jobs_table, spec->rules.watched, &spec->id);
    j->census.watched_jobs += adds ? 1 : -1;
    j->all.former = j->all.successor = (struct id){{0}};
    if (!adds)
        return apply_drop(j->a, key);
    if (!has_rule(j->a, RULE_OBSERVED_LINES))
        return apply_put_key(j->a, key);

    uint32_t guards = GUARDS_OBSERVED; /* unless it has the settings of an older job */
    struct rows siblings = apply_rows(j->a, KEY(&watched_jobs_table, spec->rules.watched));
    TRY(or_absent(rows_first(&siblings, &guards)));
    return apply_put_number(j->a, key, guards);
}

/* --- settings --- */

static bool have_same_settings(struct bytes x, struct bytes y)
{
    for (const char *const *name = watched_settings; *name != NULL; name++)
        if (!texts_equal(document_member(x, *name), document_member(y, *name)))
            return false;
    return true;
}

/* Settings that make the document too large are left out. */
static enum status put_with_settings(struct apply *a, struct job_put put, const struct job_put *source)
{
    const struct job_rules *from = &source->spec.rules;
    struct job_rules *rules = &put.spec.rules;
    struct buffer document;
    buffer_init(&document, 2 * JOB_DOCUMENT_MAX + 2);
    document_take_members(put.document, source->document, watched_settings, &document);
    if (document.size <= JOB_DOCUMENT_MAX) {
        put.document = buffer_bytes(&document);
        rules->notify = from->notify;
        rules->notify_after_failures = from->notify_after_failures;
        rules->notify_after_ms = from->notify_after_ms;
        rules->deadline = from->deadline;
        rules->max_silence_ms = from->max_silence_ms;
        rules->warn_after_ms = from->warn_after_ms;
        rules->skip_exit_codes = from->skip_exit_codes;
    }
    const enum status status = document.failed ? apply_buffer_failed(a, &document, "a job") : put_watched_job(a, &put);
    buffer_deinit(&document);
    return status;
}

static enum status give_settings(struct apply *a, const struct id *id, const struct job_put *source, int64_t *budget)
{
    struct kept_job job = {.put.id = *id};
    enum status status = kept_job_load(a, &job);
    *budget -= COST_LOOK;
    if (!status && !have_same_settings(job.put.document, source->document)) {
        *budget -= COST_EDIT;
        status = put_with_settings(a, job.put, source);
    }
    return status;
}

enum status watched_spread_edit(struct apply *a, const struct row_key *key, int64_t *budget)
{
    struct watched_edit edit;
    enum status status = apply_need(a, key, &edit);
    if (status)
        return status;
    struct kept_job source = {.put.id = edit.job};
    status = kept_job_load(a, &source);
    while (!status && *budget > 0 && !(status = next_sibling(a, (int64_t)key_number(key, 0), &edit.last)))
        status = give_settings(a, &edit.last, &source.put, budget);
    return status == STATUS_NOT_FOUND ? apply_drop(a, key) : status ? status : apply_put(a, key, &edit);
}

/* --- a new job --- */

/* Loads a job that has the present settings. NOT_FOUND. */
static enum status load_source(struct apply *a, int64_t watched, struct kept_job *ret)
{
    struct watched_edit edit;
    enum status status = apply_get_or_zeros(a, KEY(&watched_edits_table, watched), &edit);
    ret->put.id = edit.job;
    if (!status && id_is_zero(&edit.job))
        status = next_sibling(a, watched, &ret->put.id);
    return status ? status : kept_job_load(a, ret);
}

/* A changed command has no job with its settings yet, so it takes those of the line before. NOT_FOUND. */
static enum status load_former(struct apply *a, const struct line_report *item, struct kept_job *ret)
{
    struct copy_row copy;
    const enum status status = state_get_copy(&a->view, &item->former, (uint32_t)item->host, &copy, a->err);
    if (status || !copy.is_line)
        return status ? status : STATUS_NOT_FOUND;
    ret->put.id = item->former;
    return kept_job_load(a, ret);
}

/* An adopted job of the same entry has the same name. NOT_FOUND: the longer one is taken, too. */
static enum status find_name(struct apply *a, struct job_put *put, struct buffer *document)
{
    enum { DIGITS = 8 };
    char *name = put->spec.name, id[ID_TEXT_SIZE];
    bool is_taken = false;
    enum status status = apply_exists(a, KEY(&names_table, name), &is_taken);
    if (status || !is_taken)
        return status;
    const size_t size = strnlen(name, JOB_NAME_MAX - DIGITS - 1);
    const struct bytes rest = document_behind_name(put->document);
    id_format("", &put->id, id);
    (void)snprintf(name + size, JOB_NAME_TEXT_SIZE - size, "-%.*s", DIGITS, id + strlen(id) - DIGITS);
    buffer_appendf(document, "{\"name\":\"%s\"", name);
    buffer_append(document, rest.data, rest.size);
    put->document = buffer_bytes(document);
    if (document->failed)
        return apply_buffer_failed(a, document, "a job");
    status = apply_exists(a, KEY(&names_table, name), &is_taken);
    return status || (!is_taken && document->size <= JOB_DOCUMENT_MAX) ? status : STATUS_NOT_FOUND;
}

/* The line with the same user and command that the host has lost last. Zero: none. */
static enum status guess_former(struct apply *a, int64_t watched, uint32_t host, struct id *ret)
{
    enum { SIBLINGS_READ_MAX = 64 };
    struct copy_row copy;
    struct id at = {{0}};
    int64_t newest_ms = 0;
    enum status status = STATUS_OK;
    *ret = at;
    for (int i = 0; i < SIBLINGS_READ_MAX && !status && !(status = next_sibling(a, watched, &at)); i++) {
        status = state_get_copy(&a->view, &at, host, &copy, a->err);
        if (!status && !copy_is_live(&copy) && copy.since_ms > newest_ms) {
            newest_ms = copy.since_ms;
            *ret = at;
        }
        status = or_absent(status);
    }
    return or_absent(status);
}

/* A host can only name a line that it has had. */
static enum status link_former(struct apply *a, const struct line_report *item, int64_t watched)
{
    struct job_of_copies j;
    struct copy_row copy;
    struct id former = item->former;
    enum status status = id_is_zero(&former) ? guess_former(a, watched, (uint32_t)item->host, &former) : STATUS_OK;
    if (status || (status = state_get_copy(&a->view, &former, (uint32_t)item->host, &copy, a->err)) || !copy.is_line ||
        (status = copies_open(a, &former, &j)) || !j.exists)
        return or_absent(status);
    j.all.successor = item->job;
    if ((status = copies_close(&j)) || (status = copies_open(a, &item->job, &j)))
        return status;
    j.all.former = former;
    return copies_close(&j);
}

static enum status put_new(struct apply *a, const struct line_report *item, struct job_put *put,
                           struct kept_job *source)
{
    enum status status = load_source(a, put->spec.rules.watched, source);
    if (status != STATUS_NOT_FOUND)
        return status ? status : put_with_settings(a, *put, &source->put);
    status = load_former(a, item, source);
    if (status)
        return status == STATUS_NOT_FOUND ? put_watched_job(a, put) : status;
    /* `guarded` describes the command, so the new one keeps its own. */
    struct buffer settings;
    buffer_init(&settings, 2 * JOB_DOCUMENT_MAX + 2);
    document_take_members(source->put.document, put->document, (const char *const[]){"guarded", NULL}, &settings);
    source->put.document = buffer_bytes(&settings);
    status = settings.failed ? apply_buffer_failed(a, &settings, "a job") : put_with_settings(a, *put, &source->put);
    buffer_deinit(&settings);
    return status;
}

enum status watched_create(struct apply *a, const struct line_report *item)
{
    struct job_put put = {.id = item->job, .document = item->document};
    struct error ignored; /* the item is void */
    struct buffer renamed;
    if (item->spec.size == 0 || job_spec_decode(0, item->spec, &put.spec, &ignored) || !put.spec.rules.watched ||
        !put.spec.rules.is_autonomous || !job_may_be_autonomous(&put.spec) || put.spec.name[0] == '\0' ||
        put.document.size > JOB_DOCUMENT_MAX || !document_is_watched(put.document) ||
        a->state->work.jobs_count >= JOBS_MAX)
        return STATUS_NOT_FOUND;
    buffer_init(&renamed, 2 * JOB_DOCUMENT_MAX);
    struct kept_job source = {.put.id = item->job};
    enum status status = find_name(a, &put, &renamed);
    if (!status)
        status = put_new(a, item, &put, &source);
    buffer_deinit(&renamed);
    return status ? status : link_former(a, item, put.spec.rules.watched);
}

/* --- retirement --- */

enum status watched_settle(struct job_of_copies *j)
{
    const bool has_lines = j->all.live > 0, has_lost_host = j->all.live < j->stored.live;
    const bool has_lines_back = j->all.deleted_lines == 0 && j->stored.deleted_lines > 0;
    enum status status = copies_close(j);
    if (!status && has_lines_back)
        status = watched_follow_deleted_lines(j, NULL);
    if (!status && has_lines != j->spec.enabled)
        return switch_watched_job(j->a, &j->id, has_lines);
    return status || !has_lost_host ? status : problems_follow_placement(j->a, j->spec.serial);
}

/* A retired job goes when its runs are too old. The results of its last line may still be on their way. */
static enum status is_over(struct job_of_copies *j, const struct sweep *sweep, bool *ret)
{
    enum { RESULTS_ARRIVE_MS = 3600 * 1000 };
    struct job_marks marks;
    bool has_problems = false;
    *ret = false;
    if (j->spec.enabled || j->a->wall_ms - j->updated_ms < RESULTS_ARRIVE_MS)
        return STATUS_OK;
    enum status status = need_marks(j->a, j->spec.serial, &marks);
    if (status || (status = job_has_problems(j->a, j->spec.serial, &has_problems)))
        return status;
    *ret =
        marks.active == 0 && !has_problems && (marks.executions == 0 || id_time_ms(&marks.newest) < sweep->before_ms);
    return STATUS_OK;
}

enum status watched_expire(struct apply *a, const struct sweep *sweep, struct rows *rows)
{
    enum { TIDY_EVERY_MS = 24 * 3600 * 1000 };
    const struct id id = key_id(&rows->key, 1);
    struct job_of_copies j;
    bool goes = false;
    enum status status = copies_open(a, &id, &j);
    if (status || (status = is_over(&j, sweep, &goes)))
        return status;
    if (goes)
        return delete_released_job(a, &id);
    if (j.all.counts[COPY_DROPPED] == 0 || a->wall_ms - j.all.tidied_ms < TIDY_EVERY_MS)
        return STATUS_OK;
    j.all.tidied_ms = a->wall_ms;
    status = walk_job_later(a, &id);
    return status ? status : copies_close(&j);
}
