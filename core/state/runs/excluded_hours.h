/* Level 9: runs whose start the hours of their job's calendars hold back.
 *
 * Only the leader can read calendars, because nodes may differ in their time zone data. It holds the run as a pause
 * does (state/scheduler/calendars/hours.c), and writes what it does with the command EXCLUDED_HOURS. The run keeps its
 * phase and its own reason meanwhile. */
#ifndef CHRONOS_STATE_RUNS_EXCLUDED_HOURS_H
#define CHRONOS_STATE_RUNS_EXCLUDED_HOURS_H

#include "state/rows/record.h"

/* An item of the command. */
struct held_run {
    struct id execution;
    uint32_t attempt; /* STALE if the run has another one */
    int64_t until_ms; /* as in struct run_hours; 0: the hours allow a start */
    uint32_t waits;   /* likewise */
    /* NONE: the run stays open. SUPERSEDED: it gives way to a newer due time. CATCHUP_WINDOW. MISSED: no allowed time
     * follows before `end_at`. */
    enum reason end;
};
void excluded_hours_encode(const struct held_run *items, uint32_t count, struct buffer *out);

/* Whether hours that hold a run until this time leave it no allowed time. `end_ms` is the job's `end_at`, or 0. */
static inline bool hours_allow_no_start(int64_t until_ms, int64_t end_ms)
{
    return until_ms == INT64_MAX || (end_ms > 0 && until_ms >= end_ms);
}

/* Returns how many attempts the run has still to start: 0 or 1, or on all hosts one for each pending host. */
uint32_t run_pending_starts(const struct open_run *run);

/* The reason that users see. */
static inline enum reason run_shown_reason(const struct open_run *run)
{
    return run->extras.hours.waits > 0 && run_pending_starts(run) > 0 ? REASON_EXCLUDED_HOURS : run->reason;
}

/* Whether `run` need not wait for `other`: a person has asked for it, and excluded hours hold the other run. */
static inline bool run_passes_held(const struct open_run *run, const struct open_run *other)
{
    const bool is_by_hand = run->trigger == TRIGGER_MANUAL || run->trigger == TRIGGER_REPLAY;
    return is_by_hand && other->phase != PHASE_RUNNING && run_shown_reason(other) == REASON_EXCLUDED_HOURS;
}

#endif
