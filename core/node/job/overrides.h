/* Merges the overrides of one run into a job's config. Pure. */
#ifndef CHRONOS_NODE_JOB_OVERRIDES_H
#define CHRONOS_NODE_JOB_OVERRIDES_H

#include "state/state.h"
#include "lib/base/json.h"
#include "lib/base/messages/field_errors.h"
#include "lib/plugin/registry.h"

/* Checks the merged config like a job's, and converts `overrides` to the types of the executor's options. `config`: the
 * job's; NULL: {}. OK: free *ret, the parameters for the executor's own check. INVALID, NO_MEMORY: `errors` has the
 * reasons and *ret is unset. */
must_use enum status job_overrides_check(const struct plugin_component *executor, const cJSON *config, cJSON *overrides,
                                         struct plugin_params *ret, struct field_errors *errors);

/* For a run that needs approval: INVALID if its approver would see a mask in place of one of these overrides. */
must_use enum status job_overrides_check_visible(const struct plugin_component *executor, const cJSON *overrides,
                                                 struct field_errors *errors);

/* Appends the overrides as JSON, with the masks for a viewer. Without overrides or memory it appends nothing. */
void job_overrides_print_masked(const struct plugin_registry *registry, const char *executor, struct bytes overrides,
                                struct buffer *out);

/* Adds the overrides with masks to a complete TRIGGER, for the message that asks for its approval.
 * Apply knows no schema. Without overrides, for large ones, and without memory it adds nothing. */
void job_overrides_add_masked(const struct plugin_registry *registry, const char *executor, struct bytes overrides,
                              struct buffer *command);

#endif
