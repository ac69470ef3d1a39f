#include "agent/takeover/survey.h"

#include <stdio.h>
#include <unistd.h>

#include "agent/takeover/selinux.h"
#include "agent/takeover/service.h"
#include "agent/text.h"
#include "exec/agent_protocol/message.h"
#include "lib/crontab/daemon.h"
#include "lib/crontab/timed.h"

void cause_set(struct cause *cause, const char *word, const char *format, ...)
{
    va_list arguments;
    if (cause->word[0] != '\0')
        return;
    TEXT_COPY(cause->word, word);
    va_start(arguments, format);
    (void)vsnprintf(cause->text, sizeof cause->text, format, arguments);
    va_end(arguments);
    size_t valid;
    while (!utf8_valid(cause->text, strlen(cause->text), &valid))
        cause->text[valid] = '?';
    text_make_printable(cause->text);
}

/* --- lines --- */

bool survey_next(struct reader *lines, struct surveyed_line *ret)
{
    if (lines->failed || reader_done(lines))
        return false;
    take_raw(lines, &ret->id, sizeof ret->id);
    ret->place = take_u64(lines);
    ret->file_stamp = take_u64(lines);
    ret->is_system_line = take_u8(lines) != 0;
    ret->is_quiet = take_u8(lines) != 0;
    ret->entry = take_blob(lines);
    ret->secrets = take_blob(lines);
    return !lines->failed;
}

struct surveying {
    const struct survey_order *order;
    struct survey *survey;
    struct buffer *lines;
    uint32_t count;
};

static void put_line(void *arg, const struct cron_timed_line *timed)
{
    struct surveying *s = arg;
    const struct cron_line *line = timed->line;
    const bool is_system_line = cron_path_owner(timed->path) == NULL;
    if (selinux_confines(s->order->root, is_system_line ? NULL : line->entry.user))
        cause_set(&s->survey->cause, "selinux", "SELinux may confine the lines of %.100s", timed->path);
    if (++s->count > PROTOCOL_LINES_MAX) {
        cause_set(&s->survey->cause, "line", "the host has more than %d lines", PROTOCOL_LINES_MAX);
        return;
    }
    buffer_append(s->lines, &line->id, sizeof line->id);
    put_u64(s->lines, hash64(line->number, timed->path, strlen(timed->path)));
    put_u64(s->lines, timed->file_stamp);
    put_u8(s->lines, is_system_line);
    put_u8(s->lines, timed->is_quiet);
    put_blob(s->lines, line->encoded.data, line->encoded.size);
    put_blob(s->lines, line->masks->values.data, line->masks->values.size);
}

static bool was_loaded(void *arg, uint64_t file_stamp)
{
    const struct bytes earlier = ((const struct surveying *)arg)->order->earlier;
    struct reader lines = reader_of(earlier.data, earlier.size);
    for (struct surveyed_line line; survey_next(&lines, &line);)
        if (line.file_stamp == file_stamp)
            return true;
    return false;
}

/* --- cron --- */

static void judge_service(const struct survey_order *order, struct survey *survey)
{
    const char *name = cron_service_of(survey->cron);
    struct buffer drop_in;
    struct error err;
    buffer_init(&drop_in, UNIT_BYTES_MAX);
    if (name == NULL)
        cause_set(&survey->cause, "service", "cron does not run as a service of systemd");
    else if (cron_service_read(name, order->program, &drop_in, &err) != STATUS_OK)
        cause_set(&survey->cause, "service", "%s", err.message);
    else
        survey->has_drop_in = cron_service_has(name, buffer_bytes(&drop_in));
    buffer_deinit(&drop_in);
}

static void judge_cron(const struct survey_order *order, const struct cron_system *system, struct survey *survey)
{
    struct cron_daemon daemon;
    cron_daemon_read(order->root, &daemon);
    const char *option = cron_daemon_other_option(&daemon, system->flavour == CRON_FLAVOUR_CRONIE ? "finmpPs" : "flLP");
    survey->cron = daemon.pid;
    if (!system->is_installed)
        cause_set(&survey->cause, "program", "%s", cron_obstacle_text(CRON_OBSTACLE_NO_CRON));
    if (order->root[0] == '\0' && daemon.pid == 0)
        cause_set(&survey->cause, CAUSE_STOPPED, "cron is stopped");
    if (option != NULL)
        cause_set(&survey->cause, "option", "the agent does not know the option %.40s of cron", option);
    cron_daemon_deinit(&daemon);
    if (order->root[0] == '\0' && survey->cause.word[0] == '\0')
        judge_service(order, survey);
}

bool survey_make(const struct survey_order *order, struct survey *ret, struct buffer *lines)
{
    struct surveying surveying = {order, ret, lines, 0};
    struct cron_timed_reading reading = {.visit = put_line, .was_loaded = was_loaded, .arg = &surveying};
    struct cron_system system;
    struct error err;
    *ret = (struct survey){.cron = 0};
    cron_system_read(order->root, &system);
    judge_cron(order, &system, ret);
    const enum status status = cron_timed_read(&system, &reading, &err);
    if (status != STATUS_OK)
        cause_set(&ret->cause, status == STATUS_IO ? "file" : "line", "%s", err.message);
    ret->is_unsure = reading.lacks_user || ret->cause.word[0] != '\0';
    return status != STATUS_NO_MEMORY && !lines->failed;
}
