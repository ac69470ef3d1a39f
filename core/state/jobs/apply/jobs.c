/* JOB_PUT, JOB_DELETE, JOB_ENABLE. Each first checks everything, so that a refused command changes nothing. Then it
 * decides the due times of the old version (`due`), so that an edit loses none. */
#include <stdio.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/text/phrases.h"
#include "state/calls/apply_internal.h"
#include "state/consent/consent.h"
#include "state/copies/apply/copies.h"
#include "state/homes/apply/homes_internal.h"
#include "state/homes/staying.h"
#include "state/hosts/apply/hosts_internal.h"
#include "state/jobs/apply/jobs_internal.h"
#include "state/jobs/selection.h"
#include "state/ping/apply/ping_internal.h"
#include "state/problems/identity.h"
#include "state/resources/apply/pauses.h"
#include "state/rows/members.h"
#include "state/runs/apply/runs_internal.h"
#include "state/runs/recall.h"
#include "state/sources/sources.h"
#include "state/trials/trials.h"
#include "state/watched/watched.h"

/* --- the current job --- */

static enum status get_job_row(struct apply *a, const struct id *id, struct job_row *ret)
{
    return apply_get(a, KEY(&jobs_table, id), ret);
}

/* NOT_FOUND: no such job. */
static enum status load_job(struct apply *a, const struct id *id, struct job *ret)
{
    enum status status = get_job_row(a, id, &ret->row);
    if (status)
        return status;
    status = need_spec(a, ret->row.serial, &ret->spec);
    return status ? status : need_marks(a, ret->row.serial, &ret->marks);
}

static enum status put_job_row(struct apply *a, const struct id *id, const struct job_row *row)
{
    return apply_put(a, KEY(&jobs_table, id), row);
}

/* --- names --- */

static bool is_notifier(const char *name)
{
    return strncmp(name, NOTIFIER_PREFIX, sizeof NOTIFIER_PREFIX - 1) == 0;
}

static enum status delete_name(struct apply *a, const char *name)
{
    a->state->work.notifier_count -= is_notifier(name);
    return apply_delete(a, KEY(&names_table, name));
}

static enum status put_name(struct apply *a, const char *name, const struct id *id)
{
    a->state->work.notifier_count += is_notifier(name);
    return apply_insert(a, KEY(&names_table, name), id);
}

static enum status name_is_taken(struct apply *a, const char *name, bool *ret)
{
    return apply_exists(a, KEY(&names_table, name), ret);
}

/* --- versions --- */

/* `versions` has the old row of `jobs`. */
static enum status keep_version(struct apply *a, const struct job *job)
{
    struct job_row old;
    enum status status = apply_need(a, KEY(&jobs_table, &job->spec.id), &old);
    if (status)
        return status;
    return apply_insert(a, KEY(&versions_table, job->row.serial, job->row.version), &old);
}

static bool version_in_use(const struct state *state, uint32_t open_count, uint32_t version)
{
    for (uint32_t i = 0; i < open_count; i++)
        if (state->open_runs[i].job_version == version)
            return true;
    return false;
}

/* Walks the job's versions, oldest first, and deletes those without an open run until `excess` are deleted;
 * *ret_count: number of versions seen. */
static enum status walk_versions(struct apply *a, uint64_t serial, uint32_t open_count, uint32_t excess,
                                 uint32_t *ret_count)
{
    struct rows rows = apply_rows(a, KEY(&versions_table, serial));
    enum status status = STATUS_OK;
    for (*ret_count = 0; !status && rows_next_key(&rows); ++*ret_count) {
        if (excess == 0 || version_in_use(a->state, open_count, (uint32_t)key_number(&rows.key, 1)))
            continue;
        excess--;
        status = apply_delete(a, &rows.key);
    }
    return rows_end(&rows, status);
}

static enum status prune_versions(struct apply *a, uint64_t serial, uint32_t newest_version)
{
    uint32_t open_count = 0, count = 0;
    if (newest_version <= JOB_VERSIONS_KEPT + 1)
        return STATUS_OK;
    enum status status = walk_versions(a, serial, 0, 0, &count);
    if (status || count <= JOB_VERSIONS_KEPT)
        return status;
    status = list_open_runs(a, serial, &open_count);
    return status ? status : walk_versions(a, serial, open_count, count - JOB_VERSIONS_KEPT, &count);
}

/* --- due times that were due under the old version --- */

static bool due_fits(const struct decision *due, const struct job *job)
{
    return !due || decision_fits(due, &job->spec, &job->marks);
}

/* An edit can also bring the due times that a disabled job has missed (scheduler_stopped_times). */
static bool due_fits_edit(const struct apply *a, const struct decision *due, const struct job *job)
{
    if (due == NULL)
        return true;

    struct job_spec spec = job->spec;
    spec.enabled |= due->due_time_count == 0 && has_rule(a, RULE_DROPPED_WORK);
    return decision_fits(due, &spec, &job->marks);
}

static enum status run_due(struct apply *a, const struct decision *due, struct decision_reader *due_times,
                           struct job *job)
{
    return due ? run_decision(a, due_times, &job->spec, &job->marks, due_times->nodes, due_times->node_count)
               : STATUS_OK;
}

/* A person disables the job. Due times that were due before still start, unless they have to wait for other runs. */
static enum status run_due_and_stop(struct apply *a, const struct decision *due, struct decision_reader *due_times,
                                    struct job *job)
{
    if (!has_rule(a, RULE_DISABLE_SKIPS) || !job->spec.enabled)
        return run_due(a, due, due_times, job);
    enum status status = skip_waiting_runs(a, job->row.serial, &job->marks, REASON_DISABLED, false);
    if (!status)
        status = run_due(a, due, due_times, job);
    return status || !due ? status : skip_waiting_runs(a, job->row.serial, &job->marks, REASON_DISABLED, true);
}

/* --- marks --- */

/* True only for marks of a wrong clock. The numbers may have any value, so the difference is computed unsigned. */
static bool lies_far_ahead(int64_t ms, int64_t of_ms)
{
    return ms > of_ms && (uint64_t)ms - (uint64_t)of_ms > MARK_AHEAD_MENDED_MS;
}

/* Moves the mark to the proposer's clock, but not beyond the leader's: a follower only estimates that, and the due
 * times in between would have no record. Nor before due times that are already decided: a small step of the clock would
 * decide them twice. If a wrong clock left the mark far ahead, an explicit edit corrects it (ADR 0009). */
static void reset_mark(const struct apply *a, struct job_marks *marks, struct job_spec *spec, int64_t mark_ms)
{
    int64_t wanted = mark_ms != 0 ? mark_ms : a->wall_ms;
    if (has_rule(a, RULE_NO_MARK_AHEAD) && wanted > a->wall_ms)
        wanted = a->wall_ms;
    if (marks->mark_ms < wanted || lies_far_ahead(marks->mark_ms, wanted))
        marks->mark_ms = wanted;
    if (lies_far_ahead(spec->anchor_ms, marks->mark_ms)) /* otherwise @every would not be due until then */
        spec->anchor_ms = marks->mark_ms;
}

/* --- feature level 2: who changed it, and what its rules need --- */

/* The row borrows `revision`. */
static void sign_row(const struct apply *a, const char *revision, struct job_row *row)
{
    const char *principal = a->origin.principal;
    if (!has_rule(a, RULE_TAGGED_ROWS))
        return;
    row->updated_by = (struct bytes){principal, principal[0] != '\0' ? strlen(principal) + 1 : 0};
    row->revision = texts_one(revision);
    row->disabled_reason = row->enabled ? DISABLED_NONE : DISABLED_USER;
    row->disabled_ms = has_rule(a, RULE_HEALTH) && !row->enabled ? a->wall_ms : 0;
    row->disabled_by = has_rule(a, RULE_DISABLED_BY) && !row->enabled ? DISABLED_BY_PERSON : DISABLED_BY_UNKNOWN;
}

/* An edit that leaves the job disabled keeps the reason; at level 2 only a quarantine. */
static void keep_disabled(const struct apply *a, const struct job_row *before, struct job_row *row)
{
    if (row->enabled || before->enabled ||
        (!has_rule(a, RULE_HEALTH) && before->disabled_reason != DISABLED_QUARANTINED))
        return;
    row->disabled_reason = before->disabled_reason;
    row->disabled_ms = before->disabled_ms;
    row->disabled_by = before->disabled_by;
}

static enum status settle_strikes(struct apply *a, struct job *job, const struct job_spec *after)
{
    if (!has_rule(a, RULE_JOB_RULES) || !after->enabled || job->spec.enabled)
        return STATUS_OK;
    job->marks.flags &= (uint16_t) ~(MARKS_IS_QUARANTINED | MARKS_DISABLED_ITSELF);
    return forget_strikes(a, after->serial);
}

static bool brings_depends(const struct apply *a)
{
    return a->own.values[COMMAND_FIELD_DEPENDS - COMMAND_FIELD_OWN].data != NULL;
}

static enum status check_there(struct apply *a, enum resource_kind kind, struct bytes names, enum status *ret)
{
    enum status status = STATUS_OK;
    for (const char *name = NULL; !status && (name = texts_next(names, name)) != NULL;) {
        const struct row_key *key = KEY(&resources_table, kind, name);
        status = apply_find(a, key);
    }
    if (status == STATUS_NOT_FOUND)
        *ret = status;
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* Refuses the entry where a calendar or variable that it names is gone, its dependencies are not possible, or
 * another job has its ping key. `before` NULL: a new job. */
static enum status judge_names(struct apply *a, const struct job_put *put, const struct job_spec *before)
{
    enum status possible = STATUS_OK;
    bool is_taken = false;
    if (!has_rule(a, RULE_JOB_RULES))
        return STATUS_OK;
    enum status status = check_there(a, RESOURCE_CALENDAR, put->spec.rules.exclude, &possible);
    if (!status && !possible)
        status = check_there(a, RESOURCE_CALENDAR, put->spec.rules.only, &possible);
    if (!status && !possible)
        status = check_there(a, RESOURCE_VARIABLE, put->spec.rules.variables, &possible);
    if (!status && !possible && brings_depends(a))
        status = check_depends(a, &put->id, &possible);
    if (!status && !possible)
        status = is_ping_key_taken(a, before, &put->spec, &is_taken);
    if (is_taken)
        possible = STATUS_CONFLICT;
    if (status)
        return status;
    return possible ? apply_refuse(a, possible) : copies_judge_edit(a, before, &put->spec);
}

/* Much cheaper than finding the tags. An escape sequence could hide the key. */
static bool may_have_metrics_tag(struct bytes document)
{
    if (document.size == 0)
        return false;
    return memchr(document.data, '\\', document.size) != NULL ||
           memmem(document.data, document.size, METRICS_TAG, strcspn(METRICS_TAG, "=")) != NULL;
}

static void follow_tags(const struct apply *a, const struct job_put *put, struct job_marks *marks)
{
    static const char wanted[] = METRICS_TAG; /* a list of one text */
    if (!has_rule(a, RULE_JOB_RULES))
        return;
    bool is_measured = !is_notifier(put->spec.name) && may_have_metrics_tag(put->document) &&
                       state_document_has_tags(put->document, (struct bytes){wanted, sizeof wanted});
    marks->flags = (uint16_t)((marks->flags & ~MARKS_IS_MEASURED) | (is_measured ? MARKS_IS_MEASURED : 0));
}

static void follow_schedule(const struct job_spec *spec, struct job_marks *marks)
{
    const bool counts_from_end = spec_counts_from_end(spec);
    marks->flags = (uint16_t)((marks->flags & ~MARKS_COUNTS_FROM_END) | (counts_from_end ? MARKS_COUNTS_FROM_END : 0));
}

/* --- JOB_PUT --- */

static enum status put_new_job(struct apply *a, struct job_put *put)
{
    struct job_marks marks = {.last_status = RUN_PENDING, .mark_ms = INT64_MIN}; /* before any due time */
    struct job_row row = {.version = 1,
                          .enabled = put->spec.enabled,
                          .created_ms = a->wall_ms,
                          .updated_ms = a->wall_ms,
                          .document = put->document};
    row.serial = a->state->work.next_serial++;
    a->state->work.jobs_count++;
    put->spec.serial = row.serial;
    put->spec.version = row.version;
    put->spec.anchor_ms = a->wall_ms;
    reset_mark(a, &marks, &put->spec, put->mark_ms);
    a->result->version = row.version;
    const struct source_row source = source_of_job_put(a);
    sign_row(a, source.revision, &row);
    follow_tags(a, put, &marks);
    follow_schedule(&put->spec, &marks);
    enum status status = settle_edit(a, NULL, &put->spec, &marks);
    if (!status)
        status = copies_follow_edit(a, NULL, &put->spec, &marks, false);
    if (has_rule(a, RULE_JOB_RULES) && (marks.flags & (MARKS_HAS_MORE | MARKS_HAS_COPIES)) == 0) {
        a->result->plain_serial = row.serial;
        a->result->created_ms = row.created_ms;
    }
    if (!status)
        status = put_name(a, put->spec.name, &put->id);
    if (!status)
        status = put_job_row(a, &put->id, &row);
    if (!status)
        status = save_spec(a, &put->spec);
    if (!status)
        status = store_marks(a, row.serial, &marks);
    if (!status)
        status = publish_new_job(a, &put->spec, &marks);
    if (!status)
        status = restart_counts(a, NULL, &put->spec);
    if (!status)
        status = source_follow_put(a, MANAGED_JOB, put->spec.name, false);
    return status || !brings_depends(a) ? status : set_depends(a, row.serial);
}

enum status add_new_job(struct apply *a, struct job_put *put)
{
    struct job_row row;
    bool taken;
    enum status status = get_job_row(a, &put->id, &row);
    if (status == STATUS_OK)
        return apply_refuse(a, STATUS_EXISTS);
    if (status != STATUS_NOT_FOUND)
        return status;
    status = name_is_taken(a, put->spec.name, &taken);
    if (status)
        return status;
    if (taken)
        return apply_refuse(a, STATUS_NAME_TAKEN);
    if (a->state->work.jobs_count >= JOBS_MAX)
        return apply_refuse(a, STATUS_TOO_MANY);
    if (is_notifier(put->spec.name) && a->state->work.notifier_count >= NOTIFIERS_MAX)
        return apply_refuse(a, STATUS_TOO_MANY);
    TRY(program_follow_edit(a, &put->spec));
    if (has_rule(a, RULE_CONSENT))
        TRY(consent_follow_edit(&a->view, NULL, put->document, &put->spec, a->err));
    if (has_rule(a, RULE_JOBS_STAY))
        stay_follow_edit(NULL, false, &put->spec);
    status = judge_names(a, put, NULL);
    if (status || a->result->status)
        return status;

    const struct job_home first = home_take_first(a, &put->spec);
    TRY(put_new_job(a, put));
    return home_settle_first(a, put->spec.serial, &first);
}

static enum status rename_job(struct apply *a, const struct job *job, const char *name)
{
    if (strcmp(job->spec.name, name) == 0)
        return STATUS_OK;
    TRY(source_follow_rename(a, job->spec.name, name));
    enum status status = delete_name(a, job->spec.name);
    if (!status && has_rule(a, RULE_NAMES_FOLLOW))
        status = pauses_follow_name(a, job->spec.name, name);
    return status ? status : put_name(a, name, &job->spec.id);
}

/* `spec` is the new version, `job` the old one. */
static enum status store_new_version(struct apply *a, struct job *job, const struct job_spec *spec,
                                     const struct job_row *row)
{
    enum status status = rename_job(a, job, spec->name);
    if (!status)
        status = put_job_row(a, &spec->id, row);
    if (!status)
        status = save_spec(a, spec);
    if (!status)
        status = store_marks(a, spec->serial, &job->marks);
    if (!status)
        status = publish_job(a, spec, &job->marks);
    return status ? status : prune_versions(a, spec->serial, spec->version);
}

static bool has_same_due_times(const struct job_spec *x, const struct job_spec *y)
{
    return x->rules.end_ms == y->rules.end_ms && specs_have_same_schedule(x, y);
}

/* They are about the times of the old schedule. A job with `skip` may still have marks of an earlier version. */
static enum status forget_move_marks(struct apply *a, uint64_t serial)
{
    struct job_tally tally;
    TRY(load_tally(a, serial, &tally));
    if (tally.moves.at_ms == 0)
        return STATUS_OK;

    tally.moves = (struct move_marks){.at_ms = 0};
    return save_tally(a, serial, &tally);
}

/* The rules of the new version, before its rows are written. */
static enum status settle_new_version(struct apply *a, struct job *job, struct job_spec *spec)
{
    enum status status = settle_edit(a, &job->spec, spec, &job->marks);
    const bool has_new_times = !has_same_due_times(&job->spec, spec);
    const bool moves_otherwise = job->spec.rules.on_excluded != spec->rules.on_excluded;
    if (!status && has_rule(a, RULE_JOB_RULES) && (has_new_times || moves_otherwise))
        status = backfills_follow_schedule(a, &job->spec);
    if (!status && has_rule(a, RULE_BUSINESS_CALENDAR) && !specs_have_same_schedule(&job->spec, spec))
        status = forget_move_marks(a, spec->serial);
    return status;
}

/* After the new version was published: runs begin under its policy. */
static enum status apply_policy(struct apply *a, struct job *job, const struct job_spec *spec)
{
    bool drops_ping = job->spec.rules.ping_grace_ms > 0 && spec->rules.ping_grace_ms == 0 && job->marks.active > 0;
    bool requeues = spec->concurrency != job->spec.concurrency && job->marks.waiting > 0;
    bool withdraws = has_rule(a, RULE_APPROVAL) && spec->rules.ping_grace_ms > 0 && job->marks.waiting > 0;
    bool is_new_limit = spec->concurrency != job->spec.concurrency || spec->max_concurrent != job->spec.max_concurrent;
    enum status status = STATUS_OK;
    if (is_new_limit && job->marks.active > 0 && has_rule(a, RULE_EDIT_REACHES_HOSTS))
        status = rollouts_follow_concurrency(a, spec);
    if (status || !has_rule(a, RULE_JOB_RULES) || (!drops_ping && !requeues && !withdraws))
        return status;
    if (drops_ping)
        status = end_awaited_runs(a, spec->serial, &job->marks);
    if (!status && withdraws)
        status = withdraw_waiting_runs(a, spec->serial, &job->marks);
    if (!status && requeues)
        status = requeue_runs(a, spec, &job->marks);
    return status ? status : save_marks(a, spec->serial, &job->marks);
}

/* No person has given up the due times at which a job had disabled itself. If they count, its mark stays when it is
 * enabled, so that the leader treats them as those of an outage. */
static enum status owes_stopped_times(struct apply *a, const struct job_row *row, const struct job_spec *spec,
                                      bool *ret)
{
    const bool is_stopped = row->disabled_reason == DISABLED_FAILURES || row->disabled_reason == DISABLED_QUARANTINED;
    const bool has_fixed_times =
        !spec->rules.is_autonomous && spec->rules.ping_grace_ms == 0 && !spec_counts_from_end(spec);
    struct counting_jobs jobs = {.has_counting = false};
    if (is_stopped && has_fixed_times && has_rule(a, RULE_DROPPED_WORK))
        TRY(state_find_counting_jobs(&a->view, row->serial, &jobs, a->err));
    *ret = jobs.has_counting;
    return STATUS_OK;
}

static enum status edit_job(struct apply *a, struct job_put *put, struct decision_reader *due, struct job *job)
{
    /* Due times while the job was disabled are not missed, whatever the proposer says. */
    bool resets_mark = put->resets_mark || (put->spec.enabled && !job->spec.enabled);
    bool owes_times = false;
    TRY(owes_stopped_times(a, &job->row, &job->spec, &owes_times));
    const bool keeps_mark = owes_times && has_same_due_times(&job->spec, &put->spec);
    const bool takes_due = job->spec.enabled || (owes_times && !keeps_mark);
    const struct decision *taken = takes_due ? put->due : NULL;
    enum status status = put->spec.enabled ? run_due(a, taken, due, job) : run_due_and_stop(a, taken, due, job);
    if (!status)
        status = keep_version(a, job);
    if (status)
        return status;
    put->spec.serial = job->row.serial;
    put->spec.version = job->row.version + 1;
    put->spec.anchor_ms = job->spec.anchor_ms;
    if (resets_mark && !keeps_mark)
        reset_mark(a, &job->marks, &put->spec, put->mark_ms);
    settle_ping(a, &job->spec, &put->spec, &job->marks);
    struct job_row row = {.serial = job->row.serial,
                          .version = put->spec.version,
                          .enabled = put->spec.enabled,
                          .created_ms = job->row.created_ms,
                          .updated_ms = a->wall_ms,
                          .document = put->document};
    a->result->version = row.version;
    const struct source_row source = source_of_job_put(a);
    sign_row(a, source.revision, &row);
    keep_disabled(a, &job->row, &row);
    follow_tags(a, put, &job->marks);
    follow_schedule(&put->spec, &job->marks);
    status = settle_strikes(a, job, &put->spec);
    if (!status)
        status = settle_new_version(a, job, &put->spec);
    if (!status)
        status = copies_follow_edit(a, &job->spec, &put->spec, &job->marks, resets_mark);
    if (!status)
        status = store_new_version(a, job, &put->spec, &row);
    if (!status)
        status = react_to_job_edit(a, &job->spec, &put->spec, true);
    if (!status)
        status = apply_policy(a, job, &put->spec);
    if (!status && job->marks.active > 0)
        status = runs_follow_edit(a, put->spec.serial);
    return status || !brings_depends(a) ? status : set_depends(a, put->spec.serial);
}

/* Whether the new version names another user. It reads the old document, because a job that was stored before level 7
 * lacks its user in its rules. */
static bool gets_user(const struct job *job, const struct job_spec *after)
{
    if (after->rules.user[0] == '\0')
        return false;

    char user[JOB_USER_SIZE];
    config_read_user(after->executor, document_member(job->row.document, "config"), user);
    return strcmp(user, after->rules.user) != 0;
}

/* A put that only enables or disables the job is no drift. */
static enum status edit_and_follow_source(struct apply *a, struct job_put *put, struct decision_reader *due,
                                          struct job *job)
{
    bool is_edit = brings_depends(a) || !texts_equal(job->row.document, put->document);
    TRY(source_prepare_put(a, MANAGED_JOB, job->spec.name, put->document, &is_edit));
    TRY(program_follow_edit(a, &put->spec));
    if (has_rule(a, RULE_CONSENT))
        TRY(consent_follow_edit(&a->view, &job->spec, put->document, &put->spec, a->err));
    if (has_rule(a, RULE_JOBS_STAY))
        stay_follow_edit(&job->spec, gets_user(job, &put->spec), &put->spec);
    const struct job_home first = home_take_first(a, &put->spec);
    enum status status = edit_job(a, put, due, job);
    if (!status)
        status = home_settle_first(a, job->row.serial, &first);
    if (!status)
        status = trials_follow_edit(a, job->row.serial);
    return status ? status : source_follow_put(a, MANAGED_JOB, put->spec.name, is_edit);
}

static enum status replace_job(struct apply *a, struct job_put *put, struct decision_reader *due)
{
    struct job job;
    bool taken = false;
    enum status status = load_job(a, &put->id, &job);
    if (status == STATUS_NOT_FOUND)
        return apply_refuse(a, STATUS_NOT_FOUND);
    if (status)
        return status;
    a->result->version = job.row.version;
    if (job.row.version != put->expected_version)
        return apply_refuse(a, STATUS_VERSION_MISMATCH);
    if (strcmp(job.spec.name, put->spec.name) != 0)
        status = name_is_taken(a, put->spec.name, &taken);
    if (status)
        return status;
    if (taken)
        return apply_refuse(a, STATUS_NAME_TAKEN);
    if (!due_fits_edit(a, put->due, &job))
        return apply_refuse(a, STATUS_STALE);
    status = calls_judge_edit(a, &job.spec, &put->spec);
    if (!status && !a->result->status)
        status = judge_names(a, put, &job.spec);
    if (!status && !a->result->status && put->spec.rules.watched)
        status =
            apply_put(a, KEY(&watched_edits_table, put->spec.rules.watched), &(struct watched_edit){.job = put->id});
    return status || a->result->status ? status : edit_and_follow_source(a, put, due, &job);
}

enum status put_watched_job(struct apply *a, struct job_put *put)
{
    const struct apply_result result = *a->result;
    struct job job;
    enum status status = load_job(a, &put->id, &job);
    put->spec.id = put->id;
    if (!or_absent(status))
        status = status ? put_new_job(a, put) : edit_job(a, put, NULL, &job);
    *a->result = result;
    return status;
}

/* The zone stands before each member whose keys users choose. False: the document has none. */
static bool write_with_zone(struct bytes document, const char *before, const char *after, struct buffer *out)
{
    char member[ZONE_TEXT_SIZE + 16];
    const size_t size = (size_t)snprintf(member, sizeof member, "\"timezone\":\"%s\"", before);
    const char *text = document.data, *at = memmem(text, document.size, member, size);
    if (at == NULL || strpbrk(after, "\"\\") != NULL)
        return false;
    buffer_append(out, text, (size_t)(at - text));
    buffer_appendf(out, "\"timezone\":\"%s\"", after);
    buffer_append(out, at + size, document.size - (size_t)(at - text) - size);
    return true;
}

enum status move_job_to_zone(struct apply *a, const struct id *id, const char *zone)
{
    struct job job;
    enum status status = load_job(a, id, &job);
    if (status)
        return or_absent(status);

    auto_buffer struct buffer document = {.limit = JOB_DOCUMENT_MAX + ZONE_TEXT_SIZE};
    const bool has_zone = write_with_zone(job.row.document, job.spec.timezone, zone, &document);
    if (document.failed)
        return apply_buffer_failed(a, &document, "a job");
    if (!has_zone || document.size > JOB_DOCUMENT_MAX)
        return STATUS_OK;

    struct job_put put = {.id = *id, .spec = job.spec, .document = buffer_bytes(&document), .resets_mark = true};
    (void)snprintf(put.spec.timezone, sizeof put.spec.timezone, "%s", zone);

    const struct apply_result result = *a->result;
    status = edit_job(a, &put, NULL, &job);
    *a->result = result;
    return status;
}

static enum status unpack_document(struct apply *a, struct job_put *put)
{
    enum status status = phrases_unpack(put->document, &a->state->document);
    if (status == STATUS_NO_MEMORY)
        return error_no_memory(a->err);
    if (status)
        return apply_malformed(a);
    put->document = buffer_bytes(&a->state->document);
    return STATUS_OK;
}

enum status apply_job_put(struct apply *a)
{
    struct job_put put;
    struct decision_reader due;
    take_job_put(&a->body, &put, &due);
    if (!reader_done(&a->body))
        return apply_malformed(a);
    const bool is_packed = a->own.values[COMMAND_FIELD_PACKED - COMMAND_FIELD_OWN].data != NULL;
    enum status status = is_packed ? unpack_document(a, &put) : STATUS_OK;
    if (status)
        return status;
    put.spec.id = put.id;
    a->result->id = put.id;
    if (put.spec.name[0] == '\0')
        return apply_refuse(a, STATUS_INVALID);
    if (put.document.size > JOB_DOCUMENT_MAX)
        return apply_refuse(a, STATUS_TOO_LARGE);
    if (a->own.values[COMMAND_FIELD_SHOWN - COMMAND_FIELD_OWN].data != NULL) {
        a->shown = put.document;
        a->is_shown_enabled = put.spec.enabled;
    }
    return put.expected_version == 0 ? add_new_job(a, &put) : replace_job(a, &put, &due);
}

/* --- JOB_DELETE --- */

/* `leaves_waiting`: the entry has done enough, so the leader closes a run of a set or item that only waits. */
static enum status end_or_leave(struct apply *a, const struct id *execution, struct job_marks *marks,
                                bool cancel_running, bool leaves_waiting)
{
    struct open_run run;
    enum status status = need_open(a, execution, &run);
    if (status)
        return status;
    if (rollout_has_begun(&run))
        return rollout_halt(a, execution, REASON_JOB_DELETED, cancel_running);
    if (leaves_waiting && run.phase == PHASE_WAITING && (run.extras.round_flags & ROUND_OF_SET) != 0)
        return STATUS_OK;
    if ((run.phase != PHASE_ASSIGNED && run.phase != PHASE_RUNNING) || run.node[0] == '\0') { /* no node reports it */
        struct run_end end = plain_end(a, RUN_CANCELLED, REASON_JOB_DELETED);
        return finish_run(a, &run, true, marks, &end);
    }
    if (run.cancel != REASON_NONE || (!cancel_running && !open_run_is_deferred(&run)))
        return STATUS_OK;
    if (cancel_running)
        run.cancel = REASON_JOB_DELETED;
    else
        run.reason = REASON_JOB_DELETED; /* a recall */
    return save_open(a, &run);
}

static enum status end_open_runs(struct apply *a, struct job *job, bool cancel_running)
{
    uint32_t count = 0;
    enum status status = list_open_runs(a, job->row.serial, &count);
    for (uint32_t i = 0; !status && i < count; i++) {
        const bool leaves_waiting = i >= DECISIONS_PER_ENTRY_MAX && has_rule(a, RULE_LONG_LISTS);
        status = end_or_leave(a, &a->state->open_runs[i].execution, &job->marks, cancel_running, leaves_waiting);
    }
    return status;
}

/* Brings the job's last row, because nothing else has its name and tags afterwards. */
static enum status publish_deleted(struct apply *a, const struct job *job)
{
    struct bytes row;
    enum status status = row_get_bytes(&a->view, KEY(&jobs_table, &job->spec.id), &row, a->err);
    if (status)
        return status == STATUS_NOT_FOUND ? apply_missing(a, KEY(&jobs_table, &job->spec.id)) : status;
    struct state_change *change = state_changes_add(a->changes, CHANGE_JOB_DELETED, job->row.serial);
    if (!change || !state_changes_keyed_row(a->changes, change, ID_BYTES(job->spec.id), row))
        return error_set(a->err, STATUS_NO_MEMORY, "out of memory for the changes of a batch");
    change->marks = job->marks;
    return STATUS_OK;
}

enum status job_delete_name(struct apply *a, const struct job *job)
{
    return delete_name(a, job->spec.name);
}

enum status job_delete_rows(struct apply *a, const struct job *job)
{
    TRY(publish_deleted(a, job));
    TRY(apply_delete(a, KEY(&jobs_table, &job->spec.id)));
    TRY(apply_delete(a, KEY(&sched_table, job->row.serial)));
    TRY(store_marks(a, job->row.serial, &job->marks));
    a->state->work.jobs_count--;
    return STATUS_OK;
}

static enum status remove_job(struct apply *a, const struct job *job)
{
    if (job->marks.active > 0)
        TRY(keep_version(a, job)); /* Runs that continue still need the document of their version. */
    return react_to_job_deletion(a, job);
}

enum status delete_released_job(struct apply *a, const struct id *id)
{
    struct job job;
    bool is_parent;
    TRY(load_job(a, id, &job));
    TRY(is_depended_on(a, &job, &is_parent));
    if (is_parent)
        return STATUS_OK;

    job.marks.deleted = true;
    TRY(end_open_runs(a, &job, false));
    return remove_job(a, &job);
}

enum status apply_job_delete(struct apply *a)
{
    struct job_delete command;
    struct decision_reader due;
    struct job job;
    bool is_used = false;
    take_job_delete(&a->body, &command, &due);
    if (!reader_done(&a->body))
        return apply_malformed(a);
    a->result->id = command.id;
    enum status status = load_job(a, &command.id, &job);
    if (status == STATUS_NOT_FOUND)
        return apply_refuse(a, STATUS_NOT_FOUND);
    if (status)
        return status;
    a->result->version = job.row.version;
    if (command.expected_version != 0 && command.expected_version != job.row.version)
        return apply_refuse(a, STATUS_VERSION_MISMATCH);
    if (!due_fits(command.due, &job))
        return apply_refuse(a, STATUS_STALE);
    if (has_rule(a, RULE_JOB_RULES))
        TRY(is_depended_on(a, &job, &is_used));
    if (is_used)
        return apply_refuse(a, STATUS_CONFLICT);
    if (job.spec.rules.watched && job.spec.enabled)
        return apply_refuse(a, STATUS_INVALID);
    if (is_notifier(job.spec.name))
        status = is_named(a, &notifier_users_table, job.spec.name + sizeof NOTIFIER_PREFIX - 1, &is_used);
    if (status || is_used)
        return status ? status : apply_refuse(a, STATUS_CONFLICT);
    status = run_due(a, command.due, &due, &job);
    job.marks.deleted = true;
    if (!status)
        status = end_open_runs(a, &job, command.cancel_running);
    return status ? status : remove_job(a, &job);
}

/* --- JOB_ENABLE --- */

/* A job that has disabled itself after its last due time may still have the run of that time. */
static enum status stop_job(struct apply *a, const struct decision *due, struct decision_reader *due_times,
                            struct job *job)
{
    if (job->spec.enabled || !has_rule(a, RULE_WORK_FOLLOWS_JOB))
        return run_due_and_stop(a, due, due_times, job);
    return skip_waiting_runs(a, job->row.serial, &job->marks, REASON_DISABLED, false);
}

static enum status switch_job(struct apply *a, const struct job_enable *command, struct decision_reader *due,
                              struct job *job)
{
    struct job_spec spec;
    struct job_row row;
    enum status status = command->enabled ? STATUS_OK : stop_job(a, command->due, due, job);
    if (!status)
        status = keep_version(a, job);
    if (!status)
        status = need_spec(a, job->row.serial, &spec);
    if (!status) {
        job->spec.rules = spec.rules; /* the last due times may have changed the job */
        job->spec.enabled = spec.enabled;
        spec.enabled = command->enabled;
        status = settle_edit(a, &job->spec, &spec, &job->marks);
        if (!status)
            status = settle_strikes(a, job, &spec);
    }
    bool keeps_mark = false;
    if (!status)
        status = owes_stopped_times(a, &job->row, &spec, &keeps_mark);
    if (!status && command->enabled && !keeps_mark)
        reset_mark(a, &job->marks, &spec, command->mark_ms);
    if (!status)
        status = copies_follow_edit(a, &spec, &spec, &job->marks, command->enabled);
    if (!status)
        status = get_job_row(a, &command->id, &row);
    if (status)
        return status;
    spec.enabled = row.enabled = command->enabled;
    if (spec.rules.ping_every_ms > 0 && spec.enabled)
        begin_period(a, &spec, &job->marks);
    spec.version = row.version = job->row.version + 1;
    row.updated_ms = a->wall_ms;
    a->result->version = row.version;
    sign_row(a, "", &row);
    if (spec.rules.watched && !spec.enabled)
        row.disabled_reason = DISABLED_RETIRED;
    status = store_new_version(a, job, &spec, &row);
    return status ? status : react_to_job_edit(a, &job->spec, &spec, false);
}

enum status switch_watched_job(struct apply *a, const struct id *id, bool enabled)
{
    const struct apply_result result = *a->result;
    struct job job;
    enum status status = load_job(a, id, &job);
    if (!status)
        status = switch_job(a, &(struct job_enable){.id = *id, .enabled = enabled}, NULL, &job);
    *a->result = result;
    return status;
}

enum status apply_job_enable(struct apply *a)
{
    struct job_enable command;
    struct decision_reader due;
    struct job job;
    take_job_enable(&a->body, &command, &due);
    if (!reader_done(&a->body))
        return apply_malformed(a);
    a->result->id = command.id;
    enum status status = load_job(a, &command.id, &job);
    if (status == STATUS_NOT_FOUND)
        return apply_refuse(a, STATUS_NOT_FOUND);
    if (status)
        return status;
    a->result->version = job.row.version;
    if (command.expected_version != 0 && command.expected_version != job.row.version)
        return apply_refuse(a, STATUS_VERSION_MISMATCH);
    if (job.spec.rules.watched)
        return apply_refuse(a, STATUS_INVALID);
    /* A person who disables a job that has stopped by itself acknowledges its last result. */
    const bool acknowledges =
        has_rule(a, RULE_HEALTH) && !command.enabled &&
        (job.marks.flags & (MARKS_DISABLED_ITSELF | MARKS_IS_QUARANTINED)) == MARKS_DISABLED_ITSELF;
    if (acknowledges)
        job.marks.flags &= (uint16_t)~MARKS_DISABLED_ITSELF;
    else if (job.row.enabled == command.enabled)
        return STATUS_OK; /* nothing to change */
    if (!command.enabled && !due_fits(command.due, &job))
        return apply_refuse(a, STATUS_STALE);
    return switch_job(a, &command, &due, &job);
}
