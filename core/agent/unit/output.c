#include "agent/unit/output.h"

#include <stdio.h>
#include <stdlib.h>

#include "agent/text.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/base/logging.h"

enum { ARGUMENT_SIZE = 32 + UNIT_NAME_SIZE };
enum { JOURNAL_BURST = 10000, JOURNAL_INTERVAL_US = 30 * 1000 * 1000 }; /* the defaults of journald.conf(5) */

#define AS_JSON "journalctl", "--quiet", "--all", "--output=json"
#define FIELDS "--output-fields=MESSAGE,_SYSTEMD_INVOCATION_ID,INVOCATION_ID,JOB_TYPE,_PID"

static void write_bytes(const struct unit_output *output, int32_t stream, const void *data, size_t size)
{
    (void)output->host->ops->output(output->host, output->token, stream, data, size); /* TOOBIG: it keeps the end */
}

void unit_output_say(const struct unit_output *output, const char *line)
{
    write_bytes(output, CHRONOS_STREAM_STDERR, line, strlen(line));
    write_bytes(output, CHRONOS_STREAM_STDERR, "\n", 1);
}

static void lose(struct unit_output *output, struct error *err)
{
    (void)error_wrap(err, "[output is missing, because the journal cannot be read]");
    unit_output_say(output, err->message);
    output->is_lost = true;
}

/* journalctl prints a message that is not printable text as an array of bytes. */
static void write_message(const struct unit_output *output, const cJSON *message)
{
    const cJSON *byte;
    struct buffer line;
    buffer_init(&line, (size_t)cJSON_GetArraySize(message) + 1);
    if (cJSON_IsString(message))
        write_bytes(output, CHRONOS_STREAM_STDOUT, message->valuestring, strlen(message->valuestring));
    cJSON_ArrayForEach(byte, message)
        buffer_append_char(&line, (char)byte->valueint);
    buffer_append_char(&line, '\n');
    write_bytes(output, CHRONOS_STREAM_STDOUT, line.data, line.size);
    buffer_deinit(&line);
}

static void count_entry(struct unit_output *output, const cJSON *entry)
{
    const int64_t at_us = strtoll(json_get_text(entry, "__MONOTONIC_TIMESTAMP"), NULL, 10);
    if (at_us - output->interval_us > JOURNAL_INTERVAL_US) {
        output->interval_us = at_us;
        output->in_interval = 0;
    }
    if (++output->in_interval > output->most_in_interval)
        output->most_in_interval = output->in_interval;
}

/* False: the entry is of an invocation that is not known as the run's, so the reading ends before it. The journal has
 * no invocation for a line that it gets after the end of the service. */
static bool take_entry(struct unit_output *output, const cJSON *entry, const struct unit_invocations *invocations)
{
    const char *id = json_get_string(entry, "_SYSTEMD_INVOCATION_ID");
    if (json_has_string(entry, "_PID", "1")) {
        output->has_seen_stop |=
            json_has_string(entry, "JOB_TYPE", "stop") && json_has_string(entry, "INVOCATION_ID", invocations->own);
        return true;
    }
    if (id != NULL && strcmp(id, invocations->earlier) == 0)
        return true;
    if (id != NULL && strcmp(id, invocations->own) != 0 &&
        (!invocations->has_restarts || strcmp(id, invocations->later) == 0))
        return false;
    write_message(output, json_get(entry, "MESSAGE"));
    count_entry(output, entry);
    return true;
}

/* `invocations` NULL: only moves the cursor. */
static enum status read_entries(struct unit_output *output, const char *const *arguments,
                                const struct unit_invocations *invocations, int stop_fd, struct error *err)
{
    struct tool tool;
    const char *line;
    bool goes_on = true;
    if (tool_start(arguments, &tool, err) != STATUS_OK)
        return err->code;
    while (goes_on && (line = tool_next_line(&tool, stop_fd)) != NULL) {
        cJSON *entry = cJSON_Parse(line); /* NULL for a warning */
        const char *cursor = json_get_string(entry, "__CURSOR");
        if (cursor != NULL && strcmp(cursor, output->cursor) != 0) {
            goes_on = invocations == NULL || take_entry(output, entry, invocations);
            if (goes_on)
                TEXT_COPY(output->cursor, cursor);
        }
        cJSON_Delete(entry);
    }
    const enum status status = tool_end(&tool, err);
    return goes_on ? status : STATUS_OK;
}

/* The last argument of journalctl; NULL: the service writes to the default journal. `also`: "+" adds that one. */
static const char *namespace_of(const struct service *service, const char *also, char out[ARGUMENT_SIZE])
{
    (void)snprintf(out, ARGUMENT_SIZE, "--namespace=%s%s", also, service->log_namespace);
    return service->log_namespace[0] != '\0' ? out : NULL;
}

/* Returns when the journal has all that was written to it before. */
static enum status flush(const struct service *service, struct error *err)
{
    char space[ARGUMENT_SIZE];
    return tool_run((const char *[]){"journalctl", "--sync", namespace_of(service, "", space), NULL}, err);
}

/* Not --after-cursor: before systemd 254, it skips an entry if the cursor's own does not match. */
static enum status read_new(struct unit_output *output, const struct service *service,
                            const struct unit_invocations *invocations, int stop_fd, struct error *err)
{
    char from[ARGUMENT_SIZE], by_unit[ARGUMENT_SIZE], about_unit[ARGUMENT_SIZE], space[ARGUMENT_SIZE];
    (void)snprintf(from, sizeof from, "%s%s", output->cursor[0] != '\0' ? "--cursor=" : "--boot", output->cursor);
    (void)snprintf(by_unit, sizeof by_unit, "_SYSTEMD_UNIT=%s", service->id);
    (void)snprintf(about_unit, sizeof about_unit, "UNIT=%s", service->id);
    return read_entries(output,
                        (const char *[]){AS_JSON, FIELDS, from, by_unit, "+", "_PID=1", "JOB_TYPE=stop", about_unit,
                                         namespace_of(service, "+", space), NULL},
                        invocations, stop_fd, err);
}

/* The run has the service's own lines, and its error says how systemd's job has ended. */
static bool is_news(const cJSON *entry, const struct service *service)
{
    return !json_has_string(entry, "_SYSTEMD_UNIT", service->id) && json_get(entry, "UNIT_RESULT") == NULL &&
           json_get(entry, "JOB_TYPE") == NULL;
}

/* Not only process 1: its child reports what fails between fork and exec. */
void unit_output_explain(const struct unit_output *output, const struct service *service)
{
    char invocation[ARGUMENT_SIZE];
    struct tool tool;
    struct error err;
    (void)snprintf(invocation, sizeof invocation, "INVOCATION_ID=%s", service->invocation);
    const char *const arguments[] = {AS_JSON, "--boot", "--priority=warning", "--lines=20", "_UID=0", invocation, NULL};
    if (output->is_lost || tool_start(arguments, &tool, &err) != STATUS_OK)
        return;
    for (const char *line; (line = tool_next_line(&tool, -1)) != NULL;) {
        cJSON *entry = cJSON_Parse(line);
        const char *message = json_get_string(entry, "MESSAGE");
        if (message != NULL && is_news(entry, service))
            unit_output_say(output, message);
        cJSON_Delete(entry);
    }
    if (tool_end(&tool, &err) != STATUS_OK)
        LOG_DEBUG("cannot read the journal", LOG_ERROR_FIELD(&err));
}

void unit_output_begin(struct unit_output *output, const struct service *service)
{
    char space[ARGUMENT_SIZE];
    struct error err;
    const char *const newest[] = {AS_JSON, FIELDS, "--boot", "--lines=1", namespace_of(service, "+", space), NULL};
    /* The journal of a namespace starts with its first service, and has nothing to flush before. */
    if ((flush(service, &err) != STATUS_OK && service->log_namespace[0] == '\0') ||
        read_entries(output, newest, NULL, -1, &err) != STATUS_OK)
        lose(output, &err);
}

void unit_output_continue(struct unit_output *output, const struct service *service,
                          const struct unit_invocations *invocations, int stop_fd)
{
    struct error err;
    if (!output->is_lost && read_new(output, service, invocations, stop_fd, &err) != STATUS_OK)
        LOG_DEBUG("cannot read the journal", LOG_ERROR_FIELD(&err));
}

static void say_if_elsewhere(const struct unit_output *output, const char *key, const char *value)
{
    static const char *const files[] = {"file", "append", "truncate"};
    char line[ARGUMENT_SIZE];
    (void)snprintf(line, sizeof line, "[output is missing, because %s= of the unit names a file; see systemctl cat]",
                   key);
    for (size_t i = 0; i < sizeof files / sizeof *files; i++)
        if (strncmp(value, files[i], strlen(files[i])) == 0)
            unit_output_say(output, line);
}

void unit_output_end(struct unit_output *output, const struct service *service,
                     const struct unit_invocations *invocations)
{
    struct error err;
    if (!output->is_lost &&
        (flush(service, &err) != STATUS_OK || read_new(output, service, invocations, -1, &err) != STATUS_OK))
        lose(output, &err);

    say_if_elsewhere(output, "StandardOutput", service->output);
    say_if_elsewhere(output, "StandardError", service->errors);

    /* journald reports what it has dropped only when the unit writes again, after its interval. */
    if (output->most_in_interval >= JOURNAL_BURST)
        unit_output_say(output, "[output may be missing, because the unit has reached journald's default rate limit; "
                                "LogRateLimitIntervalSec=0 turns that off]");
}
