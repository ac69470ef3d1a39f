/* Chooses the next run that may start on a full disk. Such runs wait in the list of the gate, whose own pass skips
 * them. */
#include "state/scheduler/nodes/full_disk.h"

#include "state/scheduler/scheduler_internal.h"

void exempt_run_add(struct scheduler *s, struct run *run)
{
    struct run **link = &s->exempt_runs;
    while (*link != NULL)
        link = &(*link)->exempt_next;
    *link = run;
    run->on_full_disk = true;
}

void exempt_run_remove(struct scheduler *s, const struct run *run)
{
    struct run **link = &s->exempt_runs;
    while (*link != run)
        link = &(*link)->exempt_next;
    *link = run->exempt_next;
}

/* A full disk delays the entry that closes a lost attempt, so such an attempt must not block the next run. */
static bool is_in_first_attempt(const struct scheduler *s, const struct run *run)
{
    if (run->attempt == 0)
        return run->in_flight;
    if (run->attempt > 1 || !run_is_under_way(run))
        return false;

    enum reason ignored;
    return !attempt_is_over(s, run, &ignored);
}

struct run *exempt_run_choose(struct scheduler *s, int *ret_node)
{
    for (const struct run *run = s->exempt_runs; run != NULL; run = run->exempt_next)
        if (is_in_first_attempt(s, run))
            return NULL;

    s->gate_passes++;
    for (struct run *run = s->exempt_runs; run != NULL; run = run->exempt_next) {
        if (!run_is_exempt(run) || run->list != &s->gated)
            continue;
        if (run->phase == PHASE_WAITING && run_is_blocked(run))
            continue;

        gate_choose_node(s, run, ret_node);
        if (*ret_node >= 0)
            return run;
    }
    return NULL;
}

void scheduler_node_set_full(struct scheduler *s, const char *name, bool is_full)
{
    const int node = node_find(s, name);
    if (node >= 0)
        s->nodes[node].is_full = is_full;
}

bool scheduler_find_exempt_run(const struct scheduler *s, struct id *ret)
{
    for (const struct run *run = s->exempt_runs; run != NULL; run = run->exempt_next) {
        if (run_is_exempt(run) || is_in_first_attempt(s, run)) {
            *ret = run->execution;
            return true;
        }
    }
    return false;
}

bool scheduler_find_waiting_run(const struct scheduler *s, uint64_t serial, struct id *ret)
{
    const struct job *job = scheduler_job(s, serial);
    if (job == NULL)
        return false;

    for (const struct run *run = job->runs; run != NULL; run = run->job_next) {
        enum reason ignored;
        if (!run_is_under_way(run) || attempt_is_over(s, run, &ignored)) {
            *ret = run->execution;
            return true;
        }
    }
    return false;
}
