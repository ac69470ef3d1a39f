/* The old cluster may have started each open run on hosts. So a restore keeps such a run open until its hosts have
 * reported, and the run starts nothing. Conventions: state/apply/apply_internal.h. */
#ifndef CHRONOS_STATE_RESTORE_KEPT_H
#define CHRONOS_STATE_RESTORE_KEPT_H

#include "state/apply/apply_internal.h"

/* state/hosts/apply/runs.c. *ret false: the restore must end the run. */
must_use enum status rollout_outlive_restore(struct apply *a, const struct id *execution, bool *ret);
/* state/runs/apply/runs.c: the rollout begins without an approval, a turn or locks. */
must_use enum status run_stop_waiting(struct apply *a, struct open_run *run, struct job_marks *marks);
/* state/runs/apply/runs.c: makes an ended run open again. Its round, trends and problems keep the old end, and the
 * caller corrects them after run_end_again. NOT_FOUND: retention has deleted it. */
must_use enum status run_reopen(struct apply *a, struct open_run *run, struct job_marks *marks,
                                enum run_status *ret_before);
must_use enum status run_end_again(struct apply *a, struct open_run *run, struct run_end *end, enum run_status before);
/* state/hosts/apply/reopen.c, before the restore ends a run that waits for a node: an edit may have moved it to hosts.
 */
must_use enum status rollout_await_move(struct apply *a, const struct open_run *run);
/* state/hosts/apply/reopen.c: opens an ended run for an attempt that a host reports late. `plan` is for a rollout that
 * has none. NOT_FOUND. */
must_use enum status rollout_reopen(struct apply *a, const struct id *execution, const struct job_spec *plan,
                                    struct job_marks *marks);
/* state/hosts/apply/reopen.c: a run on one host becomes a run on all hosts that report it. */
struct rollout;
must_use enum status rollout_widen(struct rollout *r);
/* Opens the ended round of a watched job again. The caller gives it an open host run. NOT_FOUND. */
must_use enum status rollout_reopen_line(struct rollout *r);
/* state/runs/apply/locks.c: also beyond their capacity, for a command that runs already. */
must_use enum status hold_locks(struct apply *a, const struct job_spec *spec, struct open_run *run);

#endif
