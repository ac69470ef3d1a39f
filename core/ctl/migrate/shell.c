#include "ctl/migrate/shell.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ctl/migrate/jobs.h"
#include "lib/base/cleanup.h"
#include "lib/base/limits.h"
#include "lib/base/secret_reference.h"
#include "lib/crontab/job.h"
#include "lib/shell/calls.h"
#include "lib/shell/named_paths.h"
#include "lib/shell/variables.h"
#include "lib/yaml/shown.h"

enum { NAME_SIZE = 128 };

cJSON *shell_literal(const char *text)
{
    struct buffer escaped;
    buffer_init(&escaped, 2 * strlen(text) + 1);
    secret_text_escape(&escaped, text);
    cJSON *literal = escaped.failed == STATUS_OK ? cJSON_CreateString(escaped.size > 0 ? escaped.data : "") : NULL;
    buffer_deinit(&escaped);
    return literal;
}

bool shell_add_command(cJSON *job, const char *script)
{
    if (!cJSON_AddItemToObjectCS(job, "command", shell_literal(script)))
        return false;
    return cJSON_AddFalseToObject(job, "strict") != NULL;
}

bool shell_add_script(cJSON *job, const char *shell, const char *script)
{
    if (strcmp(shell, "/bin/sh") == 0 && cron_command_is_plain(script))
        return shell_add_command(job, script);
    cJSON *argv =
        cJSON_AddStringToObject(job, "executor", "shell") != NULL ? cJSON_AddArrayToObject(job, "argv") : NULL;
    return argv != NULL && cJSON_AddItemToArray(argv, shell_literal(shell)) &&
           cJSON_AddItemToArray(argv, shell_literal("-c")) && cJSON_AddItemToArray(argv, shell_literal(script));
}

/* --- variables --- */

static bool is_one_of(const char *word, size_t size, const char *const *list)
{
    for (; *list != NULL; list++)
        if (strlen(*list) == size && memcmp(*list, word, size) == 0)
            return true;
    return false;
}

struct scan {
    const struct shell_origin *origin;
    struct map set; /* the names that the script has set so far; it owns them */
    struct buffer *remarks;
};

bool shell_sets_variable(const char *name, size_t size)
{
    static const char *const names[] = {
        "_",      "EPOCHREALTIME", "EPOCHSECONDS", "EUID",    "FUNCNAME",   "GROUPS", "IFS", "LINENO", "OLDPWD",
        "OPTARG", "OPTERR",        "OPTIND",       "OSTYPE",  "PIPESTATUS", "PPID",   "PS1", "PS2",    "PS4",
        "PWD",    "RANDOM",        "REPLY",        "SECONDS", "SHELLOPTS",  "SHLVL",  "UID", NULL};
    return strncmp(name, "BASH", 4) == 0 || is_one_of(name, size, names);
}

static bool is_set(const struct scan *scan, const char *at, size_t size)
{
    char name[NAME_SIZE] = "";
    memcpy(name, at, size < sizeof name ? size : 0);
    return shell_sets_variable(at, size) || is_one_of(at, size, scan->origin->same) ||
           map_get(&scan->set, at, size) != NULL || object_index_get(scan->origin->env, name) != NULL;
}

static enum status remember(struct scan *scan, const char *name, size_t size)
{
    char *copy = strndup(name, size);
    if (copy == NULL)
        return STATUS_NO_MEMORY;

    const enum status status = map_put(&scan->set, copy, size, copy, NULL);
    if (status != STATUS_OK)
        free(copy);
    return status;
}

/* Stops at the first variable from outside. */
static bool look_at_variable(void *arg, enum variable_use use, const char *name, size_t size)
{
    struct scan *scan = arg;
    if (use == VARIABLES_LOADED)
        return scan->origin->is_pod;
    if (use == VARIABLES_UNREAD) {
        buffer_append_string(scan->remarks, MIGRATE_DISABLED "the command is too long or too nested to read: "
                                                             "set each variable that it needs in `env`");
        return false;
    }
    if (is_set(scan, name, size))
        return true;
    if (use == VARIABLE_SET) {
        const enum status status = remember(scan, name, size);
        if (status != STATUS_OK)
            scan->remarks->failed = status;
        return status == STATUS_OK;
    }

    buffer_appendf(scan->remarks,
                   MIGRATE_DISABLED "the command reads $%.*s, which may have another value than under %s: "
                                    "set it in `env`",
                   (int)size, name, scan->origin->scheduler);
    return false;
}

void shell_check_variables(const char *script, const struct shell_origin *origin, struct buffer *remarks)
{
    struct scan scan = {.origin = origin, .remarks = remarks};
    if (strlen(script) > JOB_DOCUMENT_MAX) /* no job can have it */
        return;
    map_init(&scan.set);
    script_visit_variables(script, look_at_variable, &scan);

    uint32_t cursor = 0;
    for (char *name = map_next(&scan.set, &cursor); name != NULL; name = map_next(&scan.set, &cursor))
        free(name);
    map_deinit(&scan.set);
}

/* --- files and programs --- */

struct findings {
    struct named_paths paths;
    bool has_unknown_target, has_unread;
    struct shown relative, changed, client; /* the first of each; "": none */
};

static void keep_first(struct shown *kept, bool condition, const char *text)
{
    if (condition && kept->text[0] == '\0')
        *kept = text_shown(text, strlen(text));
}

static void look_at_use(void *arg, const struct command_use *use)
{
    struct findings *found = arg;
    const char *path = named_paths_take(&found->paths, use);
    keep_first(&found->client, command_is_among(found->paths.program, " kubectl helm oc "), found->paths.program);
    const bool changes = use->kind == USE_WRITTEN || use->kind == USE_CHANGED || use->kind == USE_REMOVED;
    found->has_unknown_target |= changes && strchr(use->text, '\xff') != NULL; /* a value from a secret */
    if (path == NULL || strncmp(path, "/dev/fd/", 8) == 0 ||
        command_is_among(path, " /dev/null /dev/stdout /dev/stderr "))
        return;
    keep_first(&found->relative, use->kind == USE_PROGRAM || path[0] != '/', path);
    keep_first(&found->changed, path[0] == '/' && changes, path);
}

static void look_at_gap(void *arg, enum command_gap gap)
{
    struct findings *found = arg;
    found->has_unknown_target |= gap == GAP_TARGET;
    found->has_unread |= gap == GAP_UNREAD;
}

/* --- addresses --- */

#define LABEL "abcdefghijklmnopqrstuvwxyz0123456789-"

/* "api.prod.svc", "db.prod.svc.cluster.local", "http://api:8080". */
static bool names_service(const char *text)
{
    static const char *const schemes[] = {
        "http://", "https://", "postgres://", "postgresql://", "mysql://", "redis://", "mongodb://", "amqp://", NULL};
    for (const char *at = text; (at = strstr(at, ".svc")) != NULL; at += 4)
        if (at[4] == '\0' || strchr(LABEL ".", at[4]) == NULL)
            return true;
    for (const char *const *scheme = schemes; *scheme != NULL; scheme++)
        for (const char *at = text; (at = strstr(at, *scheme)) != NULL;) {
            at += strlen(*scheme);
            const size_t login = strcspn(at, "@/ \n");
            at += at[login] == '@' ? login + 1 : 0;
            if (strspn(at, LABEL) > 0 && strchr(":/ \n\"';", at[strspn(at, LABEL)]) != NULL)
                return true;
        }
    return strstr(text, ".cluster.local") != NULL;
}

/* --- all checks --- */

static void check_pod(const char *command, const struct findings *found, const cJSON *env, struct buffer *remarks)
{
    const cJSON *variable;
    struct shown place = {0};
    keep_first(&place, names_service(command), "the command");
    cJSON_ArrayForEach(variable, env)
        keep_first(&place, cJSON_IsString(variable) && names_service(variable->valuestring), variable->string);
    if (place.text[0] != '\0')
        buffer_appendf(
            remarks, MIGRATE_DISABLED "%s has an address inside the Kubernetes cluster: write one that the nodes reach",
            place.text);
    if (found->client.text[0] != '\0' || strstr(command, "/run/secrets/kubernetes.io") != NULL)
        buffer_append_string(
            remarks, MIGRATE_DISABLED
            "the command uses the service account of the pod, which a node does not have: give it credentials, such as KUBECONFIG in `env`");
    if (found->changed.text[0] != '\0' || found->has_unknown_target)
        buffer_appendf(
            remarks,
            MIGRATE_DISABLED
            "the command writes or deletes in the container (%s), and would do so on the node: check its paths",
            found->changed.text[0] != '\0' ? found->changed.text : "a path that its text does not show");
    if (found->has_unread)
        buffer_append_string(remarks, MIGRATE_DISABLED "the command is too long or too nested to read: check that it "
                                                       "writes and deletes nothing on the node");
}

static void check_uses(const char *command, const struct shell_origin *origin, cJSON *job, struct buffer *remarks)
{
    struct findings found = {.has_unread = false};
    if (strlen(command) > JOB_DOCUMENT_MAX) /* no job can have it */
        return;
    command_uses_find(command, &(struct command_reader){.cwd = origin->cwd,
                                                        .found = look_at_use,
                                                        .arg = &found,
                                                        .wants_relative = true,
                                                        .missed = origin->is_pod ? look_at_gap : NULL});
    if (origin->cwd == NULL && found.relative.text[0] != '\0') {
        buffer_appendf(remarks,
                       MIGRATE_DISABLED "\"%s\" depends on the working directory under %s, which is unknown: set `cwd`",
                       found.relative.text, origin->scheduler);
        (void)cJSON_AddStringToObject(job, "cwd", MIGRATE_NO_FOLDER);
    }
    if (origin->is_pod)
        check_pod(command, &found, origin->env->object, remarks);
}

void shell_check_script(const char *script, const struct shell_origin *origin, cJSON *job, struct buffer *remarks)
{
    shell_check_variables(script, origin, remarks);
    check_uses(script, origin, job, remarks);
}

/* The script of "bash -ec SCRIPT", also behind a wrapper; NULL for other commands. `command` has one token for each
 * word. */
static const char *script_of(const char *command, const cJSON *words)
{
    auto_script struct script script;
    script_read(command, &script);
    struct script_call call;
    if (script.command_count == 0 || !script_find_inner_shell(script.commands, &call))
        return NULL;
    return cJSON_GetStringValue(cJSON_GetArrayItem(words, (int)(call.text - script.tokens)));
}

void shell_check_words(const cJSON *words, const struct shell_origin *origin, cJSON *job, struct buffer *remarks)
{
    const cJSON *word;
    auto_buffer struct buffer command = {.limit = 4 * JOB_DOCUMENT_MAX};
    cJSON_ArrayForEach(word, words) {
        command_append_quoted(&command, word->valuestring);
        buffer_append_char(&command, ' ');
    }
    if (command.failed == STATUS_NO_MEMORY)
        remarks->failed = STATUS_NO_MEMORY;
    if (command.failed != STATUS_OK)
        return;

    const char *script = script_of(command.data, words);
    if (script != NULL)
        shell_check_script(script, origin, job, remarks);
    else
        check_uses(command.data, origin, job, remarks);
}
