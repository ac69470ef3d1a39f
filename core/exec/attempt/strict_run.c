#include "exec/attempt/strict_run.h"

#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <chronos/plugin.h>

#include "exec/attempt/verdict.h"
#include "lib/base/cleanup.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/shell/command_uses.h"
#include "lib/shell/guard_script.h"
#include "lib/shell/strict.h"

enum { FORM_BYTES_MAX = 1024 * 1024, OUTPUT_END_BYTES = 4096, BASH_ARGUMENT_COUNT = 3 };

/* --- the start --- */

bool strict_run_is_wanted(const char *executor, const struct chronos_run *run)
{
    if (strcmp(executor, "shell") != 0 && strcmp(executor, "kubernetes") != 0)
        return false;

    for (uint32_t i = 0; i < run->n_params; i++)
        if (strcmp(run->params[i].name, "strict") == 0)
            return strcmp(run->params[i].value.data, "true") == 0;
    return false;
}

/* Whether every user can execute the usual bash. Otherwise the strict form looks for a shell itself, as the job's user.
 */
static bool has_usual_bash(void)
{
    const mode_t everybody = S_IXUSR | S_IXGRP | S_IXOTH;
    struct stat file;
    if (stat(STRICT_USUAL_BASH, &file) != 0 || (file.st_mode & everybody) != everybody)
        return false;
    return access(STRICT_USUAL_BASH, X_OK) == 0; /* A sandbox can forbid it. */
}

static struct chronos_param argument_of(const char *text)
{
    return (struct chronos_param){.name = "argv", .type = CHRONOS_OPTION_STRING, .value = {text, strlen(text)}};
}

static enum status replace_for_shell(struct strict_run *strict, struct chronos_param *command, struct attempt *attempt)
{
    struct buffer *kept = &attempt->strict_command, *out = &strict->command;
    command_append_clean(kept, command->value.data);
    if (kept->failed != STATUS_OK || kept->size == 0)
        return kept->failed;

    enum strict_form form = STRICT_FORM_NONE;
    if (has_usual_bash())
        form = strict_write_for_bash(kept->data, STRICT_WITH_NOTICES, out);
    else if (strict_write(kept->data, STRICT_WITH_NOTICES, out))
        form = STRICT_FORM_COMMAND;
    attempt->has_strict_notices = form != STRICT_FORM_NONE;
    TRY(out->failed);

    if (form == STRICT_FORM_COMMAND)
        command->value = (struct chronos_bytes){out->data, out->size};
    if (form == STRICT_FORM_FOR_BASH) { /* The other options keep their positions, to which run.inserted refers. */
        *command = argument_of(STRICT_USUAL_BASH);
        strict->params[strict->run.n_params++] = argument_of("-c");
        strict->params[strict->run.n_params++] = argument_of(out->data);
        strict->params[strict->run.n_params++] = argument_of("/bin/sh");
    }
    return STATUS_OK;
}

/* The command of a pod is JSON. A list runs without a shell. */
static enum status write_for_pod(const char *json, struct attempt *attempt, struct buffer *out)
{
    if (json[0] != '"')
        return STATUS_OK;
    auto_json cJSON *command = cJSON_Parse(json);
    if (command == NULL)
        return STATUS_NO_MEMORY;

    auto_buffer struct buffer form = {.limit = FORM_BYTES_MAX};
    buffer_append_string(&attempt->strict_command, command->valuestring);
    attempt->has_strict_notices = strict_write_argument(command->valuestring, STRICT_WITH_NOTICES, &form);
    if (form.failed != STATUS_OK || !attempt->has_strict_notices)
        return form.failed;

    struct json_writer w = json_writer_on(out);
    json_string(&w, form.data);
    return out->failed;
}

static enum status replace_command(struct strict_run *strict, struct chronos_param *command, struct attempt *attempt)
{
    buffer_wipe(&attempt->strict_command);
    buffer_init(&attempt->strict_command, (size_t)command->value.size + 1);
    buffer_init(&strict->command, FORM_BYTES_MAX);
    if (attempt->is_of_shell)
        return replace_for_shell(strict, command, attempt);

    TRY(write_for_pod(command->value.data, attempt, &strict->command));
    if (attempt->has_strict_notices)
        command->value = (struct chronos_bytes){strict->command.data, strict->command.size};
    return STATUS_OK;
}

enum status strict_run_init(struct strict_run *ret, const struct chronos_run *run, struct attempt *attempt)
{
    const size_t capacity = (size_t)run->n_params + BASH_ARGUMENT_COUNT;
    ret->params = calloc(capacity, sizeof *ret->params + sizeof *run->holds_secret);
    if (ret->params == NULL)
        return STATUS_NO_MEMORY;
    memcpy(ret->params, run->params, run->n_params * sizeof *ret->params);
    ret->run = *run;
    ret->run.params = ret->params;
    if (run->holds_secret != NULL)
        ret->run.holds_secret = memcpy(ret->params + capacity, run->holds_secret, run->n_params);

    for (struct chronos_param *param = ret->params; param < ret->params + run->n_params; param++) {
        if (strcmp(param->name, "strict") == 0)
            param->value = (struct chronos_bytes){"false", strlen("false")};
        else if (strcmp(param->name, "command") == 0)
            TRY(replace_command(ret, param, attempt));
    }
    return STATUS_OK;
}

void strict_run_deinit(struct strict_run *strict)
{
    buffer_wipe(&strict->command); /* It may contain secrets. */
    free(strict->params);
}

void strict_run_note_remote(struct attempt *attempt, const char *command)
{
    buffer_wipe(&attempt->strict_command);
    buffer_init(&attempt->strict_command, strlen(command) + 1);
    command_append_clean(&attempt->strict_command, command); /* Without memory, the error names no line. */
    attempt->has_strict_notices = command[0] != '\0';
}

/* --- the end --- */

static void read_output_end(struct capture *output, struct buffer *out)
{
    if (output == NULL)
        return;

    /* An open capture has a part of its end in another place. */
    auto_buffer struct buffer rest = {.limit = OUTPUT_END_BYTES + 1};
    (void)capture_read_rest(output, OUTPUT_END_BYTES, &rest);
    const uint64_t size = capture_read(output, 0, 0, out), wanted = OUTPUT_END_BYTES - rest.size;
    (void)capture_read(output, size > wanted ? size - wanted : 0, wanted, out);
    buffer_append(out, rest.data, rest.size);
}

bool strict_run_has_skipped_work(const struct attempt *attempt)
{
    if (!attempt->has_strict_notices || attempt->report.exit_code <= 0)
        return false;
    return strict_failure_skips_work(&(struct strict_failure){.command = attempt->strict_command.data,
                                                              .notices = &attempt->strict_notices,
                                                              .exit_code = attempt->report.exit_code});
}

void strict_run_describe_failure(struct attempt *attempt)
{
    const bool has_other_cause = attempt->cause[0] != '\0'; /* such as a pod's lack of memory */
    if (attempt->strict_command.size == 0 || attempt->report.exit_code <= 0 || has_other_cause)
        return;

    auto_buffer struct buffer output_end = {.limit = (size_t)2 * OUTPUT_END_BYTES};
    read_output_end(attempt->capture, &output_end);
    const struct strict_failure failure = {.command = attempt->strict_command.data,
                                           .notices = &attempt->strict_notices,
                                           .exit_code = attempt->report.exit_code,
                                           .output_end = output_end.size > 0 ? output_end.data : ""};

    auto_buffer struct buffer text = {.limit = ERROR_TEXT_SIZE};
    if (!strict_failure_describe(&failure, &text) || text.failed != STATUS_OK)
        return;
    verdict_set_error(attempt, text.data);
    masker_clean(attempt->masker, attempt->message, sizeof attempt->message);
}

/* --- older agents --- */

bool strict_config_for_old_agent(cJSON *config, bool observes_guards)
{
    cJSON_DeleteItemFromObjectCaseSensitive(config, "strict");
    auto_buffer struct buffer command = {.limit = FORM_BYTES_MAX}, observed = {.limit = FORM_BYTES_MAX};
    command_append_clean(&command, json_get_text(config, "command"));
    if (command.size == 0 || command.failed != STATUS_OK)
        return command.failed == STATUS_OK;
    const bool has_guards = observes_guards && guard_script_write_strict_notices(command.data, &observed);
    if (observed.failed != STATUS_OK)
        return false;

    /* The agent reads the notices of guards only if it finds a guard itself, and it cannot see into the strict form. */
    auto_buffer struct buffer form = {.limit = FORM_BYTES_MAX};
    buffer_append_string(&form, has_guards ? "[ 1 ] && { " : "");
    if (!strict_write(has_guards ? observed.data : command.data, STRICT_SILENT, &form))
        return true;
    buffer_append_string(&form, has_guards ? "; }" : "");
    if (form.failed != STATUS_OK)
        return false;
    return cJSON_SetValuestring(json_get(config, "command"), form.data) != NULL;
}
