/* The places of a job's config in which references to parameters and outputs (lib/base/value_reference.h) may stand.
 * Pure; any thread; the time is linear in the size of the config. */
#ifndef CHRONOS_LIB_OPTIONS_VALUE_PLACES_H
#define CHRONOS_LIB_OPTIONS_VALUE_PLACES_H

#include "lib/base/value_reference.h"
#include "lib/options/schema.h"

/* True if a text or a key anywhere in `json` (may be NULL) has a reference. */
bool value_references_exist(const cJSON *json);

/* For a job whose references are live, when it is saved and when it starts. Reports each text of `config` that has a
 * reference in a place that takes no values, and returns their number. `warn` (may be NULL) gets those whose plugin
 * does not say how to escape values. Fields are as in plugin_schema_check; `config` need not be valid. */
size_t plugin_schema_check_places(const struct plugin_schema *schema, const cJSON *config, plugin_problem_report report,
                                  plugin_problem_report warn, void *arg);

#endif
