/* A trial is the one run of a temporary job (docs/internals/adr/0039-trials.md). Feature level 5.
 *
 * The job is hidden and disabled. Its name is that of the definition with a suffix, so scopes and teams apply as
 * usual. The leader deletes it when its runs have ended. While it exists, it shares a lock with the saved job, unless
 * that may overlap itself. Only the rows of `sched` have that lock, and no document.
 *
 *   trials_table  saved job, temporary job: they share the lock */
#ifndef CHRONOS_STATE_TRIALS_TRIALS_H
#define CHRONOS_STATE_TRIALS_TRIALS_H

#include <string.h>

#include "state/command.h"

#define TRIAL_INFIX ":trial-" /* no user can give a name with a colon */
enum { TRIALS_OF_JOB_MAX = 8 };

static inline bool job_name_is_trial(const char *name)
{
    return strstr(name, TRIAL_INFIX) != NULL && strncmp(name, NOTIFIER_PREFIX, strlen(NOTIFIER_PREFIX)) != 0;
}

/* The first run gets the id of the job. `nodes`: texts, for `placement: all`. CONFLICT: the saved job is autonomous,
 * and runs. TOO_MANY. */
void trial_encode(const struct job_spec *spec, struct bytes document, struct bytes nodes, struct buffer *out);

struct apply;
/* After an edit has replaced the spec of a job. */
must_use enum status trials_follow_edit(struct apply *a, uint64_t serial);
/* After a job was deleted; `spec` may borrow from an outdated row. */
must_use enum status trials_forget_job(struct apply *a, const struct job_spec *spec);

/* The parts of JOB_PUT and TRIGGER that a trial uses. Both may refuse the entry. */
must_use enum status add_new_job(struct apply *a, struct job_put *put);
must_use enum status trigger_job(struct apply *a, const struct trigger_run *command);

#endif
