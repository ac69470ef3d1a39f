/* Table `lockouts`, key = job, host (feature level 6): a watched line that usually gets its lock, and whose newest runs
 * on the host flock has declined. A process that has inherited the lock can keep the line out for ever, without an open
 * run. The limits for blocking runs then make it a problem of the kind SLOW. */
#ifndef CHRONOS_STATE_WATCHED_LOCKOUTS_H
#define CHRONOS_STATE_WATCHED_LOCKOUTS_H

#include "state/state.h"

enum { PROBLEM_VARIANT_LOCKOUT = 2 };

struct lockout {
    int64_t since_ms, last_ms; /* due times of the first and the newest decline */
    int64_t count;
    int64_t is_stuck; /* 1: it has passed the limits */
};

#endif
