/* The plugins that this process has loaded. A plugin is added completely or not at all: all its components are compared
 * with the present ones before the first is added. */
#include "lib/plugin/registry.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/array.h"
#include "lib/options/schema.h"
#include "lib/plugin/absence.h"
#include "lib/plugin/open_file.h"
#include "lib/plugin/plugin_internal.h"

/* The components after a call of plugin_registry_show. Other threads may still read an earlier list. */
struct shown_list {
    struct shown_list *earlier;
    struct plugin_component *added;
    size_t count;
    const struct plugin_component *components[];
};

struct plugin_registry {
    struct shown_list *_Atomic shown; /* NULL: readers see `components` */
    struct plugin_component **components;
    size_t component_count;
    struct plugin_file *files; /* of accepted plugins, to detect a second load; their descriptors stay open */
    size_t file_count;
    const char *directory; /* see absence.h */
};

enum status plugin_registry_new(struct plugin_registry **ret, struct error *err)
{
    struct plugin_registry *registry = calloc(1, sizeof *registry);
    if (!registry)
        return error_no_memory(err);
    *ret = registry;
    return STATUS_OK;
}

void plugin_registry_free(struct plugin_registry *registry)
{
    if (!registry)
        return;
    for (size_t i = 0; i < registry->component_count; i++)
        if (registry->components[i]->isolated == NULL)
            plugin_component_free(registry->components[i]);
    for (size_t i = 0; i < registry->file_count; i++)
        plugin_file_close(&registry->files[i]);
    for (struct shown_list *list = registry->shown, *earlier; list != NULL; list = earlier) {
        earlier = list->earlier;
        plugin_component_free(list->added);
        free(list);
    }
    free(registry->components);
    free(registry->files);
    free(registry);
}

void plugin_registry_set_directory(struct plugin_registry *registry, const char *directory)
{
    registry->directory = directory;
}

const char *plugin_registry_directory(const struct plugin_registry *registry)
{
    return registry->directory;
}

const struct plugin_component *plugin_find(const struct plugin_registry *registry, int32_t kind, const char *id)
{
    const struct plugin_component *component;
    for (size_t i = 0; (component = plugin_component_at(registry, i)) != NULL; i++)
        if (component->kind == kind && strcmp(component->id, id) == 0)
            return component;
    return NULL;
}

const struct plugin_component *plugin_find_shorthand(const struct plugin_registry *registry, const char *key)
{
    const struct plugin_component *component;
    for (size_t i = 0; (component = plugin_component_at(registry, i)) != NULL; i++)
        if (component->shorthand && strcmp(component->shorthand, key) == 0)
            return component;
    return NULL;
}

size_t plugin_component_count(const struct plugin_registry *registry)
{
    const struct shown_list *shown = registry->shown;
    return shown != NULL ? shown->count : registry->component_count;
}

const struct plugin_component *plugin_component_at(const struct plugin_registry *registry, size_t index)
{
    const struct shown_list *shown = registry->shown;
    if (shown != NULL)
        return index < shown->count ? shown->components[index] : NULL;
    return index < registry->component_count ? registry->components[index] : NULL;
}

enum status plugin_registry_show(struct plugin_registry *registry, struct plugin_component *component,
                                 struct error *err)
{
    const size_t count = plugin_component_count(registry);
    struct shown_list *list = malloc(sizeof *list + (count + 1) * sizeof(struct plugin_component *));
    if (list == NULL) {
        plugin_component_free(component);
        return error_no_memory(err);
    }

    const struct plugin_component *replaced = plugin_find(registry, component->kind, component->id);
    *list = (struct shown_list){.earlier = registry->shown, .added = component, .count = count + (replaced == NULL)};
    for (size_t i = 0; i < list->count; i++) {
        const struct plugin_component *before = plugin_component_at(registry, i);
        list->components[i] = before == replaced ? component : before;
    }
    registry->shown = list;
    return STATUS_OK;
}

/* Compares with the components of other plugins; plugin_descriptor_read has checked those of one plugin. */
static enum status check_unique(const struct plugin_registry *registry, const struct plugin_component *added,
                                struct error *err)
{
    const struct plugin_component *other = plugin_find(registry, added->kind, added->id);
    if (other)
        return error_set(err, STATUS_EXISTS, "%s \"%s\" is already provided by plugin \"%s\" (%s); load one of the two",
                         plugin_kind_name(added->kind), added->id, other->plugin_name, other->path);
    other = added->shorthand ? plugin_find_shorthand(registry, added->shorthand) : NULL;
    if (other)
        return error_set(err, STATUS_EXISTS, "the job key \"%s\" already selects executor \"%s\" of plugin \"%s\" (%s)",
                         added->shorthand, other->id, other->plugin_name, other->path);
    return STATUS_OK;
}

static enum status reserve(struct plugin_registry *registry, size_t added, struct error *err)
{
    if (!ARRAY_RESIZE(&registry->components, registry->component_count + added) ||
        !ARRAY_RESIZE(&registry->files, registry->file_count + 1))
        return error_no_memory(err);
    return STATUS_OK;
}

static bool loaded_already(const struct plugin_registry *registry, const struct plugin_file *file)
{
    for (size_t i = 0; i < registry->file_count; i++)
        if (registry->files[i].device == file->device && registry->files[i].inode == file->inode)
            return true;
    return false;
}

static enum status add(struct plugin_registry *registry, struct plugin_file *file, struct error *err)
{
    const struct chronos_plugin *descriptor;
    struct plugin_component **components;
    size_t count;
    enum status status = plugin_file_map(file, &descriptor, err);
    if (status != STATUS_OK)
        return status;
    status = plugin_descriptor_read(descriptor, file->path, &components, &count, err);
    if (status != STATUS_OK)
        return status;
    for (size_t i = 0; status == STATUS_OK && i < count; i++)
        status = check_unique(registry, components[i], err);
    if (status == STATUS_OK)
        status = reserve(registry, count, err);
    if (status != STATUS_OK) {
        for (size_t i = 0; i < count; i++)
            plugin_component_free(components[i]);
    } else {
        memcpy(registry->components + registry->component_count, components, count * sizeof *components);
        registry->component_count += count;
        registry->files[registry->file_count++] = *file;
        *file = (struct plugin_file){.fd = -1};
    }
    free(components);
    return status;
}

enum status plugin_registry_add(struct plugin_registry *registry, struct plugin_component *component, struct error *err)
{
    enum status status = check_unique(registry, component, err);
    if (status == STATUS_OK)
        status = reserve(registry, 1, err);
    if (status == STATUS_OK)
        registry->components[registry->component_count++] = component;
    return status;
}

enum status plugin_load(struct plugin_registry *registry, const char *directory, const char *file, const char *sha256,
                        struct error *err)
{
    struct plugin_file opened = {.fd = -1};
    enum status status = plugin_file_open(directory, file, sha256, &opened, err);
    if (status == STATUS_OK && loaded_already(registry, &opened))
        status = error_set(err, STATUS_EXISTS, "the file is loaded already; name it once");
    else if (status == STATUS_OK)
        status = add(registry, &opened, err);
    plugin_file_close(&opened);
    return status == STATUS_OK ? STATUS_OK : error_wrap(err, "plugin %.*s", PLUGIN_QUOTE_MAX, file);
}

enum status plugin_load_open_file(struct plugin_registry *registry, int fd, const char *path, const char *sha256,
                                  struct error *err)
{
    struct plugin_file opened = {.fd = -1};
    enum status status = plugin_file_adopt(fd, path, sha256, &opened, err);
    if (status == STATUS_OK)
        status = add(registry, &opened, err);
    plugin_file_close(&opened);
    return status == STATUS_OK ? STATUS_OK : error_wrap(err, "plugin %.*s", PLUGIN_QUOTE_MAX, path);
}
