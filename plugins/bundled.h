/* The descriptor of a bundled plugin. */
#ifndef PLUGINS_BUNDLED_H
#define PLUGINS_BUNDLED_H

#include <stddef.h>

#include <chronos/plugin.h>

/* For tables of options, and the members of a component that name one. */
#define PER_JOB CHRONOS_OPTION_PER_JOB
#define BUNDLED_OPTIONS(table)                                                                                         \
    .options = table, .n_options = sizeof(table) / sizeof(table[0]), .option_stride = sizeof(table[0])

/* Defines chronos_plugin_v1() for a plugin with one component. `build` names its compiler or its library. */
#define BUNDLED_PLUGIN(plugin_name, component, build)                                                                  \
    const struct chronos_plugin *chronos_plugin_v1(void)                                                               \
    {                                                                                                                  \
        static const struct chronos_component *const components[] = {component, NULL};                                 \
        static const struct chronos_plugin plugin = {                                                                  \
            .magic = CHRONOS_PLUGIN_MAGIC,                                                                             \
            .struct_size = sizeof(plugin),                                                                             \
            .abi_major = CHRONOS_ABI_MAJOR,                                                                            \
            .abi_minor = CHRONOS_ABI_MINOR,                                                                            \
            .features = CHRONOS_FEATURES_THIS,                                                                         \
            .name = plugin_name,                                                                                       \
            .version = CHRONOS_VERSION,                                                                                \
            .vendor = "Chronos",                                                                                       \
            .build_info = build,                                                                                       \
            .components = components,                                                                                  \
        };                                                                                                             \
        return &plugin;                                                                                                \
    }

#endif
