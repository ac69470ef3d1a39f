/* An intrusive queue from which a member can leave in constant time. Zeroed: empty, or in no queue. */
#ifndef CHRONOS_NODE_AGENT_SERVER_QUEUE_H
#define CHRONOS_NODE_AGENT_SERVER_QUEUE_H

#include <stddef.h>
#include <stdint.h>

struct server_place {
    struct server_place *next, *previous;
    struct server_queue *queue;
};
struct server_queue {
    struct server_place *first, *last;
    uint32_t count;
};

/* Appends the place, and takes it from another queue. It keeps its position if it is in this one. */
void server_queue_add(struct server_queue *queue, struct server_place *place);
void server_queue_leave(struct server_place *place); /* no effect if it is in none */

#define OWNER_OF(place, type, member) ((struct type *)(void *)((char *)(place)-offsetof(struct type, member)))

#endif
