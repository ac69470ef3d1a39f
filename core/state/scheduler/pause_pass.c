/* After a change of pauses, a pass over all open runs moves those that a pause begins or ceases to hold. It goes in
 * slices, the oldest first. Until it ends, each run is compared with the pauses before it gets a node. If the
 * change affects only jobs whose runs fit into one slice, those runs are moved at once, and there is no pass. */
#include <stdlib.h>

#include "state/runs/recall.h"
#include "state/scheduler/index/stale_jobs.h"
#include "state/scheduler/scheduler_internal.h"

void pause_pass_add(struct scheduler *s, struct run *run)
{
    struct pause_pass *pass = &s->pause_pass;
    run->older = pass->newest;
    *(run->older != NULL ? &run->older->newer : &pass->oldest) = run;
    pass->newest = run;
}

void pause_pass_remove(struct scheduler *s, struct run *run)
{
    struct pause_pass *pass = &s->pause_pass;
    if (pass->next == run)
        pass->next = run->newer;
    *(run->older != NULL ? &run->older->newer : &pass->oldest) = run->newer;
    *(run->newer != NULL ? &run->newer->older : &pass->newest) = run->older;
}

void runs_follow_pauses(struct scheduler *s)
{
    s->pause_pass.is_stale = true;
    s->stale_jobs.of_pause_pass = stale_jobs_end(s);
}

static bool is_going(const struct pause_pass *pass)
{
    return pass->next != NULL || pass->is_stale;
}

static bool is_listed(const struct scheduler *s, const struct run *run)
{
    return run->is_in_turn || run->list == &s->gated || run->list == &s->paused;
}

bool pause_recalls(struct scheduler *s, const struct run *run)
{
    return run_is_deferred(run) && !reason_is_recall((enum reason)run->reason) && run_is_paused(s, run);
}

static bool must_move(struct scheduler *s, const struct run *run)
{
    if (run->list == NULL && !run->in_flight && pause_recalls(s, run))
        return true;
    return is_listed(s, run) && (run->list == &s->paused) != run_is_paused(s, run);
}

/* The runs of a job move together, so that they keep their order. Returns how many it has looked at. */
static uint32_t follow(struct scheduler *s, struct run *run)
{
    uint32_t count = 0;
    rollout_follow_pause(s, run);
    if (!must_move(s, run)) {
        if (!run->in_flight && (is_listed(s, run) || run_is_queued(run) || run->expiry.position != 0))
            expiry_watch(s, run); /* time in a pause does not count */
        return 1;
    }
    for (run = run->job != NULL ? job_oldest_run(run->job) : run; run != NULL; run = run->job_previous, count++)
        if (must_move(s, run))
            run_classify(s, run);
    return count;
}

static int compare_ages(const void *a, const void *b)
{
    return id_compare(&(*(struct run *const *)a)->execution, &(*(struct run *const *)b)->execution);
}

/* Follows the runs of the stale jobs, beginning with the job that has the oldest. False: that needs a pass. */
static bool follow_stale_jobs(struct scheduler *s)
{
    if (stale_jobs_take_all(s, &s->stale_jobs.of_pause_pass))
        return false;

    struct run *oldest[STALE_JOBS_MAX];
    uint32_t job_count = 0, run_count = 0;
    for (uint64_t serial = 0; stale_jobs_next(s, &s->stale_jobs.of_pause_pass, &serial);) {
        const struct job_share *share = job_share_find(s, serial);
        const struct job *job = scheduler_job(s, serial);
        if (share == NULL)
            continue;
        run_count += share->runs;
        if (job == NULL || run_count > PAUSE_SLICE_RUNS)
            return false;
        if (job->runs != NULL)
            oldest[job_count++] = job_oldest_run(job);
    }

    qsort(oldest, job_count, sizeof(struct run *), compare_ages);
    for (uint32_t i = 0; i < job_count; i++)
        for (struct run *run = oldest[i]; run != NULL; run = run->job_previous)
            (void)follow(s, run); /* they are counted above */
    return true;
}

/* A pass ends before the next one begins, so that frequent changes do not keep it from the newest runs. */
void pause_pass_continue(struct scheduler *s)
{
    struct pause_pass *pass = &s->pause_pass;
    pass->held = 0;
    if (s->stale_jobs.of_pause_pass != s->stale_jobs.end && !follow_stale_jobs(s))
        runs_follow_pauses(s);
    if (pass->next == NULL && pass->is_stale) {
        pass->next = pass->oldest;
        pass->is_stale = false;
    }
    for (uint32_t count = 0; pass->next != NULL && count < PAUSE_SLICE_RUNS; pass->next = pass->next->newer)
        count += follow(s, pass->next);
    s->again |= is_going(pass);
}

bool pause_pass_holds(struct scheduler *s, struct run *run)
{
    if (!is_going(&s->pause_pass) || !run_is_paused(s, run))
        return false;
    s->pause_pass.held++;
    run_classify(s, run);
    return true;
}

bool pause_pass_ends_turn(const struct scheduler *s)
{
    return s->pause_pass.held >= PAUSE_SLICE_RUNS;
}

/* Their nodes give the runs back, and then the pause holds them like others (state/runs/recall.h). */
void pause_propose_recalls(struct scheduler *s)
{
    while (s->recalls.head != NULL) {
        struct run_report items[DECISIONS_PER_ENTRY_MAX];
        struct flight *flight = NULL;
        uint32_t count = 0;
        for (struct run *run; (run = s->recalls.head) != NULL && count < DECISIONS_PER_ENTRY_MAX;) {
            if (pause_recalls(s, run)) { /* the pause may have ended since */
                flight = flight != NULL ? flight : flight_begin(s, COMMAND_REPORT);
                if (flight == NULL || !flight_add(flight, (union flight_item){.execution = run->execution}))
                    break;
                items[count++] = (struct run_report){.execution = run->execution,
                                                     .attempt = run->attempt,
                                                     .session = run->session,
                                                     .kind = REPORT_WAITS,
                                                     .reason = REASON_PAUSED};
                run->in_flight = true;
            }
            run_list_remove(run);
        }
        if (flight == NULL)
            return;
        report_encode(items, count, &s->arena);
        flight_end(s, flight);
    }
}
