/* The old cluster may have started each open run on hosts. So a restore keeps such a run open until its hosts have
 * reported, and the run starts nothing. Conventions: state/apply/apply_internal.h. */
#ifndef CHRONOS_STATE_RESTORE_KEPT_H
#define CHRONOS_STATE_RESTORE_KEPT_H

#include "state/apply/apply_internal.h"

/* state/hosts/apply/runs.c. *ret false: the restore must end the run. */
must_use enum status rollout_outlive_restore(struct apply *a, const struct id *execution, bool *ret);
/* state/runs/apply/runs.c: the rollout begins without an approval, a turn or locks. */
must_use enum status run_stop_waiting(struct apply *a, struct open_run *run, struct job_marks *marks);
/* state/runs/apply/locks.c: also beyond their capacity, for a command that runs already. */
must_use enum status hold_locks(struct apply *a, const struct job_spec *spec, struct open_run *run);

#endif
