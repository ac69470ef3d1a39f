/* Chooses the run for GET /jobs/{job}/logs, and for `latest` in the path of a job's run. */
#ifndef CHRONOS_NODE_API_RUNS_NEWEST_H
#define CHRONOS_NODE_API_RUNS_NEWEST_H

#include "node/api/request/context.h"

/* Finds the newest run of a job (id or name) that has started or failed. NOT_FOUND with a message. Loop thread. */
must_use enum status newest_run_find(const struct api *api, struct bytes job, struct id *ret, struct error *err);
/* The same for its newest run in any state, so that a script that has just triggered the job gets no older result. */
must_use enum status newest_run_find_any(const struct api *api, struct bytes job, struct id *ret, struct error *err);

#endif
