/* Removes from a job what a node would refuse. The rules repeat those of the API and of the executor shell, because
 * `migrate` asks no server; tests/integration/cron/test_migrate_kubernetes.py checks them against a node. */
#include <stdio.h>
#include <string.h>

#include "model/files/json.h"
#include "ctl/migrate/jobs.h"
#include "lib/base/cleanup.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"
#include "lib/yaml/shown.h"
#include "model/document.h"
#include "model/mistakes/mistakes.h"

enum {
    ENTRY_MAX = 131071, /* bytes of a command, an argument, or NAME=value */
    ARGV_MAX = 4096,
    ENV_MAX = 1024,
    FOLDER_MAX = 4095,
    DOCUMENT_MAX = JOB_DOCUMENT_MAX - 2048, /* the node adds the defaults */
    ESCAPE_SIZE = 6,                        /* of a byte in JSON, at most */
};

static const char mask[] = "********"; /* stands for a stored secret in requests */

static bool is_line(const char *text, size_t most)
{
    for (const char *at = text; *at != '\0'; at++)
        if ((unsigned char)*at < 0x20 || *at == 0x7f)
            return false;
    return strlen(text) <= most;
}

static bool is_tag(const cJSON *tag)
{
    static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-/";
    const size_t size = strlen(tag->string);
    return size > 0 && size <= JOB_TAG_KEY_MAX && strspn(tag->string, allowed) == size &&
           is_line(tag->valuestring, JOB_TAG_VALUE_MAX);
}

static bool is_variable(const cJSON *variable)
{
    static const char *const own[] = {
        "CHRONOS_JOB_ID",  "CHRONOS_JOB_NAME", "CHRONOS_EXECUTION_ID",    "CHRONOS_SCHEDULED_TIME", "CHRONOS_ATTEMPT",
        "CHRONOS_NODE_ID", "TRACEPARENT",      "CHRONOS_IDEMPOTENCY_KEY", "CHRONOS_FENCING_NUMBER",
    };
    const char *name = variable->string;
    for (size_t i = 0; i < sizeof own / sizeof *own; i++)
        if (strcmp(name, own[i]) == 0)
            return false;
    return *name != '\0' && strchr(name, '=') == NULL && is_line(name, PLUGIN_MAP_KEY_MAX) &&
           strlen(name) + 1 + strlen(variable->valuestring) <= ENTRY_MAX && strstr(variable->valuestring, mask) == NULL;
}

/* Keeps the first `most` valid texts of a map, and names the others behind `sentence`. */
static void fit_map(cJSON *job, const char *name, bool (*is_valid)(const cJSON *), size_t most, const char *sentence,
                    struct buffer *remarks)
{
    cJSON *map = json_get(job, name);
    size_t kept = 0;
    for (cJSON *one = map != NULL ? map->child : NULL, *next; one != NULL; one = next) {
        next = one->next;
        if (kept < most && cJSON_IsString(one) && is_valid(one)) {
            kept++;
            continue;
        }
        buffer_appendf(remarks, "%s\"%s\"", sentence, text_shown(one->string, strlen(one->string)).text);
        sentence = ", ";
        cJSON_Delete(cJSON_DetachItemViaPointer(map, one));
    }
    if (kept == 0)
        cJSON_DeleteItemFromObjectCaseSensitive(job, name);
}

static void fit_description(cJSON *job, struct buffer *remarks)
{
    char *text = cJSON_GetStringValue(json_get(job, "description"));
    if (text == NULL || strlen(text) <= JOB_DESCRIPTION_MAX)
        return;
    text[utf8_cut(text, strlen(text), JOB_DESCRIPTION_MAX)] = '\0';
    buffer_appendf(remarks, "\nthe description is cut to %d bytes", JOB_DESCRIPTION_MAX);
}

static void fit_folder(cJSON *job, struct buffer *remarks)
{
    const char *folder = json_get_string(job, "cwd");
    const bool is_home = json_has_string(job, "cwd", "~") && json_get(json_get(job, "env"), "HOME") == NULL;
    if (folder == NULL || is_home || (*folder == '/' && strlen(folder) <= FOLDER_MAX))
        return;
    buffer_appendf(remarks, MIGRATE_DISABLED "the working directory \"%s\" is not an absolute path of at most %d bytes",
                   text_shown(folder, strlen(folder)).text, FOLDER_MAX);
    cJSON_DeleteItemFromObjectCaseSensitive(job, "cwd");
    (void)cJSON_AddStringToObject(job, "cwd", MIGRATE_NO_FOLDER);
}

static bool is_entry(const cJSON *text)
{
    return cJSON_IsString(text) && strlen(text->valuestring) <= ENTRY_MAX && strcmp(text->valuestring, mask) != 0;
}

static bool has_valid_command(const cJSON *job)
{
    const cJSON *command = json_get(job, "command"), *argv = json_get(job, "argv"), *word;
    if (command != NULL)
        return is_entry(command) && command->valuestring[strspn(command->valuestring, " \t\r\n")] != '\0';
    cJSON_ArrayForEach(word, argv)
        if (!is_entry(word))
            return false;
    return argv == NULL ||
           (argv->child != NULL && argv->child->valuestring[0] != '\0' && cJSON_GetArraySize(argv) <= ARGV_MAX);
}

static void replace_command(cJSON *job)
{
    cJSON_DeleteItemFromObjectCaseSensitive(job, "argv");
    cJSON_DeleteItemFromObjectCaseSensitive(job, "command");
    (void)cJSON_AddStringToObject(job, "command", MIGRATE_NO_COMMAND);
}

bool migration_is_too_large(const cJSON *job)
{
    const struct json_weight weight = json_weight_of(job);
    struct buffer text;
    if ((weight.bytes + weight.values + weight.keys) * ESCAPE_SIZE < DOCUMENT_MAX)
        return false;
    buffer_init(&text, DOCUMENT_MAX);
    json_print(&text, job);
    const bool is_over = text.failed != STATUS_OK;
    buffer_deinit(&text);
    return is_over;
}

static void fit_size(cJSON *job, struct buffer *remarks)
{
    static const char *const parts[] = {"stdin", "env", "argv", "command"};
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++) {
        if (json_get(job, parts[i]) == NULL || !migration_is_too_large(job))
            continue;
        buffer_appendf(remarks, MIGRATE_DISABLED "%s is left out, as a job has at most %d KiB", parts[i],
                       JOB_DOCUMENT_MAX / 1024);
        cJSON_DeleteItemFromObjectCaseSensitive(job, parts[i]);
        if (strcmp(parts[i], "argv") == 0 || strcmp(parts[i], "command") == 0)
            replace_command(job);
    }
}

static enum mistakes_answer has_no_parameter(void *arg, const char *name)
{
    (void)arg;
    (void)name;
    return MISTAKES_NO;
}

/* The old scheduler runs the job with its mistakes, so the file must not be refused for them. */
static void accept_mistakes(cJSON *job, struct buffer *remarks)
{
    const cJSON *webhook = json_get(job, "webhook");
    const cJSON *options = webhook != NULL ? webhook : json_get(job, "config");
    auto_json cJSON *input = cJSON_Duplicate(job, true);
    cJSON *config = cJSON_Duplicate(options != NULL ? options : job, true);
    cJSON_DeleteItemFromObjectCaseSensitive(input, "config");
    if (!cJSON_AddItemToObject(input, "config", config)) {
        cJSON_Delete(config);
        return;
    }

    struct job_spec spec = {.executor = "shell", .on_node_loss = NODE_LOSS_FAIL};
    const char *executor = webhook != NULL ? "http" : json_get_string(job, "executor");
    if (executor != NULL)
        (void)snprintf(spec.executor, sizeof spec.executor, "%s", executor);

    struct field_errors errors = {.count = 0};
    __attribute__((cleanup(warnings_deinit))) struct warnings advice = {.count = 0};
    const struct job_defaults defaults = {.keeps_mistakes = false};
    const struct mistakes_job judged = {
        .input = input, .spec = &spec, .defaults = &defaults, .errors = &errors, .has_parameter = has_no_parameter};
    mistakes_warn(&judged, &advice);

    for (uint32_t i = 0; i < errors.count && i < API_FIELD_ERRORS_MAX; i++) {
        const char *code = errors.items[i].cause.code;
        cJSON *ignored = json_get(job, "ignore_advice");
        if (ignored == NULL)
            ignored = cJSON_AddArrayToObject(job, "ignore_advice");
        if (ignored != NULL && cJSON_AddItemToArray(ignored, cJSON_CreateString(code)))
            buffer_appendf(remarks, "\nit keeps the mistake %s; remove ignore_advice to see the correction", code);
    }
}

void migration_fit(struct migration *migration, struct migrated_job *job, unsigned line)
{
    struct buffer remarks;
    buffer_init(&remarks, MIGRATED_BYTES_MAX);
    fit_description(job->json, &remarks);
    fit_map(job->json, "tags", is_tag, JOB_TAGS_MAX, "\nleft out, as a job cannot have these tags: ", &remarks);
    fit_map(job->json, "env", is_variable, ENV_MAX,
            MIGRATE_DISABLED "a job cannot have these variables, because of their name, value or number: ", &remarks);
    fit_folder(job->json, &remarks);
    if (!has_valid_command(job->json)) {
        buffer_append_string(&remarks, MIGRATE_DISABLED "the command is empty, too long or masked: write it again");
        replace_command(job->json);
    }
    fit_size(job->json, &remarks);
    accept_mistakes(job->json, &remarks);
    migration_warn_lines(migration, job, line, &remarks);
    buffer_deinit(&remarks);
}
