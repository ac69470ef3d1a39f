/* Measures the turns of an event loop in processor time of its thread, and attributes it to kinds of work. Each thread
 * has its own figures. Without turn_start the functions measure nothing.
 *
 * Reading the processor time is a system call, so it happens at most once a millisecond. A figure may include that
 * much of the work before. */
#ifndef CHRONOS_LIB_BASE_TURN_H
#define CHRONOS_LIB_BASE_TURN_H

#include <stdbool.h>
#include <stdint.h>

enum {
    TURN_WORKS_MAX = 256, /* kinds of work with a figure of their own; more than there are routes */
    TURN_SHOWN_MS = 5,    /* shorter turns get no figure */
};

struct turn_clock {
    uint64_t (*monotonic_ns)(void *arg);
    uint64_t (*processor_ns)(void *arg); /* of the calling thread */
    void *arg;
};
extern const struct turn_clock turn_clock_system;

struct turn_stats {
    uint64_t stalls, stalls_ns; /* turns of more than LOOP_STALL_MS */
    uint32_t count;
    struct turn_time {
        const char *work;
        uint64_t ns;
    } longest[TURN_WORKS_MAX]; /* for each work, the longest turn in which it took the most time */
};

/* `stats` is borrowed until turn_stop. */
void turn_start(const struct turn_clock *clock, struct turn_stats *stats);
void turn_stop(void);
/* Call it once in each turn. Logs a stall, at most one in LOOP_STALL_LOG_MS. */
void turn_end(void);
const struct turn_stats *turn_stats(void);

/* Attributes the following time to this work: a route such as "GET /api/v1/jobs", or a part of the node; NULL: other
 * work. The text must stay valid until turn_stop. Returns the previous work, which the caller restores afterwards. */
const char *turn_switch(const char *work);
const char *turn_work(void); /* for the later steps of a request */

/* Work whose size a caller chooses runs in slices of LOOP_SLICE_MS: it does at least one step, and continues in a later
 * turn when its slice is over (operation_yield). Without turn_start a slice never ends. */
struct turn_slice {
    uint64_t ends_ns;
};
struct turn_slice turn_slice_begin(void);
struct turn_slice turn_slice_of(uint32_t length_us); /* for work that takes several slices in one turn */
bool turn_slice_is_over(struct turn_slice slice);
/* The whole turn has taken a slice already: for work that comes in many callbacks. */
bool turn_is_long(void);

#endif
