#include "model/short_forms.h"

#include <string.h>

#include "lib/base/json_get.h"
#include "lib/base/scalar.h"

struct expanding {
    struct fields fields;
    const struct plugin_component *component;
    cJSON *job, *config;
    struct job_short *short_form;
    bool is_patch; /* in a patch null removes an option; elsewhere it means absent */
    bool no_memory;
};

static bool is_one_of(const char *text, const char *const *words)
{
    for (; *words != NULL; words++)
        if (text[0] == (*words)[0] && strcmp(text, *words) == 0)
            return true;
    return false;
}

/* NULL: "config" is not an object, or out of memory. */
static cJSON *open_config(cJSON *job)
{
    cJSON *config = json_get(job, "config");
    if (cJSON_IsNull(config)) {
        cJSON_DeleteItemFromObjectCaseSensitive(job, "config");
        config = NULL;
    }
    if (config == NULL)
        return cJSON_AddObjectToObject(job, "config");
    return cJSON_IsObject(config) ? config : NULL;
}

static bool append_value(struct expanding *e, cJSON *to, const char *name, cJSON *value)
{
    if (cJSON_AddItemToObject(to, name, value))
        return true;
    cJSON_Delete(value);
    e->no_memory = true;
    return false;
}

/* Parts of a group, such as "limits", may be here and in "config". False: one of them is in both. */
static bool join_group(struct expanding *e, cJSON *present, cJSON *group)
{
    for (const cJSON *member = group->child; member != NULL; member = member->next)
        if (json_get(present, member->string) != NULL)
            return false;
    while (group->child != NULL) {
        cJSON *member = cJSON_DetachItemViaPointer(group, group->child);
        if (!append_value(e, present, member->string, member))
            break;
    }
    return true;
}

/* Moves the value into "config" under the option's name. False: the option is there already, or out of memory. */
static bool move_value(struct expanding *e, cJSON *parent, cJSON *member, const char *option)
{
    cJSON *present = json_get(e->config, option);
    if (cJSON_IsObject(present) && cJSON_IsObject(member) &&
        plugin_schema_has_job_group(e->component->schema, option) && join_group(e, present, member)) {
        cJSON_Delete(cJSON_DetachItemViaPointer(parent, member));
        return false;
    }
    if (present != NULL) {
        field_refuse(&e->fields, parent == e->job ? member->string : parent->string,
                     "\"%s\" is given twice, here and in \"config\"", option);
        return false;
    }
    return append_value(e, e->config, option, cJSON_DetachItemViaPointer(parent, member));
}

static void expand_shorthand(struct expanding *e, const struct plugin_component *component)
{
    cJSON *value = json_get(e->job, component->shorthand), *next;
    const char *option = plugin_schema_first_job_option(component->schema);
    if (!scalar_make_text(value)) {
        e->no_memory = true;
    } else if (cJSON_IsString(value) && option != NULL) {
        (void)move_value(e, e->job, value, option); /* it reports its errors */
    } else if (cJSON_IsObject(value)) {
        for (cJSON *member = value->child; member != NULL; member = next) {
            next = member->next;
            (void)move_value(e, value, member, member->string); /* it reports its errors */
        }
    } else if (cJSON_IsArray(value) && plugin_schema_has_job_key(component->schema, "argv")) {
        field_refuse(&e->fields, component->shorthand, "must be a string; for a list, use \"argv\" with executor: %s",
                     component->id);
    } else {
        field_refuse(&e->fields, component->shorthand, "must be a string or an object, the config of executor \"%s\"",
                     component->id);
    }
    cJSON_DeleteItemFromObjectCaseSensitive(e->job, component->shorthand); /* removes the rest */
}

static bool is_beside(const struct expanding *e, const struct plugin_component *component, const cJSON *member,
                      const char *const *own)
{
    return (e->is_patch || !cJSON_IsNull(member)) && !is_one_of(member->string, own) &&
           plugin_schema_has_job_key(component->schema, member->string);
}

static void expand_options(struct expanding *e, const struct plugin_component *component, const char *const *own)
{
    struct job_short *found = e->short_form;
    for (cJSON *member = e->job->child, *next; member != NULL; member = next) {
        next = member->next;
        if (!is_beside(e, component, member, own))
            continue;
        if (move_value(e, e->job, member, member->string) && found->beside_count < PLUGIN_OPTIONS_MAX)
            found->beside[found->beside_count++] = member->string;
    }
}

/* Returns the one that the author meant: beside an image, "command" stands for its arguments, as in Compose. */
static const struct plugin_component *refuse_second(struct expanding *e, const struct plugin_component *first,
                                                    const struct plugin_component *second)
{
    const struct plugin_component *other = strcmp(first->shorthand, "command") == 0    ? second
                                           : strcmp(second->shorthand, "command") == 0 ? first
                                                                                       : NULL;
    const bool takes_command = other != NULL && plugin_schema_has_job_key(other->schema, "command");
    if (takes_command || (other != NULL && plugin_schema_has_job_key(other->schema, "args"))) {
        field_refuse(&e->fields, "command",
                     takes_command ? "move it under \"%s\""
                                   : "cannot be given together with \"%s\"; write it as the list \"args\"",
                     other->shorthand);
        return other;
    }
    field_refuse(&e->fields, second->shorthand, "cannot be given together with \"%s\"", first->shorthand);
    return first;
}

/* Returns the shorthand in the job; reports a second one, or a different executor beside it. */
static const struct plugin_component *find_shorthand(struct expanding *e, const struct plugin_registry *registry)
{
    const struct plugin_component *found = NULL;
    const cJSON *executor = field_get(&e->fields, "executor");
    for (size_t i = 0; i < plugin_component_count(registry); i++) {
        const struct plugin_component *component = plugin_component_at(registry, i);
        if (component->shorthand == NULL || field_get(&e->fields, component->shorthand) == NULL)
            continue;
        if (found != NULL)
            found = refuse_second(e, found, component);
        else if (executor != NULL && !(cJSON_IsString(executor) && strcmp(executor->valuestring, component->id) == 0))
            field_refuse(&e->fields, component->shorthand, "is for the executor \"%s\", and \"executor\" names another",
                         component->id);
        found = found != NULL ? found : component;
    }
    return found;
}

static bool name_executor(cJSON *job, const struct plugin_component *component)
{
    cJSON_DeleteItemFromObjectCaseSensitive(job, "executor"); /* it may be null */
    return cJSON_AddStringToObject(job, "executor", component->id) != NULL;
}

static const struct plugin_component *named_executor(const struct fields *fields,
                                                     const struct plugin_registry *registry)
{
    const cJSON *executor = field_get(fields, "executor");
    return cJSON_IsString(executor) ? plugin_find(registry, CHRONOS_KIND_EXECUTOR, executor->valuestring) : NULL;
}

static bool any_beside(const struct expanding *e, const struct plugin_component *component, const char *const *own)
{
    const cJSON *member;
    cJSON_ArrayForEach(member, e->job)
        if (is_beside(e, component, member, own))
            return true;
    return false;
}

bool job_short_expand(cJSON *job, const struct plugin_registry *registry, const char *const *own,
                      struct field_errors *errors, struct job_short *ret)
{
    struct expanding e = {.fields = {.object = job, .prefix = "", .errors = errors}, .job = job, .short_form = ret};
    const uint32_t before = errors->count;
    const struct plugin_component *by_shorthand = find_shorthand(&e, registry);
    ret->component = by_shorthand != NULL ? by_shorthand : named_executor(&e.fields, registry);
    ret->shorthand = by_shorthand != NULL ? by_shorthand->shorthand : NULL;
    ret->beside_count = 0;
    ret->is_refused = errors->count > before;
    if (ret->is_refused || ret->component == NULL || (by_shorthand == NULL && !any_beside(&e, ret->component, own)))
        return true;
    e.component = ret->component;
    e.config = open_config(job);
    if (e.config == NULL) /* not an object: the later check reports it */
        return json_get(job, "config") != NULL;
    if (by_shorthand != NULL)
        expand_shorthand(&e, by_shorthand);
    expand_options(&e, ret->component, own);
    ret->is_refused = errors->count > before;
    return !e.no_memory && (by_shorthand == NULL || name_executor(job, by_shorthand));
}

bool job_short_lift(cJSON *patch, const struct plugin_component *component, const char *const *own)
{
    struct field_errors ignored; /* the later parse of the patched job reports the same errors */
    struct job_short lifted;
    ignored.count = lifted.beside_count = 0;
    struct expanding e = {.fields = {.object = patch, .prefix = "", .errors = &ignored},
                          .job = patch,
                          .short_form = &lifted,
                          .component = component,
                          .is_patch = true};
    if (!any_beside(&e, component, own))
        return true;
    e.config = open_config(patch);
    if (e.config == NULL)
        return json_get(patch, "config") != NULL;
    expand_options(&e, component, own);
    return !e.no_memory;
}
