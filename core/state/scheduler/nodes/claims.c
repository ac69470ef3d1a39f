#include "state/scheduler/nodes/claims.h"

#include "state/runs/claims.h"
#include "state/scheduler/scheduler_internal.h"

enum {
    INCLUDED_CLAIMS_MAX = 8, /* attempts of one kind on one node that are not known to have begun */
    PACE_PERIOD_MS = 32,
};

/* Returns how many requests the node has ended in this period and in the one before. */
static uint32_t recent_ends(const struct scheduler *s, const struct request_pace *pace)
{
    const int64_t period = s->wall_ms / PACE_PERIOD_MS;
    if (period == pace->period)
        return pace->ends + pace->earlier_ends;
    return period == pace->period + 1 ? pace->ends : 0;
}

void claims_count_end(struct scheduler *s, const struct run *run)
{
    const struct place *place = &run->place;
    if (place->team == NULL || place->node < 0 || place->is_command)
        return;

    struct request_pace *pace = &s->nodes[place->node].pace;
    const int64_t period = s->wall_ms / PACE_PERIOD_MS;
    if (period != pace->period)
        *pace = (struct request_pace){.period = period, .earlier_ends = recent_ends(s, pace)};
    pace->ends++;
}

bool claims_are_needed(const struct scheduler *s, const struct place *place)
{
    if (s->now.feature_level < LEVEL_CLAIMS || place->node < 0)
        return false;

    const struct node *node = &s->nodes[place->node];
    if (place->is_command)
        return node->unstarted_commands > INCLUDED_CLAIMS_MAX;

    /* A claim takes longer than a request to a fast server. So a node gets as many requests with their claim as it has
     * just shown that it ends within some tens of milliseconds. */
    return node->unstarted_requests > INCLUDED_CLAIMS_MAX + recent_ends(s, &node->pace);
}

void claims_follow_nodes(struct scheduler *s)
{
    for (uint32_t i = 0; i < s->node_count; i++) {
        struct node *node = &s->nodes[i];
        const bool was_down = node->was_down;
        node->was_down = node->health != NODE_FREE && node_is_down(node);
        if (node->was_down && !was_down)
            node_reclassify_runs(s, (int)i);
    }
}
