/* Loads a plugin from a file that another process has opened, so that a replaced file does not change the code. */
#ifndef CHRONOS_LIB_PLUGIN_OPEN_FILE_H
#define CHRONOS_LIB_PLUGIN_OPEN_FILE_H

#include "lib/plugin/registry.h"

/* As plugin_load, but takes ownership of `fd` and reads that. `path` is only for messages, so the process that has
 * opened the file must have checked the directories above it. */
must_use enum status plugin_load_open_file(struct plugin_registry *registry, int fd, const char *path,
                                           const char *sha256, struct error *err);

#endif
