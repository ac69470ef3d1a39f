#include "exec/attempt/unit.h"

#include <stdlib.h>
#include <string.h>

#include "lib/options/schema.h"

#define UNIT_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789:_.-@\\"

/* A unit usually runs as root, so the option has the protection of `user`. */
static const struct chronos_option options[] = {
    {"unit", CHRONOS_OPTION_STRING,
     CHRONOS_OPTION_PER_JOB | CHRONOS_OPTION_REQUIRED | CHRONOS_OPTION_ADMINISTRATOR | CHRONOS_OPTION_VALUES_NEVER,
     NULL, "1..255", "Service to start, such as backup.service; one of units in the host's agent.yaml."},
};

bool unit_name_is_valid(const char *name)
{
    const size_t size = strlen(name), suffix = strlen(".service");
    return size > suffix && size < UNIT_NAME_SIZE && strspn(name, UNIT_CHARACTERS) == size &&
           strchr("-@", name[0]) == NULL && strcmp(name + size - suffix, ".service") == 0 &&
           name[size - suffix - 1] != '@';
}

enum status unit_component_new(struct plugin_component **ret, struct error *err)
{
    struct plugin_component *component = malloc(sizeof *component);
    if (component == NULL)
        return error_no_memory(err);
    *component = (struct plugin_component){.id = UNIT_EXECUTOR,
                                           .summary = "Starts a systemd service on a host",
                                           .shorthand = "unit",
                                           .kind = CHRONOS_KIND_EXECUTOR,
                                           .plugin_name = UNIT_EXECUTOR,
                                           .plugin_version = CHRONOS_VERSION,
                                           .abi_major = CHRONOS_ABI_MAJOR,
                                           .abi_minor = CHRONOS_ABI_MINOR,
                                           .path = ""};
    if (plugin_schema_new(options, sizeof options / sizeof *options, sizeof *options, &component->schema, err) !=
        STATUS_OK) {
        free(component);
        return err->code;
    }
    *ret = component;
    return STATUS_OK;
}

void unit_component_free(struct plugin_component *component)
{
    if (component != NULL)
        plugin_schema_free(component->schema);
    free(component);
}

bool is_unit_component(const struct plugin_component *component)
{
    return component != NULL && strcmp(component->id, UNIT_EXECUTOR) == 0 && component->path[0] == '\0';
}
