/* Limits the rate at which a process sends recent output (capture.h), so that jobs which print without pause cannot
 * delay results and leases. Its attempts share one pace, and each waits behind all that was sent before. */
#ifndef CHRONOS_EXEC_ATTEMPT_RECENT_PACE_H
#define CHRONOS_EXEC_ATTEMPT_RECENT_PACE_H

#include <stddef.h>
#include <stdint.h>

enum {
    RECENT_BYTES_PER_MS_ON_NODE = 8192,
    RECENT_BYTES_PER_MS_ON_HOST = 256, /* a node reads 2 MiB a second from an agent */
};

/* Zeroed: nothing was sent. */
struct recent_pace {
    int64_t free_ms;
};

/* Counts `size` bytes that an attempt has just sent. Returns the time at which that attempt may send again. */
static inline int64_t recent_pace_count(struct recent_pace *pace, int64_t now_ms, size_t size, size_t bytes_per_ms)
{
    if (pace->free_ms < now_ms)
        pace->free_ms = now_ms;
    pace->free_ms += (int64_t)(size / bytes_per_ms);
    return pace->free_ms;
}

#endif
