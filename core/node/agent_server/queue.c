#include "node/agent_server/queue.h"

void server_queue_add(struct server_queue *queue, struct server_place *place)
{
    if (place->queue == queue)
        return;
    server_queue_leave(place);
    *place = (struct server_place){.previous = queue->last, .queue = queue};
    *(queue->last != NULL ? &queue->last->next : &queue->first) = place;
    queue->last = place;
    queue->count++;
}

void server_queue_leave(struct server_place *place)
{
    struct server_queue *queue = place->queue;
    if (queue == NULL)
        return;
    *(place->previous != NULL ? &place->previous->next : &queue->first) = place->next;
    *(place->next != NULL ? &place->next->previous : &queue->last) = place->previous;
    queue->count--;
    *place = (struct server_place){0};
}
