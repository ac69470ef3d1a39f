/* Judges this node's own disk: whether a write hangs, writes are too slow for a leader, or the data directory has
 * vanished. It reads only counters, so it works while the disk hangs. Times count in looks (checks.h), so a machine
 * that was suspended finds nothing. Pure functions. */
#ifndef CHRONOS_NODE_DAEMON_CONDITION_OWN_DISK_H
#define CHRONOS_NODE_DAEMON_CONDITION_OWN_DISK_H

#include "lib/base/buffer.h"
#include "replication/cluster/disk_faults.h"

enum disk_writer { WRITER_OF_LOG, WRITER_OF_STATE, WRITER_OF_OUTPUT, DISK_WRITER_COUNT };

/* Start with zeros. */
struct own_disk {
    struct disk_activity activity; /* at the newest look */
    struct watched_writer {
        uint64_t write; /* the running one at the newest look */
        uint32_t looks; /* for which it has waited */
    } writers[DISK_WRITER_COUNT];
    uint32_t looks_missing;

    /* A slow period lasts as long as slow writes follow each other closely. Each member is 0 outside of one. */
    struct slow_period {
        uint32_t looks;       /* since its beginning */
        uint32_t quiet_looks; /* since its newest slow write */
        bool has_lost_role;
    } slow;
    bool has_stall_cost_role;
};

/* Call it at each look. `output_write` is the running write of the local store, numbered as those of `activity`. */
void own_disk_look(struct own_disk *disk, const struct disk_activity *activity, uint64_t output_write);

bool own_disk_has_fault(const struct own_disk *disk, enum disk_fault fault);
enum disk_fault own_disk_worst_fault(const struct own_disk *disk);
/* Whether the recent writes of the log were too slow for this node to be elected. */
bool own_disk_prevents_election(const struct own_disk *disk);

/* Appends the cause and the remedy, for an alert or the log. */
void own_disk_describe(const struct own_disk *disk, enum disk_fault fault, struct buffer *out);

#endif
