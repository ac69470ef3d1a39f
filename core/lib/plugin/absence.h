/* Says why a node does not offer an executor, and what enables it. */
#ifndef CHRONOS_LIB_PLUGIN_ABSENCE_H
#define CHRONOS_LIB_PLUGIN_ABSENCE_H

#include "lib/plugin/registry.h"

enum plugin_absence {
    PLUGIN_NOT_AN_ID,     /* no plugin can have this name */
    PLUGIN_NOT_INSTALLED, /* nothing on this node has it */
    PLUGIN_IN_PACKAGE,    /* the same, but Chronos has a package with it */
    PLUGIN_INSTALLED,     /* its file is in plugins.directory */
    PLUGIN_LOADED,        /* a file of plugins.load has it */
};
enum { PLUGIN_ADVICE_SIZE = 320 };

/* For an executor that is not enabled. Writes its state and the remedy, such as `its plugin is installed, but not
 * enabled; set ...`. It looks for the file now, because a package may have come after the start. Any thread. */
enum plugin_absence plugin_explain_absence(const struct plugin_registry *registry, const char *id,
                                           char out[PLUGIN_ADVICE_SIZE]);
bool plugin_has_package(const char *executor); /* chronos-executor-<executor> */

/* registry.c. The registry borrows the path of plugins.directory. NULL: it is not set. */
void plugin_registry_set_directory(struct plugin_registry *registry, const char *directory);
const char *plugin_registry_directory(const struct plugin_registry *registry);

#endif
