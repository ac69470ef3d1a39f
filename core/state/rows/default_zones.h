/* The default time zones that a cluster notes once, in the entry that brings feature level 10. The row outlives its
 * nodes and a restore. */
#ifndef CHRONOS_STATE_ROWS_DEFAULT_ZONES_H
#define CHRONOS_STATE_ROWS_DEFAULT_ZONES_H

#include "state/state.h"

enum { LEVEL_DEFAULT_ZONES = 10 };

/* In the row, at most one of the two is not empty. */
struct default_zones {
    char first_node[ZONE_TEXT_SIZE];     /* a new cluster: the default of `scheduler.timezone` */
    char before_upgrade[ZONE_TEXT_SIZE]; /* an older cluster: `scheduler.timezone` when it reached the level */
};

/* Appends both zones to a FEATURE_LEVEL command. Apply knows whether the cluster is new, and keeps the right one. */
void default_zones_encode(const struct default_zones *zones, struct buffer *command);

/* Both texts are empty below the level. */
must_use enum status state_get_default_zones(struct state_view *view, struct default_zones *ret, struct error *err);

#endif
