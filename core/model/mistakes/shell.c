/* Finds the script of a job, and the shell and options with which the shell executor runs it. */

#include "lib/base/encoding.h"
#include "lib/base/json_get.h"
#include "lib/shell/calls.h"
#include "lib/shell/command_uses.h"
#include "model/mistakes/checks.h"

/* False: it is neither sh nor bash. */
static bool take_program(const char *path, struct job_shell *shell)
{
    shell->is_bash = strcmp(command_base_name(path), "bash") == 0;
    return command_is_among(command_base_name(path), " sh dash bash ");
}

static void add_options(const struct shell_options *options, struct job_shell *shell)
{
    shell->has_errexit |= options->has_errexit;
    shell->has_pipefail |= options->has_pipefail;
}

/* `line` begins after the "#!". */
static bool take_interpreter(const char *line, struct job_shell *shell)
{
    auto_script struct script script;
    script_read_range(line, line + strcspn(line, "\n"), &script);
    if (script.command_count == 0)
        return false;

    SCRIPT_EACH_CALL(call, script.commands) {
        if (strcmp(call.name, "env") == 0)
            continue;
        add_options(&call.options, shell);
        return take_program(call.name, shell);
    }
    return false;
}

static const char *script_of_command(const char *command, struct job_shell *shell)
{
    command = string_without_mark(command);
    shell->is_file = strncmp(command, "#!", 2) == 0;
    if (!shell->is_file)
        return command;
    return take_interpreter(command + 2, shell) ? command : NULL;
}

/* The words of the list `more` follow those of `argv`. It may be NULL. */
static const char *script_of_argv(const cJSON *argv, const cJSON *more, struct job_shell *shell)
{
    const cJSON *word = cJSON_GetArrayItem(argv, 0);
    if (!cJSON_IsString(word) || !take_program(word->valuestring, shell))
        return NULL;

    struct shell_options options = {.has_ended = false};
    for (word = word->next;; word = word->next) {
        if (word == NULL) {
            word = cJSON_GetArrayItem(more, 0);
            more = NULL;
        }
        if (!cJSON_IsString(word))
            return NULL;
        if (shell_options_take(&options, word->valuestring) != SHELL_TEXT)
            continue;
        add_options(&options, shell);
        return word->valuestring;
    }
}

void job_shell_read(const cJSON *config, struct job_shell *ret)
{
    const char *text = json_get_string(config, "command");
    *ret = (struct job_shell){.is_argv = text == NULL};
    text = ret->is_argv ? script_of_argv(json_get(config, "argv"), NULL, ret) : script_of_command(text, ret);
    if (text == NULL)
        return;

    if (json_has_true(config, "strict"))
        ret->is_bash = ret->has_errexit = ret->has_pipefail = true;
    job_shell_read_text(text, ret);
}

void job_shell_read_container(const cJSON *config, const char *program, struct job_shell *ret)
{
    *ret = (struct job_shell){.is_argv = true, .place = SCRIPT_IN_CONTAINER};
    const cJSON *first = json_get_given(config, program), *arguments = json_get(config, "args");
    const char *text = first != NULL ? script_of_argv(first, arguments, ret) : script_of_argv(arguments, NULL, ret);
    if (text != NULL)
        job_shell_read_text(text, ret);
}

void job_shell_read_remote(const cJSON *config, struct job_shell *ret)
{
    *ret = (struct job_shell){.place = SCRIPT_OF_SSH_EXECUTOR};
    ret->is_bash = ret->has_errexit = ret->has_pipefail = !cJSON_IsFalse(json_get(config, "strict"));
    job_shell_read_text(string_without_mark(json_get_text(config, "command")), ret);
}

void job_shell_read_text(const char *text, struct job_shell *shell)
{
    script_read(text, &shell->script);
    shell->is_elaborate = mistake_is_elaborate(&shell->script);

    SCRIPT_EACH_COMMAND(command, &shell->script) {
        if (script_command_is(command, " trap ") && script_find_argument(command, " ERR ") != NULL)
            shell->has_errexit = true;
        if (!script_command_is(command, " set "))
            continue;
        struct shell_options options = {.has_ended = false};
        script_apply_set(command, &options);
        add_options(&options, shell);
    }
}
