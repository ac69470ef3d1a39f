/* The keys `options` and `plugins` of agent.yaml. Both map the name of an executor to a mapping, and are kept as JSON.
 */
#ifndef CHRONOS_AGENT_EXECUTOR_SETTINGS_H
#define CHRONOS_AGENT_EXECUTOR_SETTINGS_H

#include "lib/base/error.h"
#include "lib/yaml/tree.h"

enum { EXECUTOR_SETTINGS_SIZE = 8192 };

/* Leave `out` unchanged if the key has no value. */
must_use enum status executor_options_read(const struct tree *value, char out[EXECUTOR_SETTINGS_SIZE],
                                           struct error *err);
must_use enum status executor_plugins_read(const struct tree *value, char out[EXECUTOR_SETTINGS_SIZE],
                                           struct error *err);

#endif
