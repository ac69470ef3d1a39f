#include "agent/takeover/launch.h"

#include <stdlib.h>

#include "agent/cron/secrets.h"
#include "agent/keeper.h"
#include "agent/sockets.h"
#include "agent/takeover/survey.h"
#include "agent/text.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/base/secret_reference.h"
#include "lib/crontab/job.h"
#include "lib/crontab/script.h"

enum { GRACE_MS = 10 * 1000, REPORTED_BYTES = 2048, SHARED_OUTPUT_MAX = 1 << 20 };

/* All of it has secrets. */
struct launch {
    struct buffer command, input, environment, config, filled;
};

/* `twin`: which of equal lines. */
static bool find_line(struct bytes lines, const struct id *id, uint32_t twin, struct surveyed_line *ret)
{
    for (struct reader reader = reader_of(lines.data, lines.size); survey_next(&reader, ret);)
        if (id_compare(&ret->id, id) == 0 && twin-- == 0)
            return true;
    return false;
}

static const char *text_of(const struct buffer *buffer)
{
    return buffer->size > 0 ? buffer->data : "";
}

/* Gives the entry the texts of its file. False: out of memory. */
static bool unmask(struct launch *launch, struct bytes secrets, struct cron_entry *entry)
{
    const struct cron_masks masks = {.values = {.data = (char *)(uintptr_t)secrets.data, .size = secrets.size}};
    bool is_whole = cron_masks_fill(&masks, entry->command, &launch->command) &&
                    cron_masks_fill(&masks, entry->input, &launch->input);
    for (const char *one = NULL; is_whole && (one = cron_entry_next_variable(entry, one)) != NULL;) {
        is_whole = cron_masks_fill(&masks, one, &launch->environment);
        buffer_append_char(&launch->environment, '\0');
    }
    entry->command = text_of(&launch->command);
    entry->input = text_of(&launch->input);
    entry->environment = buffer_bytes(&launch->environment);
    return is_whole && !launch->environment.failed;
}

/* For a line that no job can describe. The script has secrets, so it travels in a variable. The last argument and the
 * other variables only serve the mail and syslog. */
static bool use_script(cJSON *config, const struct cron_entry *entry, const char *script)
{
    static const char *const replaced[] = {"command", "argv", "stdin", "cwd"};
    for (size_t i = 0; i < sizeof replaced / sizeof *replaced; i++)
        cJSON_DeleteItemFromObjectCaseSensitive(config, replaced[i]);

    cJSON *variables = json_get(config, "env");
    for (cJSON *one = variables->child, *next; one != NULL; one = next) {
        next = one->next;
        if (!cron_variable_is_of_mail(one->string))
            cJSON_Delete(cJSON_DetachItemViaPointer(variables, one));
    }
    if (cJSON_AddStringToObject(variables, CRON_SCRIPT_VARIABLE, script) == NULL)
        return false;

    auto_buffer struct buffer shown = {.limit = RUN_ASSIGNMENT_MAX};
    secret_text_escape(&shown, entry->command);
    const char *const argv[] = {"/bin/sh", "-c", CRON_SCRIPT_STARTER, text_of(&shown)};
    return cJSON_AddItemToObject(config, "argv", cJSON_CreateStringArray(argv, sizeof argv / sizeof *argv));
}

static bool write_config(const struct cron_entry *entry, const struct surveyed_line *line, struct buffer *out)
{
    static const char *const keys[] = {"user", "command", "argv", "stdin", "cwd", "env"};
    cJSON *document = cron_job_document(entry, &line->id, ""), *config = cJSON_CreateObject();
    bool is_whole = document != NULL && config != NULL;
    for (size_t i = 0; is_whole && i < sizeof keys / sizeof *keys; i++)
        is_whole = json_get(document, keys[i]) == NULL ||
                   cJSON_AddItemToObjectCS(config, keys[i], cJSON_DetachItemFromObjectCaseSensitive(document, keys[i]));
    if (is_whole && line->script.size > 0)
        is_whole = use_script(config, entry, line->script.data);
    if (is_whole)
        json_print(out, config);
    cJSON_Delete(document);
    cJSON_Delete(config);
    return is_whole && !out->failed;
}

/* Output that leaves the host needs masks, and so references in place of the secrets. */
static enum status assign(struct launch *launch, const struct surveyed_line *line, struct cron_entry entry,
                          bool keeps_output, struct run_assignment *run, struct error *err)
{
    cron_line_name(&entry, &line->id, run->job_name);
    TEXT_COPY(run->executor, "shell");
    run->job_version = run->max_attempts = 1;
    run->grace_ms = GRACE_MS;
    run->replicated_output_bytes = REPORTED_BYTES;
    run->captured_output_bytes = keeps_output ? CAPTURED_OUTPUT_MAX : SHARED_OUTPUT_MAX;
    if ((keeps_output && !unmask(launch, line->secrets, &entry)) || !write_config(&entry, line, &launch->config))
        return error_no_memory(err);
    run->config = buffer_bytes(&launch->config);
    return keeps_output ? STATUS_OK : cron_secrets_fill(line->secrets, false, run, &launch->filled, err);
}

enum status line_launch(const struct keeper *keeper, struct bytes lines, struct supervisor_slot slot,
                        const struct run_assignment *run, int *ret_watch, struct error *err)
{
    struct surveyed_line line;
    struct cron_entry entry;
    if (!find_line(lines, &run->job_id, run->job_version, &line) || !cron_entry_decode(line.entry, &entry))
        return error_set(err, STATUS_NOT_FOUND, "the line was deleted before it could start");
    if (run->check != 0 && line.script.size > 0)
        return error_set(err, STATUS_NOT_FOUND, "no job describes the line, so it has no check");

    const bool is_by_hand = keeper->is_by_hand;
    const bool can_mask = line.script.size == 0;
    const bool shares_output = can_mask && settings_share_output(&keeper->settings, entry.user);
    const struct supervisor_host host = {
        .name = keeper->identity.name,
        .config_path = "the crontab",
        .plugin_directory = keeper->paths->plugins,
        .executors = &(struct supervisor_executor){.name = "shell"},
        .executor_count = 1,
        .units = "",
        .default_user = entry.user,
        .cgroup = getenv("CHRONOS_RUNS_CGROUP"),
        .umask = keeper->umask,
        .acts_as_cron = true,
        .is_system_line = line.is_system_line,
        .replaces_cron = true,
        .is_quiet = line.is_quiet,
        .mails_only_failures = line.mails_only_failures,
        .is_by_hand = is_by_hand,
        .failed_output = is_by_hand || run->check != 0 ? NULL : keeper->paths->failed_output,
        .keeps_output = !shares_output && !is_by_hand && run->check == 0}; /* a result needs masks */
    struct run_assignment assignment = *run;
    struct launch launch;
    struct buffer *const buffers[] = {&launch.command, &launch.input, &launch.environment, &launch.config,
                                      &launch.filled};
    for (size_t i = 0; i < sizeof buffers / sizeof *buffers; i++)
        buffer_init(buffers[i], RUN_ASSIGNMENT_MAX);
    enum status status = assign(&launch, &line, entry, host.keeps_output || is_by_hand, &assignment, err);
    if (status == STATUS_OK)
        status = supervisor_start(slot, &host, &assignment, 0, ret_watch, err);
    for (size_t i = 0; i < sizeof buffers / sizeof *buffers; i++)
        buffer_erase(buffers[i]);
    return status;
}
