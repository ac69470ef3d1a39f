/* The part of a message that the sending node reads from its state. Apply cannot write it, because it has no time zones
 * and does limited work. It runs on a dispatcher's thread, so that a report does not hold the loop. */
#ifndef CHRONOS_NODE_VIEWS_MESSAGES_DETAILS_H
#define CHRONOS_NODE_VIEWS_MESSAGES_DETAILS_H

#include "node/views/problems.h"
#include "state/health/subscriptions.h"

struct message_source {
    const struct state *state;
    const struct plugin_registry *registry;
    struct zone_loader zones;
    uint64_t notifier;
    int64_t now_ms;
    uint32_t nodes, reachable_nodes;
};
/* Adds members to the events, of which there is at least one. `arg` is a message_source. Only a report can fail. */
must_use enum status message_complete(const void *arg, cJSON *events, struct error *err);

struct message_reader {
    const struct message_source *source;
    struct state_view *view;
    struct zone_table *zones;
    struct job_spec notifier;
    struct health_reader health; /* with the notifier's scope */
    struct error *err;
};
/* The problem as the API shows it; free it with cJSON_Delete. */
must_use enum status message_read_problem(const struct message_reader *r, const struct problem *problem, cJSON **ret);

#endif
