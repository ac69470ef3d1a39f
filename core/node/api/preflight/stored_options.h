/* Asks this node's version of a plugin whether it accepts the options of a stored job. It uses the schema and the
 * plugin's `validate`, as when the job is saved, so it contacts no target. Loop thread. */
#ifndef CHRONOS_NODE_API_PREFLIGHT_STORED_OPTIONS_H
#define CHRONOS_NODE_API_PREFLIGHT_STORED_OPTIONS_H

#include "node/api/preflight/places.h"

/* False for the executors that come with the node: each version of them accepts the jobs of earlier ones. */
bool stored_options_may_expire(const char *executor);

/* Calls `done` once, perhaps before it returns: with CHECK_CANNOT_START if the plugin refuses the options, with
 * CHECK_UNANSWERED if it cannot be asked, and otherwise with `otherwise`. `job` must live until then. */
void stored_options_check(struct api *api, const struct job *job, const struct check_result *otherwise, check_done done,
                          void *arg);

#endif
