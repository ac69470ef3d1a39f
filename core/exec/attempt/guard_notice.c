#include "exec/attempt/guard_notice.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/shell/guard_script.h"

enum { ARGUMENT_BYTES_MAX = 127 * 1024 }; /* Linux starts no program with a longer argument */

/* Returns `command`, or the end of `argv: [SHELL, -c, SCRIPT]`; or NULL. An agent puts env before an adopted line. */
static const struct chronos_param *find_script(const struct chronos_run *run, const char **ret_shell)
{
    const struct chronos_param *first = NULL, *shell = NULL, *option = NULL, *script = NULL;
    *ret_shell = "sh";
    for (uint32_t i = 0; i < run->n_params; i++) {
        const struct chronos_param *param = &run->params[i];
        if (strcmp(param->name, "command") == 0)
            return param;
        if (strcmp(param->name, "argv") != 0)
            continue;

        if (first == NULL)
            first = param;
        shell = option;
        option = script;
        script = param;
    }

    if (shell == NULL || strcmp(option->value.data, "-c") != 0)
        return NULL;
    if (first != shell && strcmp(first->value.data, "/usr/bin/env") != 0)
        return NULL;
    *ret_shell = shell->value.data;
    return script;
}

void guard_keep_script(const struct chronos_run *run, struct buffer *ret)
{
    const char *shell;
    const struct chronos_param *script = find_script(run, &shell);
    buffer_wipe(ret);
    if (script == NULL)
        return;

    const size_t shell_size = strlen(shell) + 1, script_size = strlen(script->value.data) + 1;
    buffer_init(ret, shell_size + script_size);
    buffer_append(ret, shell, shell_size);
    buffer_append(ret, script->value.data, script_size);
}

bool guard_is_in_script(const struct buffer *kept)
{
    if (kept->size == 0 || kept->failed)
        return false;

    const char *shell = kept->data;
    return guard_script_has_notices(shell + strlen(shell) + 1, shell);
}

bool observed_run_init(struct observed_run *ret, const struct chronos_run *run, bool is_strict)
{
    const char *shell;
    const struct chronos_param *script = find_script(run, &shell);
    if (script == NULL)
        return false;

    buffer_init(&ret->script, ARGUMENT_BYTES_MAX);
    bool has_notices;
    if (is_strict && strcmp(script->name, "command") == 0)
        has_notices = guard_script_write_strict_notices(script->value.data, &ret->script);
    else
        has_notices = guard_script_write_notices(script->value.data, shell, &ret->script);
    if (!has_notices || ret->script.failed != STATUS_OK)
        return false;

    ret->params = calloc(run->n_params, sizeof *ret->params);
    if (ret->params == NULL)
        return false;
    memcpy(ret->params, run->params, run->n_params * sizeof *ret->params);
    ret->params[script - run->params].value = (struct chronos_bytes){ret->script.data, ret->script.size};

    ret->run = *run;
    ret->run.params = ret->params;
    ret->run.n_inserted = 0; /* These places have moved, and the shell executor does not read them. */
    return true;
}

void observed_run_deinit(struct observed_run *observed)
{
    if (observed->script.data != NULL)
        explicit_bzero(observed->script.data, observed->script.size); /* it may contain secrets */
    buffer_deinit(&observed->script);
    free(observed->params);
}

/* --- the output --- */

/* Removes this text from the end of the output. False: the output does not end with it. */
static bool take_suffix(struct bytes *output, const char *text)
{
    const size_t size = strlen(text);
    if (output->size < size || memcmp((const char *)output->data + output->size - size, text, size) != 0)
        return false;
    output->size -= size;
    return true;
}

/* Removes GUARD_NOTICE_OF_PROBE with its number from the end of the output. False: the output does not end with it. */
static bool take_probe_notice(struct guard_notices *notices, struct bytes *output)
{
    struct bytes rest = *output;
    if (!take_suffix(&rest, "\n") || rest.size == 0)
        return false;

    const int number = ((const char *)rest.data)[--rest.size] - '0';
    if (number < 1 || number > GUARD_PROBES_MAX || !take_suffix(&rest, GUARD_NOTICE_OF_PROBE))
        return false;

    notices->declined_probe = (uint32_t)number;
    *output = rest;
    return true;
}

static bool take_notice(struct guard_notices *notices, struct bytes *output)
{
    if (take_suffix(output, GUARD_NOTICE_WITH_OUTPUT "\n"))
        notices->is_output_of_guard = notices->has_guard_declined = true;
    else if (take_suffix(output, GUARD_NOTICE "\n"))
        notices->has_guard_declined = true;
    else if (!take_suffix(output, GUARD_NOTICE_OF_FILTER "\n") && !take_probe_notice(notices, output))
        return false;

    notices->has_declined = true;
    (void)take_suffix(output, "stderr: "); /* The executor adds this label if the job keeps its streams apart. */
    return true;
}

static void read_byte(struct guard_notices *notices, char byte)
{
    enum { EXIT_CODE_MAX = 255 };
    if (notices->matched < strlen(GUARD_PIPE_LINE)) {
        const bool continues = byte == GUARD_PIPE_LINE[notices->matched];
        notices->matched = continues ? notices->matched + 1 : byte == GUARD_PIPE_LINE[0];
        return;
    }
    if (isdigit((unsigned char)byte) && notices->code <= EXIT_CODE_MAX) {
        notices->code = notices->code * 10 + (byte - '0');
        return;
    }

    if (byte == GUARD_PIPE_DOUBT[0]) {
        notices->doubtful_code = notices->code;
    } else if (!notices->has_pipe_failure) {
        notices->has_pipe_failure = true;
        notices->failed_code = notices->code;
    }
    notices->matched = 0;
    notices->code = 0;
}

size_t guard_notices_read(struct guard_notices *notices, struct bytes output)
{
    const size_t size = output.size;
    while (take_notice(notices, &output))
        continue; /* A guard before a filter and the filter each write one. */

    for (size_t i = 0; i < output.size; i++)
        read_byte(notices, ((const char *)output.data)[i]);
    return size - output.size;
}

/* --- the verdict --- */

bool guard_notices_excuse_output(const struct guard_notices *notices)
{
    if (!notices->has_declined || notices->has_pipe_failure)
        return false;
    return notices->is_output_of_guard || notices->doubtful_code != 0;
}

bool guard_notices_describe(const struct guard_notices *notices, char *ret, size_t size)
{
    enum { NOT_EXECUTABLE = 126, NOT_FOUND = 127 }; /* the shell's codes; accepting them would hide that nothing ran */
    const bool has_not_started = notices->failed_code == NOT_EXECUTABLE || notices->failed_code == NOT_FOUND;
    if (notices->has_pipe_failure && has_not_started) {
        const char *cause = notices->failed_code == NOT_FOUND ? "was not found; check its name and the job's PATH"
                                                              : "could not be executed; check its permissions";
        (void)snprintf(ret, size, "a command before grep exited with code %d: a program %s", notices->failed_code,
                       cause);
        return true;
    }

    /* The advice keeps each other code. `|| [ $? = 3 ]` would turn them all into 1, which a user might accept next. */
    if (notices->has_pipe_failure)
        (void)snprintf(ret, size,
                       "a command before grep exited with code %d; if that code is harmless, write the command as "
                       "`( COMMAND || exit $(($?==%d?0:$?)) )`",
                       notices->failed_code, notices->failed_code);
    else if (notices->doubtful_code == GUARD_RSYNC_VANISHED)
        (void)snprintf(ret, size, "rsync exited with code 24: files vanished before it could copy them");
    else if (notices->doubtful_code != 0)
        (void)snprintf(ret, size, "tar exited with code 1: usually, files changed while it read them");
    return notices->has_pipe_failure || notices->doubtful_code != 0;
}
