/* Leases: a node keeps its runs for one lease after sending the newest beat that was answered, and some attempts for
 * longer (state/runs/leases.h). Each leader counts by its own monotonic clock, from a moment after that beat. */
#include "state/runs/leases.h"

#include "lib/base/jobs/ssh_target.h"
#include "lib/base/time_order.h"
#include "state/scheduler/scheduler_internal.h"

/* A tenth longer than the node counts, because clocks run at different speeds. */
static bool has_passed(int64_t elapsed_ms, int64_t lease_ms)
{
    return elapsed_ms > lease_ms + lease_ms / 10;
}

static bool awaits_lost_node(const struct scheduler *s, const struct run *run, const struct node *node)
{
    /* The node cannot learn of a cancellation or of its removal, so neither shortens a lease. */
    const int64_t silent_ms = s->watched_ms - node->heard_ms;
    const bool has_lease = run->lease.extra_ms > 0 && !has_passed(silent_ms, node->lease_ms + run->lease.extra_ms);
    if (has_lease && !run->is_bound)
        return true;

    if (run->cancel != REASON_NONE || node->is_held)
        return false;
    if (run->is_bound && !run->pinned)
        return has_lease || run->lease.extra_ms == 0;

    /* The command may have finished. A node announces the capacity 0 before a restart. */
    if (node->capacity == 0 && silent_ms < run->lease.restart_wait_ms)
        return true;
    return silent_ms < run->lease.wait_ms;
}

/* Another machine has got the node's name, while the old one may be cut off and still run the attempt. */
static bool awaits_replaced_machine(const struct scheduler *s, const struct run *run, const struct node *node)
{
    const bool has_long_lease = run->lease.extra_ms > 0 && !run->is_bound;
    if (!has_long_lease || sessions_share_machine(run->session, node->session))
        return false;
    if (node->seen_session != node->session)
        return true;

    const int64_t lease_ms = later(run->lease.wait_ms, node->lease_ms + run->lease.extra_ms);
    return !has_passed(s->watched_ms - node->seen_session_ms, lease_ms);
}

/* The command of the executor `ssh` outlives its client, which may have worked until the end of the node's lease. */
static bool awaits_remote_stop(const struct scheduler *s, const struct run *run, const struct node *node)
{
    if (strcmp(demand_executor(run->demand), SSH_EXECUTOR) != 0)
        return false;
    if (node->session == run->session)
        return !has_passed(s->watched_ms - node->heard_ms - SSH_STOP_MS, node->lease_ms);
    if (node->seen_session != node->session)
        return true;

    const int64_t lease_ms = sessions_share_machine(run->session, node->session) ? 0 : node->lease_ms;
    return !has_passed(s->watched_ms - node->seen_session_ms - SSH_STOP_MS, lease_ms);
}

static bool has_attempt_on_node(const struct run *run)
{
    return run->node >= 0 && run_is_under_way(run) && !run->is_detached;
}

bool attempt_is_over(const struct scheduler *s, const struct run *run, enum reason *ret_reason)
{
    if (!has_attempt_on_node(run))
        return false;

    const struct node *node = &s->nodes[run->node];
    if (run_is_unclaimed(run)) { /* It needs no lease. With this reason, apply spares an attempt that has a claim. */
        *ret_reason = REASON_NODE_ABSENT;
        return node->session != run->session || node_is_down(node);
    }
    if (node->session != run->session) {
        *ret_reason = REASON_NODE_RESTART;
        return !awaits_replaced_machine(s, run, node) && !awaits_remote_stop(s, run, node);
    }
    *ret_reason = REASON_NODE_LOSS;
    return node->health == NODE_LOST && !awaits_lost_node(s, run, node) && !awaits_remote_stop(s, run, node);
}

bool run_is_stranded(const struct scheduler *s, const struct run *run)
{
    if (!run->pinned || run_is_under_way(run) || run->phase == PHASE_APPROVAL) /* the node may be back by then */
        return false;
    return run->home_gone || (run->node >= 0 && run_is_left_out(s, run));
}

void leases_begin(struct scheduler *s)
{
    for (uint32_t i = 0; i < s->node_count; i++) {
        if (s->nodes[i].health == NODE_FREE)
            continue;
        s->nodes[i].is_watched = s->nodes[i].is_held = s->nodes[i].still_beats = s->nodes[i].is_full = false;
        s->nodes[i].seen_session = 0;
        /* It may have started again since its row was written. Its first beat has not arrived yet. */
        s->nodes[i].health = s->nodes[i].lease_ms > 0 ? NODE_SILENT : NODE_PLACEABLE;
        node_reclassify_runs(s, (int)i);
    }
}

bool scheduler_node_beat(struct scheduler *s, const char *name, uint64_t session, bool is_announced, bool is_behind,
                         int64_t now_ms)
{
    int i = node_find(s, name);
    if (i < 0 || s->nodes[i].session != session) {
        /* The session's row is pending; the beats count once it is applied. The session before it gets no more runs,
         * because they would be lost. */
        if (!is_announced)
            scheduler_node_silent(s, name);
        return !is_announced; /* otherwise the row was deleted */
    }
    struct node *node = &s->nodes[i];
    if (node->health == NODE_LOST)
        return false;
    enum node_health health = is_behind ? NODE_SILENT : NODE_PLACEABLE;
    if (health == NODE_PLACEABLE && node->health != NODE_PLACEABLE)
        s->again = true; /* runs may be waiting for capacity there */
    if (s->exempt_runs != NULL)
        s->again = true; /* such a run may be waiting for a full node */
    node->health = health;
    node->still_beats = true;
    node->heard_ms = now_ms;
    node->is_watched = true;
    return true;
}

void scheduler_node_silent(struct scheduler *s, const char *name)
{
    int i = node_find(s, name);
    if (i < 0)
        return;
    s->nodes[i].still_beats = false;
    if (s->nodes[i].health == NODE_PLACEABLE)
        s->nodes[i].health = NODE_SILENT;
}

static bool is_overdue(const struct node *node, int64_t now_ms)
{
    return node->lease_ms > 0 && node->health != NODE_FREE && node->health != NODE_LOST &&
           has_passed(now_ms - node->heard_ms, node->lease_ms);
}

/* Closes the attempts that have outlasted the session of their node, once their own time is over. */
static void watch_awaited_attempts(struct scheduler *s, int index)
{
    struct node *node = &s->nodes[index];
    if (node->seen_session != node->session) {
        node->seen_session = node->session;
        node->seen_session_ms = s->watched_ms;
        node->may_have_old_attempts = true;
    }
    if (node->health != NODE_LOST && !node->may_have_old_attempts)
        return;

    node->may_have_old_attempts = false;
    uint32_t cursor = 0;
    for (struct run *run = map_next(&s->runs, &cursor); run != NULL; run = map_next(&s->runs, &cursor)) {
        if (run->node != index || !has_attempt_on_node(run))
            continue;

        node->may_have_old_attempts |= run->session != node->session;
        enum reason reason;
        if (run->list != &s->orphans && attempt_is_over(s, run, &reason)) {
            run_classify(s, run);
            s->again = true;
        }
    }
}

uint32_t scheduler_watch_leases(struct scheduler *s, int64_t now_ms, const char *ret_lost[])
{
    uint32_t lost = 0;
    int64_t since_ms = now_ms - s->watched_ms;
    s->watched_ms = now_ms;
    if (!s->leading)
        return 0;
    for (uint32_t i = 0; i < s->node_count; i++) {
        struct node *node = &s->nodes[i];
        /* This leader did not run for a while, and perhaps no other node did. */
        bool was_away = since_ms > node->lease_ms / 2;
        if (!node->is_watched || was_away) {
            node->heard_ms = now_ms;
            node->is_watched = true;
        }
        watch_awaited_attempts(s, (int)i);
        if (!is_overdue(node, now_ms))
            continue;
        node->health = NODE_LOST;
        node_reclassify_runs(s, (int)i);
        s->again = true;
        ret_lost[lost++] = node->name;
    }
    return lost;
}
