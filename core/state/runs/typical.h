/* How long a run of a job usually takes. Expected ends, deadlines, `typical_ms` and the health `slow` all use this one
 * estimate. Apply uses it to find blocking runs, so a change of the result needs a rule in old_rules.h. Conventions:
 * state/state.h. */
#ifndef CHRONOS_STATE_RUNS_TYPICAL_H
#define CHRONOS_STATE_RUNS_TYPICAL_H

#include "state/state.h"

enum {
    TYPICAL_READ_MAX = 32,   /* runs that a search for successes reads */
    TYPICAL_SKIPS_MAX = 256, /* skipped or idle runs that it passes besides; behind more, it uses the trends */
};

struct typical {
    int64_t ms;    /* -1: unknown */
    uint32_t work; /* rows that were read, roughly */
};
/* For a run that is due at `due_ms`: the median of the newest seven successes that had work to do, unless its weekday
 * has differed much from the days next to it in both weeks before. */
must_use enum status typical_duration(struct state_view *view, uint64_t serial, int64_t due_ms, struct typical *ret,
                                      struct error *err);
/* The same among the runs that have this values_key. */
must_use enum status typical_duration_of(struct state_view *view, uint64_t serial, uint64_t values, int64_t due_ms,
                                         struct typical *ret, struct error *err);
/* Returns the longest duration that successes have reached on two of the seven days before `now_ms`, or -1. */
int64_t typical_peak_ms(struct state_view *view, uint64_t serial, int64_t now_ms);
/* typical_duration for today and the next six days, at the index trend_day_of(due_ms) % 7. */
must_use enum status typical_week(struct state_view *view, uint64_t serial, int64_t now_ms, int64_t ret_ms[7],
                                  struct error *err);

#endif
