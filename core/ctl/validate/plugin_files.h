/* The plugins that the command line names with --plugin. Their code runs only in processes of their own, as on a node:
 * chronosctl never maps their files. */
#ifndef CHRONOS_CTL_VALIDATE_PLUGIN_FILES_H
#define CHRONOS_CTL_VALIDATE_PLUGIN_FILES_H

#include "lib/plugin/registry.h"

/* Starts zeroed. */
struct plugin_files {
    struct named_file *files;
    struct started_executor *executors;
};
/* Ends the processes. Call it after the last use of the registry; plugin_files_deinit follows the registry's end. */
void plugin_files_stop(struct plugin_files *files);
void plugin_files_deinit(struct plugin_files *files);

/* Adds the executors of a file to the registry. `path` may be relative, or a link. */
must_use enum status plugin_files_add(struct plugin_files *files, const char *path, struct plugin_registry *registry,
                                      struct error *err);

/* Calls validate() of such an executor, which gets the defaults of its node options. INVALID: it refuses the job.
 * BUSY: it could not be asked. */
must_use enum status plugin_files_validate(struct plugin_files *files, const struct plugin_component *executor,
                                           const struct chronos_run *run, struct error *err);

#endif
