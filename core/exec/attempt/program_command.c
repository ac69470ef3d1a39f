/* The shell executor gets only options that this file writes, and the job's limits and system user. */
#include "exec/attempt/program_command.h"

#include <stdio.h>

#include <chronos/plugin_error.h>

#include "exec/attempt/check/check.h"
#include "exec/attempt/dispatcher.h"
#include "lib/base/invariant.h"
#include "lib/base/jobs/ssh_target.h"
#include "lib/base/jobs/user_option.h"

static void add(struct program_command *command, const char *name, const char *key, const char *value)
{
    invariant(command->count < PROGRAM_PARAMS_MAX);
    command->params[command->count++] = (struct chronos_param){
        .name = name, .key = key, .type = CHRONOS_OPTION_STRING, .value = {value, strlen(value)}};
}

/* A deployment may replace the file at this moment, so a job gets its further attempts. A check must have a verdict,
 * and a final failure moves a message to another node. */
static int32_t verify(struct offered_program *offered, const struct attempt *attempt, struct chronos_error *err)
{
    struct error why;
    if (program_verify(offered->program, &offered->hashed, &why) == STATUS_OK)
        return CHRONOS_OK;

    (void)plugin_error(err, CHRONOS_INVALID, 0, "the program of the executor %s: %s", offered->program->id,
                       why.message);
    if (attempt->check == 0 && attempt->trigger != TRIGGER_NOTIFICATION)
        err->flags |= CHRONOS_ERROR_RETRYABLE;
    return CHRONOS_INVALID;
}

/* The result of a check is "unknown" if it may be retried (check.c). While an option waits for a parameter or an
 * earlier step, no failure is certain. */
static void add_check(struct program_command *command, const struct program *program, const struct attempt *attempt)
{
    add(command, "argv", NULL, program->check_argument);
    add(command, "syslog", NULL, "false");
    if ((attempt->check & CHECK_FILES_MAY_APPEAR) != 0)
        return;

    (void)decimal_format(PROGRAM_EXIT_UNSURE, command->unsure_code);
    add(command, "retry_exit_codes", NULL, command->unsure_code);
}

/* Adds the user that the job names, or else that of its team, which is the first line of team_users. */
static void add_user(struct program_command *command, const struct attempt *attempt, const struct chronos_run *run)
{
    for (uint32_t i = 0; i < run->n_params; i++) {
        if (strcmp(run->params[i].name, RUN_AS_OPTION) == 0) {
            add(command, "user", NULL, run->params[i].value.data);
            return;
        }
    }

    const char *users = attempt->team_users.data;
    if (users == NULL)
        return;

    (void)snprintf(command->user, sizeof command->user, "%.*s", (int)strcspn(users, "\n"), users);
    add(command, "user", NULL, command->user);
}

static void add_limits(struct program_command *command, const struct chronos_run *run)
{
    for (uint32_t i = 0; i < run->n_params; i++)
        if (strncmp(run->params[i].name, PROGRAM_LIMITS_PREFIX, strlen(PROGRAM_LIMITS_PREFIX)) == 0)
            add(command, run->params[i].name, NULL, run->params[i].value.data);
}

static const char *find_option(const struct chronos_run *run, const char *name)
{
    for (uint32_t i = 0; i < run->n_params; i++)
        if (strcmp(run->params[i].name, name) == 0)
            return run->params[i].value.data;
    return "";
}

/* The program of `ssh` must know when it will be killed, and the verdict needs the lines of a strict command. */
static void add_remote(struct program_command *command, const struct attempt *attempt, const struct chronos_run *run)
{
    (void)decimal_format((uint64_t)dispatcher_config(attempt->dispatcher)->grace_ms, command->grace_ms);
    add(command, "argv", NULL, command->grace_ms);

    const bool is_strict = strcmp(find_option(run, "strict"), "true") == 0;
    add(command, PARAM_REMOTE, NULL, is_strict ? find_option(run, "command") : "");
}

static const char *mark_of(const struct program *program)
{
    if (program->warns_with_output)
        return PROGRAM_WARNS;
    return program->reports_last_line ? PROGRAM_LAST_LINE : "";
}

int32_t program_command_give(struct program_command *command, struct offered_program *offered,
                             const struct attempt *attempt, struct chronos_run *run, struct chronos_error *err)
{
    const struct program *program = offered->program;
    const int32_t code = verify(offered, attempt, err);
    if (code != CHRONOS_OK)
        return code;

    /* Only a person's check may contact the target. */
    const bool may_check = (attempt->check & CHECK_EXPLICIT) != 0 && program->check_argument[0] != '\0';
    if (attempt->check != 0 && !may_check)
        return plugin_error_retryable(err, CHRONOS_INVALID, 0, "the executor %s does not check its target",
                                      program->id);

    buffer_init(&command->input, PROGRAM_INPUT_MAX);
    program_input_write(program, &offered->options, run, &command->input);
    if (command->input.failed == STATUS_TOO_LARGE)
        return plugin_error(err, CHRONOS_TOOBIG, 0, "the input of a program is limited to %d MiB of JSON",
                            PROGRAM_INPUT_MAX >> 20);
    if (command->input.failed)
        return plugin_error_retryable(err, CHRONOS_NOMEM, 0, "out of memory");

    add(command, "argv", NULL, program->path);
    if (attempt->check != 0)
        add_check(command, program, attempt);
    const bool is_remote = attempt->check == 0 && strcmp(program->component.plugin_name, SSH_PLUGIN) == 0;
    if (is_remote)
        add_remote(command, attempt, run);
    add(command, "stdin", NULL, command->input.data);
    add(command, "cwd", NULL, program->directory);
    add(command, "env", "PYTHONUNBUFFERED", "1"); /* a job cannot set it, and a signal would discard the output */
    add(command, PARAM_PROGRAM, NULL, mark_of(program));
    add_user(command, attempt, run);
    add_limits(command, run);

    run->params = command->params;
    run->n_params = command->count;
    run->n_inserted = 0;
    run->holds_secret = NULL;
    if (is_remote)
        return CHRONOS_OK; /* It passes the variables of the run on. */

    run->n_context = 0; /* the shell executor would put both into the environment */
    run->n_parameters = 0;
    return CHRONOS_OK;
}

void program_command_deinit(struct program_command *command)
{
    buffer_wipe(&command->input);
}
