/* Listeners of GET /api/v1/events. Loop thread. */
#ifndef CHRONOS_NODE_API_MONITORING_EVENTS_H
#define CHRONOS_NODE_API_MONITORING_EVENTS_H

#include "state/state.h"

struct api;
struct events;

struct events *events_new(struct api *api, uint64_t applied_index); /* NULL: no memory */
void events_close(struct events *events);                           /* call it with api_close; accepts NULL */
void events_free(struct events *events);                            /* accepts NULL */
/* A batch was applied; api->applied_index is its position already. */
void events_changes(struct events *events, const struct state_changes *changes);
/* The state was replaced: every listener gets a reset. */
void events_reloaded(struct events *events);
/* Ends the streams whose token has ended, or has another role or scope. Call it when tokens have changed; the events
 * themselves notice the end of its time. */
void events_check_callers(struct events *events);

struct events_stats {
    uint32_t listeners;
    uint64_t written; /* events that became text */
};
void events_stats(const struct events *events, struct events_stats *ret);

#endif
