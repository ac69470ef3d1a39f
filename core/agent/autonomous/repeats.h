/* Keeps a retry, replay or backfill apart from the agent's own run of the same due time. Only the agent can do that,
 * because the cluster does not know which due times a copy still has to catch up.
 *
 * Such an attempt starts only after a node has stored the agent's own result for that due time. The cluster gets the
 * attempt back until then, and does not assign a retry again if that result is a success. */
#ifndef CHRONOS_AGENT_AUTONOMOUS_REPEATS_H
#define CHRONOS_AGENT_AUTONOMOUS_REPEATS_H

#include "agent/autonomous/copies.h"

enum repeat_obstacle {
    OBSTACLE_NONE,
    OBSTACLE_OWN_RUN,    /* the agent runs this due time, or may still start it */
    OBSTACLE_OWN_RESULT, /* no node has acknowledged the agent's result yet */
};

/* Returns what an assigned attempt of the job must wait for. A retry or replay first takes the place of an own run that
 * only waits, as in a pause: that run ends as missed. `copies` may be NULL. */
enum repeat_obstacle repeats_make_way(struct copies *copies, const struct id *job,
                                      const struct run_assignment *assignment);

#endif
