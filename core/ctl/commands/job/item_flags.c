/* --add-FLAG and --remove-FLAG of job update, which change one item of a list or map. flag_table.c makes them. */
#include <stdio.h>
#include <string.h>

#include "ctl/commands/job/flags.h"
#include "ctl/commands/round/steps.h"
#include "ctl/terminal/name_ranges.h"
#include "ctl/terminal/problem.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "state/hosts/match.h"
#include "lib/base/messages/warnings.h"

static const char add_prefix[] = "add-", remove_prefix[] = "remove-";

struct item_change {
    const char *flag, *list_flag; /* "add-lock", "lock" */
    bool adds;
    const cJSON *present; /* the field in the job; NULL: it has none */
    cJSON *parent;        /* the object of the patch that gets the field */
    const char *key;      /* of the field */
};

/* NULL: it is no such flag. */
static const char *list_flag_of(const char *flag)
{
    if (strncmp(flag, add_prefix, strlen(add_prefix)) == 0)
        return flag + strlen(add_prefix);
    return strncmp(flag, remove_prefix, strlen(remove_prefix)) == 0 ? flag + strlen(remove_prefix) : NULL;
}

bool job_flags_have_items(const struct arguments *arguments)
{
    for (size_t i = 0; i < arguments->given_count; i++)
        if (list_flag_of(arguments->given[i].flag->name) != NULL)
            return true;
    return false;
}

static void warn_of_absent(const struct item_change *change, const char *text)
{
    warn_user(NULL, "--%s: the job has no \"%s\" in %s", change->flag, text, change->key);
}

/* --- maps --- */

static enum status change_map(const struct item_change *change, const char *text, struct error *err)
{
    char name[256];
    const size_t size = strcspn(text, "=");
    if (size >= sizeof name || change->adds != (text[size] == '='))
        return error_set(err, STATUS_INVALID, "--%s \"%s\": write %s", change->flag, text,
                         change->adds ? "NAME=VALUE" : "only the name");
    (void)snprintf(name, sizeof name, "%.*s", (int)size, text);
    if (!change->adds && json_get(change->present, name) == NULL) {
        warn_of_absent(change, name);
        return STATUS_OK;
    }
    cJSON *map = json_get(change->parent, change->key);
    if (map == NULL && (map = cJSON_AddObjectToObject(change->parent, change->key)) == NULL)
        return error_no_memory(err);
    if (!cJSON_IsObject(map) || json_get_given(map, name) != NULL)
        return error_set(err, STATUS_INVALID, "--%s: another flag sets \"%s\"", change->flag, name);
    cJSON_DeleteItemFromObjectCaseSensitive(map, name);
    const cJSON *member =
        change->adds ? cJSON_AddStringToObject(map, name, text + size + 1) : cJSON_AddNullToObject(map, name);
    return member != NULL ? STATUS_OK : error_no_memory(err);
}

/* --- lists --- */

/* A dependency is the same with another `on`. */
static const char *identity_of(const cJSON *item, char number[DECIMAL_TEXT_SIZE])
{
    if (!cJSON_IsNumber(item))
        return cJSON_IsString(item) ? item->valuestring : json_get_text(item, "job");
    (void)decimal_format((uint64_t)(item->valuedouble >= 0 && item->valuedouble <= INT32_MAX ? item->valuedouble : 0),
                         number);
    return number;
}

/* An output is the same with and without its "?". */
static bool is_same_item(const struct item_change *change, const char *one, const char *other)
{
    const char *end = strcmp(change->list_flag, "outputs") == 0 ? "?" : "";
    return strcspn(one, end) == strcspn(other, end) && strncmp(one, other, strcspn(one, end)) == 0;
}

/* A flag has only texts, and the job has numbers, too. */
static bool is_same_set(const cJSON *set, const cJSON *given)
{
    const cJSON *value;
    struct buffer texts[2];
    bool is_same = cJSON_IsObject(given) && cJSON_GetArraySize(set) == cJSON_GetArraySize(given);
    buffer_init(&texts[0], RUN_PARAMS_BYTES_MAX);
    buffer_init(&texts[1], RUN_PARAMS_BYTES_MAX);
    for (value = is_same ? given->child : NULL; value != NULL && is_same; value = value->next) {
        const cJSON *own = json_get(set, value->string);
        step_value_append(value, &texts[0]);
        if (own != NULL)
            step_value_append(own, &texts[1]);
        is_same = texts[0].size == texts[1].size && memcmp(texts[0].data, texts[1].data, texts[0].size) == 0;
    }
    buffer_deinit(&texts[0]);
    buffer_deinit(&texts[1]);
    return is_same;
}

/* The list in the patch, which begins as a copy of the job's. NULL: out of memory. */
static cJSON *open_list(const struct item_change *change)
{
    const cJSON *given = json_get(change->parent, change->key), *from = given != NULL ? given : change->present;
    cJSON *list = cJSON_IsArray(from) ? cJSON_Duplicate(from, true) : cJSON_CreateArray();
    const bool is_whole = !cJSON_IsString(from) || cJSON_AddItemToArray(list, cJSON_CreateString(from->valuestring));
    cJSON_DeleteItemFromObjectCaseSensitive(change->parent, change->key);
    if (is_whole && cJSON_AddItemToObject(change->parent, change->key, list))
        return list;
    cJSON_Delete(list);
    return NULL;
}

/* False: out of memory. */
static bool change_item(const struct item_change *change, cJSON *list, const cJSON *item, const char *text)
{
    char number[DECIMAL_TEXT_SIZE], other[DECIMAL_TEXT_SIZE];
    const bool is_set = strcmp(change->list_flag, "each") == 0;
    const char *identity = is_set ? text : identity_of(item, number);
    cJSON *old = list->child;
    while (old != NULL && !(is_set ? is_same_set(old, item) : is_same_item(change, identity_of(old, other), identity)))
        old = old->next;
    if (change->adds && old != NULL)
        return cJSON_ReplaceItemViaPointer(list, old, cJSON_Duplicate(item, true));
    if (change->adds)
        return cJSON_AddItemToArray(list, cJSON_Duplicate(item, true));
    if (old != NULL)
        cJSON_Delete(cJSON_DetachItemViaPointer(list, old));
    else
        warn_of_absent(change, identity);
    return true;
}

/* A host that is removed by name must not stay by a pattern. */
static enum status check_patterns(const cJSON *list, const char *host, struct error *err)
{
    const cJSON *pattern;
    cJSON_ArrayForEach(pattern, list)
        if (cJSON_IsString(pattern) && strpbrk(host, "*!") == NULL && strcmp(pattern->valuestring, host) != 0 &&
            !host_pattern_excludes(pattern->valuestring) && host_pattern_matches(pattern->valuestring, host))
            return error_set(err, STATUS_INVALID,
                             "--remove-hosts: the pattern \"%s\" still matches %s; leave it out with --add-hosts '!%s'",
                             pattern->valuestring, host, host);
    return STATUS_OK;
}

static enum status change_list(const struct item_change *change, const char *text, struct error *err)
{
    const cJSON *given = json_get(change->parent, change->key);
    if (strcmp(change->list_flag, "each") == 0 && cJSON_IsString(given != NULL ? given : change->present))
        return error_set(err, STATUS_INVALID, "the job gets its list from an output; to replace that list, use --each");

    const bool is_given = given != NULL;
    const bool is_of_hosts = strcmp(change->list_flag, "hosts") == 0;
    cJSON *list = open_list(change), *items = cJSON_CreateArray();
    const int size = cJSON_GetArraySize(list);
    const cJSON *item;
    enum status status = list != NULL && items != NULL ? STATUS_OK : error_no_memory(err);
    if (status == STATUS_OK && is_of_hosts)
        status = name_ranges_expand(text, items, err);
    else if (status == STATUS_OK && !cJSON_AddItemToArray(items, job_flag_item(change->list_flag, text)))
        status = error_no_memory(err);
    cJSON_ArrayForEach(item, items) {
        if (status == STATUS_OK && is_of_hosts && !change->adds)
            status = check_patterns(list, item->valuestring, err);
        if (status == STATUS_OK && !change_item(change, list, item, text))
            status = error_no_memory(err);
    }
    if (change->adds && strcmp(change->list_flag, "each") == 0)
        job_flag_warn_of_commas("add-each", text);
    if (!change->adds && !is_given && cJSON_GetArraySize(list) == size)
        cJSON_DeleteItemFromObjectCaseSensitive(change->parent, change->key);
    cJSON_Delete(items);
    return status;
}

/* --- the patch --- */

/* Follows the pointer, which has one or two parts, in both documents. It changes `field`. */
static enum status find_field(struct item_change *change, char *field, const cJSON *job, cJSON *patch,
                              struct error *err)
{
    char *last = strrchr(field, '/');
    *last = '\0';
    change->key = last + 1;
    change->present = json_get(last == field ? job : json_get(job, field + 1), change->key);
    change->parent = last == field ? patch : json_get(patch, field + 1);
    if (change->parent == NULL && (change->parent = cJSON_AddObjectToObject(patch, field + 1)) == NULL)
        return error_no_memory(err);
    if (!cJSON_IsObject(change->parent))
        return error_set(err, STATUS_INVALID, "--%s: another flag replaces %s", change->flag, field + 1);
    return STATUS_OK;
}

/* The outputs of a webhook are a map, those of other executors a list. */
static bool is_map(const struct arguments *arguments, const struct item_change *change, const char *text)
{
    char add_flag[JOB_FLAG_FIELD_SIZE];
    if (strcmp(change->list_flag, "outputs") == 0)
        return cJSON_IsObject(change->present) || strchr(text, '=') != NULL;
    (void)snprintf(add_flag, sizeof add_flag, "%s%s", add_prefix, change->list_flag);
    return arguments_flag(arguments->command, add_flag) == NULL;
}

static enum status put_item(const struct arguments *arguments, const struct given_flag *given, const cJSON *job,
                            cJSON *patch, struct error *err)
{
    struct item_change change = {.flag = given->flag->name, .list_flag = list_flag_of(given->flag->name)};
    char field[JOB_FLAG_FIELD_SIZE];
    if (change.list_flag == NULL)
        return STATUS_OK;
    if (given->value[0] == '\0' || !utf8_valid(given->value, strlen(given->value), NULL))
        return error_set(err, STATUS_INVALID, "--%s is empty or not UTF-8", change.flag);
    change.adds = change.list_flag == change.flag + strlen(add_prefix);
    job_flag_field(change.list_flag, field);
    enum status status = find_field(&change, field, job, patch, err);
    if (status)
        return status;
    if (!change.adds && change.present == NULL)
        warn_of_absent(&change, given->value);
    else
        status = (is_map(arguments, &change, given->value) ? change_map : change_list)(&change, given->value, err);
    if (change.parent != patch && change.parent->child == NULL) /* an empty map would replace `placement: all` */
        cJSON_Delete(cJSON_DetachItemViaPointer(patch, change.parent));
    return status;
}

static bool is_empty_list(const cJSON *list)
{
    return cJSON_IsArray(list) && list->child == NULL;
}

enum status job_flags_items(const struct arguments *arguments, const cJSON *job, cJSON *patch, struct error *err)
{
    enum status status = STATUS_OK;
    for (size_t i = 0; i < arguments->given_count && status == STATUS_OK; i++)
        status = put_item(arguments, &arguments->given[i], job, patch, err);
    if (!status && is_empty_list(json_get(json_get(patch, "placement"), "hosts")))
        return error_set(err, STATUS_INVALID,
                         "this would remove the last host of the job; add another, or disable the job");
    if (!status && is_empty_list(json_get(patch, "schedule")))
        return error_set(err, STATUS_INVALID,
                         "this would remove the last schedule of the job; add another, or use --schedule @manually");
    return status;
}

void job_flags_hint_at_items(const struct arguments *arguments, const cJSON *response)
{
    for (const struct flag *flag = arguments->command->flags; flag->name != NULL; flag++) {
        char field[JOB_FLAG_FIELD_SIZE];
        const char *list_flag = list_flag_of(flag->name);
        if (list_flag != flag->name + strlen(add_prefix) || !arguments_has(arguments, list_flag) ||
            arguments_text(arguments, list_flag)[0] == '\0')
            continue;
        job_flag_field(list_flag, field);
        for (struct warning_reader r = warnings_of(response); warnings_next(&r);)
            if (strcmp(r.warning.code, "items_removed") == 0 && strcmp(r.warning.field, field) == 0)
                complain(NULL, "--%s replaces the whole list; --%s adds to it", list_flag, flag->name);
    }
}
