/* Runs in the paths of requests. */
#ifndef CHRONOS_NODE_API_RUNS_RUNS_H
#define CHRONOS_NODE_API_RUNS_RUNS_H

#include "node/api/request/context.h"

/* The job (id or name) in the path of a run; size 0: the path has none. */
struct bytes execution_job(const struct route_match *match);
/* NOT_FOUND if the path names a job and the run belongs to another one. */
must_use enum status execution_check_owner(struct state_view *view, struct bytes job, const struct id *execution,
                                           struct error *err);
/* The run in the path, after that check. Below a job, `latest` stands for its newest run. */
must_use enum status execution_read_path(const struct api *api, const struct route_match *match, struct id *ret,
                                         struct error *err);

/* GET /jobs/{job}/executions; it also lists the runs of a notifier. */
void handle_job_executions(void *arg, const struct http_request *request, const struct route_match *match);

#endif
