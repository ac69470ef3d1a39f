/* Notices the writes of the log that wait for longer than the election timeout. Such a write can make a leader give
 * up its role (raft_disk_tick), and elections then need more time. Waits count in ticks, as they do in the core, so a
 * process that stood still has no slow write, and neither has a single node. Loop thread. */
#ifndef CHRONOS_REPLICATION_CONSENSUS_SLOW_WRITES_H
#define CHRONOS_REPLICATION_CONSENSUS_SLOW_WRITES_H

#include <stdbool.h>
#include <stdint.h>

struct consensus;

struct slow_writes {
    uint64_t count;      /* of those that have ended since the start */
    uint64_t lost_roles; /* how often one has ended this node's leadership */
    int64_t wait_ms;     /* of the newest one */
};

struct slow_writes consensus_slow_writes(const struct consensus *consensus);

/* --- for this module --- */

void slow_writes_submit(struct consensus *consensus);    /* the log has got a batch of the core */
void slow_writes_finish(struct consensus *consensus);    /* the oldest of those batches is durable */
void slow_writes_step_down(struct consensus *consensus); /* this node's leadership has ended, for any reason */
/* Whether the core does not get this tick. An election needs a sync of the candidate, and then one of the voter. So
 * without a leader, time passes more slowly for the core, until both syncs fit into its election timeout. */
bool slow_writes_skip_tick(const struct consensus *consensus);

#endif
