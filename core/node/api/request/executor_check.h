/* Executors validate the config of a job on libuv's thread pool. */
#ifndef CHRONOS_NODE_API_REQUEST_EXECUTOR_CHECK_H
#define CHRONOS_NODE_API_REQUEST_EXECUTOR_CHECK_H

#include "node/api/request/operation.h"

/* Called on the loop, exactly once. It must answer `operation` or continue it. `err` is set if status is not OK. */
typedef void (*check_answered)(struct operation *operation, enum status status, const struct error *err);
/* Takes `params`; `executor` and `job_name` must stay valid until the callback. OVERLOADED, NO_MEMORY: no callback
 * follows. */
must_use enum status check_start(struct operation *operation, const char *executor, struct plugin_params *params,
                                 const char *job_name, check_answered answered, struct error *err);
/* With a `team` ("": none; as long valid as `job_name`), also asks runner_refuses_here. After OK, the message of the
 * callback's `err` is that refusal, or "". */
must_use enum status check_start_here(struct operation *operation, const char *executor, struct plugin_params *params,
                                      const char *job_name, const char *team, check_answered answered,
                                      struct error *err);
/* Adds the executor's reason for not accepting a config, with its field. */
void check_add_error(const struct error *err, struct field_errors *errors);

#endif
