/* Reports third-party plugins that need a restart of the node: their file has new content, or their process cannot be
 * replaced (exec/isolation/pool.h). A thread of the pool reads the files, because their disk may hang. */
#ifndef CHRONOS_NODE_DAEMON_PLUGIN_FILES_H
#define CHRONOS_NODE_DAEMON_PLUGIN_FILES_H

#include <uv.h>

#include "lib/plugin/registry.h"

struct condition_facts;
struct findings;
struct plugin_files;
struct plugins;

/* Remembers the content of the component's file. Creates *files if that is NULL. Borrows the component. [setup] */
must_use enum status plugin_files_add(struct plugin_files **files, const struct plugin_component *component,
                                      struct error *err);
void plugin_files_free(struct plugin_files *files); /* after the loop has ended; accepts NULL */

/* Adds a finding for each plugin that needs a restart, as of the last scan, and starts the next scan. A scan keeps the
 * loop alive until it ends. Loop thread. */
void plugin_files_check(const struct plugins *plugins, uv_loop_t *loop, const struct condition_facts *facts,
                        struct findings *findings);

#endif
