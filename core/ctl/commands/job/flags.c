#include "ctl/commands/job/flags.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ctl/terminal/show.h"
#include "lib/base/buffer.h"
#include "lib/base/jobs/ssh_target.h"
#include "lib/base/jobs/user_option.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "model/fields.h"
#include "model/typed/pairs.h"
#include "state/rows/rules.h"

enum { KEY_SIZE = 256 };

/* Takes ownership of `item`. */
static enum status put(cJSON *object, const char *key, cJSON *item, struct error *err)
{
    if (item != NULL && cJSON_AddItemToObject(object, key, item))
        return STATUS_OK;
    cJSON_Delete(item);
    return error_no_memory(err);
}

static enum status text_item(const char *flag, const char *text, cJSON **ret, struct error *err)
{
    if (!utf8_valid(text, strlen(text), NULL))
        return error_set(err, STATUS_INVALID, "--%s is not UTF-8", flag);
    *ret = cJSON_CreateString(text);
    return *ret != NULL ? STATUS_OK : error_no_memory(err);
}

static enum status put_text(const struct arguments *arguments, const char *flag, cJSON *object, const char *key,
                            struct error *err)
{
    cJSON *item = NULL;
    if (!arguments_has(arguments, flag))
        return STATUS_OK;
    enum status status = text_item(flag, arguments_text(arguments, flag), &item, err);
    return status == STATUS_OK ? put(object, key, item, err) : status;
}

/* One --schedule is a string, several are a list. */
static enum status put_schedule(const struct arguments *arguments, cJSON *job, struct error *err)
{
    size_t cursor = 0;
    const char *text;
    cJSON *list = cJSON_CreateArray(), *item = NULL;
    enum status status = list != NULL ? STATUS_OK : error_no_memory(err);
    while (status == STATUS_OK && (text = arguments_next(arguments, "schedule", &cursor)) != NULL) {
        status = text_item("schedule", text, &item, err);
        if (status == STATUS_OK && !cJSON_AddItemToArray(list, item))
            status = error_no_memory(err);
    }
    int count = cJSON_GetArraySize(list);
    if (status == STATUS_OK && count == 1)
        status = put(job, "schedule", cJSON_DetachItemFromArray(list, 0), err);
    else if (status == STATUS_OK && count > 1)
        return put(job, "schedule", list, err);
    cJSON_Delete(list);
    return status;
}

/* Adds a pair such as "key=value" or "Name: value", split at the separator. */
static enum status put_pair(const char *flag, const char *text, char separator, cJSON *object, struct error *err)
{
    if (!utf8_valid(text, strlen(text), NULL))
        return error_set(err, STATUS_INVALID, "--%s is not UTF-8", flag);

    struct pair pair = {.value = NULL};
    enum status status = pair_split(text, separator, &pair, err);
    if (status == STATUS_MALFORMED)
        return error_set(err, STATUS_INVALID, "--%s \"%s\": write --%s %s", flag, text, flag,
                         separator == '=' ? "key=value" : "\"Name: value\"");

    if (status == STATUS_OK)
        status = pair_add(object, &pair, err);
    return status == STATUS_OK ? STATUS_OK : error_wrap(err, "--%s", flag);
}

static enum status put_pairs(const struct arguments *arguments, const char *flag, char separator, cJSON *parent,
                             const char *key, struct error *err)
{
    size_t cursor = 0;
    const char *text;
    if (!arguments_has(arguments, flag))
        return STATUS_OK;
    cJSON *object = cJSON_CreateObject();
    enum status status = object != NULL ? STATUS_OK : error_no_memory(err);
    while (status == STATUS_OK && (text = arguments_next(arguments, flag, &cursor)) != NULL)
        status = put_pair(flag, text, separator, object, err);
    if (status != STATUS_OK) {
        cJSON_Delete(object);
        return status;
    }
    /* Replaces the value of --config, because the separate flag has priority. */
    cJSON_DeleteItemFromObjectCaseSensitive(parent, key);
    return put(parent, key, object, err);
}

static enum status put_enabled(const struct arguments *arguments, cJSON *job, struct error *err)
{
    bool enabled = arguments_has(arguments, "enabled"), disabled = arguments_has(arguments, "disabled");
    if (enabled && disabled)
        return error_set(err, STATUS_INVALID, "--enabled and --disabled exclude each other");
    if (!enabled && !disabled)
        return STATUS_OK;
    bool value =
        enabled ? arguments_switch(arguments, "enabled", true) : !arguments_switch(arguments, "disabled", false);
    return put(job, "enabled", cJSON_CreateBool(value), err);
}

/* "a", or "a:failed" and other conditions, which are objects. No name has a colon, so the server checks what is behind
 * it. */
static cJSON *make_dependency(const char *text)
{
    const char *colon = strcmp(text, BACKUP_JOB) != 0 ? strrchr(text, ':') : NULL; /* the one name with a colon */
    char name[KEY_SIZE];
    if (colon == NULL || colon - text >= (ptrdiff_t)sizeof name)
        return cJSON_CreateString(text);
    cJSON *dependency = cJSON_CreateObject();
    (void)snprintf(name, sizeof name, "%.*s", (int)(colon - text), text);
    if (cJSON_AddStringToObject(dependency, "job", name) != NULL &&
        cJSON_AddStringToObject(dependency, "on", colon + 1) != NULL)
        return dependency;
    cJSON_Delete(dependency);
    return NULL;
}

/* Text of another form stays text, which the server refuses with its position. */
static cJSON *make_set(const char *text)
{
    struct error ignored;
    cJSON *set = NULL;
    return set_text_read(text, &set, &ignored) == STATUS_OK ? set : cJSON_CreateString(text);
}

cJSON *job_flag_item(const char *flag, const char *text)
{
    if (strcmp(flag, "each") == 0)
        return make_set(text);
    return strcmp(flag, "depends-on") == 0 ? make_dependency(text) : cJSON_CreateString(text);
}

/* Flags for lists of names. An empty value stands for none, so that job update can empty a list. */
static enum status put_names(const struct arguments *arguments, const char *flag, cJSON *job, struct error *err)
{
    char field[JOB_FLAG_FIELD_SIZE];
    size_t cursor = 0;
    const char *text;
    if (!arguments_has(arguments, flag))
        return STATUS_OK;
    cJSON *list = cJSON_CreateArray();
    enum status status = list != NULL ? STATUS_OK : error_no_memory(err);
    while (status == STATUS_OK && (text = arguments_next(arguments, flag, &cursor)) != NULL) {
        if (!utf8_valid(text, strlen(text), NULL))
            status = error_set(err, STATUS_INVALID, "--%s is not UTF-8", flag);
        else if (*text != '\0' && !cJSON_AddItemToArray(list, job_flag_item(flag, text)))
            status = error_no_memory(err);
    }
    if (status != STATUS_OK) {
        cJSON_Delete(list);
        return status;
    }
    job_flag_field(flag, field);
    return put(job, strrchr(field, '/') + 1, list, err);
}

/* Fields that job_flags_placement() and job_flags_executor() write. */
static bool is_composed(const char *field)
{
    const bool is_of_executor = strncmp(field, "/config", 7) == 0 || strcmp(field, "/executor") == 0;
    return is_of_executor || strncmp(field, "/placement", strlen("/placement")) == 0;
}

/* A number, or a text such as "10%". An empty value removes the limit. */
static enum status put_share(const struct arguments *arguments, const char *flag, cJSON *object, const char *key,
                             struct error *err)
{
    const char *text = arguments_text(arguments, flag);
    if (text[0] == '\0')
        return put(object, key, cJSON_CreateNull(), err);
    if (text[strspn(text, "0123456789")] == '\0' && strlen(text) < 10)
        return put(object, key, cJSON_CreateNumber(strtod(text, NULL)), err);
    return put_text(arguments, flag, object, key, err);
}

/* A text, duration or number, which stands in its field as it was given. */
static enum status put_value(const struct arguments *arguments, const struct flag *flag, cJSON *job, struct error *err)
{
    char field[JOB_FLAG_FIELD_SIZE];
    cJSON *object = job;
    job_flag_field(flag->name, field);
    const bool is_of_rollout = strncmp(field, "/rollout/", strlen("/rollout/")) == 0;
    if (flag->kind == FLAG_LIST || (flag->kind == FLAG_SWITCH && !is_of_rollout) || is_composed(field) ||
        !arguments_has(arguments, flag->name))
        return STATUS_OK;
    char *key = strrchr(field, '/');
    *key++ = '\0';
    if (field[0] != '\0') {
        object = json_get(job, field + 1);
        if (object == NULL && (object = cJSON_AddObjectToObject(job, field + 1)) == NULL)
            return error_no_memory(err);
    }
    if (flag->kind == FLAG_SWITCH)
        return put(object, key, arguments_switch(arguments, flag->name, true) ? cJSON_CreateTrue() : cJSON_CreateNull(),
                   err);
    if (flag->kind == FLAG_NUMBER)
        return put(object, key, cJSON_CreateNumber((double)arguments_number(arguments, flag->name, 0)), err);
    if (flag->kind == FLAG_DECIMAL)
        return put(object, key, cJSON_CreateNumber(arguments_decimal(arguments, flag->name, 0)), err);
    if (flag->kind == FLAG_TEXT && (strcmp(field, "/rollout") == 0 || strcmp(field, "/calls") == 0))
        return put_share(arguments, flag->name, object, key, err);
    const bool is_removable =
        strcmp(key, "deadline") == 0 || strcmp(key, "failover_after") == 0 || strcmp(field, "/hook") == 0;
    if (is_removable && arguments_text(arguments, flag->name)[0] == '\0')
        return put(object, key, cJSON_CreateNull(), err);
    return put_text(arguments, flag->name, object, key, err);
}

enum status job_flags_pairs(const struct arguments *arguments, const char *flag, cJSON *object, const char *member,
                            struct error *err)
{
    return put_pairs(arguments, flag, '=', object, member, err);
}

enum status job_flags_tags(const struct arguments *arguments, cJSON *object, struct error *err)
{
    return job_flags_pairs(arguments, "tag", object, "tags", err);
}

enum status job_flags_values(const struct arguments *arguments, cJSON *job, struct error *err)
{
    enum status status = STATUS_OK;
    for (const struct flag *flag = arguments->command->flags; flag->name != NULL && status == STATUS_OK; flag++)
        status = put_value(arguments, flag, job, err);
    return status;
}

/* The flag of a list or a boolean. put_value writes those of the rollout, where `false` removes the field. */
static enum status put_row(const struct arguments *arguments, const struct job_field *field, cJSON *job,
                           struct error *err)
{
    const char *flag = field->flag.name;
    const bool is_list = field->value == JOB_VALUE_NAMES || field->value == JOB_VALUE_TEXTS;
    const bool is_switch = field->value == JOB_VALUE_BOOLEAN && !job_field_is_in(field, "/rollout");
    const bool is_given = flag != NULL && arguments_has(arguments, flag);
    if (!is_given || !(is_list || is_switch))
        return STATUS_OK;

    cJSON *object = field->parent != NULL ? json_get(job, field->parent + 1) : job;
    if (object == NULL)
        object = cJSON_AddObjectToObject(job, field->parent + 1);
    if (object == NULL)
        return error_no_memory(err);

    if (is_list)
        return put_names(arguments, flag, object, err);
    return put(object, field->name, cJSON_CreateBool(arguments_switch(arguments, flag, true)), err);
}

enum status job_flags_document(const struct arguments *arguments, bool had_hosts, cJSON **ret, struct error *err)
{
    cJSON *job = cJSON_CreateObject();
    enum status status = job != NULL ? job_flags_values(arguments, job, err) : error_no_memory(err);
    if (status == STATUS_OK)
        status = put_schedule(arguments, job, err);
    if (status == STATUS_OK)
        status = job_flags_tags(arguments, job, err);
    for (uint32_t i = 0; i < job_field_count && status == STATUS_OK; i++)
        status = put_row(arguments, &job_fields[i], job, err);
    if (status == STATUS_OK)
        status = put_names(arguments, "depends-on", job, err);
    if (status == STATUS_OK)
        status = job_flags_placement(arguments, had_hosts, job, err);
    if (status == STATUS_OK)
        status = put_enabled(arguments, job, err);
    if (status == STATUS_OK)
        status = job_flags_pipeline(arguments, job, err);
    if (status == STATUS_OK)
        *ret = job;
    else
        cJSON_Delete(job);
    return status;
}

/* --- the executor --- */

enum status job_flags_config(const struct arguments *arguments, cJSON **ret, struct error *err)
{
    const char *text = arguments_text(arguments, "config");
    cJSON *config = NULL;
    if (text == NULL) {
        *ret = NULL;
        return STATUS_OK;
    }
    if (json_parse(text, strlen(text), &config, err) != STATUS_OK) {
        (void)error_wrap(err, "--config");
        return err->code = STATUS_INVALID;
    }
    if (!cJSON_IsObject(config)) {
        cJSON_Delete(config);
        return error_set(err, STATUS_INVALID, "--config is a JSON object: '{\"key\": \"value\"}'");
    }
    *ret = config;
    return STATUS_OK;
}

static enum status check_executor(const struct arguments *arguments, struct error *err)
{
    static const char *const of_webhook[] = {"method", "header", "body", NULL};
    static const char *const of_command[] = {"env", "user", "cwd", "strict", "env-file", "env-file-secret", NULL};
    bool command = arguments_has(arguments, "command"), webhook = arguments_has(arguments, "webhook");
    if (command + webhook + arguments_has(arguments, "executor") > 1)
        return error_set(err, STATUS_INVALID, "--command, --webhook and --executor exclude each other");
    if ((command || webhook) && arguments_has(arguments, "run-as"))
        return error_set(err, STATUS_INVALID, "--run-as is for an executor that is a program; a command takes --user");
    for (size_t i = 0; webhook && of_command[i] != NULL; i++)
        if (arguments_has(arguments, of_command[i]))
            return error_set(err, STATUS_INVALID, "--%s goes with --command, not with --webhook", of_command[i]);
    for (size_t i = 0; command && of_webhook[i] != NULL; i++)
        if (arguments_has(arguments, of_webhook[i]))
            return error_set(err, STATUS_INVALID, "--%s goes with --webhook, not with --command", of_webhook[i]);
    return STATUS_OK;
}

static enum status replace_text(const struct arguments *arguments, const char *flag, cJSON *config, const char *key,
                                struct error *err)
{
    if (arguments_has(arguments, flag))
        cJSON_DeleteItemFromObjectCaseSensitive(config, key);
    return put_text(arguments, flag, config, key, err);
}

/* An option that is off is left out. */
static enum status unset_option(const struct arguments *arguments, cJSON *config, const char *key, struct error *err)
{
    const bool is_patch = strcmp(arguments->command->name, "update") == 0;
    cJSON_DeleteItemFromObjectCaseSensitive(config, key);
    return is_patch ? put(config, key, cJSON_CreateNull(), err) : STATUS_OK;
}

static enum status put_strict(const struct arguments *arguments, cJSON *config, struct error *err)
{
    if (!arguments_has(arguments, "strict"))
        return STATUS_OK;

    cJSON_DeleteItemFromObjectCaseSensitive(config, "strict");
    return put(config, "strict", cJSON_CreateBool(arguments_switch(arguments, "strict", true)), err);
}

static enum status put_env_file(const struct arguments *arguments, cJSON *config, struct error *err)
{
    const char *path = arguments_text(arguments, "env-file");
    if (path != NULL && path[0] == '\0') {
        TRY(unset_option(arguments, config, "env_file", err));
        return unset_option(arguments, config, "env_file_secrets", err);
    }
    TRY(replace_text(arguments, "env-file", config, "env_file", err));

    if (arguments_has(arguments, "env-file-secret"))
        cJSON_DeleteItemFromObjectCaseSensitive(config, "env_file_secrets");
    return put_names(arguments, "env-file-secret", config, err);
}

static enum status put_run_as(const struct arguments *arguments, cJSON *config, struct error *err)
{
    const char *user = arguments_text(arguments, "run-as");
    if (user != NULL && user[0] == '\0')
        return unset_option(arguments, config, RUN_AS_OPTION, err);
    return replace_text(arguments, "run-as", config, RUN_AS_OPTION, err);
}

static enum status fill_config(const struct arguments *arguments, cJSON *config, struct error *err)
{
    enum status status = replace_text(arguments, "command", config, "command", err);
    if (status == STATUS_OK)
        status = put_pairs(arguments, "env", '=', config, "env", err);
    if (status == STATUS_OK)
        status = replace_text(arguments, "user", config, "user", err);
    if (status == STATUS_OK)
        status = put_run_as(arguments, config, err);
    if (status == STATUS_OK)
        status = replace_text(arguments, "cwd", config, "cwd", err);
    if (status == STATUS_OK)
        status = put_strict(arguments, config, err);
    if (status == STATUS_OK)
        status = put_env_file(arguments, config, err);
    if (status == STATUS_OK)
        status = replace_text(arguments, "webhook", config, "url", err);
    if (status == STATUS_OK)
        status = replace_text(arguments, "method", config, "method", err);
    if (status == STATUS_OK)
        status = put_pairs(arguments, "header", ':', config, "headers", err);
    if (status == STATUS_OK)
        status = replace_text(arguments, "body", config, "body", err);
    return status;
}

enum status job_flags_executor(const struct arguments *arguments, struct executor_flags *ret, struct error *err)
{
    struct executor_flags flags = {.name = arguments_text(arguments, "executor")};
    enum status status = check_executor(arguments, err);
    if (status == STATUS_OK)
        status = job_flags_config(arguments, &flags.config, err);
    if (status != STATUS_OK)
        return status;
    bool given = flags.config != NULL;
    if (!given && (flags.config = cJSON_CreateObject()) == NULL)
        return error_no_memory(err);
    status = fill_config(arguments, flags.config, err);
    if (status != STATUS_OK) {
        executor_flags_deinit(&flags);
        return status;
    }
    if (!given && flags.config->child == NULL)
        executor_flags_deinit(&flags); /* no flag was given */
    flags.name = arguments_text(arguments, "executor");
    flags.shorthand = arguments_has(arguments, "command")   ? "command"
                      : arguments_has(arguments, "webhook") ? "webhook"
                                                            : NULL;
    *ret = flags;
    return STATUS_OK;
}

void executor_flags_keep_ssh(struct executor_flags *flags, const cJSON *present)
{
    const bool has_command = flags->shorthand != NULL && strcmp(flags->shorthand, "command") == 0;
    if (!has_command || !json_has_string(present, "executor", SSH_EXECUTOR))
        return;

    flags->shorthand = NULL;
    flags->name = SSH_EXECUTOR;
}

void executor_flags_deinit(struct executor_flags *flags)
{
    cJSON_Delete(flags->config);
    *flags = (struct executor_flags){.config = NULL};
}
