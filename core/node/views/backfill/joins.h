/* Backfills and joins across rounds. A join has no due times of its own, so its backfill takes the results that its
 * parents have. The thread pool. */
#ifndef CHRONOS_NODE_VIEWS_BACKFILL_JOINS_H
#define CHRONOS_NODE_VIEWS_BACKFILL_JOINS_H

#include "lib/auth/caller.h"
#include "lib/base/messages/warnings.h"
#include "node/views/retry/forgotten.h"
#include "node/views/timetable.h"

struct join_backfill {
    int64_t from_ms, to_ms;
    bool with_done;
    int64_t arrived_ms;                /* the time of the request */
    struct forgotten_times *forgotten; /* of the join; unused with `with_done` */
    struct bytes params;               /* only results that agree with these count */
    const struct scope *scope;
    struct zone_loader zones;
    const struct era_calendars *calendars; /* of the join */
    /* The results; the caller initialises the first two. */
    struct buffer *runs;       /* as backfill_row.joined */
    struct warnings *warnings; /* which times are left out, and why */
    int64_t count, left_out;
};
/* Whether a backfill of this job takes the times of its parents. */
bool spec_is_backfilled_as_join(const struct job_spec *spec);
/* INVALID: the range is too long; CONFLICT: the join has too many parents. */
must_use enum status join_backfill_plan(struct join_backfill *plan, struct state_view *view, uint64_t serial,
                                        struct error *err);

/* Says that a backfill, of a join or any other job, leaves out due times for another one. */
void warn_of_active_backfill(struct warnings *warnings);

/* Names the joins below the job that the rounds of its backfill do not reach. */
must_use enum status warn_of_left_out_joins(struct warnings *warnings, struct state_view *view, uint64_t serial,
                                            const struct scope *scope, struct error *err);

/* Adds the field `outputs` of a run (NULL: none) to a list of values, named as in struct trigger_cause. */
must_use enum status outputs_add_of_job(const struct id *job, const cJSON *outputs, struct buffer *out,
                                        struct error *err);

#endif
