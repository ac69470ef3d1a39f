/* The extension CHRONOS_SPAWN of one instance: its running programs. */
#ifndef CHRONOS_LIB_PLUGIN_SPAWN_H
#define CHRONOS_LIB_PLUGIN_SPAWN_H

#include <chronos/plugin.h>

struct plugin_spawn;

struct plugin_spawn *plugin_spawn_new(void); /* NULL: out of memory */
/* Kills what still runs. Accepts NULL. */
void plugin_spawn_free(struct plugin_spawn *spawn);

/* See struct chronos_spawn. [any] */
int32_t plugin_spawn_start(struct plugin_spawn *spawn, const struct chronos_spawn_program *program,
                           struct chronos_spawn_child *out, struct chronos_error *err);
int32_t plugin_spawn_signal(struct plugin_spawn *spawn, int32_t pid, int32_t number);
int32_t plugin_spawn_end(struct plugin_spawn *spawn, int32_t pid, struct chronos_spawn_result *out);

#endif
