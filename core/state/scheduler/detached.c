/* Attempts that have outlived their node. They hold their locks and their team's place, so only the lack of a node
 * keeps them waiting. They are in scheduler.retries, by the stamp at which the leader looks at them next. */
#include "state/scheduler/scheduler_internal.h"

enum {
    LOOK_MS = 250,
    REFUSED_WAIT_MIN_MS = 1000,
    REFUSED_WAIT_MAX_MS = 30 * 1000,
    GIVE_UP_MS = 5 * 60 * 1000,
};

static int64_t stamp_now(const struct scheduler *s)
{
    return s->wall_ms + s->now.stamp_ahead_ms;
}

void detached_follow(struct scheduler *s, struct run *run, const struct open_run *row)
{
    const struct run_attachment *attachment = &row->extras.attachment;
    const bool is_detached = run_is_detached(row);
    if (is_detached && !run->is_detached) {
        const int64_t wait_ms = (stamp_now(s) - attachment->detached_ms) / 2 + REFUSED_WAIT_MIN_MS;
        run->is_refused = run->detached_ms == attachment->detached_ms;
        run->attach_ms =
            run->is_refused ? stamp_now(s) + (wait_ms < REFUSED_WAIT_MAX_MS ? wait_ms : REFUSED_WAIT_MAX_MS) : 0;
    }
    run->is_detached = is_detached;
    run->has_handle = attachment->handle.size > 0;
    run->is_held_up = attachment->waiting_for.size > 0;
    run->detached_ms = attachment->detached_ms;
    run->deadline_ms = run->has_handle ? row->next_attempt_ms : 0;
}

void detached_watch(struct scheduler *s, struct run *run, bool has_looked)
{
    if (heap_set(&s->retries, &run->retry, has_looked ? stamp_now(s) + LOOK_MS : run->attach_ms) != STATUS_OK)
        s->again = true; /* no memory: the next change of the run tries again */
}

/* Only the time of this leader counts, because the whole cluster may have been away. */
bool detached_is_given_up(const struct scheduler *s, const struct run *run)
{
    const bool is_cancelled = run->cancel != REASON_NONE;
    const int64_t since_ms = run->detached_ms > s->led_since_ms ? run->detached_ms : s->led_since_ms;
    if (!run->has_handle)
        return is_cancelled;
    return s->led_since_ms != 0 && stamp_now(s) - since_ms >= scheduler_wait_ms(s, GIVE_UP_MS) &&
           (is_cancelled || (run->deadline_ms != 0 && run->deadline_ms <= stamp_now(s)));
}

/* The least loaded node, and the last one only if there is no other. After a refusal the nodes take turns, because
 * only one of them may be able to attach. */
int detached_choose_node(const struct scheduler *s, const struct run *run)
{
    const uint32_t nodes = demand_nodes(s, run->demand);
    int best = -1;
    for (int step = 1; step <= (int)s->node_count; step++) {
        const int i = (run->last_node + step) % (int)s->node_count;
        const struct node *node = &s->nodes[i];
        if ((nodes & 1U << i) == 0 || node->health != NODE_PLACEABLE || node->is_held || node->is_drained ||
            node->capacity == 0)
            continue;
        if (best < 0 || (!run->is_refused && i != run->last_node && node->active < s->nodes[best].active))
            best = i;
    }
    return best;
}
