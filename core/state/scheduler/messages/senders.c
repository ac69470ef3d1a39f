#include "state/scheduler/messages/senders.h"

#include "state/nodes/match.h"

static_assert(COMMAND_NODES_MAX <= 16, "refused_nodes has a bit for each node");

void sender_follow_run(const struct scheduler *s, struct run *run, const struct open_run *row)
{
    run->refused_nodes = 0;
    for (uint32_t i = 0; row->extras.refused.size > 0 && i < s->node_count; i++)
        if (node_names_have(row->extras.refused.data, s->nodes[i].name))
            run->refused_nodes |= (uint16_t)(1U << i);
}

uint32_t sender_choices(const struct scheduler *s, const struct run *run, uint32_t nodes)
{
    if (run->refused_nodes == 0)
        return nodes;

    const uint32_t with_keys = nodes_with_keys(s, run->job, run->demand);
    const uint32_t fitting = with_keys != 0 ? with_keys : demand_nodes(s, run->demand);
    uint32_t untried = fitting & ~(uint32_t)run->refused_nodes;
    for (uint32_t i = 0; i < s->node_count; i++)
        if (s->nodes[i].capacity == 0 || node_is_down(&s->nodes[i]))
            untried &= ~(1U << i);

    /* It waits for a node that is silent for a moment, because a second refusal on one node ends the message. */
    return untried != 0 ? untried & nodes : nodes;
}
