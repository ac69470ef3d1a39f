/* An edit of `concurrency` applies to runs that wait already. */
#include <string.h>

#include "state/runs/apply/runs_internal.h"

struct requeue {
    const struct job_spec *spec; /* the new one */
    struct job_marks *marks;
    uint32_t room;                                     /* ALLOW: runs that may begin */
    char nodes[COMMAND_NODES_MAX + 1][NODE_TEXT_SIZE]; /* where one waits already; "": anywhere */
    uint32_t node_count;
};

/* False: another one waits at this place. */
static bool take_place(struct requeue *q, const char *node)
{
    for (uint32_t i = 0; i < q->node_count; i++)
        if (strcmp(q->nodes[i], node) == 0)
            return false;
    if (q->node_count <= COMMAND_NODES_MAX)
        memcpy(q->nodes[q->node_count++], node, NODE_TEXT_SIZE);
    return true;
}

static enum status skip(struct apply *a, struct requeue *q, const struct open_run *run, enum reason reason)
{
    struct run_end end = plain_end(a, RUN_SKIPPED, reason);
    return finish_run(a, run, true, q->marks, &end);
}

/* As if the run were new, behind the runs that have their turn. */
static enum status requeue_one(struct apply *a, struct requeue *q, struct open_run *run)
{
    const enum concurrency concurrency = q->spec->concurrency;
    if (concurrency == CONCURRENCY_ALLOW && q->room > 0) {
        q->room--;
        q->marks->waiting--;
        run_move(run, PHASE_READY, REASON_NONE);
        return save_open(a, run);
    }
    const bool may_keep_turn = concurrency == CONCURRENCY_FORBID || has_rule(a, RULE_CATCHUP_WAITS);
    if (may_keep_turn && policy_keeps_turn(concurrency, run->trigger))
        return STATUS_OK;
    const struct crowd crowd = {.waiting = !take_place(q, run->node), .overlap = REASON_OVERLAP};
    const enum reason reason = policy_skip_reason(concurrency, &crowd, false);
    if (reason != REASON_NONE)
        return skip(a, q, run, reason);
    if (!policy_replaces(concurrency, false))
        return STATUS_OK;
    if (crowd.waiting > 0)
        return skip(a, q, run, REASON_SUPERSEDED);
    if (run->node[0] == '\0')
        q->marks->waiting_run = run->execution;
    return STATUS_OK;
}

enum status requeue_runs(struct apply *a, const struct job_spec *spec, struct job_marks *marks)
{
    uint32_t count = 0, most = policy_places(spec->concurrency, spec->max_concurrent);
    uint32_t begun = marks->active - marks->waiting;
    struct requeue q = {.spec = spec, .marks = marks, .room = most > begun ? most - begun : 0};
    enum status status = list_open_runs(a, spec->serial, &count);
    bool newest_first = spec->concurrency == CONCURRENCY_REPLACE;
    marks->waiting_run = (struct id){{0}};
    for (uint32_t i = 0; i < count && !status; i++) {
        struct id execution = a->state->open_runs[newest_first ? count - 1 - i : i].execution;
        struct open_run run;
        status = need_open(a, &execution, &run);
        if (!status && run.phase == PHASE_WAITING && !run_keeps_turn(&run))
            status = requeue_one(a, &q, &run);
    }
    return status;
}
