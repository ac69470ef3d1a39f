#include "ctl/validate/executors.h"

#include <stdlib.h>
#include <string.h>

#include <offline_executors.h>

#include "exec/attempt/unit.h"
#include "lib/base/json_get.h"
#include "lib/options/schema.h"
#include "lib/program/files.h"
#include "lib/program/ssh.h"
#include "model/document.h"
#include "model/fields.h"

static const char other_plugin[] = "other";

/* Takes the component. unit_component_free suits each one. */
static enum status add_component(struct plugin_registry *registry, struct plugin_component *component,
                                 struct error *err)
{
    const enum status status = plugin_registry_add(registry, component, err);
    if (status != STATUS_OK)
        unit_component_free(component);
    return status;
}

static enum status add_executor(struct plugin_registry *registry, const struct chronos_component *from,
                                struct error *err)
{
    struct plugin_component *component = malloc(sizeof *component);
    if (component == NULL)
        return error_no_memory(err);
    *component = (struct plugin_component){.id = from->id,
                                           .summary = from->summary,
                                           .shorthand = from->shorthand,
                                           .kind = CHRONOS_KIND_EXECUTOR,
                                           .plugin_name = from->ops != NULL ? from->id : other_plugin,
                                           .path = "built in"};
    if (from->ops != NULL)
        component->ops.executor = *(const struct chronos_executor_ops *)from->ops;
    if (plugin_schema_new(from->options, from->n_options, sizeof *from->options, &component->schema, err) == STATUS_OK)
        return add_component(registry, component, err);
    free(component);
    return err->code;
}

enum status bundled_registry_new(struct plugin_registry **ret, struct error *err)
{
    struct plugin_registry *registry = NULL;
    struct plugin_component *unit = NULL;
    enum status status = plugin_registry_new(&registry, err);
    for (const struct chronos_component *from = offline_executors; status == STATUS_OK && from->id != NULL; from++)
        status = add_executor(registry, from, err);
    struct program *files = NULL;
    if (status == STATUS_OK)
        status = files_program_new("/", &files, err);
    if (status == STATUS_OK)
        status = add_component(registry, &files->component, err);
    struct program *ssh = NULL;
    if (status == STATUS_OK)
        status = ssh_program_new("/", &ssh, err);
    if (status == STATUS_OK)
        status = add_component(registry, &ssh->component, err);
    if (status == STATUS_OK)
        status = unit_component_new(&unit, err);
    if (status == STATUS_OK)
        status = add_component(registry, unit, err);
    if (status == STATUS_OK)
        *ret = registry;
    else
        plugin_registry_free(registry);
    return status;
}

enum status bundled_registry_add_other(struct plugin_registry *registry, const char *name, struct error *err)
{
    if (plugin_find(registry, CHRONOS_KIND_EXECUTOR, name) != NULL || plugin_find_shorthand(registry, name) != NULL)
        return STATUS_OK;
    return add_executor(registry, &(struct chronos_component){.id = name, .summary = "", .shorthand = name}, err);
}

bool executor_is_other(const struct plugin_component *executor)
{
    return executor != NULL && executor->plugin_name == other_plugin;
}

static bool resembles_bundled_shorthand(const char *key)
{
    for (const struct chronos_component *from = offline_executors; from->id != NULL; from++) {
        /* Most short words are near "sql" or "mqtt". */
        const bool is_long = from->shorthand != NULL && strlen(from->shorthand) > strlen("mqtt");
        if (is_long && nearest_word(key, (const char *const[]){from->shorthand, NULL}) != NULL)
            return true;
    }
    return false;
}

const char *executor_guess_shorthand(const struct plugin_registry *registry, const cJSON *document,
                                     const struct plugin_component **ret)
{
    /* The other executors follow the bundled ones. */
    const struct plugin_component *other = plugin_component_at(registry, plugin_component_count(registry) - 1);
    char named[EXECUTOR_TEXT_SIZE];
    job_document_executor(document, registry, named);
    const bool lacks_executor = named[0] == '\0' && json_get(document, "ping") == NULL;
    if (!lacks_executor || !executor_is_other(other))
        return NULL;

    const char *shorthand = NULL;
    const cJSON *member;
    cJSON_ArrayForEach(member, document) {
        if (job_field_lookup("", member->string) != NULL)
            continue;
        if (resembles_bundled_shorthand(member->string))
            return NULL; /* It is a typing mistake. */
        if (shorthand == NULL)
            shorthand = member->string;
    }

    if (shorthand != NULL)
        *ret = other;
    return shorthand;
}
