#include "lib/plugin/descriptions.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/jobs/user_option.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"
#include "lib/options/schema.h"
#include "lib/plugin/plugin_internal.h"
#include "lib/plugin/program.h"

enum {
    PROTECTING_FLAGS = CHRONOS_OPTION_SECRET | CHRONOS_OPTION_CONTENT | CHRONOS_OPTION_ADMINISTRATOR |
                       CHRONOS_OPTION_ADMINISTRATOR_IF_NEGATIVE,
    NAME_SIZE = 64,
    SUMMARY_SIZE = 512,
};

static const char elsewhere[] = "on another node";

/* The component is first, so plugin_component_free frees its texts too. */
struct described {
    struct plugin_component component;
    char id[NAME_SIZE], shorthand[NAME_SIZE], plugin[NAME_SIZE], version[NAME_SIZE], summary[SUMMARY_SIZE];
    enum program_kind program;
};

bool plugin_is_only_described(const struct plugin_component *component)
{
    return component->path == elsewhere;
}

enum program_kind plugin_program_kind(const struct plugin_component *component)
{
    if (plugin_is_only_described(component))
        return ((const struct described *)component)->program;

    const struct program *program = program_of(component);
    return program != NULL ? program->kind : PROGRAM_NONE;
}

void plugin_description_write(const struct plugin_component *executor, struct json_writer *w)
{
    json_object_begin(w);
    json_member_string(w, "name", executor->id);
    json_member_string(w, "summary", executor->summary);
    json_member_string(w, "shorthand", executor->shorthand);
    json_member_string(w, "plugin", executor->plugin_name);
    json_member_string(w, "version", executor->plugin_version);
    json_member_int(w, "abi_major", executor->abi_major);
    json_member_int(w, "abi_minor", executor->abi_minor);
    if (plugin_program_kind(executor) != PROGRAM_NONE)
        json_member_int(w, "program", plugin_program_kind(executor));

    json_key(w, "options");
    json_array_begin(w);
    struct chronos_option option;
    for (uint32_t i = 0; plugin_schema_option(executor->schema, i, &option); i++) {
        if ((option.flags & CHRONOS_OPTION_PER_JOB) == 0 || strcmp(option.name, RUN_AS_OPTION) == 0)
            continue;
        json_object_begin(w);
        json_member_string(w, "name", option.name);
        json_member_int(w, "type", option.type);
        json_member_int(w, "flags", option.flags);
        json_member_string(w, "default", (option.flags & CHRONOS_OPTION_SECRET) == 0 ? option.def : NULL);
        json_member_string(w, "limits", option.limits);
        json_member_string(w, "help", option.help);
        json_object_end(w);
    }
    json_array_end(w);
    json_object_end(w);
}

/* --- options --- */

struct options {
    struct chronos_option items[PLUGIN_OPTIONS_MAX];
    uint32_t count;
    bool has_changed;
};

static struct chronos_option read_option(const cJSON *json)
{
    return (struct chronos_option){.name = json_get_text(json, "name"),
                                   .type = (int32_t)json_get_int(json, "type", 0),
                                   .flags = (uint32_t)json_get_int(json, "flags", 0),
                                   .def = json_get_string(json, "default"),
                                   .limits = json_get_string(json, "limits"),
                                   .help = json_get_string(json, "help")};
}

static struct chronos_option *find_option(struct options *options, const char *name)
{
    for (struct chronos_option *option = options->items; option < options->items + options->count; option++)
        if ((option->flags & CHRONOS_OPTION_PER_JOB) != 0 && strcmp(option->name, name) == 0)
            return option;
    return NULL;
}

static void protect(struct options *options, const struct chronos_option *other)
{
    struct chronos_option *option = find_option(options, other->name);
    if (option == NULL || (other->flags & PROTECTING_FLAGS & ~option->flags) == 0)
        return;

    if (option->type == other->type)
        option->flags |= other->flags & PROTECTING_FLAGS;
    else if ((other->flags & CHRONOS_OPTION_SECRET) != 0)
        *option = *other; /* only a string can be secret */
    else
        return;
    options->has_changed = true;
}

static void protect_loaded(const struct plugin_component *loaded, const cJSON *description, struct options *ret)
{
    while (ret->count < PLUGIN_OPTIONS_MAX && plugin_schema_option(loaded->schema, ret->count, &ret->items[ret->count]))
        ret->count++;

    const cJSON *json;
    cJSON_ArrayForEach(json, json_get(description, "options")) {
        const struct chronos_option other = read_option(json);
        protect(ret, &other);
    }
}

static enum program_kind read_program_kind(const cJSON *description)
{
    const int64_t kind = json_get_int(description, "program", PROGRAM_NONE);
    return kind == PROGRAM_NONE || kind == PROGRAM_ANYWHERE ? (enum program_kind)kind : PROGRAM_LOCAL;
}

/* `before` may be NULL. Its options stay, because stored jobs may have them. */
static void renew_described(const struct plugin_component *before, const cJSON *description, struct options *ret)
{
    const cJSON *json;
    cJSON_ArrayForEach(json, json_get(description, "options"))
        if (ret->count < PLUGIN_OPTIONS_MAX)
            ret->items[ret->count++] = read_option(json);
    if (read_program_kind(description) != PROGRAM_NONE && ret->count < PLUGIN_OPTIONS_MAX)
        ret->items[ret->count++] = program_run_as_option;
    ret->has_changed = true;

    struct chronos_option old;
    for (uint32_t i = 0; before != NULL && plugin_schema_option(before->schema, i, &old); i++)
        if (find_option(ret, old.name) != NULL)
            protect(ret, &old);
        else if ((old.flags & PROTECTING_FLAGS) != 0 && ret->count < PLUGIN_OPTIONS_MAX)
            ret->items[ret->count++] = (struct chronos_option){.name = old.name,
                                                               .type = old.type,
                                                               .flags = old.flags & ~(uint32_t)CHRONOS_OPTION_REQUIRED,
                                                               .limits = old.limits};
}

/* --- the component --- */

static const char *copy_text(const cJSON *description, const char *key, char *out, size_t size)
{
    const char *text = json_get_string(description, key);
    if (text == NULL)
        return NULL;

    const size_t length = utf8_cut(text, strlen(text), size - 1);
    memcpy(out, text, length);
    out[length] = '\0';
    return out;
}

static void read_names(const struct plugin_registry *registry, const cJSON *description, struct described *ret)
{
    (void)copy_text(description, "name", ret->id, sizeof ret->id);
    (void)copy_text(description, "plugin", ret->plugin, sizeof ret->plugin);
    ret->program = read_program_kind(description);
    ret->component = (struct plugin_component){
        .id = ret->id,
        .summary = copy_text(description, "summary", ret->summary, sizeof ret->summary),
        .shorthand = copy_text(description, "shorthand", ret->shorthand, sizeof ret->shorthand),
        .kind = CHRONOS_KIND_EXECUTOR,
        .plugin_name = ret->plugin,
        .plugin_version = copy_text(description, "version", ret->version, sizeof ret->version),
        .abi_major = (uint16_t)json_get_int(description, "abi_major", 0),
        .abi_minor = (uint16_t)json_get_int(description, "abi_minor", 0),
        .path = elsewhere};

    const struct plugin_component *owner = plugin_find_shorthand(registry, ret->shorthand);
    if (owner != NULL && strcmp(owner->id, ret->id) != 0)
        ret->component.shorthand = NULL;
}

enum status plugin_description_learn(struct plugin_registry *registry, const cJSON *description, struct error *err)
{
    const char *name = json_get_text(description, "name");
    if (name[0] == '\0' || strlen(name) >= NAME_SIZE)
        return error_set(err, STATUS_MALFORMED, "the description of an executor has no valid name");

    const struct plugin_component *known = plugin_find(registry, CHRONOS_KIND_EXECUTOR, name);
    const bool is_loaded = known != NULL && !plugin_is_only_described(known);
    struct options options = {.count = 0};
    if (is_loaded)
        protect_loaded(known, description, &options);
    else
        renew_described(known, description, &options);
    if (!options.has_changed)
        return STATUS_OK;

    struct plugin_schema *schema = NULL;
    TRY(plugin_schema_new(options.items, options.count, sizeof *options.items, &schema, err));
    struct described *described = calloc(1, sizeof *described);
    if (described == NULL) {
        plugin_schema_free(schema);
        return error_no_memory(err);
    }

    if (is_loaded)
        described->component = *known;
    else
        read_names(registry, description, described);
    described->component.schema = schema;
    return plugin_registry_show(registry, &described->component, err);
}
