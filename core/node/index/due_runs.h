/* How many runs the schedules of all jobs will start in each minute. Any thread. */
#ifndef CHRONOS_NODE_INDEX_DUE_RUNS_H
#define CHRONOS_NODE_INDEX_DUE_RUNS_H

#include "lib/schedule/schedule.h"
#include "node/index/minutes.h"
#include "state/state.h"

struct due_span {
    int64_t from_ms, until_ms;
};
/* Adds MINUTE_DUE for each due time of the enabled jobs that `wants` chooses, whatever calendars and pauses say. Of a
 * job that is due very often, the later minutes are an average of the first ones. `wants` must not use the view. */
must_use enum status due_runs_count(struct state_view *view, struct zone_loader zones, const struct due_span *span,
                                    bool (*wants)(void *arg, uint64_t serial), void *arg, struct minutes *minutes,
                                    struct error *err);

/* Compiles the schedule of a stored job. INVALID: this node cannot read it. */
must_use enum status spec_compile(struct zone_table *zones, const struct job_spec *spec, struct schedule **ret,
                                  struct error *err);

#endif
