/* The time zone in which a job reads its calendars, its deadline and its dates.
 *
 * People set the zone where the schedule is, and expect the same date in all steps of the pipeline. So a step without a
 * zone of its own uses that of the job that has begun its round. Conventions: state/state.h. */
#ifndef CHRONOS_STATE_ROUNDS_ZONE_H
#define CHRONOS_STATE_ROUNDS_ZONE_H

#include "state/state.h"

/* Whether the job has parents and no schedule. Only such a job can use the zone of its round. */
bool spec_is_step(const struct job_spec *spec);

/* Whether the job is a step without a zone of its own. An earlier release stored its default zone in such a step. */
must_use enum status state_uses_round_zone(struct state_view *view, const struct job_spec *spec, bool *ret,
                                           struct error *err);

/* Finds the serial of the job whose schedule causes this round of the step. If `round` is NULL or has no such step,
 * that is the job at the top of the step's first parents. */
must_use enum status state_find_round_source(struct state_view *view, const struct job_spec *step,
                                             const struct id *round, uint64_t *ret, struct error *err);

/* Finds the zone of that job. */
must_use enum status state_find_round_zone(struct state_view *view, const struct job_spec *step, const struct id *round,
                                           char out[ZONE_TEXT_SIZE], struct error *err);

/* Finds the zone that applies to any job: its own, or that of its round. `round` may be NULL, and `out` may be the
 * zone of `spec`. */
must_use enum status state_find_job_zone(struct state_view *view, const struct job_spec *spec, const struct id *round,
                                         char out[ZONE_TEXT_SIZE], struct error *err);

#endif
