#include "ctl/migrate/shell.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ctl/migrate/jobs.h"
#include "lib/base/cleanup.h"
#include "lib/base/limits.h"
#include "lib/shell/calls.h"
#include "lib/shell/named_paths.h"
#include "lib/yaml/shown.h"

/* --- variables --- */

static bool is_set_by_origin(const void *arg, const char *name)
{
    const struct shell_origin *origin = arg;
    for (const char *const *same = origin->same; *same != NULL; same++)
        if (strcmp(*same, name) == 0)
            return true;
    return object_index_get(origin->env, name) != NULL;
}

static void check_variables(const char *script, const struct shell_origin *origin, struct buffer *remarks)
{
    if (strlen(script) > JOB_DOCUMENT_MAX) /* no job can have it */
        return;

    auto_buffer struct buffer name = {.limit = JOB_DOCUMENT_MAX};
    const enum unset unset =
        script_find_unset(script, &(struct script_origin){is_set_by_origin, origin, origin->is_pod}, &name);
    if (name.failed != STATUS_OK)
        remarks->failed = name.failed;
    else if (unset == UNSET_UNREAD)
        buffer_append_string(remarks, MIGRATE_DISABLED "the command is too long or too nested to read: "
                                                       "set each variable that it needs in `env`");
    else if (unset == UNSET_FOUND)
        buffer_appendf(remarks,
                       MIGRATE_DISABLED "the command reads $%s, which may have another value than under %s: "
                                        "set it in `env`",
                       name.data, origin->scheduler);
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
    check_variables(script, origin, remarks);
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
