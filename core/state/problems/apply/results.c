/* What the results of runs, backlogs and calls, and due times without a run, mean for the problems of their job. */
#include <stdio.h>

#include "state/health/apply/health_internal.h"
#include "state/health/apply/old_health.h"
#include "state/hosts/apply/owing_hosts.h"
#include "state/jobs/apply/jobs_internal.h"
#include "state/problems/apply/late_nodes.h"
#include "state/problems/apply/news.h"
#include "state/problems/apply/problems_internal.h"
#include "state/problems/apply/replaced_hosts.h"
#include "state/problems/apply/short_outage.h"
#include "state/problems/classes.h"
#include "state/problems/counting.h"
#include "state/rounds/apply/rounds_internal.h"
#include "state/sets/apply/sets_internal.h"

enum { REPLACED_IN_A_ROW_MAX = 3 };

struct gap gap_of_result(enum job_event event, const struct work *work, const struct job_result *result)
{
    const bool is_blocked = event == EVENT_BLOCKED;
    struct gap gap = {.event = event,
                      .first_ms = result->scheduled_ms,
                      .part = {.count = 1,
                               .due_ms = result->scheduled_ms,
                               .status = result->end.status,
                               .reason = is_blocked ? result->end.cause : result->end.reason,
                               .attempts = result->attempts,
                               .culprit = is_blocked ? result->end.culprit : 0,
                               .execution = result->execution,
                               .round = work->round},
                      .nodes = result->nodes,
                      .is_triggered = (result->flags & STEP_IS_TRIGGERED) != 0,
                      .is_of_hosts = !is_blocked && result->end.reason != REASON_RESTORED &&
                                     result->end.reason != REASON_NO_HOST && result->end.reason != REASON_REPLACED};
    (void)snprintf(gap.part.error, sizeof gap.part.error, "%s", result->error);
    return gap;
}

struct gap gap_as_miss(struct gap gap, enum reason reason)
{
    gap.event = EVENT_MISSED;
    gap.part.status = RUN_SKIPPED;
    gap.part.reason = reason;
    gap.part.error[0] = '\0';
    return gap;
}

/* --- a result --- */

static enum status count_done(struct job_problems *p, const struct work *work, const struct job_result *result,
                              bool is_by_hand)
{
    const struct done done = {
        result->scheduled_ms,    result->execution,
        result->flags,           is_by_hand,
        result->is_late_success, result->end.reason == REASON_SKIPS_REST && has_rule(p->a, RULE_ONLY_WORK_CLOSES)};
    p->recovery.attempts = result->attempts;
    if (!is_by_hand && result->end.reason == REASON_NONE)
        TRY(defaults_cover(p, work, &done));
    return work->is_corrected && !is_by_hand ? correction_cover(p, work, &done) : problems_cover(p, work, &done);
}

/* The hosts that did the work cover their earlier times, also if others lack it. */
static enum status follow_hosts(struct job_problems *p, uint64_t values, bool adds_misses)
{
    struct problem problem;
    const enum status status = problem_load(p, &(struct problem_key){p->serial, values, PROBLEM_WORK, 0}, &problem);
    if (status || (problem.host_count == 0 && !adds_misses))
        return status;
    return problem_follow_hosts(p, &problem, adds_misses);
}

static enum status is_listed(struct job_problems *p, uint64_t values, int64_t due_ms, bool *ret)
{
    struct problem problem = {.key = {.serial = p->serial, .values = values}};
    enum status status = times_has(p, values, due_ms, ret);
    for (bool is_first = true; !status && !*ret && !(status = problem_next(p, true, &is_first, &problem));)
        *ret = problem.key.kind == PROBLEM_WORK && problem.since_ms <= due_ms;
    return or_absent(status);
}

static enum status is_covered(struct job_problems *p, const struct work *work, const struct job_marks *marks,
                              const struct job_result *result, const struct gap *gap, bool *ret)
{
    struct owing_hosts hosts;
    bool is_timed = work->is_backfill || (work->counts_each_time && work->trigger != TRIGGER_REPLAY);
    const bool is_retry = (result->flags & (ROUND_IS_REPAIR | STEP_IS_RESUMED)) != 0;
    is_timed |= work->counts_each_time && is_retry && has_rule(p->a, RULE_ONLY_WORK_CLOSES);
    enum status status = is_timed ? STATUS_OK : times_has(p, work->values, result->scheduled_ms, &is_timed);
    *ret = false;
    if (status || is_timed)
        return status;
    TRY(replaced_run_is_done(p->a, work, &gap->part, ret));
    if (*ret)
        return STATUS_OK;
    if (!work->has_hosts || !gap->is_of_hosts || (result->flags & (ROUND_IS_OLD | STEP_IS_OLD_VERSION)) != 0)
        return work_is_covered(p->a, work, marks, result, ret);
    if (work->only_hosts != 0) /* what other hosts lack does not matter */
        return owing_hosts_ran_later(p->a, work, result, ret);
    status = owing_hosts_sum(p->a, p->serial, work->values, &hosts);
    *ret = hosts.count == 0 && hosts.ran_ms > result->scheduled_ms && hosts.ran_ms <= p->a->wall_ms;
    return status;
}

/* Due times that got no run have one round, which has the last of them. A step that counts each time lacks all. */
static enum status add_blocked_range(struct job_problems *p, const struct work *work, struct gap gap)
{
    struct dropped_range range;
    struct round_row round;
    enum status status = load_round(p->a, &work->round, &round);
    if (status || round.restarts > 0 || round.trigger != TRIGGER_SCHEDULE)
        return or_absent(status);
    struct rows rows = rows_backward(&p->a->view, KEY(&ranges_table, (uint64_t)round.first),
                                     KEY(&ranges_table, (uint64_t)round.first, gap.part.due_ms), p->a->err);
    status = rows_first(&rows, &range);
    if (status || range.count < 2 || range.last_ms != gap.part.due_ms || range.reason != gap.part.reason)
        return or_absent(status);
    gap.first_ms = range.first_ms;
    gap.part.count = range.count < INT32_MAX ? (int64_t)range.count : INT32_MAX;
    gap.part.execution = gap.part.round = (struct id){{0}};
    return problems_add(p, work, &gap);
}

static enum status count_gap(struct job_problems *p, const struct work *work, const struct job_marks *marks,
                             const struct job_result *result, const struct gap *gap, bool *ret_is_added)
{
    bool covered = false;
    /* The problem of the step that blocks it has this time of the backfill, or the call. After an edit, there is no
     * such step. */
    const bool has_time_above = gap->event == EVENT_BLOCKED && work->is_backfill && !work->is_owed_gather;
    enum status status = has_time_above && gap->part.culprit != 0
                             ? apply_exists(p->a, KEY(&steps_table, &work->round, gap->part.culprit), &covered)
                             : STATUS_OK;
    if (!status && !covered && gap->event == EVENT_BLOCKED)
        status = correction_has_blocked(p->a, work, gap, &covered);
    if (!status && !covered)
        status = gap_is_short_outage(p->a, work, gap, &covered);
    if (status || covered)
        return status;
    bool is_open = true; /* what a late success leaves missing was part of a failure, which may be dismissed */
    /* An edit that takes the hosts of a waiting retry out of the job has closed its problem, and no retry could help.
     */
    const bool has_lost_hosts = (result->flags & (ROUND_IS_REPAIR | STEP_IS_RESUMED)) != 0 &&
                                result->end.reason == REASON_NO_HOST && work->has_hosts &&
                                has_rule(p->a, RULE_PLANNED_STOPS);
    status = result->is_late_success || has_lost_hosts ? is_listed(p, work->values, result->scheduled_ms, &is_open)
                                                       : STATUS_OK;
    if (!status && is_open)
        status = is_covered(p, work, marks, result, gap, &covered);
    *ret_is_added = !status && is_open && !covered;
    if (*ret_is_added && gap->event == EVENT_BLOCKED && work->counts_each_time)
        status = add_blocked_range(p, work, *gap);
    if (!status && *ret_is_added)
        status = problems_add(p, work, gap);
    if (!status && *ret_is_added)
        status = late_nodes_hand_over(p, work, marks, result);
    return status || !work->has_hosts ? status : follow_hosts(p, work->values, false);
}

static enum status count_replaced(struct job_problems *p, const struct work *work, const struct job_marks *marks,
                                  const struct job_result *result)
{
    uint32_t count = 0;
    bool is_added = false;
    struct set_result of_set = {.replaced = 0}; /* among many sets, the search finds no earlier run */
    enum status status = work_count_replaced(p->a, work, &result->execution, REPLACED_IN_A_ROW_MAX, &count);
    if (!status && work->is_of_set)
        status = apply_get_or_zeros(p->a, KEY(&set_results_table, p->serial, work->values), &of_set);
    if (status || (count < REPLACED_IN_A_ROW_MAX && of_set.replaced < REPLACED_IN_A_ROW_MAX))
        return status;
    struct gap gap = gap_of_result(EVENT_FAILED, work, result);
    (void)snprintf(gap.part.error, sizeof gap.part.error,
                   "newer runs have replaced %d runs in a row before their end; the job hangs, or runs too often",
                   REPLACED_IN_A_ROW_MAX);
    return count_gap(p, work, marks, result, &gap, &is_added);
}

/* A step that was blocked, and that a retry has not run either, still lacks its work, but for another reason. */
static enum status restate_block(struct job_problems *p, struct problem *problem, const struct job_result *result)
{
    struct problem_part *blocked = &problem->blocked;
    if (blocked->count == 0 || blocked->due_ms != result->scheduled_ms)
        return STATUS_OK;
    if (result->end.reason == REASON_PARENT)
        (void)snprintf(blocked->error, sizeof blocked->error, "%s", result->error);
    else
        (void)snprintf(blocked->error, sizeof blocked->error, "it %s when its round went on",
                       step_end_words(&result->end));
    return problem_save(p, problem);
}

/* A person who refuses to repeat the only time that a problem has does not want that work, nor the steps below it. A
 * refusal of a correction is only about the new values. */
static enum status count_not_wanted(struct job_problems *p, const struct work *work, const struct job_result *result)
{
    const int64_t due_ms = result->scheduled_ms;
    const bool is_refused =
        !work->is_corrected && (result->end.reason == REASON_REFUSED || result->end.cause == REASON_REFUSED);
    struct problem problem;
    enum status status = is_refused ? problems_unblock(p, work, due_ms, due_ms) : STATUS_OK;
    if (!status)
        status =
            problem_load(p, &(struct problem_key){p->serial, work->values, PROBLEM_WORK, work->overrides}, &problem);
    if (!status)
        status = restate_block(p, &problem, result);
    if (status)
        return status;
    if (is_refused && result->end.reason == REASON_REFUSED &&
        (problem_is_new(&problem) || problem.since_ms == due_ms)) {
        p->recovery.error = texts_one("a person has refused to run it again");
        return count_done(p, work, result, true);
    }
    return work->has_hosts ? follow_hosts(p, work->values, false) : STATUS_OK;
}

/* The failure is known if it was reported when excluded hours held the run's retry. */
static enum status follow_held_retry(struct job_problems *p, const struct work *work, struct gap *gap)
{
    if ((p->health.troubles & TROUBLE_FAILED) == 0 || !has_rule(p->a, RULE_BUSINESS_CALENDAR))
        return STATUS_OK;

    struct problem problem = {.key = {.serial = p->serial, .values = work->values}};
    for (bool is_first = true; !gap->is_known;) {
        const enum status status = problem_next(p, true, &is_first, &problem);
        if (status)
            return or_absent(status);
        gap->is_known = problem.failed.reason == REASON_EXCLUDED_HOURS &&
                        id_compare(&problem.failed.execution, &gap->part.execution) == 0;
    }
    return STATUS_OK;
}

/* The run may have had a problem while some of its hosts were pending. *ret_is_over: that problem has closed, and no
 * further host lacks the work. */
static enum status follow_early_failure(struct job_problems *p, const struct work *work, struct gap *gap,
                                        bool *ret_is_over)
{
    struct rollout_row rollout;
    const enum status status = apply_get(p->a, KEY(&rollouts_table, &gap->part.execution), &rollout);
    if (status || rollout.listed_failures == 0)
        return or_absent(status);

    if ((p->health.troubles & TROUBLE_FAILED) != 0)
        TRY(is_listed(p, work->values, gap->part.due_ms, &gap->is_known));
    const bool has_missed =
        rollout.counts[RUN_SKIPPED] > 0 && reason_class((enum reason)rollout.skipped_for) == CLASS_PROBLEM;
    const bool has_new_failure = rollout_failed(&rollout) > rollout.listed_failures;
    gap->is_told = gap->is_known && !has_new_failure && has_rule(p->a, RULE_FAILURE_TOLD_ONCE);
    gap->missed_for = has_missed ? (enum reason)rollout.skipped_for : REASON_NONE;
    if (gap->is_known || has_new_failure)
        return STATUS_OK;

    *ret_is_over = !has_missed;
    *gap = gap_as_miss(*gap, (enum reason)rollout.skipped_for); /* only that is new */
    return STATUS_OK;
}

/* Some hosts have missed the run. The success covers earlier work, but no single due time that a host still lacks. */
static enum status count_partial_success(struct job_problems *p, const struct work *work, const struct job_marks *marks,
                                         const struct job_result *result, const struct gap *gap, bool *ret_is_added)
{
    bool keeps_time = work->is_backfill || work->counts_each_time;
    if (!keeps_time && has_rule(p->a, RULE_ONLY_WORK_CLOSES))
        TRY(times_outlast_run(p, work, result->scheduled_ms, &keeps_time));

    TRY(count_gap(p, work, marks, result, gap, ret_is_added));
    if (keeps_time)
        return STATUS_OK;
    return count_done(p, work, result, false);
}

/* A late report has turned the run's failure into a success. If no host has another failure, only the miss stays. */
static enum status drop_corrected_failure(struct job_problems *p, const struct work *work)
{
    struct problem problem;
    TRY(problem_load(p, &(struct problem_key){p->serial, work->values, PROBLEM_WORK, 0}, &problem));
    const bool is_of_run = problem.failed.count > 0 && id_compare(&problem.failed.execution, &work->execution) == 0;
    if (!is_of_run || problem.missed.count == 0)
        return STATUS_OK;

    struct owing_hosts hosts;
    TRY(owing_hosts_sum(p->a, p->serial, work->values, &hosts));
    if (hosts.failed > 0)
        return STATUS_OK;

    problem.failed.count = 0;
    return problem_settle(p, &problem);
}

static enum status count_work(struct job_problems *p, const struct work *work, const struct job_marks *marks,
                              const struct job_result *result, enum work_end end, bool *ret_is_added)
{
    static const enum job_event events[] = {
        [WORK_FAILED] = EVENT_FAILED, [WORK_MISSED] = EVENT_MISSED, [WORK_BLOCKED] = EVENT_BLOCKED};
    enum status status;
    if (end == WORK_DONE) {
        p->is_changed |= !p->health.summary.has_succeeded;
        p->health.summary.has_succeeded = 1;
        return count_done(p, work, result, false);
    }
    if (end == WORK_NOT_WANTED) {
        status = count_not_wanted(p, work, result);
        return status || result->end.reason != REASON_REPLACED ? status : count_replaced(p, work, marks, result);
    }
    struct gap gap = gap_of_result(events[end], work, result);
    bool is_over = false;
    if (end == WORK_FAILED) {
        TRY(follow_held_retry(p, work, &gap));
        TRY(follow_early_failure(p, work, &gap, &is_over));
    }
    if (is_over) /* the last hosts may have made up for an earlier time */
        return work->has_hosts ? follow_hosts(p, work->values, false) : STATUS_OK;
    if (work->is_corrected && end != WORK_BLOCKED && (status = correction_name_in(p->a, work, &gap.part)))
        return status;
    if (result->end.status == RUN_SUCCESS && work->has_hosts && result->end.reason != REASON_NO_HOST)
        return count_partial_success(p, work, marks, result, &gap, ret_is_added);
    TRY(count_gap(p, work, marks, result, &gap, ret_is_added));

    const bool is_corrected = result->is_late_success && has_rule(p->a, RULE_LATE_PARTIAL_SUCCESS);
    return is_corrected ? drop_corrected_failure(p, work) : STATUS_OK;
}

/* Whether `concurrency` has dropped the run, or whether that or a pause has dropped a step above it. */
static bool is_dropped(const struct apply *a, const struct step_end *end)
{
    if (end->reason == REASON_PARENT && end->cause == REASON_PAUSED)
        return !end->is_planned && has_rule(a, RULE_PLANNED_STOPS);

    const int64_t cause = end->reason == REASON_PARENT ? end->cause : end->reason;
    return reason_is_overlap((enum reason)cause) && has_rule(a, RULE_DROPPED_WORK);
}

/* A dropped due time that counts is still missing. A dropped trigger is not, because its response says so. */
static enum status judge_dropped(struct apply *a, const struct work *work, const struct step_end *dropped,
                                 enum work_end *end)
{
    if (!work->counts_each_time || work->trigger == TRIGGER_MANUAL)
        return STATUS_OK;
    if (dropped->reason != REASON_PARENT) {
        *end = WORK_MISSED;
        return STATUS_OK;
    }

    struct round_row round;
    TRY(or_absent(load_round(a, &work->round, &round)));
    if (round.trigger != TRIGGER_MANUAL || round.first != dropped->culprit)
        *end = WORK_BLOCKED;
    return STATUS_OK;
}

/* A pause does not settle work that counts. */
static enum status judge_paused(struct apply *a, uint64_t serial, int64_t reason, bool *ret_is_owed)
{
    *ret_is_owed = false;
    if (reason != REASON_PAUSED || !has_rule(a, RULE_PLANNED_STOPS))
        return STATUS_OK;
    return job_work_counts(&a->view, serial, false, ret_is_owed, a->err);
}

/* A pause does not settle the work of a step that gathers new items either, because no later round has them. */
static enum status judge_paused_gather(struct apply *a, uint64_t serial, const struct job_result *result,
                                       bool *ret_is_owed)
{
    if (result->end.reason != REASON_PAUSED)
        return STATUS_OK;

    struct work work;
    TRY(work_of(a, serial, &result->execution, &work));
    return step_follows_new_items(&a->view, &work.round, serial, ret_is_owed, a->err);
}

/* Each such due time needs its own run. But any later success does the work of a job that has only one. */
static enum status count_paused_times(struct apply *a, struct work *work)
{
    struct job_spec spec;
    TRY(load_spec(a, work->serial, &spec));
    const bool has_one_time = spec.schedule_count == 1 && spec_is_one_off(&spec);
    work->counts_each_time |= !has_one_time;
    return STATUS_OK;
}

/* A step gets no run if its job was disabled before its round began. So one that has a run was still wanted. */
static enum status count_end(struct job_problems *p, const struct job_marks *marks, const struct job_result *result,
                             enum work_end end, bool *ret_is_added)
{
    struct work work;
    enum status status = work_of(p->a, p->serial, &result->execution, &work);
    work.is_of_set = (result->flags & ROUND_OF_SET) != 0;
    work.backfill = result->backfill;
    work.backfill_total = result->backfill_total;
    if (end == WORK_NOT_WANTED && result->end.reason == REASON_DISABLED && work.trigger == TRIGGER_DEPENDENCY)
        end = WORK_MISSED;
    bool counts = false;
    if (!status && end == WORK_MISSED)
        status = judge_paused(p->a, p->serial, result->end.reason, &counts);
    if (!status && counts)
        status = count_paused_times(p->a, &work);
    if (!status && end == WORK_NOT_WANTED && is_dropped(p->a, &result->end))
        status = judge_dropped(p->a, &work, &result->end, &end);
    if (!status)
        status = problems_find_owed_gather(p->a, &work, &result->end, &work.is_owed_gather);
    if (work.is_owed_gather)
        end = WORK_BLOCKED;
    if (!status)
        status = count_work(p, &work, marks, result, end, ret_is_added);
    if (!status && work.has_hosts)
        status = narrowed_review(p, work.values);
    if (!status && result->end.status == RUN_SUCCESS)
        status = slow_review(p, &result->execution);
    const bool may_be_blocked = end == WORK_BLOCKED || (p->health.troubles & TROUBLE_BLOCKED) != 0;
    return status || !may_be_blocked ? status : problems_find_stranded(p, work.values);
}

/* `consecutive_failures`, `disable_on_failure` and `max_silence` look at the newest result, whatever its values are. */
static enum status count_in_a_row(struct apply *a, uint64_t serial, struct job_marks *marks,
                                  const struct job_result *result)
{
    const enum run_status ended = (enum run_status)result->end.status;
    if (result->end.reason == REASON_DECLINED)
        return STATUS_OK;
    if (ended == RUN_SUCCESS)
        marks->failures = 0;
    else if (marks->failures < UINT16_MAX)
        marks->failures++;
    if (result->end.reason == REASON_RESTORED)
        return STATUS_OK; /* it may have succeeded */
    bool counts = true;
    const bool asks_sets = (result->flags & ROUND_OF_SET) != 0 && (marks->flags & MARKS_HAS_RULES) != 0;
    const enum status status = asks_sets ? set_counts_result(a, serial, result, &counts) : STATUS_OK;
    return status || !counts ? status : count_result(a, serial, marks, ended, result->scheduled_ms, &result->execution);
}

enum status problems_count_result(struct apply *a, uint64_t serial, struct job_marks *marks,
                                  const struct job_result *result, bool is_newest)
{
    bool is_owed = false;
    if (result->end.status == RUN_SKIPPED)
        TRY(judge_paused(a, serial, result->end.reason, &is_owed));
    if (result->end.status == RUN_SKIPPED && !is_owed)
        TRY(judge_paused_gather(a, serial, result, &is_owed));
    is_owed |= result->end.reason == REASON_PAUSED && (result->flags & STEP_IS_OWED) != 0;
    const enum work_end end = is_owed ? WORK_MISSED : work_end_of(&result->end, result->attempts > 0);
    const bool is_failure = run_status_is_failure((enum run_status)result->end.status);
    bool looks =
        end > WORK_NOT_WANTED || result->end.reason == REASON_REPLACED || result->end.reason == REASON_DISABLED;
    bool is_added = false, has_healed = false;
    looks |= is_dropped(a, &result->end);
    looks |= result->end.reason == REASON_PARENT && !result->end.is_planned && has_rule(a, RULE_GATHER_STAYS_OWED);
    enum status status = looks ? STATUS_OK : job_has_problems(a, serial, &looks);
    if (!status && looks) {
        struct job_problems p;
        status = job_problems_open(a, serial, &p);
        status = job_problems_close(&p, status ? status : count_end(&p, marks, result, end, &is_added));
        has_healed = (p.health.troubles & TROUBLE_FAILED) != 0 && !is_added;
    }
    if (!status && looks && (result->flags & ROUND_OF_SET) != 0)
        status = news_count_sets(a, serial, marks);
    if (!status && has_healed)
        status = forget_failures(a, serial, marks);
    const bool is_current = (result->flags & (STEP_IS_OLD_VERSION | STEP_IS_NARROWED)) == 0;
    const bool is_success = result->end.status == RUN_SUCCESS && (is_newest || (has_healed && marks->failures == 0));
    const bool has_failed = is_failure && is_added && (is_newest || (result->flags & ROUND_IS_OLD) == 0);
    return status || !is_current || !(is_success || has_failed) ? status : count_in_a_row(a, serial, marks, result);
}

enum status problems_count_early_failure(struct apply *a, uint64_t serial, const struct job_result *result)
{
    struct job_marks marks;
    TRY(need_marks(a, serial, &marks));
    if (marks.deleted)
        return STATUS_OK;

    struct job_problems p;
    bool is_added = false;
    TRY(job_problems_open(a, serial, &p));
    return job_problems_close(&p, count_end(&p, &marks, result, WORK_FAILED, &is_added));
}

enum status health_mark_done(struct apply *a, uint64_t serial, struct job_marks *marks, const struct job_result *result)
{
    struct job_problems p;
    struct work work;
    if (!has_rule(a, RULE_PROBLEMS))
        return old_health_mark_done(a, serial, marks, result);
    if (marks->deleted)
        return STATUS_OK;
    enum status status = job_problems_open(a, serial, &p);
    if (!status)
        status = work_of(a, serial, &result->execution, &work);
    status = job_problems_close(&p, status ? status : count_done(&p, &work, result, true));
    return status ? status : forget_failures(a, serial, marks);
}

/* --- due times without a run --- */

struct gap gap_of_range(const struct decided_range *range)
{
    return (struct gap){.event = EVENT_MISSED,
                        .first_ms = range->first_ms,
                        .part = {.count = range->count < INT32_MAX ? (int64_t)range->count : INT32_MAX,
                                 .due_ms = range->last_ms,
                                 .status = RUN_SKIPPED,
                                 .reason = range->reason},
                        .nodes = ""};
}

enum status health_miss(struct apply *a, uint64_t serial, const struct decided_range *range, bool is_followed)
{
    const struct gap gap = gap_of_range(range);
    struct job_problems p;
    struct work work;
    if (!has_rule(a, RULE_PROBLEMS))
        return old_health_miss(a, serial, range, is_followed);
    bool is_owed = false;
    TRY(judge_paused(a, serial, range->reason, &is_owed));
    if (reason_class(range->reason) != CLASS_PROBLEM && !is_owed && !range->is_owed)
        return STATUS_OK;
    enum status status = job_problems_open(a, serial, &p);
    if (!status)
        status = work_of(a, serial, &gap.part.execution, &work);
    if (!status && is_owed)
        status = count_paused_times(a, &work);
    bool is_short = false;
    if (!status)
        status = gap_is_short_outage(a, &work, &gap, &is_short);
    return job_problems_close(&p, status || is_short ? status : problems_add(&p, &work, &gap));
}

enum status problems_miss_sets(struct apply *a, const struct job_spec *spec, const struct decided_range *range)
{
    const struct gap gap = gap_of_range(range);
    struct job_problems p;
    struct work work;
    bool is_owed = false;
    TRY(judge_paused(a, spec->serial, range->reason, &is_owed));
    if (reason_class(range->reason) != CLASS_PROBLEM && !is_owed && !range->is_owed)
        return STATUS_OK;
    enum status status = job_problems_open(a, spec->serial, &p);
    if (!status)
        status = work_of(a, spec->serial, &gap.part.execution, &work);
    work.is_of_set = true;
    if (!status && is_owed)
        status = count_paused_times(a, &work);
    for (struct value_set set = {.key = 0}; !status && sets_next(spec->rules.sets, &set);) {
        work.values = set.key;
        values_describe(set.values, true, work.text, sizeof work.text);
        status = problems_add(&p, &work, &gap);
    }
    return job_problems_close(&p, status);
}

enum status health_unblock(struct apply *a, uint64_t serial, int64_t scheduled_ms)
{
    struct job_problems p;
    bool has_problems = false;
    if (!has_rule(a, RULE_PROBLEMS))
        return old_health_unblock(a, serial, scheduled_ms);
    enum status status = job_has_problems(a, serial, &has_problems);
    if (status || !has_problems)
        return status;
    status = job_problems_open(a, serial, &p);
    return job_problems_close(&p, status ? status : problems_unblock(&p, NULL, 0, scheduled_ms));
}

/* --- a backlog: one `failed` and one `recovered` at most --- */

/* The problem may have some of these times already, from another host or as not reported. */
static enum status count_undone(struct job_problems *p, struct problem *problem, const struct undone_times *undone)
{
    if (undone->first_ms == 0)
        return STATUS_OK;
    if (undone->first_ms < problem->since_ms)
        problem->since_ms = undone->first_ms;
    if (undone->failed + undone->missed > problem->count)
        problem->count = undone->failed + undone->missed;
    if (problem->missed.count > 0 && undone->missed > problem->missed.count)
        problem->missed.count = undone->missed;
    return problem_save(p, problem);
}

static enum status take_backlog(struct job_problems *p, const struct backlog_result *result)
{
    const struct host_troubles *hosts = &result->hosts;
    const struct problem_key key = {.serial = p->serial, .kind = PROBLEM_WORK};
    struct undone_times undone = {.first_ms = 0};
    struct work work;
    struct problem problem;
    enum status status = problem_load(p, &key, &problem);
    const bool is_older = !problem_is_new(&problem) && problem.since_ms < result->first_ms;
    if (!status && result->first_ms != 0) /* times before both are dismissed */
        status = owing_hosts_undone(p->a, p->serial, is_older ? problem.since_ms : result->first_ms, &undone);
    if (!status)
        status = work_of(p->a, p->serial, &result->failure.execution, &work);
    if (!status && result->failure.scheduled_ms != 0) {
        struct gap gap = gap_of_result(EVENT_FAILED, &work, &result->failure);
        bool is_over = false;
        gap.in_a_row = undone.failed;
        status = follow_early_failure(p, &work, &gap, &is_over);
        if (!status && !is_over)
            status = problems_add(p, &work, &gap);
    }
    if (!status)
        status = problem_load(p, &key, &problem);
    bool has_run = hosts->ran_ms >= problem.whole_ms;
    if (!status && has_run && problem.failed.reason == REASON_REPLACED) /* no row says where the runs hang */
        status = hosts_have_all_run(p->a, p->serial, problem.whole_ms, &has_run);
    if (status)
        return status;
    if (problem.whole_ms != 0 && (has_run || problem.missed.reason == REASON_NOT_REPORTED)) {
        problem.whole_ms = 0;
        status = problem_save(p, &problem);
    }
    p->recovery.scheduled_ms = hosts->ran_ms;
    const bool is_new = problem_is_new(&problem);
    if (!status)
        status = problem_follow_hosts(p, &problem, true);
    if (!status)
        status = problem_load(p, &key, &problem);
    if (!status && !problem_is_new(&problem))
        status = count_undone(p, &problem, &undone);
    if (!status)
        status = narrowed_review(p, 0);
    return status || !is_new ? status : problem_tell(p, &problem, EVENT_MISSED, GROWTH_NEW);
}

enum status count_backlog(struct apply *a, uint64_t serial, struct job_marks *marks,
                          const struct backlog_result *result)
{
    const struct host_troubles *hosts = &result->hosts;
    const struct job_result newest = {
        .end.status = hosts->ran_as, .scheduled_ms = hosts->ran_ms, .error = "", .nodes = ""};
    const bool has_failure = result->failure.scheduled_ms != 0, had_failed = marks->failures > 0;
    struct job_problems p;
    if (!has_rule(a, RULE_PROBLEMS))
        return old_count_backlog(a, serial, marks, result);
    const int64_t success_due_ms = marks_success_due_ms(marks);
    if (hosts->ran_ms > 0 && hosts->ran_ms >= marks->last_run_ms)
        marks_set_last(marks, &newest);
    const bool is_newer_success = hosts->ran_as == RUN_SUCCESS && !hosts->has_failure && hosts->ran_ms > success_due_ms;
    if (has_rule(a, RULE_SUCCESS_DUE))
        marks_set_success_due(marks, is_newer_success ? hosts->ran_ms : success_due_ms);
    enum status status = job_problems_open(a, serial, &p);
    status = job_problems_close(&p, status ? status : take_backlog(&p, result));
    if (status)
        return status;
    const int64_t failures = result->streak > marks->failures ? result->streak : marks->failures + has_failure;
    marks->failures = (uint16_t)(!hosts->has_failure ? 0 : failures < UINT16_MAX ? failures : UINT16_MAX);
    if (hosts->has_failure)
        return has_failure ? count_backlog_streak(a, serial, marks, result) : STATUS_OK;
    if (!result->has_success && !had_failed && !has_failure)
        return STATUS_OK;
    return count_result(a, serial, marks, RUN_SUCCESS, newest.scheduled_ms, &newest.execution);
}

/* --- calls --- */

static enum status take_calls(struct job_problems *p, int64_t failed, const struct job_result *failure)
{
    struct problem problem;
    struct work work;
    enum status status = problem_load(p, &(struct problem_key){.serial = p->serial, .kind = PROBLEM_CALLS}, &problem);
    const enum growth growth = problem_is_new(&problem) ? GROWTH_NEW : GROWTH_NONE;
    if (status || (growth == GROWTH_NEW && failure == NULL))
        return status;
    if (failure != NULL) {
        status = work_of(p->a, p->serial, &failure->execution, &work);
        const struct gap gap = gap_of_result(EVENT_FAILED, &work, failure);
        problem_take_gap(&problem, &work, &gap);
    }
    problem.count = problem.failed.count = failed;
    if (failed > 1) /* the values are those of one call */
        problem.values[0] = '\0';
    if (failed == 0)
        p->recovery.error = texts_one("its failed calls have succeeded since, or were dropped");
    if (!status)
        status = problem_settle(p, &problem);
    return status || failure == NULL ? status : problem_tell(p, &problem, EVENT_FAILED, growth);
}

enum status health_count_calls(struct apply *a, uint64_t serial, const struct job_marks *marks, int64_t failed,
                               const struct job_result *failure)
{
    struct job_problems p;
    if (!has_rule(a, RULE_PROBLEMS))
        return old_health_count_calls(a, serial, marks, failed, failure);
    const enum status status = job_problems_open(a, serial, &p);
    return job_problems_close(&p, status ? status : take_calls(&p, failed, failure));
}

enum status problems_note_success(struct apply *a, uint64_t serial, const struct id *execution)
{
    struct job_problems p;
    bool has_problems = false;
    enum status status = job_has_problems(a, serial, &has_problems);
    if (status || !has_problems)
        return status;
    status = job_problems_open(a, serial, &p);
    p.is_changed |= !p.health.summary.has_succeeded;
    p.health.summary.has_succeeded = 1;
    return job_problems_close(&p, status ? status : slow_review(&p, execution));
}

/* --- hosts that leave --- */

enum status problems_follow_report(struct apply *a, uint64_t serial, uint64_t values, int64_t due_ms)
{
    struct job_problems p;
    bool has_problems = false, has_left = false;
    enum status status = or_absent(owing_hosts_prune(a, serial, values, 0, &has_left)); /* it may have left the job */
    if (status || (status = job_has_problems(a, serial, &has_problems)) || !has_problems)
        return status;
    status = job_problems_open(a, serial, &p);
    p.recovery.error = texts_one("the hosts have reported late that they did the work");
    if (!status)
        status = narrowed_review(&p, values);
    if (!status)
        status = times_follow_report(&p, values, due_ms);
    return job_problems_close(&p, status ? status : follow_hosts(&p, values, false));
}

static enum status prune_hosts(struct apply *a, uint64_t serial, uint64_t values, uint32_t host)
{
    struct job_problems p;
    struct job_spec spec = {.serial = 0};
    bool has_left = false;
    enum status status = owing_hosts_prune(a, serial, values, host, &has_left);
    if (status || !has_left || (status = or_absent(load_spec(a, serial, &spec))))
        return status;
    status = job_problems_open(a, serial, &p);
    recovery_note_hosts_left(&p);
    if (spec.rules.watched) {
        p.recovery.error = texts_one(
            "the line was changed or deleted, its host was removed, or the agent does not replace cron any more");
        p.recovery.reason = REASON_NO_LINE;
    }
    return job_problems_close(&p, status ? status : follow_hosts(&p, values, false));
}

/* The callers may hold the marks, so `consecutive_failures` stays until the next result. */
static enum status prune_problems(struct apply *a, const struct row_key *prefix, uint32_t host)
{
    struct rows rows = apply_rows(a, prefix);
    enum status status = STATUS_OK;
    while (!status && rows_next_key(&rows))
        status = prune_hosts(a, key_number(&rows.key, 0), key_number(&rows.key, 1), host);
    return rows_end(&rows, status);
}

/* A problem that loses a host reads the rows of all its hosts, so several hosts share one pass. */
enum status problems_follow_hosts(struct apply *a, const uint32_t *hosts, uint32_t count)
{
    TRY(prune_problems(a, KEY(&host_problems_table), count == 1 ? hosts[0] : 0));
    TRY(narrowed_follow_hosts(a, 0));
    TRY(lockouts_follow_hosts(a, 0));
    for (uint32_t i = 0; i < count; i++)
        TRY(times_follow_hosts(a, 0, hosts[i]));
    return STATUS_OK;
}

enum status problems_follow_placement(struct apply *a, uint64_t serial)
{
    TRY(lockouts_follow_hosts(a, serial));
    enum status status = prune_problems(a, KEY(&host_problems_table, serial), 0);
    if (!status)
        status = narrowed_follow_hosts(a, serial);
    return status ? status : times_follow_hosts(a, serial, 0);
}
