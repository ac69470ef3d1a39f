/* The answer of a change that shows a run. */
#ifndef CHRONOS_NODE_API_RUNS_ANSWER_H
#define CHRONOS_NODE_API_RUNS_ANSWER_H

#include "node/api/request/change.h"

/* A replay shows only the id if retention has deleted the run. */
must_use enum status run_answer(struct change *change, struct state_view *view, const struct id *run,
                                struct error *err);
/* A change_step for the run in the path. */
must_use enum status run_answer_of_path(struct change *change, struct state_view *view, struct error *err);

#endif
