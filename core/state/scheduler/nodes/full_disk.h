/* Runs that a person has triggered with `on_full_disk`, usually to free that disk.
 *
 * The first attempt of such a run is exempt from the rule that a nearly full disk starts nothing. These attempts start
 * one at a time. No attempt of the run leaves the job's home, because another machine has another disk. Locks, teams
 * and `concurrency` apply as usual, and later attempts wait for free space. */
#ifndef CHRONOS_STATE_SCHEDULER_NODES_FULL_DISK_H
#define CHRONOS_STATE_SCHEDULER_NODES_FULL_DISK_H

#include "state/scheduler/scheduler.h"

/* Leader: notes what the newest heartbeat of a node says about its disk. */
void scheduler_node_set_full(struct scheduler *scheduler, const char *name, bool is_full);
/* Finds such a run whose first attempt has not ended. Any node can ask. */
bool scheduler_find_exempt_run(const struct scheduler *scheduler, struct id *ret);
/* Finds an open run of the job that has no attempt in progress. A full disk would keep it in the way of a new run. */
bool scheduler_find_waiting_run(const struct scheduler *scheduler, uint64_t serial, struct id *ret);

#endif
