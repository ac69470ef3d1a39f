/* Notes what happens to simulated runs: in the outcome of their job, and in the tally. */
#include "node/forecast/simulate_internal.h"

enum { LOCK_WAIT_MIN_MS = 1000 };

static bool is_in_span(const struct forecast_simulation *s, int64_t at_ms)
{
    return at_ms >= later(s->span->from_ms, s->model->asker->now_ms) && at_ms < s->span->until_ms;
}

/* NULL: the tally does not count the job at this time. */
static struct forecast_step *step_of(const struct forecast_simulation *s, const struct forecast_job *job, int64_t at_ms)
{
    return s->span->tally != NULL && job->is_shown ? forecast_step_at(s->span->tally, at_ms) : NULL;
}

void forecast_note_offer(struct forecast_simulation *s, struct forecast_job *job, const struct forecast_round *round,
                         bool is_step)
{
    job->source = round->source;
    job->offered += round->sets;
    if (is_in_span(s, is_step ? round->due_ms : s->now_ms)) {
        job->outcome.due += round->sets;
        job->outcome.first_ms = earlier(job->outcome.first_ms, s->now_ms);
    }
}

void forecast_note_miss(struct forecast_simulation *s, const struct forecast_job *step,
                        const struct forecast_round *round, int64_t end_ms)
{
    struct forecast_miss *miss = &round->deadline_of->outcome.miss;
    if (round->deadline_ms < s->span->from_ms || round->due_ms >= s->span->until_ms ||
        (round->deadline_ms >= s->span->until_ms && s->span->tally != NULL))
        return;
    if (miss->count == 0 || miss->last_round != round->number) {
        struct forecast_step *tallied = step_of(s, round->deadline_of, round->deadline_ms);
        miss->first_round = miss->count++ == 0 ? round->number : miss->first_round;
        miss->last_round = round->number;
        if (tallied != NULL)
            tallied->missed_deadlines++;
    }
    if (miss->first_round != round->number || end_ms < miss->end_ms)
        return;
    miss->deadline_ms = round->deadline_ms;
    miss->end_ms = end_ms;
    miss->step = step;
    miss->wait = round->wait;
}

void forecast_note_skip(struct forecast_simulation *s, struct forecast_job *job, const struct forecast_round *round)
{
    struct forecast_step *step = step_of(s, job, s->now_ms);
    job->dropped += round->sets;
    if (!is_in_span(s, s->now_ms))
        return;
    job->outcome.first_skipped_ms = job->outcome.skipped == 0 ? s->now_ms : job->outcome.first_skipped_ms;
    job->outcome.skipped += round->sets;
    if (step != NULL)
        step->skipped += round->sets;
}

void forecast_note_wait(struct forecast_simulation *s, struct forecast_run *run)
{
    struct forecast_lock_wait *kept = &run->event.job->outcome.wait, *wait = &run->wait;
    struct forecast_step *step = step_of(s, run->event.job, run->since_ms);
    wait->due_ms = run->since_ms;
    wait->ms = s->now_ms - run->since_ms;
    if (wait->lock == NULL || wait->ms < LOCK_WAIT_MIN_MS) {
        wait->lock = NULL;
        return;
    }
    run->round.wait = *wait;
    if (!is_in_span(s, run->since_ms))
        return;
    const int lead = kept->count == 0 ? 1 : (wait->holder->cause != NULL) - (kept->holder->cause != NULL);
    wait->count = ++kept->count;
    if (lead > 0 || (lead == 0 && wait->ms > kept->ms))
        *kept = *wait;
    if (step != NULL)
        step->lock_waits++;
}

void forecast_note_run(struct forecast_simulation *s, const struct forecast_run *run)
{
    struct forecast_job *job = run->event.job;
    const struct forecast_round *round = &run->round;
    const bool is_late = round->deadline_of != NULL && s->now_ms > round->deadline_ms && run->end == END_SUCCEEDED;
    if (is_late)
        forecast_note_miss(s, job, round, s->now_ms);
    job->outcome.runs += is_in_span(s, run->start_ms) ? round->sets : 0;
    if (s->span->tally == NULL || !job->is_shown)
        return;
    const bool is_known = forecast_job_takes_ms(job, round->due_ms, 1) >= 0;
    forecast_tally_run(s->span->tally, job, run->is_step ? round->source : NULL,
                       (struct forecast_item){.due_ms = round->due_ms,
                                              .start_ms = run->start_ms,
                                              .end_ms = is_known ? s->now_ms : 0,
                                              .sets = round->sets,
                                              .lock = run->wait.lock != NULL ? run->wait.lock->name : NULL,
                                              .is_late = is_late && round->deadline_of->is_visible});
}
