/* Tells the person who triggers a job that its home is away, or that an earlier run waits for its node. */
#ifndef CHRONOS_NODE_API_JOBS_WAITING_RUN_H
#define CHRONOS_NODE_API_JOBS_WAITING_RUN_H

#include "state/state.h"

struct cluster;
struct warnings;
must_use enum status waiting_run_warn(struct cluster *cluster, const struct state *state, const struct job_spec *job,
                                      struct warnings *warnings, struct error *err);

#endif
