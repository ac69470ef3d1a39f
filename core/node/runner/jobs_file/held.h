/* A run that waits for the predecessor of its line is deferred (state/runs/recall.h), but has no attempt yet. So later
 * due times overlap it, and it can be recalled. Loop thread; a view may be open. */
#ifndef CHRONOS_NODE_RUNNER_JOBS_FILE_HELD_H
#define CHRONOS_NODE_RUNNER_JOBS_FILE_HELD_H

#include "state/state.h"

struct runner;

void held_report(struct runner *runner, const struct open_run *run, enum reason reason);
/* Asks the hook about each held run again, which also repeats a lost report. */
void held_review(struct runner *runner);

/* For the runner itself. Each takes a run of this node without an attempt. */
bool held_is_waiting(const struct runner *runner, const struct open_run *run);
bool held_has_lost_line(const struct runner *runner, const struct open_run *run);

#endif
