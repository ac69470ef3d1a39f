/* Runs that have a node and wait there for a connection (feature level 3). They are ASSIGNED, with REASON_CONNECTION.
 * Since level 6, an edited line of --jobs waits for its predecessor in the same way, with REASON_OVERLAP.
 * Since level 7, a late run waits for the end of the boot, with REASON_BOOTING.
 *
 * If the job is paused, disabled or deleted, the run is recalled: it gets that reason, and its node gives it back. If
 * the attempt has begun meanwhile, the report of its start clears the reason, and the run continues. */
#ifndef CHRONOS_STATE_RUNS_RECALL_H
#define CHRONOS_STATE_RUNS_RECALL_H

#include "state/rows/record.h"

/* Each takes the reason of an ASSIGNED run. */

static inline bool reason_skips_recalled(enum reason reason)
{
    return reason == REASON_DISABLED || reason == REASON_FAILURES;
}

static inline bool reason_is_recall(enum reason reason)
{
    return reason == REASON_PAUSED || reason == REASON_JOB_DELETED || reason_skips_recalled(reason);
}

static inline bool reason_is_deferred(enum reason reason)
{
    return reason == REASON_CONNECTION || reason == REASON_OVERLAP || reason == REASON_BOOTING ||
           reason_is_recall(reason);
}

static inline bool open_run_is_deferred(const struct open_run *run)
{
    return run->phase == PHASE_ASSIGNED && reason_is_deferred(run->reason);
}

#endif
