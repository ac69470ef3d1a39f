/* How apply treats runs with approval (state/runs/approval.h). The caller saves the `marks` that a function changes. */
#ifndef CHRONOS_STATE_RUNS_APPLY_APPROVAL_H
#define CHRONOS_STATE_RUNS_APPLY_APPROVAL_H

#include "state/apply/apply_internal.h"

/* Whether the new run shares its decision with the job's previous run. */
must_use enum status approval_is_asked(struct apply *a, const struct open_run *run, bool *ret);
/* Writes the new run in PHASE_APPROVAL. `notifies`: with an event for the notifiers. */
must_use enum status approval_ask(struct apply *a, const struct job_spec *spec, struct open_run *run, bool notifies);
/* An edit has moved the run. If it waits for approval, the approvers are asked anew. The caller saves it. */
must_use enum status approval_follow_move(struct apply *a, const struct job_spec *spec, struct open_run *run);
/* The run leaves PHASE_APPROVAL, for whatever reason. */
must_use enum status approval_end_wait(struct apply *a, const struct open_run *run, struct job_marks *marks);
bool approval_is_overdue(const struct apply *a, const struct open_run *run);
/* Ends an overdue run, and saves the marks. */
must_use enum status approval_time_out(struct apply *a, struct open_run *run, struct job_marks *marks);
/* An edit has added `ping`: cancels the runs that wait for approval or for other runs, because a ping would start
 * them. */
must_use enum status withdraw_waiting_runs(struct apply *a, uint64_t serial, struct job_marks *marks);

/* overlap.c: gives an approved run its phase. It starts, or waits for other runs of its job; it is never skipped. The
 * caller saves it. */
must_use enum status admit_approved(struct apply *a, const struct job_spec *spec, struct job_marks *marks,
                                    struct open_run *run);

#endif
