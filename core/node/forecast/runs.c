/* A simulated run from its creation to its end. state/policy/policy.h decides about overlaps and locks. */
#include <stdlib.h>

#include "lib/schedule/jitter_limit.h"
#include "lib/schedule/walk.h"
#include "node/forecast/simulate_internal.h"
#include "state/policy/policy.h"
#include "state/runs/excluded_hours.h"
#include "state/scheduler/deadlines.h"

void forecast_set_event(struct forecast_simulation *s, struct forecast_event *event, int64_t at_ms)
{
    const enum event_rank rank = event == &event->job->due                             ? RANK_DUE_TIME
                                 : ((struct forecast_run *)event)->stage == STAGE_OVER ? RANK_RESULT
                                                                                       : RANK_RUN;
    s->lacks_memory |= heap_set(&s->events, &event->node, at_ms * EVENT_RANKS + rank) != STATUS_OK;
}

/* --- locks --- */

static void mark_locks(struct forecast_simulation *s, const struct forecast_job *job)
{
    for (uint32_t i = 0; i < job->lock_count; i++) {
        if (job->locks[i]->is_changed)
            continue;
        job->locks[i]->is_changed = true;
        job->locks[i]->next_changed = s->changed;
        s->changed = job->locks[i];
    }
}

static struct forecast_run *first_waiting(const struct forecast_lock *lock)
{
    const struct lock_claim *claim = (const struct lock_claim *)heap_peek(&lock->waiting);
    return claim != NULL ? claim->run : NULL;
}

/* `lock` NULL: the run can take its locks. */
static struct forecast_lock_wait find_obstacle(const struct forecast_simulation *s, const struct forecast_run *run)
{
    const struct forecast_job *job = run->event.job;
    for (uint32_t i = 0; i < job->lock_count; i++) {
        const struct forecast_lock *lock = job->locks[i];
        const int64_t capacity = lock->capacity[s->group->side];
        const struct forecast_run *oldest = first_waiting(lock);
        if (policy_grants_lock(lock->users, capacity, oldest != run))
            continue;
        const bool is_full = lock->users >= capacity && lock->holder != NULL;
        return (struct forecast_lock_wait){.lock = lock, .holder = is_full ? lock->holder : oldest->event.job};
    }
    return (struct forecast_lock_wait){.lock = NULL};
}

static void claim_locks(struct forecast_simulation *s, struct forecast_run *run)
{
    const struct forecast_job *job = run->event.job;
    run->stage = STAGE_LOCKED_OUT;
    run->since_ms = s->now_ms;
    for (uint32_t i = 0; i < job->lock_count; i++) {
        run->claims[i].run = run;
        s->lacks_memory |= heap_set(&job->locks[i]->waiting, &run->claims[i].node, run->age) != STATUS_OK;
    }
    if (!s->lacks_memory)
        run->wait = find_obstacle(s, run);
    mark_locks(s, job);
}

/* Gives up the locks that the run holds or waits for. */
static void release_locks(struct forecast_simulation *s, struct forecast_run *run)
{
    const struct forecast_job *job = run->event.job;
    for (uint32_t i = 0; i < job->lock_count; i++) {
        job->locks[i]->users -= run->stage == STAGE_RUNNING;
        heap_remove(&job->locks[i]->waiting, &run->claims[i].node);
    }
    mark_locks(s, job);
}

/* --- a run --- */

static bool has_turns(const struct forecast_job *job)
{
    return job->has_one_round && job->children != NULL;
}

struct forecast_run *forecast_run_new(struct forecast_simulation *s, struct forecast_job *job,
                                      const struct forecast_round *round)
{
    struct forecast_run *run = malloc(sizeof *run + job->lock_count * sizeof *run->claims);
    s->lacks_memory |= run == NULL;
    if (run == NULL)
        return NULL;
    *run =
        (struct forecast_run){.event.job = job, .round = *round, .age = (int64_t)++s->numbers, .created_ms = s->now_ms};
    for (uint32_t i = 0; i < job->lock_count; i++)
        run->claims[i].node.position = 0;
    if (round->has_turn)
        round->source->round_runs++;
    return run;
}

void forecast_run_free(struct forecast_run *run)
{
    for (struct forecast_run *older; run != NULL; run = older) {
        older = run->superseded;
        if (run->round.has_turn)
            run->round.source->round_runs--;
        free(run);
    }
}

void forecast_run_open(struct forecast_run *run)
{
    struct forecast_job *job = run->event.job;
    const struct zone *zone = forecast_job_zone(job, run->round.source);
    const int64_t deadline_ms =
        job->deadline != 0 && zone != NULL ? deadline_time(job->deadline, zone, run->round.due_ms) : NEVER;
    if (deadline_ms != NEVER && (run->round.deadline_of == NULL || deadline_ms < run->round.deadline_ms)) {
        run->round.deadline_of = job;
        run->round.deadline_ms = deadline_ms;
    }
    run->previous = job->last_run;
    *(job->last_run != NULL ? &job->last_run->next : &job->first_run) = run;
    job->last_run = run;
    run->is_waiting |= job->open++ >= job->places;
    job->waiting += run->is_waiting;
}

void forecast_run_close(struct forecast_simulation *s, struct forecast_run *run)
{
    struct forecast_job *job = run->event.job;
    *(run->previous != NULL ? &run->previous->next : &job->first_run) = run->next;
    *(run->next != NULL ? &run->next->previous : &job->last_run) = run->previous;
    heap_remove(&s->events, &run->event.node);
    release_locks(s, run);
    job->open--;
    job->turns -= run->stage != STAGE_QUEUED;
    job->waiting -= run->is_waiting;
    job->running -= run->stage == STAGE_RUNNING;
    run->stage = STAGE_OVER;
}

void forecast_run_start(struct forecast_simulation *s, struct forecast_run *run, int64_t start_ms)
{
    struct forecast_job *job = run->event.job;
    for (uint32_t i = 0; i < job->lock_count; i++) {
        job->locks[i]->users++;
        job->locks[i]->holder = job;
    }
    job->waiting -= run->is_waiting;
    job->running++;
    run->is_waiting = false;
    run->stage = STAGE_RUNNING;
    run->start_ms = start_ms;
    run->round.has_started = true;
    if (has_turns(job) && run->round.source == job) {
        job->round_runs += !run->round.has_turn;
        run->round.has_turn = true;
    }
    forecast_set_event(s, &run->event,
                       later(s->now_ms, start_ms + forecast_job_takes_ms(job, run->round.due_ms, run->round.sets)));
}

int64_t forecast_jitter_end_ms(const struct forecast_job *job, const struct forecast_round *round)
{
    int64_t limit_ms = earlier(round->next_ms, job->end_ms);
    if (job->schedule != NULL && !job->ignores_hours)
        limit_ms =
            jitter_limit_ms(&job->calendars, schedule_zone(job->schedule), round->due_ms, job->jitter_ms, limit_ms);
    return round->due_ms + due_time_jitter_ms(&job->id, job->jitter_ms, round->due_ms, limit_ms);
}

/* A pause also keeps a run from ending, so it comes first. */
static bool is_in_excluded_hours(const struct forecast_simulation *s, const struct forecast_run *run,
                                 int64_t *ret_until_ms)
{
    return !forecast_job_is_paused(run->event.job, s->now_ms, ret_until_ms) &&
           forecast_job_is_held(run->event.job, run->round.source, run->round.due_ms, s->now_ms, ret_until_ms);
}

/* Returns when a run that excluded hours hold ends without a start, as in classify_end (scheduler/calendars/hours.c).
 */
static int64_t held_run_expires_ms(const struct forecast_simulation *s, const struct forecast_run *run)
{
    const struct forecast_job *job = run->event.job;
    const bool has_newer_run = job->awaiting != NULL || job->last_run->round.due_ms > run->round.due_ms;
    if (has_newer_run && !job->keeps_held_runs)
        return s->now_ms;

    int64_t until_ms;
    const bool is_held =
        forecast_job_is_held(run->event.job, run->round.source, run->round.due_ms, s->now_ms, &until_ms);
    if (is_held && hours_allow_no_start(until_ms, job->end_ms))
        return s->now_ms;

    const bool has_window = job->catchup_window_ms > 0 && !run->is_step && !run->round.is_triggered;
    return has_window ? later(s->now_ms, run->round.due_ms + job->catchup_window_ms + 1) : NEVER;
}

bool forecast_run_has_expired(const struct forecast_simulation *s, const struct forecast_run *run)
{
    int64_t ignored;
    return run->stage == STAGE_DELAYED && is_in_excluded_hours(s, run, &ignored) &&
           held_run_expires_ms(s, run) == s->now_ms;
}

/* A run does not wait for locks during jitter, a pause or excluded hours, so its event is the next end or beginning of
 * these. */
void forecast_run_advance(struct forecast_simulation *s, struct forecast_run *run)
{
    struct forecast_job *job = run->event.job;
    const bool awaits_round = has_turns(job) && (job->round_runs > 0 || run != job->first_run);
    int64_t until_ms = awaits_round ? NEVER : run->not_before_ms; /* the end of the round advances it */
    const bool is_held =
        until_ms > s->now_ms || forecast_job_is_held(job, run->round.source, run->round.due_ms, s->now_ms, &until_ms);
    if (!is_held && job->lock_count == 0) {
        forecast_run_start(s, run, s->now_ms);
        return;
    }
    release_locks(s, run);
    run->stage = STAGE_DELAYED;
    int64_t hours_end_ms = NEVER;
    run->is_held_by_hours = is_held && is_in_excluded_hours(s, run, &hours_end_ms);
    if (run->is_held_by_hours)
        until_ms = earlier(earlier(until_ms, hours_end_ms), held_run_expires_ms(s, run));
    if (!is_held)
        claim_locks(s, run);
    if (until_ms != NEVER)
        forecast_set_event(s, &run->event, until_ms);
}

void forecast_give_turns(struct forecast_simulation *s, struct forecast_job *job)
{
    if (job->turns >= job->places || job->turns == job->open)
        return;
    struct forecast_run *run = job->open - job->turns == 1 ? job->last_run : job->first_run;
    for (; run != NULL && job->turns < job->places; run = run->next) {
        if (run->stage != STAGE_QUEUED)
            continue;
        job->turns++;
        forecast_run_advance(s, run);
    }
}

void forecast_grant_locks(struct forecast_simulation *s)
{
    for (struct forecast_lock *lock; (lock = s->changed) != NULL;) {
        struct forecast_run *run = s->lacks_memory ? NULL : first_waiting(lock);
        s->changed = lock->next_changed;
        lock->is_changed = false;
        if (run == NULL || find_obstacle(s, run).lock != NULL)
            continue;
        release_locks(s, run);
        forecast_note_wait(s, run);
        forecast_run_start(s, run, s->now_ms);
    }
}

static void pass_on(struct forecast_simulation *s, struct forecast_run *run)
{
    /* Another job's run can end this one, and only an event starts the round that has waited for it. */
    const bool ends_rounds = run->superseded != NULL || (run->round.has_turn && run->end != END_SUCCEEDED);
    if ((run->event.job->children != NULL || ends_rounds) && !run->is_alone)
        forecast_set_event(s, &run->event, s->now_ms);
    if (run->event.node.position == 0)
        forecast_run_free(run);
}

void forecast_pass(struct forecast_simulation *s, struct forecast_job *job, const struct forecast_round *round,
                   enum forecast_end end)
{
    struct forecast_run *run = job->children != NULL ? forecast_run_new(s, job, round) : NULL;
    if (run == NULL)
        return;
    run->stage = STAGE_OVER;
    run->end = end;
    pass_on(s, run);
}

void forecast_run_end(struct forecast_simulation *s, struct forecast_run *run, enum forecast_end end)
{
    run->end = end;
    if (run->stage == STAGE_RUNNING)
        forecast_note_run(s, run);
    if (end != END_SUCCEEDED)
        forecast_note_skip(s, run->event.job, &run->round);
    forecast_run_close(s, run);
    pass_on(s, run);
}

/* --- new runs --- */

/* Whether the job's oldest run was running, or waiting at the gate, at this due time. A due time that has waited for
 * its parents can be older than that run. As in skipped_for and find_run_at_gate (state/runs/apply/overlap.c). */
static bool overlaps_front(const struct forecast_job *job, int64_t due_ms)
{
    const struct forecast_run *front = job->first_run;
    if (job->running > 0)
        return front->start_ms <= due_ms;

    const bool is_at_gate = job->round_runs > 0 || front->stage == STAGE_LOCKED_OUT;
    return is_at_gate && front->created_ms <= due_ms;
}

/* False: the policy skips the new run. */
static bool make_way(struct forecast_simulation *s, struct forecast_job *job, int64_t due_ms, bool is_step)
{
    const bool overlaps = overlaps_front(job, due_ms);
    const struct crowd crowd = {.waiting = job->waiting, .overlap = overlaps ? REASON_OVERLAP : REASON_NONE};
    const bool forbids = policy_queues_steps(job->concurrency);
    const bool lacks_stand_in = (is_step || job->counts_each_run) && job->running == 0;
    const bool keeps_turn = job->concurrency != CONCURRENCY_REPLACE && ((is_step && forbids) || lacks_stand_in);
    if (policy_skip_reason(job->concurrency, &crowd, keeps_turn) != REASON_NONE)
        return false;
    while (policy_replaces(job->concurrency, keeps_turn) && job->first_run != NULL)
        forecast_run_end(s, job->first_run, END_BLOCKED);
    return true;
}

/* Whether excluded hours hold the run, so that a newer one takes its place. */
static bool gives_way(const struct forecast_simulation *s, const struct forecast_run *run, int64_t due_ms)
{
    int64_t ignored;
    const bool is_held = run->stage == STAGE_DELAYED && run->is_held_by_hours;
    if (!is_held || run->event.job->keeps_held_runs || run->round.due_ms >= due_ms)
        return false;
    return !forecast_job_is_paused(run->event.job, s->now_ms, &ignored);
}

void forecast_end_held_runs(struct forecast_simulation *s, struct forecast_job *job, int64_t due_ms)
{
    if (job->keeps_held_runs || !forecast_job_has_calendars(job))
        return;

    for (struct forecast_run *run = job->first_run, *next; run != NULL; run = next) {
        next = run->next;
        s->model->work++;
        if (gives_way(s, run, due_ms))
            forecast_run_end(s, run, END_BLOCKED);
    }
}

/* A step that will wait under `forbid` does the work of an older one that waits. */
static void supersede(struct forecast_simulation *s, struct forecast_run *run)
{
    struct forecast_job *job = run->event.job;
    const struct forecast_undecided *undecided = forecast_find_undecided(s, job, run->round.number);
    if (undecided != NULL)
        run->share = undecided->share;

    struct forecast_run *older = policy_queues_steps(job->concurrency) && !job->counts_each_run ? job->last_run : NULL;
    for (; older != NULL && !forecast_may_supersede(older, run); s->model->work++)
        older = older->previous;
    if (older == NULL)
        return;

    forecast_note_skip(s, job, &older->round);
    forecast_run_close(s, older);
    forecast_join_group(s, older, run);
}

void forecast_offer(struct forecast_simulation *s, struct forecast_job *job, const struct forecast_round *round,
                    bool is_step)
{
    int64_t ignored;
    forecast_note_offer(s, job, round, is_step);
    if (round->source != NULL && round->source->is_frequent) {
        job->is_frequent |=
            job->origin == round->source || job->is_any_join || job->offered > (uint64_t)SAMPLE_ROUNDS * round->sets;
        s->events_left--;
    }
    if (!is_step)
        forecast_end_held_runs(s, job, round->due_ms);
    if (job->open >= job->places && !make_way(s, job, round->due_ms, is_step)) {
        forecast_note_skip(s, job, round);
        forecast_pass(s, job, round, END_BLOCKED);
        return;
    }
    struct forecast_run *run = forecast_run_new(s, job, round);
    if (run == NULL)
        return;
    run->is_step = is_step;
    if (is_step)
        supersede(s, run);
    run->is_waiting = run->superseded != NULL || (is_step && forecast_job_is_paused(job, s->now_ms, &ignored));
    run->is_waiting |= job->covers_rounds && job->round_runs > 0; /* it counts in the job's queue */
    if (!is_step && job->jitter_ms > 0)
        run->not_before_ms = forecast_jitter_end_ms(job, round);
    job->runs_left -= !is_step && job->runs_left != INT64_MAX;
    forecast_run_open(run);
    if (is_step) /* unlike a due time, it has met the held run, and may wait behind it */
        forecast_end_held_runs(s, job, round->due_ms);
    forecast_give_turns(s, job);
}
