/* A trial is the one run of a temporary job (docs/internals/adr/0039-trials.md). Feature level 5.
 *
 * The job is hidden and disabled. Its name is that of the definition with a suffix, so scopes and teams apply as
 * usual. The leader deletes it when its runs have ended. While it exists, it shares a lock with the saved job, unless
 * that may overlap itself. Only the rows of `sched` have that lock, and no document. An autonomous job takes no
 * locks, so its agent keeps the runs apart (agent/autonomous/trials.h).
 *
 *   trials_table  saved job, temporary job: they share the lock */
#ifndef CHRONOS_STATE_TRIALS_TRIALS_H
#define CHRONOS_STATE_TRIALS_TRIALS_H

#include "state/command.h"
#include "state/trials/names.h"

enum { TRIALS_OF_JOB_MAX = 8 };

/* The first run gets the id of the job. `nodes`: texts, for `placement: all`. CONFLICT: the saved job runs, and the
 * trial cannot wait for it. TOO_MANY. */
void trial_encode(const struct job_spec *spec, struct bytes document, struct bytes nodes, struct buffer *out);

struct state_view;
/* The job whose runs a trial must not overlap. NOT_FOUND: there is no such job, or `serial` is not that of a trial. */
must_use enum status state_find_saved_job(struct state_view *view, uint64_t serial, struct id *ret, struct error *err);

struct apply;
struct job;
/* After an edit has replaced the spec of a job. */
must_use enum status trials_follow_edit(struct apply *a, uint64_t serial);
/* After a job was deleted. */
must_use enum status trials_forget_job(struct apply *a, const struct job *job);

#endif
