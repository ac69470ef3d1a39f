/* Reads the options of a run of the shell executor, in the node and again in its supervisor. */
#include "exec/attempt/command_notes.h"

#include <string.h>

#include "exec/attempt/program_command.h"
#include "exec/attempt/strict_run.h"
#include "lib/shell/command_uses.h"
#include "lib/shell/ssh.h"

static void note_script(struct attempt *attempt, const char *script)
{
    attempt->script_errors = script_find_errors(script);
    attempt->runs_ssh = ssh_script_leaves_command(script);
}

/* Reads `argv: [ssh, ...]` and `argv: [SHELL, -c, SCRIPT]`. */
static void note_arguments(struct attempt *attempt, const struct chronos_run *run)
{
    struct ssh_arguments ssh = {.has_destination = false};
    const char *program = NULL, *before = "";
    for (uint64_t i = 0; i < run->n_params; i++) {
        if (strcmp(run->params[i].name, "argv") != 0)
            continue;

        const char *word = run->params[i].value.data;
        if (program == NULL)
            program = command_base_name(word);
        else if (strcmp(program, "ssh") == 0)
            (void)ssh_take_argument(&ssh, word);
        else if (strcmp(before, "-c") == 0)
            note_script(attempt, word);
        before = word;
    }
    attempt->runs_ssh |= ssh_leaves_command(&ssh);
}

void command_notes_take(struct attempt *attempt, const struct chronos_run *run)
{
    attempt->is_of_shell = true;
    if (attempt->facts.last_success_ms == 0)
        guard_keep_script(run, &attempt->kept_script);
    note_arguments(attempt, run);

    bool chooses_directory = false;
    for (uint64_t i = 0; i < run->n_params; i++) {
        const struct chronos_param *param = &run->params[i];
        chooses_directory |= strcmp(param->name, "cwd") == 0;
        if (strcmp(param->name, PARAM_PROGRAM) == 0) {
            attempt->is_of_program = true;
            attempt->warns_with_output = strcmp(param->value.data, PROGRAM_WARNS) == 0;
            attempt->reports_last_line =
                attempt->warns_with_output || strcmp(param->value.data, PROGRAM_LAST_LINE) == 0;
        }
        if (strcmp(param->name, PARAM_REMOTE) == 0) {
            attempt->is_remote = true;
            strict_run_note_remote(attempt, param->value.data);
        }
        if (strcmp(param->name, "command") != 0)
            continue;

        note_script(attempt, param->value.data);
        chooses_directory |= strstr(param->value.data, "cd ") != NULL; /* A wrong match only loses a hint. */
    }
    attempt->has_default_directory = !chooses_directory;
}
