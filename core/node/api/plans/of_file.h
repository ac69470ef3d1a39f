/* Lets the node send the requests of --jobs to itself. Loop thread. */
#ifndef CHRONOS_NODE_API_PLANS_OF_FILE_H
#define CHRONOS_NODE_API_PLANS_OF_FILE_H

#include "node/api/api.h"
#include "node/api/request/subrequest.h"

/* Copies the request. `answered` may run before the return, and never runs after api_close. False: the node is busy. */
must_use bool api_deploy_jobs_file(struct api *api, struct bytes plan, bool applies, subrequest_answered answered,
                                   void *arg);
/* Likewise. `key` is the idempotency key. */
must_use bool api_trigger_job_of_file(struct api *api, const char *job, const char *key, subrequest_answered answered,
                                      void *arg);
/* Checks the jobs of the file soon, and logs those that cannot start on this node. */
void api_check_jobs_file(struct api *api);
/* /ready waits for the first plan. */
void api_set_loading_jobs(struct api *api, bool is_loading);

#endif
