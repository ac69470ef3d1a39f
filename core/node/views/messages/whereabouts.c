#include "node/views/messages/whereabouts.h"

#include <stdio.h>

#include "exec/attempt/script_hints.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/shell/command_uses.h"
#include "model/lookup.h"
#include "state/rows/members.h"

enum { PATH_SHOWN_MAX = 200 };

/* --- the machine --- */

/* "": the event is about hosts, or about no node or several. */
static const char *node_of(const cJSON *event)
{
    if (json_get(event, "host") != NULL)
        return ""; /* Its node has only served the agent. */
    if (!json_has_string(event, "event", "early_warning"))
        return json_get_text(event, "node");

    const cJSON *nodes = json_get(event, "nodes");
    return cJSON_GetArraySize(nodes) == 1 && cJSON_IsString(nodes->child) ? nodes->child->valuestring : "";
}

enum status message_add_machine(const struct message_reader *r, cJSON *event)
{
    const char *name = node_of(event);
    if (name[0] == '\0' || strlen(name) >= NODE_TEXT_SIZE)
        return STATUS_NOT_FOUND;

    struct node_row node;
    TRY(state_get_node(r->view, name, &node, r->err));
    if (node.host_name[0] != '\0' && strcmp(node.host_name, name) != 0)
        (void)cJSON_AddStringToObject(event, "machine", node.host_name);
    return STATUS_OK;
}

/* --- the file --- */

/* Reads the version of the job that the run has. NOT_FOUND also if its trigger has given it another config. */
static enum status read_job_of_run(const struct message_reader *r, const struct id *id, struct job_row *ret)
{
    struct open_run open;
    if (state_get_open(r->view, id, &open, r->err) == STATUS_OK) {
        if (open.overrides.size > 0)
            return STATUS_NOT_FOUND;
        return state_get_version(r->view, open.serial, open.job_version, ret, r->err);
    }

    struct execution_row ended;
    TRY(state_get_execution(r->view, id, &ended, r->err));
    if (ended.overrides.size > 0)
        return STATUS_NOT_FOUND;

    static const char *const needed[] = {"job_version", NULL};
    auto_json cJSON *run = NULL;
    TRY(document_parse_members(ended.json, needed, &run, r->err));
    return state_get_version(r->view, ended.serial, (uint32_t)json_get_int(run, "job_version", 0), ret, r->err);
}

static bool is_shell(const char *path)
{
    return command_is_among(command_base_name(path), " sh ash bash dash ksh zsh ");
}

/* Whether the command has no "#!" line, or one that names a shell. */
static bool is_for_shell(const char *command)
{
    if (strncmp(command, "#!", strlen("#!")) != 0)
        return true;

    char line[PATH_SHOWN_MAX];
    (void)snprintf(line, sizeof line, "%.*s", (int)strcspn(command, "\r\n"), command);
    for (char *rest = line; rest != NULL;)
        if (is_shell(strsep(&rest, " \t")))
            return true;
    return false;
}

/* NULL: no shell reads a text of the job. */
static const char *script_of(const cJSON *config)
{
    const char *command = json_get_string(config, "command");
    if (command != NULL)
        return is_for_shell(command) ? command : NULL;

    const cJSON *argv = json_get(config, "argv");
    const char *program = cJSON_GetStringValue(cJSON_GetArrayItem(argv, 0));
    const char *option = cJSON_GetStringValue(cJSON_GetArrayItem(argv, 1));
    if (program == NULL || option == NULL)
        return NULL;
    return is_shell(program) && strcmp(option, "-c") == 0 ? cJSON_GetStringValue(cJSON_GetArrayItem(argv, 2)) : NULL;
}

enum status message_add_error_file(const struct message_reader *r, cJSON *event)
{
    if (!command_is_among(json_get_text(event, "event"), " failed running_too_long warning "))
        return STATUS_NOT_FOUND;

    struct id id;
    const char *execution = json_get_text(event, "execution");
    if (!id_parse(EXECUTION_ID_PREFIX, execution, strlen(execution), &id))
        return STATUS_NOT_FOUND;

    static const char *const needed[] = {"executor", "config", NULL};
    struct job_row row;
    auto_json cJSON *job = NULL;
    TRY(read_job_of_run(r, &id, &row));
    TRY(document_parse_members(row.document, needed, &job, r->err));
    const char *script = script_of(json_get(job, "config"));
    if (!json_has_string(job, "executor", "shell") || script == NULL)
        return STATUS_NOT_FOUND;

    auto_buffer struct buffer path = {.limit = PATH_SHOWN_MAX};
    script_name_error_file(script, &path);
    if (path.size > 0 && path.failed == STATUS_OK)
        (void)cJSON_AddStringToObject(event, "error_file", path.data);
    return STATUS_OK;
}
