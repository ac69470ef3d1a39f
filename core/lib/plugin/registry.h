/* The plugins of this process: loads each once and never unloads it. Call all functions on the main thread before the
 * loop runs. The results never change and any thread may read them. */
#ifndef CHRONOS_LIB_PLUGIN_REGISTRY_H
#define CHRONOS_LIB_PLUGIN_REGISTRY_H

#include <chronos/plugin.h>

#include "lib/base/error.h"
#include "lib/options/abi_status.h"

struct plugin_registry;
struct isolated_component; /* see exec/isolation/isolated.h */

/* A component for the host: tables are copied into structs of the host's size; missing slots are NULL. */
struct plugin_component {
    const char *id;
    const char *summary;
    const char *shorthand; /* NULL: it has none */
    int32_t kind;
    const char *plugin_name;
    const char *plugin_version;
    uint16_t abi_major, abi_minor; /* for which the plugin was built */
    const char *path;              /* of the .so file, for messages */
    struct plugin_schema *schema;  /* see lib/options/schema.h */
    int32_t (*create)(const struct chronos_host *host, void **self, struct chronos_error *err);
    void (*destroy)(void *self);
    const void *(*get_extension)(void *self, const char *id);                         /* may be NULL */
    void (*check)(const struct chronos_host *host, chronos_refuse refuse, void *arg); /* may be NULL */
    union {
        struct chronos_storage_ops storage;
        struct chronos_executor_ops executor;
    } ops;
    /* Its functions pass the calls to a process of the plugin; NULL: the plugin runs in this process. */
    const struct isolated_component *isolated;
};

must_use enum status plugin_registry_new(struct plugin_registry **ret, struct error *err);
void plugin_registry_free(struct plugin_registry *registry); /* frees the host's memory; the code stays mapped */

/* Loads one file: an absolute path, or a file name inside `directory` (absolute or relative to the process). `sha256`
 * is NULL or 64 hexadecimal digits. EXISTS: the file is loaded already. The error message names the file, the problem
 * and the remedy ("chmod go-w /usr/lib/..."). A refused plugin leaves nothing in the registry. */
must_use enum status plugin_load(struct plugin_registry *registry, const char *directory, const char *file,
                                 const char *sha256, struct error *err);
/* An isolated component must live until plugin_registry_free. After OK, the registry owns any other one. EXISTS:
 * another one has its id or shorthand.
 */
must_use enum status plugin_registry_add(struct plugin_registry *registry, struct plugin_component *component,
                                         struct error *err);
/* NULL if there is no such component. */
const struct plugin_component *plugin_find(const struct plugin_registry *registry, int32_t kind, const char *id);
const struct plugin_component *plugin_find_shorthand(const struct plugin_registry *registry, const char *key);
size_t plugin_component_count(const struct plugin_registry *registry);
const struct plugin_component *plugin_component_at(const struct plugin_registry *registry, size_t index);

#endif
