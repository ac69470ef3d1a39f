/* Gives the waiting runs of a job with `each` their turn, oldest first: one run of each set, unless the job has
 * `allow`, and max_concurrent in all. Under `placement: all` both limits count for each node. A person's run
 * does not wait for runs that excluded hours hold. */
#include <stdlib.h>

#include "state/scheduler/scheduler_internal.h"

struct turns {
    const struct run **runs; /* that have their turn, or are about to get it */
    uint32_t count;
    uint32_t on_node[COMMAND_NODES_MAX], anywhere;
};

bool job_has_sets(const struct job *job)
{
    return job != NULL && job->rules != NULL && job->rules->given.set_count > 0;
}

static int home_of(const struct run *run)
{
    return run->pinned ? run->node : -1;
}

static bool is_in_line(const struct run *run)
{
    return run->phase == PHASE_WAITING && run->list == NULL && !run->in_flight;
}

bool run_is_held_by_hours(const struct run *run)
{
    return run->is_in_excluded_hours && run->phase != PHASE_RUNNING;
}

static void add_turn(struct turns *turns, const struct run *run)
{
    turns->runs[turns->count++] = run;
    ++*(home_of(run) >= 0 ? &turns->on_node[home_of(run)] : &turns->anywhere);
}

static bool has_place(const struct turns *turns, const struct run *run)
{
    return (home_of(run) >= 0 ? turns->on_node[home_of(run)] + turns->anywhere : turns->count) < run->job->places;
}

/* On all hosts, each host applies `concurrency`. */
static bool is_set_busy(const struct turns *turns, const struct run *run)
{
    if (run->job->concurrency == CONCURRENCY_ALLOW || run->job->rules->given.on_all_hosts)
        return false;
    for (uint32_t i = 0; i < turns->count; i++)
        if (turns->runs[i]->values == run->values && turns->runs[i]->trigger != TRIGGER_CALL &&
            run_shares_turn(turns->runs[i], home_of(run)))
            return true;
    return false;
}

/* A pause or a delay is the same for the runs of one due time, so only the first one asks. */
static bool is_held_like(const struct run *run, const struct run *held)
{
    return held != NULL && held->scheduled_ms == run->scheduled_ms && held->trigger == run->trigger;
}

void sets_attend(struct scheduler *s, struct job *job)
{
    struct run *oldest = NULL, *held = NULL;
    uint32_t count = 0;
    for (struct run *run = job->runs; run != NULL; run = run->job_next, count++)
        oldest = run;

    const struct run **lists = must_have(calloc(2 * (size_t)count + 1, sizeof *lists));
    struct turns all = {.runs = lists}, unheld = {.runs = lists + count};
    for (const struct run *run = job->runs; run != NULL; run = run->job_next) {
        if (run->phase == PHASE_APPROVAL || is_in_line(run))
            continue;
        add_turn(&all, run);
        if (!run_is_held_by_hours(run))
            add_turn(&unheld, run);
    }

    for (struct run *run = oldest; run != NULL && unheld.anywhere < job->places; run = run->job_previous) {
        const struct turns *turns = run_is_asked_for(run) ? &unheld : &all;
        if (run->is_held_by_round)
            continue;
        if (!is_in_line(run) || !has_place(turns, run) || is_held_like(run, held) || is_set_busy(turns, run))
            continue;
        if (run_is_paused(s, run) || run_is_delayed(s, run)) {
            held = run;
            continue;
        }
        add_turn(&all, run);
        add_turn(&unheld, run);
        run_enqueue(s, run);
    }
    free(lists);
    if (held != NULL)
        scheduler_attend(s, job); /* the next change checks the job again */
}
