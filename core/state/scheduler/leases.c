/* Leases: a node keeps its runs for one lease after sending the newest beat that was answered. */
#include "state/scheduler/scheduler_internal.h"

/* The attempt may still run there, and no other node may repeat it (state/runs/binding.h). */
static bool awaits_lost_node(const struct run *run, const struct node *node)
{
    const bool is_wanted = run->cancel == REASON_NONE && !node->is_held;
    return run->is_bound && !run->pinned && is_wanted;
}

bool attempt_is_over(const struct scheduler *s, const struct run *run, enum reason *ret_reason)
{
    if (run->node < 0 || !run_is_under_way(run) || run->is_detached)
        return false;
    const struct node *node = &s->nodes[run->node];
    *ret_reason = node->session != run->session ? REASON_NODE_RESTART : REASON_NODE_LOSS;
    return node->session != run->session || (node->health == NODE_LOST && !awaits_lost_node(run, node));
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
        s->nodes[i].is_watched = s->nodes[i].is_held = false;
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
    node->health = health;
    node->heard_ms = now_ms;
    node->is_watched = true;
    return true;
}

void scheduler_node_silent(struct scheduler *s, const char *name)
{
    int i = node_find(s, name);
    if (i >= 0 && s->nodes[i].health == NODE_PLACEABLE)
        s->nodes[i].health = NODE_SILENT;
}

/* A tenth longer than the node's own lease, because clocks run at different speeds. */
static bool is_overdue(const struct node *node, int64_t now_ms)
{
    return node->lease_ms > 0 && node->health != NODE_FREE && node->health != NODE_LOST &&
           now_ms - node->heard_ms > node->lease_ms + node->lease_ms / 10;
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
        if (!is_overdue(node, now_ms))
            continue;
        node->health = NODE_LOST;
        node_reclassify_runs(s, (int)i);
        s->again = true;
        ret_lost[lost++] = node->name;
    }
    return lost;
}
