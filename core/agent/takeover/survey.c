#include "agent/takeover/survey.h"

#include <stdio.h>
#include <unistd.h>

#include "agent/image.h"
#include "agent/supervisor/as_cron.h"
#include "agent/takeover/selinux.h"
#include "agent/takeover/service.h"
#include "agent/text.h"
#include "exec/agent_protocol/message.h"
#include "lib/crontab/daemon.h"
#include "lib/crontab/scan.h"
#include "lib/crontab/timed.h"
#include "lib/plugin/registry.h"

static void make_readable(char *text)
{
    size_t valid;
    while (!utf8_valid(text, strlen(text), &valid))
        text[valid] = '?';
    text_make_printable(text);
}

void cause_set(struct cause *cause, const char *word, const char *format, ...)
{
    va_list arguments;
    if (cause->word[0] != '\0')
        return;
    TEXT_COPY(cause->word, word);
    va_start(arguments, format);
    (void)vsnprintf(cause->text, sizeof cause->text, format, arguments);
    va_end(arguments);
    make_readable(cause->text);
}

void ignored_file_describe(const struct ignored_file *file, char out[DIFFERENCE_TEXT_SIZE])
{
    char line[16] = "";
    if (file->line != 0)
        (void)snprintf(line, sizeof line, ":%u", file->line);
    const bool is_refused = !file->is_whole && file->obstacle == CRON_OBSTACLE_FILE_SYNTAX;
    (void)snprintf(out, DIFFERENCE_TEXT_SIZE, "%s%s: %.100s; %s", file->path, line,
                   is_refused ? cron_note_text(CRON_NOTE_LINE) : cron_obstacle_text(file->obstacle),
                   file->is_whole ? "none of its lines runs" : "the other lines run");
}

/* --- lines --- */

bool survey_next(struct reader *lines, struct surveyed_line *ret)
{
    if (lines->failed || reader_done(lines))
        return false;
    take_raw(lines, &ret->id, sizeof ret->id);
    ret->place = take_u64(lines);
    ret->file = take_u64(lines);
    ret->file_stamp = take_u64(lines);
    ret->is_system_line = take_u8(lines) != 0;
    ret->is_quiet = take_u8(lines) != 0;
    ret->mails_only_failures = take_u8(lines) != 0;
    ret->entry = take_blob(lines);
    ret->secrets = take_blob(lines);
    ret->script = take_blob(lines);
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
    put_u64(s->lines, hash64(0, timed->path, strlen(timed->path)));
    put_u64(s->lines, timed->file_stamp);
    put_u8(s->lines, is_system_line);
    put_u8(s->lines, timed->is_quiet);
    put_u8(s->lines, line->mails_only_failures);
    put_blob(s->lines, line->encoded.data, line->encoded.size);
    put_blob(s->lines, line->masks->values.data, line->masks->values.size);
    put_blob(s->lines, timed->script.data, timed->script.size);
}

static void add_ignored(struct survey *survey, const char *path, struct ignored_file found)
{
    if (survey->ignored_count == SURVEY_IGNORED_MAX)
        return;
    struct ignored_file *file = &survey->ignored[survey->ignored_count];
    *file = found;
    (void)snprintf(file->path, sizeof file->path, "%.100s", path);
    make_readable(file->path);
    survey->ignored_hashes[survey->ignored_count++] = hash64(0, path, strlen(path));
}

static void put_ignored(void *arg, const char *path, uint32_t line, enum cron_obstacle obstacle)
{
    add_ignored(((struct surveying *)arg)->survey, path,
                (struct ignored_file){.line = line, .obstacle = obstacle, .is_whole = true});
}

static void put_skipped(void *arg, const char *path, uint32_t line, enum cron_obstacle obstacle)
{
    add_ignored(((struct surveying *)arg)->survey, path, (struct ignored_file){.line = line, .obstacle = obstacle});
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

/* --- the agent's own programs --- */

#define SHELL_PLUGIN "executor_shell.so"
#define SHELL_GUARDIAN "chronos-shell-guardian"

/* 0: it is missing. */
static uint64_t stamp_of_plugin(const struct survey_order *order, const char *name)
{
    char path[FILE_PATH_SIZE];
    struct stat file;
    (void)snprintf(path, sizeof path, "%s/%s", order->plugins, name);
    return stat(path, &file) == 0 ? hash64(file.st_ino, &file.st_ctim, sizeof file.st_ctim) : 0;
}

uint64_t survey_stamp(const struct survey_order *order)
{
    return cron_scan_stamp(order->root) + image_stamp_of_system() + stamp_of_plugin(order, SHELL_PLUGIN) +
           stamp_of_plugin(order, SHELL_GUARDIAN);
}

static void judge_executor(const struct survey_order *order, struct survey *survey)
{
    struct plugin_registry *registry = NULL;
    struct error err;
    if (plugin_registry_new(&registry, &err) != STATUS_OK ||
        plugin_load(registry, order->plugins, SHELL_PLUGIN, NULL, &err) != STATUS_OK)
        cause_set(&survey->cause, "agent", "the agent cannot start commands: %s", err.message);
    else if (stamp_of_plugin(order, SHELL_GUARDIAN) == 0)
        cause_set(&survey->cause, "agent", "the agent cannot start commands: " SHELL_GUARDIAN " is missing");
    plugin_registry_free(registry);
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
    if (order->root[0] != '\0' || survey->cause.word[0] != '\0')
        return;
    judge_service(order, survey);
    judge_executor(order, survey);
}

bool survey_make(const struct survey_order *order, struct survey *ret, struct buffer *lines)
{
    struct surveying surveying = {order, ret, lines, 0};
    struct cron_timed_reading reading = {
        .visit = put_line, .was_loaded = was_loaded, .ignore = put_ignored, .skip = put_skipped, .arg = &surveying};
    struct cron_system system;
    struct error err;
    *ret = (struct survey){.cron = 0};
    cron_system_read(order->root, &system);
    judge_cron(order, &system, ret);
    if (as_cron_check_pam(&err) != STATUS_OK)
        cause_set(&ret->cause, "pam", "%s", err.message);
    const enum status status = cron_timed_read(&system, &reading, &err);
    if (status != STATUS_OK)
        cause_set(&ret->cause, status == STATUS_IO ? "file" : "line", "%s", err.message);
    ret->is_partial = status != STATUS_OK || surveying.count > PROTOCOL_LINES_MAX;
    ret->is_unsure = reading.lacks_user || ret->cause.word[0] != '\0';
    return status != STATUS_NO_MEMORY && !lines->failed;
}
