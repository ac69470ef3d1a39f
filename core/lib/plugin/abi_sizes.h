/* The smallest sizes of a plugin's structs, for the daemon and for chronos-plugin-check. */
#ifndef CHRONOS_LIB_PLUGIN_ABI_SIZES_H
#define CHRONOS_LIB_PLUGIN_ABI_SIZES_H

#include <stddef.h>

#include <chronos/plugin.h>

/* The size of a struct in the first headers. It is the minimum for ever: later members are optional. */
#define SIZE_THROUGH(type, member) (offsetof(struct type, member) + sizeof(((struct type *)0)->member))
enum {
    PLUGIN_SIZE_1_0 = SIZE_THROUGH(chronos_plugin, components),
    COMPONENT_SIZE_1_0 = SIZE_THROUGH(chronos_component, get_extension),
    OPTION_SIZE_1_0 = SIZE_THROUGH(chronos_option, help),
    STORAGE_OPS_SIZE_1_0 = SIZE_THROUGH(chronos_storage_ops, close),
    EXECUTOR_OPS_SIZE_1_0 = SIZE_THROUGH(chronos_executor_ops, drain),
};

#endif
