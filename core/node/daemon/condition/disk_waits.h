/* Judges whether this node's disk hangs, from the numbers of the accesses that are running. Times count in looks
 * (checks.h), so a machine that was suspended finds nothing. Pure functions. */
#ifndef CHRONOS_NODE_DAEMON_CONDITION_DISK_WAITS_H
#define CHRONOS_NODE_DAEMON_CONDITION_DISK_WAITS_H

#include <stdbool.h>
#include <stdint.h>

/* The threads that use the disk. */
enum disk_user { DISK_USER_LOG, DISK_USER_STATE, DISK_USER_OUTPUT, DISK_USER_LOOP, DISK_USER_COUNT };

/* Start with zeros. */
struct disk_waits {
    struct disk_wait {
        uint64_t access; /* the running one at the newest look */
        uint32_t looks;  /* for which it has waited */
    } users[DISK_USER_COUNT];
};

/* Call it at each look, with the number of each thread's running access, or 0 if it has none. A number grows by at most
 * two from one access to the next. */
void disk_waits_look(struct disk_waits *waits, const uint64_t accesses[DISK_USER_COUNT]);

uint32_t disk_waits_longest(const struct disk_waits *waits); /* in looks */
bool disk_waits_is_stalled(const struct disk_waits *waits, enum disk_user user);
bool disk_waits_have_stall(const struct disk_waits *waits); /* of any thread */

#endif
