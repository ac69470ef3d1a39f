/* What a caller may write into a job, beyond the role of the route. */
#ifndef CHRONOS_NODE_API_REQUEST_JOB_RIGHTS_H
#define CHRONOS_NODE_API_REQUEST_JOB_RIGHTS_H

#include "node/api/request/context.h"

/* An option for administrators that the job has; NULL: none. Accepts NULL. */
const char *job_restricted_option(const struct api *api, const cJSON *document);
/* Adds the options for administrators of all executors to a JOB_PUT (state/runs/restricted.h). */
void job_rights_add_restricted(const struct api *api, struct buffer *command);
/* The job stays in the caller's scope. If its old or new config has an option for administrators, such as the `user` of
 * a shell job, all others may change only the fields that job_rights.c lists. Both documents pass host_rights_check.
 * `text`: the normalised document; `stored`: the one that it replaces, or NULL. FORBIDDEN with a message. */
must_use enum status job_rights_check(const struct api *api, const struct caller *caller, struct bytes text,
                                      const cJSON *stored, struct error *err);
must_use enum status job_rights_check_parsed(const struct api *api, const struct caller *caller, const cJSON *document,
                                             const cJSON *stored, struct error *err);
/* If a notifier has an option for administrators, all others must keep its config. It checks no scope. */
must_use enum status notifier_rights_check(const struct api *api, const struct caller *caller, const cJSON *document,
                                           const cJSON *stored, struct error *err);
/* A trigger with a config of its own runs what its caller likes, so it needs the role editor. `config`: the job's;
 * `executor` NULL: this node does not have it, so it cannot tell which options are for administrators. */
must_use enum status job_rights_check_overrides(const struct caller *caller, const struct plugin_component *executor,
                                                const cJSON *config, const cJSON *overrides, struct error *err);
/* A replay runs an old `document` with the `overrides` of its trigger (empty: none). It needs the rights for these
 * overrides, and brings back no option for administrators that the `present` document has otherwise. */
must_use enum status job_rights_check_replay(const struct api *api, const struct caller *caller, const cJSON *document,
                                             const cJSON *present, struct bytes overrides, struct error *err);

#endif
