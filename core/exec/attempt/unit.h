/* The executor "systemd", as far as node and agent share it. It is built into both: a node checks its config, and only
 * an agent runs it (agent/unit/executor.h). A third-party plugin with the same id replaces it. */
#ifndef CHRONOS_EXEC_ATTEMPT_UNIT_H
#define CHRONOS_EXEC_ATTEMPT_UNIT_H

#include "lib/plugin/registry.h"
#include "state/hosts/rows.h"

enum { UNIT_NAME_SIZE = 256 };
#define UNIT_NAME_RULE "must be the whole name of one service, such as backup.service or dump@db.service"

/* A valid name is neither an option nor a pattern of systemctl, and has no slash, comma, blank or reference. */
bool unit_name_is_valid(const char *name);

/* The component, without functions. */
must_use enum status unit_component_new(struct plugin_component **ret, struct error *err);
void unit_component_free(struct plugin_component *component);     /* accepts NULL */
bool is_unit_component(const struct plugin_component *component); /* accepts NULL */

#endif
