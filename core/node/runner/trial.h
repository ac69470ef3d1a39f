/* What trial.c shares with standby/. */
#ifndef CHRONOS_NODE_RUNNER_TRIAL_H
#define CHRONOS_NODE_RUNNER_TRIAL_H

#include "node/runner/runner_internal.h"

/* Both run on any thread. The job is in no cache, and the run borrows the trial's context. */
must_use enum status trial_make_job(const struct trial *trial, struct job **ret, struct error *err);
struct open_run trial_make_run(const struct trial *trial, const struct clock *clock);

#endif
