#include "node/agent_server/queue.h"

void hub_queue_add(struct hub_queue *queue, struct hub_place *place)
{
    if (place->queue == queue)
        return;
    hub_queue_leave(place);
    *place = (struct hub_place){.previous = queue->last, .queue = queue};
    *(queue->last != NULL ? &queue->last->next : &queue->first) = place;
    queue->last = place;
    queue->count++;
}

void hub_queue_leave(struct hub_place *place)
{
    struct hub_queue *queue = place->queue;
    if (queue == NULL)
        return;
    *(place->previous != NULL ? &place->previous->next : &queue->first) = place->next;
    *(place->next != NULL ? &place->next->previous : &queue->last) = place->previous;
    queue->count--;
    *place = (struct hub_place){0};
}
