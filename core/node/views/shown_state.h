/* The state of a job as people see it (docs/reference/codes.md#shown-state). Lists, counts, reports, chronosctl and the
 * page all take it from here. It refines the health `ok`, whose meaning is released and cannot change. Any thread. */
#ifndef CHRONOS_NODE_VIEWS_SHOWN_STATE_H
#define CHRONOS_NODE_VIEWS_SHOWN_STATE_H

#include "node/views/health.h"

/* The first one that fits is the job's. */
enum shown_state {
    SHOWN_AS_HEALTH,
    SHOWN_ENDED,
    SHOWN_CANNOT_START,
    SHOWN_LATE,
    SHOWN_AT_RISK,
    SHOWN_ALWAYS_SLOW,
    SHOWN_WARNING,
    SHOWN_SKIPPING,
    SHOWN_RUNNING,
    SHOWN_WAITING,
    SHOWN_PARENT_DISABLED,
    SHOWN_UNUSUAL,
    SHOWN_CANCELLED,
    SHOWN_NO_RUNS,
    SHOWN_COUNT
};
const char *shown_name(enum shown_state state); /* not of SHOWN_AS_HEALTH */

struct shown_job {
    enum shown_state state;
    bool lacks_machine;              /* its open runs all wait, and the oldest waits for a node or a host */
    char reason[HEALTH_REASON_SIZE]; /* "" for SHOWN_AS_HEALTH */
};
must_use enum status shown_state_read(const struct health_reader *reader, struct state_view *view, uint64_t serial,
                                      enum health_state health, struct shown_job *ret, struct error *err);
/* Reads only the open runs, so the state is SHOWN_WAITING or SHOWN_AS_HEALTH. It also suits a notifier. */
must_use enum status shown_wait_read(struct state_view *view, uint64_t serial, struct shown_job *ret,
                                     struct error *err);

/* For a job with the health OK: the state for which it still needs attention, or SHOWN_AS_HEALTH. */
must_use enum status shown_trouble_read(const struct health_reader *reader, struct state_view *view, uint64_t serial,
                                        enum shown_state *ret, struct error *err);
/* Whether a run of the job does its work at this moment. A run that only waits does not. */
must_use enum status shown_is_running(struct state_view *view, uint64_t serial, bool *ret, struct error *err);

/* Appends the field `shown` after a comma. `view` NULL: the job is new. */
must_use enum status shown_state_append(const struct health_reader *reader, struct state_view *view, uint64_t serial,
                                        const struct job_health *health, struct buffer *out, struct error *err);

#endif
