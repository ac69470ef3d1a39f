/* `concurrency_covers: round` (feature level 10): an open round of a first job that forbids overlaps holds back the
 * job's further runs that have the same values. Conventions: state/state.h.
 *
 * A round takes the hold when its first run gets a place, and when it is reopened, unless another round has the hold
 * for these values. The round's row of round_holds_table stays until the last step of the job's own team has ended.
 * Meanwhile each run that waits for that round has RUN_IS_HELD_BY_ROUND, and the leader does not assign it.
 *
 * A held run takes no place of its job, so runs with other values pass it, and the round in front can always end.
 * `one_round_at_a_time` is stricter, and replaces the hold (apply/turn.h). */
#ifndef CHRONOS_STATE_ROUNDS_HOLDS_H
#define CHRONOS_STATE_ROUNDS_HOLDS_H

#include "state/rounds/rows.h"
#include "state/state.h"

enum { LEVEL_ROUND_HOLDS = 10 };

/* Whether the fields of this job ask for holds. Its steps can still rule them out. */
bool job_covers_rounds(const struct job_spec *spec, struct bytes document);

/* Finds the hold that a round of this job takes, by the job and its steps as they are now. */
must_use enum status state_choose_hold(struct state_view *view, uint64_t serial, enum round_hold *ret,
                                       struct error *err);
/* Whether the step is in no team, or in that of the first job. It is the rule by which steps inherit parameters. */
must_use enum status state_is_own_step(struct state_view *view, uint64_t first, uint64_t step, bool *ret,
                                       struct error *err);
/* Whether a step of the first job's team is open, or has a result that is on its way to its dependents. */
must_use enum status state_has_own_open_step(struct state_view *view, const struct id *round, uint64_t first, bool *ret,
                                             struct error *err);

static inline bool run_is_held_by_round(const struct open_run *run)
{
    return (run->extras.round_flags & RUN_IS_HELD_BY_ROUND) != 0 && run->attempt == 0;
}
/* Finds the hold for the job and the values of this run. NOT_FOUND: no round has it. */
must_use enum status state_find_hold(struct state_view *view, const struct open_run *run, struct round_hold_row *ret,
                                     struct error *err);

#endif
