/* Runs that wait for approval. */
#ifndef CHRONOS_NODE_API_RUNS_APPROVALS_H
#define CHRONOS_NODE_API_RUNS_APPROVALS_H

#include "lib/plugin/registry.h"
#include "model/scope.h"

/* Whether the caller may make this decision about a run that waits. FORBIDDEN says why not. */
must_use enum status approval_check_caller(const struct run_approval *approval, const struct caller *caller,
                                           bool approves, struct error *err);

/* For a run with approval, with whose JSON `out` ends: adds "config", which is that of its version of the job with the
 * overrides of its trigger, masked for the caller; also "changed_options" and "variables". Any thread. */
must_use enum status approval_append_config(struct state_view *view, const struct id *execution,
                                            const struct plugin_registry *registry, const struct caller *caller,
                                            struct buffer *out, struct error *err);

#endif
