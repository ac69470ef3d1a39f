/* What an edit or the deletion of a job does with its copies, and when the next decider may begin. */
#include "state/copies/apply/copies.h"
#include "state/copies/apply/copies_internal.h"
#include "state/copies/keys_internal.h"
#include "state/hosts/match.h"
#include "state/hosts/read.h"
#include "state/jobs/apply/jobs_internal.h"
#include "state/runs/apply/runs_internal.h"
#include "state/watched/apply/watched_internal.h"

/* --- the indexes of jobs --- */

static enum status index_job(struct apply *a, const struct job_spec *spec, bool adds)
{
    const char *group = copies_group_of(spec);
    uint32_t count;
    if (spec == NULL || (!spec->rules.is_autonomous && !job_runs_once(&spec->rules)) || spec->rules.watched)
        return STATUS_OK;
    struct row_key key = group != NULL ? copies_group_key(&placed_jobs_table, group)
                                       : copies_group_key(&adopted_jobs_table, spec->rules.cron_entry.data);
    key_add(&key, &spec->id);
    enum status status = adds ? apply_put_key(a, &key) : apply_drop(a, &key);
    if (status || group == NULL)
        return status;
    key = copies_group_key(&placed_counts_table, group);
    return count_in_row(a, &key, adds ? 1 : -1, &count);
}

static enum status is_full(struct apply *a, const char *group, const struct id *job, bool *ret)
{
    struct host_row host;
    struct copy_row copy;
    uint32_t placed = 0, live = 0;
    const struct row_key key = copies_group_key(&placed_counts_table, group);
    enum status status = apply_get_or_zeros(a, &key, &placed);
    if (!status)
        status = state_find_host(&a->view, group, &host, a->err);
    if (!status)
        status = state_count_host_copies(&a->view, host.serial, &live, a->err);
    if (!status)
        status = state_get_copy(&a->view, job, host.serial, &copy, a->err);
    *ret = placed >= HOST_COPIES_MAX || (live >= HOST_COPIES_MAX && (status || !copy_is_live(&copy)));
    return or_absent(status);
}

enum status copies_judge_edit(struct apply *a, const struct job_spec *before, const struct job_spec *after)
{
    const char *group = copies_group_of(after), *old_group = copies_group_of(before);
    bool is_refused = false;
    if (!job_may_be_autonomous(after) || (after->rules.is_autonomous && !has_rule(a, RULE_HOSTS)) ||
        (job_runs_once(&after->rules) && !has_rule(a, RULE_ADOPT_ONCE)) ||
        (before != NULL ? before->rules.watched : 0) != after->rules.watched ||
        (after->rules.watched && before->enabled != after->enabled) ||
        (before != NULL && (!texts_equal(before->rules.cron_entry, after->rules.cron_entry) ||
                            job_runs_once(&before->rules) != job_runs_once(&after->rules))))
        return apply_refuse(a, STATUS_INVALID);
    if (group == NULL || (old_group != NULL && strcmp(group, old_group) == 0))
        return STATUS_OK;
    enum status status = is_full(a, group, &after->id, &is_refused);
    return status || !is_refused ? status : apply_refuse(a, STATUS_TOO_MANY);
}

/* --- the handover --- */

static void follow_flags(struct job_of_copies *j, struct job_marks *marks)
{
    const bool has_copies =
        !job_runs_once(&j->spec.rules) && (j->spec.rules.is_autonomous || j->all.live > 0 ||
                                           marks->mark_ms < later_of(j->all.last_due_ms, j->all.rewound_ms));
    marks->flags =
        (uint16_t)((marks->flags & ~(MARKS_HAS_COPIES | MARKS_AWAITS_HANDOVER)) | (has_copies ? MARKS_HAS_COPIES : 0) |
                   (j->all.handover_ms != 0 ? MARKS_AWAITS_HANDOVER : 0));
}

/* The new decider begins after the old ones. */
static void hand_over(struct job_of_copies *j, struct job_marks *marks)
{
    j->all.handover_ms = 0;
    marks->mark_ms = later_of(marks->mark_ms, j->all.last_due_ms);
    j->all.start_after_ms = marks->mark_ms;
}

/* The new decider gets the due times that the old one has left, and follows `missed_run_policy` for them. The new copy
 * comes at once, before the cluster assigns the runs that were awaited. */
static enum status pass_on_left_times(struct job_of_copies *j, struct job_marks *marks)
{
    j->all.start_after_ms = j->left_after_ms;
    if (j->spec.rules.is_autonomous)
        return follow_named_host(j);
    if (marks->mark_ms > j->left_after_ms) {
        j->all.rewound_ms = marks->mark_ms;
        marks->mark_ms = j->left_after_ms;
    }
    return STATUS_OK;
}

static bool is_single(const struct job_of_copies *j, const struct job_spec *before)
{
    const char *group = copies_group_of(before);
    const bool had_one = group != NULL && group[0] != '\0' && j->all.live == 1 && j->all.handover_ms == 0;
    return has_rule(j->a, RULE_LEFT_TIMES) && !j->spec.rules.on_all_hosts && !is_adopted(j) &&
           (j->all.is_single || j->all.live == 0 || had_one);
}

/* On a host that keeps the job, its own copy says who decides, and no other host matters. */
static enum status stays_on_its_hosts(struct job_of_copies *j, bool *ret)
{
    const char *name = job_named_host(&j->spec.rules);
    struct host_row host;
    struct copy_row copy;
    *ret = j->spec.rules.on_all_hosts != 0;
    if (*ret || name == NULL)
        return STATUS_OK;
    enum status status = state_find_host(&j->a->view, name, &host, j->a->err);
    if (!status)
        status = state_get_copy(&j->a->view, &j->id, host.serial, &copy, j->a->err);
    *ret = !status && copy_is_awaited(&copy);
    return or_absent(status);
}

static enum status follow_placement(struct job_of_copies *j, const struct job_spec *before, struct job_marks *marks)
{
    bool stays = false;
    if (job_runs_once(&j->spec.rules)) {
        if (before == NULL && j->all.live == 0) /* with copies it is an import, whose lines are marked */
            j->all.handover_ms = j->a->wall_ms;
        return STATUS_OK;
    }
    if (before == NULL || (texts_equal(before->rules.hosts, j->spec.rules.hosts) &&
                           before->rules.on_all_hosts == j->spec.rules.on_all_hosts))
        return STATUS_OK;
    enum status status = stays_on_its_hosts(j, &stays);
    if (stays)
        j->all.handover_ms = 0;
    else if (j->all.awaited == 0)
        hand_over(j, marks);
    else if (j->all.handover_ms == 0)
        j->all.handover_ms = j->a->wall_ms;
    return status;
}

/* An import keeps the times of @every. */
static enum status take_anchor(struct job_of_copies *j, struct job_spec *after)
{
    struct copy_document document;
    struct rows rows = apply_rows(j->a, KEY(&copy_documents_table, &j->id));
    enum status status = rows_first(&rows, &document);
    if (!status && document.anchor_ms > 0 && document.anchor_ms <= j->a->wall_ms)
        after->anchor_ms = document.anchor_ms;
    return or_absent(status);
}

static enum status has_copies(struct apply *a, const struct job_spec *spec, bool *ret)
{
    const struct row_key *key = KEY(&job_copies_table, &spec->id);
    enum status status = apply_find(a, key);
    *ret = status == STATUS_OK || spec->rules.is_autonomous || job_runs_once(&spec->rules);
    return or_absent(status);
}

enum status copies_follow_edit(struct apply *a, const struct job_spec *before, struct job_spec *after,
                               struct job_marks *marks, bool resets_mark)
{
    struct job_of_copies j;
    bool is_concerned = false;
    enum status status = has_copies(a, after, &is_concerned);
    if (status || !is_concerned)
        return status;
    status = copies_open(a, &after->id, &j);
    if (status)
        return status;
    j.spec = *after;
    j.all.serial = (int64_t)after->serial;
    j.all.start_after_ms = marks->mark_ms;
    j.all.is_forcing = 0;
    j.all.is_single = is_single(&j, before);
    if (resets_mark)
        j.all.reset_ms = marks->mark_ms;
    status = index_job(a, before, false);
    if (!status)
        status = index_job(a, after, true);
    if (!status && before == NULL && after->rules.watched)
        status = watched_index(&j, after, true);
    if (!status)
        status = take_anchor(&j, after);
    if (!status)
        status = follow_placement(&j, before, marks);
    follow_flags(&j, marks);
    if (!status)
        status = walk_job_later(a, &after->id);
    return status ? status : copies_close(&j);
}

enum status copies_follow_delete(struct apply *a, const struct job *job)
{
    const struct job_spec *spec = &job->spec;
    struct job_of_copies j;
    bool is_concerned = false;
    enum status status = has_copies(a, spec, &is_concerned);
    if (status || !is_concerned)
        return status;
    status = copies_open(a, &spec->id, &j);
    if (status)
        return status;
    j.all.serial = j.all.handover_ms = j.all.is_released = j.all.is_forcing = 0;
    j.all.dropped_epoch = ++j.census.epoch;
    j.all.keeps_line = a->own.values[COMMAND_FIELD_KEEPS_LINES - COMMAND_FIELD_OWN].data != NULL;
    status = spec->rules.watched ? watched_index(&j, spec, false) : index_job(a, spec, false);
    if (!status)
        status = walk_job_later(a, &spec->id);
    return status ? status : copies_close(&j);
}

enum status copies_settle(struct job_of_copies *j)
{
    struct apply *a = j->a;
    struct job_marks marks;
    if (j->spec.rules.watched)
        return watched_settle(j);
    bool is_over = j->all.awaited == 0 || j->all.is_forcing;
    const bool is_deleted = (j->all.is_released && j->all.live == 0) || once_has_ended(j);
    enum status status =
        job_runs_once(&j->spec.rules) && j->all.handover_ms != 0 ? once_follow_marks(j, &is_over) : STATUS_OK;
    const bool begins_handover = j->all.handover_ms != 0 && j->stored.handover_ms == 0;
    if (!status && (!j->exists || (!is_over && !is_deleted && !begins_handover)))
        return copies_close(j);
    if (!status)
        status = need_marks(a, j->spec.serial, &marks);
    if (status)
        return status;
    const struct job_marks before = marks;
    const bool ends_handover = j->all.handover_ms != 0 && is_over;
    if (ends_handover)
        hand_over(j, &marks);
    if (ends_handover || begins_handover)
        status = walk_job_later(a, &j->id);
    if (!status && j->left_after_ms != 0)
        status = pass_on_left_times(j, &marks);
    follow_flags(j, &marks);
    if (!status && (marks.flags != before.flags || marks.mark_ms < before.mark_ms))
        status = save_marks(a, j->spec.serial, &marks);
    if (!status)
        status = copies_close(j);
    if (!status && ends_handover)
        status = runs_follow_job(a, j->spec.serial);
    return status || !is_deleted ? status : delete_released_job(a, &j->id);
}

enum status apply_handover(struct apply *a)
{
    struct job_of_copies j;
    a->result->id = take_id(&a->body);
    if (!reader_done(&a->body))
        return apply_malformed(a);
    enum status status = copies_open(a, &a->result->id, &j);
    if (status || !j.exists)
        return status ? status : apply_refuse(a, STATUS_NOT_FOUND);
    a->result->version = j.spec.version;
    if (j.all.handover_ms == 0 && j.all.counts[COPY_DROPPING] == 0 &&
        (j.spec.rules.is_autonomous || j.all.awaited == 0))
        return apply_refuse(a, STATUS_CONFLICT);
    j.all.is_forcing = 1;
    status = walk_job_later(a, &j.id);
    return status ? status : copies_settle(&j);
}
