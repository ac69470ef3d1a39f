/* Holds back starts in the hours that a job's calendars exclude (state/runs/excluded_hours.h).
 *
 * Each open run of a job with calendars gets a review after each change, and whenever the answer of the calendars can
 * change. The reviews come first in a turn, so `is_in_excluded_hours` is current when a run gets a node or a host. The
 * rest of the scheduler treats such a run as a paused one. */
#include <stddef.h>

#include "lib/base/time_order.h"
#include "lib/schedule/jitter_limit.h"
#include "state/jobs/missed.h"
#include "state/rounds/rows.h"
#include "state/runs/excluded_hours.h"
#include "state/scheduler/scheduler_internal.h"
#include "state/tables.h"

enum { POLL_INTERVAL_MS = 1000 };

/* --- which runs are concerned --- */

static bool job_has_hours(const struct scheduler *s, const struct job *job)
{
    if (job == NULL || job->rules == NULL || !job_rules_have_calendars(&job->rules->given))
        return false;
    if (job->schedule == NULL || job->rules->given.ping_grace_ms > 0)
        return false;
    return calendar_rules_have_hours(job_calendars(s, job->rules));
}

bool job_hours_hold(struct scheduler *s, struct job *job, int64_t due_time_ms)
{
    int64_t ignored;
    return job_has_hours(s, job) && calendar_rules_hold(job_calendars(s, job->rules), schedule_zone(job->schedule),
                                                        due_time_ms, s->wall_ms, &ignored);
}

int64_t job_jitter_limit_ms(const struct scheduler *s, const struct job *job, int64_t due_time_ms, int64_t next_ms)
{
    if (!job_has_hours(s, job))
        return next_ms;
    return jitter_limit_ms(job_calendars(s, job->rules), schedule_zone(job->schedule), due_time_ms,
                           job->rules->given.jitter_ms, next_ms);
}

static bool is_due_time(const struct run *run)
{
    return run->trigger == TRIGGER_SCHEDULE || run->trigger == TRIGGER_CATCHUP;
}

static bool starts_by_itself(const struct ruled_run *ruled)
{
    const struct run *run = ruled->run;
    if (run->trigger == TRIGGER_DEPENDENCY)
        return !run->is_old && !run->job->rules->given.is_cleanup;
    return is_due_time(run);
}

/* The agent holds and ends such a run. The leader only says why it waits. */
static bool belongs_to_agent(const struct run *run)
{
    return run->job->rules->given.is_autonomous && is_due_time(run);
}

static bool can_be_held(struct scheduler *s, const struct ruled_run *ruled)
{
    const struct run *run = ruled->run;
    if (run->cancel != REASON_NONE || ruled->stored_hours.is_lifted || !job_has_hours(s, run->job))
        return false;

    /* The hosts of an autonomous run count as running between their attempts. */
    const bool has_start = ruled->pending_starts > 0 || run_is_deferred(run) || belongs_to_agent(run);
    return has_start && starts_by_itself(ruled);
}

/* --- when reviews are due --- */

static void review_at(struct scheduler *s, struct ruled_run *ruled, int64_t at_ms)
{
    if (at_ms == INT64_MAX)
        heap_remove(&s->hour_reviews, &ruled->review);
    else
        must_be(heap_set(&s->hour_reviews, &ruled->review, at_ms));
}

void hours_watch(struct scheduler *s, struct ruled_run *ruled)
{
    const struct run *run = ruled->run;
    const struct rules *rules = run->job != NULL ? run->job->rules : NULL;
    const bool was_held = run->is_in_excluded_hours || ruled->stored_hours.waits > 0;
    if (was_held || (rules != NULL && job_rules_have_calendars(&rules->given)))
        review_at(s, ruled, INT64_MIN);
}

void hours_watch_all(struct scheduler *s)
{
    struct ruled_run *ruled;
    for (uint32_t cursor = 0; (ruled = map_next(&s->ruled, &cursor)) != NULL;)
        hours_watch(s, ruled);
}

void hours_follow_row(struct scheduler *s, struct ruled_run *ruled, const struct open_run *row)
{
    ruled->stored_hours = row->extras.hours;
    ruled->pending_starts = run_pending_starts(row);
    hours_watch(s, ruled);

    /* An older step may have to give way to this one. */
    const struct run *run = ruled->run;
    if (ruled->review.position == 0 || run->trigger != TRIGGER_DEPENDENCY || run->attempt > 0)
        return;
    for (const struct run *older = run->job_next; older != NULL; older = older->job_next)
        if (older->is_in_excluded_hours && older->values == run->values)
            hours_watch(s, ruled_of(s, older));
}

void hours_clear_in_flight(struct scheduler *s, const struct id *execution)
{
    const struct run *run = scheduler_find_run(s, execution);
    struct ruled_run *ruled = run != NULL ? ruled_of(s, run) : NULL;
    if (ruled == NULL)
        return;

    /* The command may have been lost. The end of a large rollout takes several steps. */
    review_at(s, ruled, ruled->is_ending ? s->wall_ms + POLL_INTERVAL_MS : INT64_MIN);
    ruled->is_hold_in_flight = ruled->is_ending = false;
}

/* --- one review --- */

struct verdict {
    bool holds;       /* the run must not start */
    int64_t until_ms; /* the end of the excluded hours; 0: they do not hold the run */
    enum reason end;  /* as in struct held_run */
    int64_t next_ms;  /* of the next review */
};

/* Returns when the run would start without the calendars, by the wall clock. */
static int64_t earliest_start_ms(const struct scheduler *s, const struct run *run)
{
    const bool awaits_retry = run->phase == PHASE_BACKOFF || run->reason == REASON_RETRY;
    return awaits_retry ? later(s->wall_ms, run->retry.key - s->now.stamp_ahead_ms) : s->wall_ms;
}

static bool has_newer_run(const struct scheduler *s, const struct run *run)
{
    for (const struct run *newer = run->job_previous; newer != NULL; newer = newer->job_previous) {
        const bool is_same_work = newer->values == run->values && newer->scheduled_ms > run->scheduled_ms;
        const struct ruled_run *ruled = is_same_work ? ruled_of(s, newer) : NULL;
        if (ruled != NULL && starts_by_itself(ruled) && run_shares_turn(newer, run->pinned ? run->node : -1))
            return true;
    }
    return false;
}

static enum status find_own_work(struct state_view *view, const struct run *run, bool *ret, struct error *err)
{
    struct open_run row;
    TRY(state_get_open(view, &run->execution, &row, err));
    *ret = run_delays_due_times(&row);
    return *ret ? STATUS_OK : rows_exist(view, KEY(&round_outputs_table, &run->round), ret, err);
}

/* Whether no newer run does the work of this step: its round has outputs, or it is an item, a repair or the like. In
 * doubt the step keeps its run. */
static bool step_has_own_work(const struct scheduler *s, const struct run *run)
{
    struct state_view view;
    if (s->config.begin_view == NULL || !s->config.begin_view(s->config.arg, &view))
        return true;

    bool has_own_work = true;
    struct error ignored;
    const enum status status = find_own_work(&view, run, &has_own_work, &ignored);
    state_view_end(&view);
    return status != STATUS_OK || has_own_work;
}

/* Returns when a newer due time takes the place of the run, or INT64_MAX for never. That is before the decision about
 * the new time, so `concurrency` cannot skip it for the held run. */
static int64_t gives_way_ms(struct scheduler *s, const struct run *run)
{
    struct job *job = run->job;
    const bool keeps_each_time =
        missed_keeps_each_time(job->missed_policy, job->concurrency, job->rules->given.every_run_counts != 0);
    if (keeps_each_time || run->has_approval)
        return INT64_MAX;
    if (has_newer_run(s, run))
        return is_due_time(run) || !step_has_own_work(s, run) ? s->wall_ms : INT64_MAX;

    int64_t next_ms = INT64_MAX;
    const bool has_next = is_due_time(run) && scheduler_job_next(s, job->serial, &next_ms);
    return has_next ? next_ms : INT64_MAX;
}

static void classify_end(struct scheduler *s, const struct run *run, struct verdict *verdict)
{
    int64_t ignored;
    if (job_is_paused(s, run->serial, s->wall_ms, &ignored))
        return; /* the end of the pause brings the next review */

    const bool has_window = run->job->catchup_window_ms > 0 && !run->has_approval;
    const int64_t expires_ms = has_window ? run_expires_ms(s, run, s->wall_ms) : INT64_MAX;
    const int64_t replaced_ms = gives_way_ms(s, run);
    if (expires_ms <= s->wall_ms && expires_ms <= replaced_ms)
        verdict->end = REASON_CATCHUP_WINDOW;
    else if (replaced_ms <= s->wall_ms)
        verdict->end = REASON_SUPERSEDED;
    else if (hours_allow_no_start(verdict->until_ms, run->job->rules->given.end_ms))
        verdict->end = REASON_MISSED;

    verdict->holds |= verdict->end != REASON_NONE;
    if (verdict->holds)
        verdict->next_ms = earlier(verdict->next_ms, earlier(expires_ms, replaced_ms));
}

/* Whether a person's run has passed this one while it was held, and has not ended. */
static bool is_passed(const struct run *run)
{
    if (run->job->concurrency == CONCURRENCY_ALLOW || run->job->rules->given.on_all_hosts)
        return false;
    for (const struct run *newer = run->job_previous; newer != NULL; newer = newer->job_previous)
        if (run_is_asked_for(newer) && run_is_under_way(newer) && run_shares_turn(newer, run->pinned ? run->node : -1))
            return true;
    return false;
}

static struct verdict classify(struct scheduler *s, const struct ruled_run *ruled)
{
    struct verdict verdict = {.next_ms = INT64_MAX};
    if (!can_be_held(s, ruled))
        return verdict;

    const struct run *run = ruled->run;
    const struct zone *zone = job_calendar_zone(s, run->job, &run->round);
    if (zone == NULL)
        return (struct verdict){.holds = true, .next_ms = s->wall_ms + POLL_INTERVAL_MS};

    const bool is_excluded = calendar_rules_hold(job_calendars(s, run->job->rules), zone, run->scheduled_ms,
                                                 earliest_start_ms(s, run), &verdict.next_ms);
    verdict.until_ms = is_excluded ? verdict.next_ms : 0;
    if (belongs_to_agent(run))
        return verdict;

    verdict.holds = is_excluded;
    const bool was_held = ruled->stored_hours.waits > 0;
    if (!is_excluded && ruled->stored_hours.until_ms != 0 && is_passed(run)) {
        verdict.holds = true;
        verdict.next_ms = s->wall_ms + POLL_INTERVAL_MS;
    } else if ((is_excluded || was_held) && ruled->pending_starts > 0) {
        classify_end(s, run, &verdict);
    }
    return verdict;
}

static bool is_news(const struct ruled_run *ruled, const struct verdict *verdict)
{
    if (verdict->end != REASON_NONE)
        return true;
    if (verdict->until_ms == 0)
        return ruled->stored_hours.waits > 0;
    return ruled->stored_hours.until_ms != verdict->until_ms || ruled->stored_hours.waits != ruled->pending_starts;
}

/* --- the command --- */

struct hold_batch {
    struct flight *flight;
    struct held_run items[DECISIONS_PER_ENTRY_MAX];
    uint32_t count;
};

static void flush(struct scheduler *s, struct hold_batch *batch)
{
    if (batch->flight == NULL)
        return;

    excluded_hours_encode(batch->items, batch->count, &s->arena);
    flight_end(s, batch->flight);
    batch->flight = NULL;
    batch->count = 0;
}

/* Adds the verdict to the command, and proposes a full one. False: no command can begin now. */
static bool add_to_batch(struct scheduler *s, struct hold_batch *batch, struct ruled_run *ruled,
                         const struct verdict *verdict)
{
    const struct run *run = ruled->run;
    if (batch->flight == NULL)
        batch->flight = flight_begin(s, COMMAND_EXCLUDED_HOURS);
    if (batch->flight == NULL || !flight_add(batch->flight, (union flight_item){.execution = run->execution}))
        return false;

    batch->items[batch->count++] = (struct held_run){.execution = run->execution,
                                                     .attempt = run->attempt,
                                                     .until_ms = verdict->until_ms,
                                                     .waits = ruled->pending_starts,
                                                     .end = verdict->end};
    ruled->is_hold_in_flight = true;
    ruled->is_ending = verdict->end != REASON_NONE;
    if (batch->count == DECISIONS_PER_ENTRY_MAX)
        flush(s, batch);
    return true;
}

static void review(struct scheduler *s, struct hold_batch *batch, struct ruled_run *ruled)
{
    struct run *run = ruled->run;
    struct verdict verdict = classify(s, ruled);
    if (run->is_in_excluded_hours != verdict.holds) {
        run->is_in_excluded_hours = verdict.holds;
        run_classify(s, run);
    }

    const bool must_propose = !ruled->is_hold_in_flight && is_news(ruled, &verdict);
    if (must_propose && !add_to_batch(s, batch, ruled, &verdict))
        verdict.next_ms = s->wall_ms;
    review_at(s, ruled, later(verdict.next_ms, s->wall_ms + 1));
}

void hours_propose(struct scheduler *s)
{
    struct hold_batch batch; /* most turns use none of its items, so they are not cleared */
    batch.flight = NULL;
    batch.count = 0;

    struct heap_node *top = heap_peek(&s->hour_reviews);
    for (; top != NULL && top->key <= s->wall_ms; top = heap_peek(&s->hour_reviews))
        review(s, &batch, (struct ruled_run *)((char *)top - offsetof(struct ruled_run, review)));
    flush(s, &batch);
}
