/* Judges this node's own disk: whether it hangs, its writes are too slow for a leader, or the data directory has
 * vanished. It reads only counters. Times count in looks (checks.h), so a machine that was suspended finds nothing.
 * Pure functions. */
#ifndef CHRONOS_NODE_DAEMON_CONDITION_OWN_DISK_H
#define CHRONOS_NODE_DAEMON_CONDITION_OWN_DISK_H

#include "lib/base/buffer.h"
#include "node/daemon/condition/disk_waits.h"
#include "replication/cluster/disk_faults.h"

/* Start with zeros. */
struct own_disk {
    struct disk_waits waits;       /* the caller keeps them up to date, because they need no event loop */
    struct disk_activity activity; /* at the newest look */
    uint32_t looks_missing;

    /* A slow period lasts as long as slow writes follow each other closely. Each member is 0 outside of one. */
    struct slow_period {
        uint32_t looks;       /* since its beginning */
        uint32_t quiet_looks; /* since its newest slow write */
        bool has_lost_role;
    } slow;
    bool was_log_stalled;    /* at the newest look */
    uint64_t deposing_write; /* the write of the log during which this node last gave up its leadership; 0: none */
};

/* Call it at each look of the loop. `log_write` is the number of the running write of the log. */
void own_disk_look(struct own_disk *disk, const struct disk_activity *activity, uint64_t log_write);

bool own_disk_has_fault(const struct own_disk *disk, enum disk_fault fault);
enum disk_fault own_disk_worst_fault(const struct own_disk *disk);
/* Whether the recent writes of the log were too slow for this node to be elected. */
bool own_disk_prevents_election(const struct own_disk *disk);

/* Appends the cause and the remedy, for an alert or the log. */
void own_disk_describe(const struct own_disk *disk, enum disk_fault fault, struct buffer *out);

#endif
