/* The flags for params, each, outputs, skip_exit_codes, approval and hook that are no single value. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ctl/commands/job/flags.h"
#include "ctl/terminal/problem.h"
#include "lib/base/buffer.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "model/typed/pairs.h"

enum { NAME_SIZE = 128 };

/* Copies the text before "="; returns that after it, or NULL. The server refuses a name that is cut. */
static const char *split(const char *text, char name[NAME_SIZE])
{
    const size_t size = strcspn(text, "=");
    (void)snprintf(name, NAME_SIZE, "%.*s", (int)utf8_cut(text, size, NAME_SIZE - 1), text);
    return text[size] == '=' ? text + size + 1 : NULL;
}

/* An object, so that a patch keeps the rest of the declaration. */
static bool add_param(cJSON *params, const char *text, bool is_patch)
{
    char name[NAME_SIZE];
    const char *value = split(text, name);
    const size_t size = strlen(name);
    if (is_patch && value == NULL && size > 1 && name[size - 1] == '-') {
        name[size - 1] = '\0';
        return cJSON_AddNullToObject(params, name) != NULL;
    }
    cJSON *declaration = cJSON_AddObjectToObject(params, name);
    return declaration != NULL && (value == NULL || cJSON_AddStringToObject(declaration, "default", value) != NULL);
}

static bool add_item(cJSON *list, const char *text, bool is_patch)
{
    char name[NAME_SIZE];
    (void)is_patch;
    if (cJSON_IsArray(list))
        return text[0] == '\0' || cJSON_AddItemToArray(list, cJSON_CreateString(text));
    const char *pointer = split(text, name);
    return cJSON_AddStringToObject(list, name, pointer != NULL ? pointer : name) !=
           NULL; /* no pointer: it is refused */
}

static enum status put_list(const struct arguments *arguments, const char *flag, cJSON *job, struct error *err)
{
    char field[JOB_FLAG_FIELD_SIZE];
    size_t cursor = 0;
    const char *text = arguments_next(arguments, flag, &cursor);
    if (text == NULL)
        return STATUS_OK;
    job_flag_field(flag, field);
    const bool is_params = strcmp(flag, "param") == 0, is_patch = strcmp(arguments->command->name, "update") == 0;
    const bool is_map = is_params || (strcmp(flag, "outputs") == 0 && strchr(text, '=') != NULL);
    const char *key = strrchr(field, '/') + 1;
    cJSON *list = is_map ? cJSON_AddObjectToObject(job, key) : cJSON_AddArrayToObject(job, key);
    for (; text != NULL; text = arguments_next(arguments, flag, &cursor)) {
        if (!utf8_valid(text, strlen(text), NULL))
            return error_set(err, STATUS_INVALID, "--%s is not UTF-8", flag);
        if (list == NULL || !(is_params ? add_param : add_item)(list, text, is_patch))
            return error_no_memory(err);
    }
    return STATUS_OK;
}

void job_flag_warn_of_commas(const char *flag, const char *text)
{
    cJSON *set = NULL;
    struct error ignored;
    if (text[0] == '{' || set_text_read(text, &set, &ignored) != STATUS_OK)
        return;

    const cJSON *value;
    cJSON_ArrayForEach(value, set)
        if (strchr(value->valuestring, ',') != NULL)
            warn_user(NULL, "--%s gives %s the one value \"%s\"; for several sets, repeat --%s", flag, value->string,
                      value->valuestring, flag);
    cJSON_Delete(set);
}

static enum status put_sets(const struct arguments *arguments, cJSON *job, struct error *err)
{
    size_t cursor = 0;
    const char *text = arguments_next(arguments, "each", &cursor);
    if (text == NULL)
        return STATUS_OK;

    if (set_text_is_output(text)) {
        if (arguments_next(arguments, "each", &cursor) != NULL)
            return error_set(err, STATUS_INVALID, "--each with an output excludes another --each");
        return cJSON_AddStringToObject(job, "each", text) != NULL ? STATUS_OK : error_no_memory(err);
    }

    cJSON *sets = text[0] == '\0' ? cJSON_AddNullToObject(job, "each") : cJSON_AddArrayToObject(job, "each");
    for (; text != NULL; text = arguments_next(arguments, "each", &cursor)) {
        if (!utf8_valid(text, strlen(text), NULL))
            return error_set(err, STATUS_INVALID, "--each is not UTF-8");
        if (sets != NULL && (text[0] == '\0') != cJSON_IsNull(sets))
            return error_set(err, STATUS_INVALID, "--each '' removes all sets, so it excludes another --each");
        if (sets == NULL)
            return error_no_memory(err);
        if (text[0] == '\0')
            continue;

        cJSON *set = NULL;
        if (set_text_read(text, &set, err) != STATUS_OK)
            return error_wrap(err, "--each");
        (void)cJSON_AddItemToArray(sets, set); /* fails only for NULL */
        job_flag_warn_of_commas("each", text);
    }
    return STATUS_OK;
}

/* Turns a group on or off. The flags of its fields are in `job` already. */
static enum status put_group(const struct arguments *arguments, const char *flag, const char *name, cJSON *job,
                             struct error *err)
{
    cJSON *group = json_get(job, name);
    const bool is_wanted = arguments_switch(arguments, flag, true);
    if (!arguments_has(arguments, flag))
        return STATUS_OK;
    if (!is_wanted && group != NULL)
        return error_set(err, STATUS_INVALID, "--%s=false excludes the other flags of %s", flag, name);
    if (group == NULL)
        group = is_wanted ? cJSON_AddObjectToObject(job, name) : cJSON_AddNullToObject(job, name);
    if (group == NULL)
        return error_no_memory(err);
    return STATUS_OK;
}

/* KEY!=VALUE has left its "!" at the end of the key. */
static enum status negate_filters(cJSON *filter, struct error *err)
{
    cJSON *entry = filter != NULL ? filter->child : NULL;
    for (cJSON *next; entry != NULL; entry = next) {
        next = entry->next;
        char *mark = strrchr(entry->string, '!');
        const bool is_negated = mark != NULL && mark[1] == '\0';
        if (!is_negated || !cJSON_IsString(entry))
            continue;

        *mark = '\0';
        cJSON *negation = cJSON_AddObjectToObject(filter, entry->string);
        if (cJSON_AddStringToObject(negation, "not", entry->valuestring) == NULL)
            return error_no_memory(err);
        cJSON_Delete(cJSON_DetachItemViaPointer(filter, entry));
    }
    return STATUS_OK;
}

/* job_flags_values has written secret and key. */
static enum status put_hook(const struct arguments *arguments, cJSON *job, struct error *err)
{
    cJSON *hook = json_get(job, "hook");
    const bool has_maps = arguments_has(arguments, "hook-filter") || arguments_has(arguments, "hook-param");
    const bool is_wanted = arguments_switch(arguments, "hook", true);
    if (!has_maps && !arguments_has(arguments, "hook"))
        return STATUS_OK;
    if (!is_wanted && (hook != NULL || has_maps))
        return error_set(err, STATUS_INVALID, "--hook=false excludes the other flags of the hook");
    if (hook == NULL)
        hook = is_wanted ? cJSON_AddObjectToObject(job, "hook") : cJSON_AddNullToObject(job, "hook");
    if (hook == NULL)
        return error_no_memory(err);
    TRY(job_flags_pairs(arguments, "hook-filter", hook, "filter", err));
    TRY(negate_filters(json_get(hook, "filter"), err));
    return job_flags_pairs(arguments, "hook-param", hook, "params", err);
}

enum status job_flags_pipeline(const struct arguments *arguments, cJSON *job, struct error *err)
{
    static const char *const lists[] = {"param", "outputs", "skip-exit-code"};
    enum status status = put_group(arguments, "approval", "approval", job, err);
    if (status == STATUS_OK)
        status = put_group(arguments, "only-new", "only_new", job, err);
    if (status == STATUS_OK)
        status = put_hook(arguments, job, err);
    if (status == STATUS_OK)
        status = put_sets(arguments, job, err);
    for (size_t i = 0; i < sizeof lists / sizeof *lists && status == STATUS_OK; i++)
        status = put_list(arguments, lists[i], job, err);
    return status;
}
