/* Steps that wait for an earlier run of their job or for a pause, and steps that an edit cuts off from their round.
 * All of it needs RULE_STEPS_WAIT. Conventions: state/rounds/apply/rounds_internal.h. */
#ifndef CHRONOS_STATE_ROUNDS_APPLY_WAITS_H
#define CHRONOS_STATE_ROUNDS_APPLY_WAITS_H

#include "state/rounds/apply/rounds_internal.h"

/* --- supersede.c --- */

/* Sets `step_key` of a new run of a step, unless its round needs a run of its own. */
must_use enum status step_find_key(struct apply *a, const struct job_spec *spec, struct open_run *run);
/* For two waiting runs of one job. *ret: the step of `older` waits for the result of that of `newer`; the caller ends
 * `older` with REASON_SUPERSEDED, or its run on one host. */
must_use enum status step_supersede(struct apply *a, const struct open_run *older, const struct open_run *newer,
                                    bool *ret);
/* If a superseded step waits for the result of its group, it stops to. The caller settles the step. Its round must have
 * another open run or event. */
must_use enum status step_leave_group(struct apply *a, struct step *step);
/* The newest step of a group has its result. Settles the others with it, the oldest first. The caller saves `newest`.
 */
must_use enum status step_share_result(struct apply *a, struct step *newest, struct job_marks *marks);

/* --- edits.c --- */

/* When the round began, or was last asked for again. A pause or a disable up to then skips its steps. */
int64_t round_asked_ms(const struct id *id, const struct round_row *round);
/* Call it before the job gets other parents. In each open round that would have reached it, the job gets a step that
 * waits. If the new parents do not start that step, it ends as blocked. */
must_use enum status rounds_expect_job(struct apply *a, uint64_t serial);

/* --- state/problems/apply/stranded.c --- */

/* The round has ended, and has `has_closed_problem`. */
must_use enum status problems_follow_round(struct apply *a, const struct id *round);

#endif
