/* Finds the period that a run covers (struct run_period) in this node's state. Loop thread. */
#ifndef CHRONOS_NODE_RUNNER_DATES_PERIOD_H
#define CHRONOS_NODE_RUNNER_DATES_PERIOD_H

#include "exec/attempt/job.h"
#include "exec/attempt/run_facts.h"

struct runner;

/* Fills the zeroed `period`, unless the run cannot read it. `runs_command`: its executor gets environment variables.
 * For the copy of an autonomous job, `run` has no id and no due time, and only `previous` is set. Errors are those of
 * the state. */
must_use enum status period_collect(struct runner *runner, const struct job *job, const struct open_run *run,
                                    bool runs_command, struct run_period *period, struct error *err);

#endif
