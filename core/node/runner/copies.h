/* Makes the copies of autonomous jobs (exec/attempt/job_copy.h) and their stamps. Loop thread.
 *
 * A stamp is a hash of the versions of all that goes into a copy, never of a secret. All nodes compute the same. */
#ifndef CHRONOS_NODE_RUNNER_COPIES_H
#define CHRONOS_NODE_RUNNER_COPIES_H

#include "node/runner/runner.h"
#include "state/copies/rows.h"

/* The part that all hosts share: the job, its calendars, variables, pauses and team. It reads several rows, so call it
 * once for each job. NOT_FOUND: the job is deleted. */
must_use enum status runner_job_stamp(struct runner *runner, struct state_view *view, uint64_t serial, uint64_t *ret,
                                      struct error *err);
/* Whether the stamp of any job may be another one now. CHANGE_JOB changes only that of its job, and gives false. */
bool runner_change_touches_stamps(const struct state_change *change);
/* The stamp of one host's copy, with the epoch of its row; never 0. The host lags if it has confirmed another one. */
uint64_t copy_stamp(uint64_t job_stamp, int64_t epoch, bool is_host_drained);

/* Returns the time from which `on_excluded` has moved a due time that a copy has decided, or 0. */
int64_t runner_moved_from(struct runner *runner, const struct id *job, int64_t due_ms);

struct copy_recipient {
    const struct copy_row *row;
    uint64_t stamp;
    int64_t start_after_ms;
    bool is_drained;
    const char *agent_version;
};
/* Initialises `out`, and encodes the copy into it. It has secrets: free it with runner_assignment_deinit, also
 * after an error. NOT_FOUND: the job is deleted. TOO_LARGE. INVALID: this node cannot decrypt a variable, or the
 * agent is too old for the schedule; such a copy must not replace one that works. */
must_use enum status runner_job_copy(struct runner *runner, struct state_view *view, uint64_t serial,
                                     const struct copy_recipient *recipient, struct buffer *out, struct error *err);

#endif
