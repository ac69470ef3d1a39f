/* Publishes this node's statement (node/config/sharing.h) and executors, and puts those of all nodes into force. It
 * proposes only what the state lacks, so an idle cluster writes nothing. Loop thread. */
#ifndef CHRONOS_NODE_DAEMON_SETTINGS_WATCH_H
#define CHRONOS_NODE_DAEMON_SETTINGS_WATCH_H

#include "node/config/config.h"
#include "state/nodes/settings.h"

struct default_zones;
struct node;

struct settings_watch {
    struct node *node; /* NULL: it has not started */
    cJSON *statements; /* of the last look */
    /* Each configuration that has been in force. Other threads may still read an old one. */
    struct config **configs;
    uint32_t config_count, config_capacity;
    int64_t began_ms;                                  /* wall clock */
    const char *_Atomic timezone, *_Atomic public_url; /* in force, for the runner */
    uint64_t learned[NODE_SETTINGS_MAX];               /* hashes of the descriptions that the registry has */
    const char *logged_timezone;                       /* NULL: the log has not named the default zone yet */
    bool is_in_flight;
    bool is_unsettled; /* a proposal is still needed */
};

void settings_watch_init(struct settings_watch *watch, const struct config *config);
void settings_watch_start(struct settings_watch *watch, struct node *node); /* once all parts are open */
/* After a change of the rows, the members, this node's file or its users. */
void settings_watch_look(struct settings_watch *watch);
/* Supplies the zone of this machine and the default zone in force. `node` is a struct node. */
void settings_watch_find_zones(void *node, struct default_zones *ret);
void settings_watch_deinit(struct settings_watch *watch);

#endif
