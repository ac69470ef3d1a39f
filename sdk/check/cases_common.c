/* Cases for every kind of plugin, without an instance: its file, entry function and descriptor. */
#include <dlfcn.h>
#include <pthread.h>
#include <string.h>

#include "elf_file.h"
#include "kit.h"
#include "lib/options/schema.h"
#include "lib/plugin/abi_sizes.h"

static void check_file(struct kit *kit)
{
    struct elf_file file;
    const char *wrong = elf_file_read(kit->so_path, CHRONOS_PLUGIN_ENTRY, &file);

    KIT_EXPECT(kit, wrong == NULL, "%s: %s", kit->so_path, wrong);
    KIT_EXPECT(kit, file.other_export[0] == '\0', "exports %zu symbols, for one \"%s\": only %s may be visible",
               file.export_count, file.other_export, CHRONOS_PLUGIN_ENTRY);
    KIT_EXPECT(kit, file.export_count == 1, "exports %zu symbols, not 1", file.export_count);
    KIT_EXPECT(kit, !file.has_rpath, "has an RPATH or RUNPATH: libraries would be searched where it was built");
    KIT_EXPECT(kit, !file.has_text_relocations, "has text relocations: compile it with -fPIC");
    KIT_EXPECT(kit, !file.has_executable_stack, "wants an executable stack: link it with -z noexecstack");
}

static void *call_entry(void *argument)
{
    const struct chronos_plugin *(*entry)(void) = *(const struct chronos_plugin *(**)(void))argument;
    const struct chronos_plugin *found = NULL;

    for (int i = 0; i < 10000; i++) {
        const struct chronos_plugin *plugin = entry();

        if (found != NULL && plugin != found) {
            return NULL;
        }
        found = plugin;
    }
    return (void *)(uintptr_t)found;
}

static void check_entry_is_pure(struct kit *kit)
{
    const struct chronos_plugin before = *kit->plugin;
    const struct chronos_plugin *(*entry)(void);
    void *symbol = dlsym(kit->library, CHRONOS_PLUGIN_ENTRY);
    pthread_t threads[4];
    int64_t start = monotonic_ms();

    memcpy(&entry, &symbol, sizeof(entry)); /* ISO C has no cast from an object pointer to a function pointer */
    for (int i = 0; i < 4; i++) {
        KIT_EXPECT(kit, pthread_create(&threads[i], NULL, call_entry, &entry) == 0, "cannot start a thread");
    }
    for (int i = 0; i < 4; i++) {
        void *result = NULL;

        KIT_EXPECT(kit, pthread_join(threads[i], &result) == 0, "cannot join a thread");
        KIT_EXPECT(kit, result == kit->plugin, "the entry function does not always return the same descriptor");
    }
    KIT_EXPECT(kit, memcmp(&before, kit->plugin, sizeof(before)) == 0, "the descriptor changes between calls");
    KIT_EXPECT(kit, monotonic_ms() - start < 1000 * kit->patience,
               "40,000 calls of the entry took %lld ms: it does work", (long long)(monotonic_ms() - start));
}

static bool is_name(const char *text)
{
    size_t size = text != NULL ? strlen(text) : 0;

    return size >= 1 && size <= 63 && strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789_-") == size;
}

static void check_option(struct kit *kit, const struct chronos_component *component, uint32_t index)
{
    const struct chronos_option *option =
        (const void *)((const char *)component->options + (size_t)index * component->option_stride);
    size_t size = option->name != NULL ? strlen(option->name) : 0;

    KIT_EXPECT(kit, size > 0 && strspn(option->name, "abcdefghijklmnopqrstuvwxyz0123456789_.") == size,
               "component \"%s\", option %u: its name is not of [a-z0-9_.]", component->id, index);
    KIT_EXPECT(kit, option->type >= CHRONOS_OPTION_STRING && option->type <= CHRONOS_OPTION_JSON,
               "option \"%s\": unknown type %d", option->name, option->type);
    KIT_EXPECT(kit, option->help != NULL && option->help[0] != '\0', "option \"%s\" has no help", option->name);
    KIT_EXPECT(kit, option->type != CHRONOS_OPTION_ENUM || option->limits != NULL,
               "option \"%s\": an ENUM needs its values", option->name);
    KIT_EXPECT(kit, (option->flags & CHRONOS_OPTION_REQUIRED) == 0 || option->def == NULL,
               "option \"%s\" is required and has a default", option->name);
}

/* The daemon refuses a plugin whose table does not become a schema. */
static void check_schema(struct kit *kit, const struct chronos_component *component)
{
    struct plugin_schema *schema = NULL;
    struct error err;
    enum status status =
        plugin_schema_new(component->options, component->n_options, component->option_stride, &schema, &err);

    plugin_schema_free(schema);
    KIT_EXPECT(kit, status == STATUS_OK, "component \"%s\": %s", component->id, err.message);
}

static void check_component(struct kit *kit, const struct chronos_component *component)
{
    KIT_EXPECT(kit, component->struct_size >= COMPONENT_SIZE_1_0, "component of %u bytes is too short",
               component->struct_size);
    KIT_EXPECT(kit, is_name(component->id), "a component's id is not of [a-z0-9_-]{1,63}");
    KIT_EXPECT(kit, component->kind == CHRONOS_KIND_STORAGE || component->kind == CHRONOS_KIND_EXECUTOR,
               "component \"%s\": unknown kind %d", component->id, component->kind);
    KIT_EXPECT(kit, component->summary != NULL && component->summary[0] != '\0', "component \"%s\" has no summary",
               component->id);
    KIT_EXPECT(kit, component->ops != NULL && component->create != NULL && component->destroy != NULL,
               "component \"%s\" lacks ops, create or destroy", component->id);
    KIT_EXPECT(kit,
               component->n_options == 0 || (component->options != NULL && component->option_stride >= OPTION_SIZE_1_0),
               "component \"%s\": its options have no elements or too short ones", component->id);
    for (uint32_t i = 0; i < component->n_options; i++) {
        check_option(kit, component, i);
    }
    check_schema(kit, component);
}

static void check_storage_slots(struct kit *kit, const struct chronos_storage_ops *ops)
{
    KIT_EXPECT(kit, ops->struct_size >= STORAGE_OPS_SIZE_1_0, "storage ops of %u bytes are too short",
               ops->struct_size);
    KIT_EXPECT(kit,
               ops->open != NULL && ops->limits != NULL && ops->table != NULL && ops->begin != NULL &&
                   ops->commit != NULL && ops->abort != NULL && ops->get != NULL && ops->put != NULL &&
                   ops->del != NULL && ops->cursor_open != NULL && ops->cursor_close != NULL &&
                   ops->cursor_move != NULL && ops->stat != NULL && ops->sync != NULL && ops->close != NULL,
               "a mandatory storage function is NULL");
}

static void check_executor_slots(struct kit *kit, const struct chronos_executor_ops *ops)
{
    KIT_EXPECT(kit, ops->struct_size >= EXECUTOR_OPS_SIZE_1_0, "executor ops of %u bytes are too short",
               ops->struct_size);
    KIT_EXPECT(kit, ops->start != NULL && ops->cancel != NULL, "start or cancel is NULL");
}

static void check_descriptor(struct kit *kit)
{
    const struct chronos_plugin *plugin = kit->plugin;
    const char *build_info = plugin->build_info != NULL ? plugin->build_info : "";

    KIT_EXPECT(kit, plugin->reserved0 == 0, "reserved0 is not zero");
    KIT_EXPECT(kit, plugin->host_minor_min <= CHRONOS_ABI_MINOR, "needs ABI minor %u; this kit has %d",
               plugin->host_minor_min, CHRONOS_ABI_MINOR);
    KIT_EXPECT(kit, is_name(plugin->name), "the plugin's name is not of [a-z0-9_-]{1,63}");
    KIT_EXPECT(kit, plugin->version != NULL, "version is NULL");
    for (size_t i = 0; plugin->components[i] != NULL; i++) {
        check_component(kit, plugin->components[i]);
        for (size_t j = 0; j < i; j++) {
            KIT_EXPECT(kit, strcmp(plugin->components[i]->id, plugin->components[j]->id) != 0,
                       "two components have the id \"%s\"", plugin->components[i]->id);
        }
    }
    if (kit->component->kind == CHRONOS_KIND_STORAGE) {
        check_storage_slots(kit, kit->component->ops);
    } else {
        check_executor_slots(kit, kit->component->ops);
    }
    kit_note(kit, "%s %s, component \"%s\"%s%s", plugin->name, plugin->version, kit->component->id,
             build_info[0] != '\0' ? ", " : "", build_info);
}

const struct kit_case CASES_COMMON[] = {
    {"file.exports", "the file: one exported symbol, no RPATH, no text relocations, no executable stack", 0, 10,
     check_file},
    {"entry.pure", "the entry: the same descriptor for every caller, at once", 0, 10, check_entry_is_pure},
    {"descriptor.valid", "names, sizes, options, mandatory functions", 0, 10, check_descriptor},
    {NULL, NULL, 0, 0, NULL},
};
