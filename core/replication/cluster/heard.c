#include "replication/cluster/heard.h"

#include <string.h>

const struct heard_node *heard_find(const struct heard *heard, uint64_t node)
{
    for (uint32_t i = 0; i < sizeof heard->nodes / sizeof heard->nodes[0]; i++)
        if (heard->nodes[i].node == node)
            return &heard->nodes[i];
    return NULL;
}

/* A new node takes the place of the one that was silent for longest. */
static struct heard_node *place_for(struct heard *heard, uint64_t node)
{
    struct heard_node *oldest = &heard->nodes[0];
    for (uint32_t i = 0; i < sizeof heard->nodes / sizeof heard->nodes[0]; i++) {
        if (heard->nodes[i].node == node)
            return &heard->nodes[i];
        if (heard->nodes[i].heard_ms < oldest->heard_ms)
            oldest = &heard->nodes[i];
    }
    return oldest;
}

void heard_note(struct heard *heard, const struct hello *remote, int64_t now_ms)
{
    struct heard_node *place = place_for(heard, remote->node);
    place->node = remote->node;
    place->heard_ms = now_ms;
    memcpy(place->http_address, remote->http_address, sizeof place->http_address);
}
