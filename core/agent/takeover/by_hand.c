/* `chronos agent run-line` and `chronos agent output`. Both read the crontabs themselves. */
#include "agent/takeover/by_hand.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <sys/resource.h>
#include <unistd.h>

#include "agent/exit.h"
#include "agent/keeper.h"
#include "agent/sockets.h"
#include "agent/supervisor/failed_output.h"
#include "agent/takeover/launch.h"
#include "agent/text.h"
#include "exec/attempt/output_stream.h"
#include "lib/base/cleanup.h"
#include "lib/base/process/start.h"
#include "lib/base/system_clock.h"
#include "lib/base/text/safe.h"
#include "lib/crontab/job.h"
#include "state/results/report.h"
#include "state/watched/decline.h"

enum { DIGITS_MIN = 4, PIECE_SIZE = 64 << 10, CRON_UMASK = 022, SIGNAL_EXIT_BASE = 128 };

/* --- finding the line --- */

static const char *digits_of(const char *text)
{
    const size_t size = strlen(CRON_ENTRY_PREFIX);
    return strncmp(text, CRON_ENTRY_PREFIX, size) == 0 ? text + size : text;
}

static bool is_named(const struct surveyed_line *line, const char *text)
{
    const char *colon = strrchr(text, ':');
    if (colon != NULL) {
        char *end;
        const uint64_t number = strtoull(colon + 1, &end, 10);
        return *end == '\0' && line->place == hash64(number, text, (size_t)(colon - text));
    }

    char id[ID_TEXT_SIZE], name[CRON_JOB_NAME_SIZE];
    const char *digits = digits_of(text);
    id_format("", &line->id, id);
    if (strlen(digits) >= DIGITS_MIN && strncmp(id, digits, strlen(digits)) == 0)
        return true;

    struct cron_entry entry;
    if (!cron_entry_decode(line->entry, &entry))
        return false;
    cron_line_name(&entry, &line->id, name);
    return strcmp(name, text) == 0;
}

/* Appends the line in the form of a survey. Fills what line_launch reads of the zeroed keeper. */
static enum status find_line(const struct paths *paths, const char *text, struct keeper *keeper, struct buffer *out,
                             struct id *ret, struct error *err)
{
    log_set_lowest(LOG_LEVEL_ERROR);
    keeper->paths = paths;
    keeper->umask = CRON_UMASK;
    keeper->is_by_hand = true;
    TEXT_COPY(keeper->identity.name, "localhost");
    TRY(settings_load(paths->settings, &keeper->settings, err));

    const struct survey_order order = {keeper->settings.cron_root, "", paths->plugins, {"", 0}};
    struct survey *survey = &keeper->takeover.errands.survey;
    auto_buffer struct buffer lines = {.limit = SURVEY_SIZE_MAX};
    if (!survey_make(&order, survey, &lines))
        return error_no_memory(err);

    struct reader reader = reader_of(lines.data, lines.size);
    struct surveyed_line line;
    for (const uint8_t *begin = reader.at; survey_next(&reader, &line); begin = reader.at) {
        if (!is_named(&line, text))
            continue;
        if (out->size > 0)
            return error_set(err, STATUS_CONFLICT, "\"%.100s\" fits several lines; write FILE:NUMBER", text);
        buffer_append(out, begin, (size_t)(reader.at - begin));
        *ret = line.id;
    }

    if (out->size == 0)
        return error_set(err, STATUS_NOT_FOUND,
                         "cron runs no line \"%.100s\" by the clock; write /etc/cron.d/backup:3, or an id from "
                         "`chronos agent status`",
                         text);
    return STATUS_OK;
}

/* --- output --- */

/* The user of a line must not control root's terminal. */
static void print_output(struct bytes text)
{
    auto_buffer struct buffer safe = {.limit = SURVEY_SIZE_MAX};
    if (text.size > 0 && isatty(STDOUT_FILENO)) {
        text_append_safe(&safe, text.data, text.size, TEXT_KEEP_LINES);
        text = buffer_bytes(&safe);
    }

    if (text.size > 0)
        (void)fwrite(text.data, 1, text.size, stdout);
    (void)fflush(stdout);
}

static enum status read_kept(const struct paths *paths, const char *text, struct buffer *out, struct error *err)
{
    /* The id also finds a line that has been changed since its failure. */
    if (strlen(digits_of(text)) >= DIGITS_MIN) {
        const enum status status = failed_output_read(paths->failed_output, digits_of(text), out, err);
        if (status != STATUS_NOT_FOUND)
            return status;
    }

    auto_free struct keeper *keeper = calloc(1, sizeof *keeper);
    auto_buffer struct buffer line = {.limit = SURVEY_SIZE_MAX};
    struct id id = {{0}};
    if (keeper == NULL)
        return error_no_memory(err);
    TRY(find_line(paths, text, keeper, &line, &id, err));

    char digits[ID_TEXT_SIZE];
    id_format("", &id, digits);
    return failed_output_read(paths->failed_output, digits, out, err);
}

int line_output_main(const struct paths *paths, const char *line)
{
    auto_buffer struct buffer text = {.limit = (size_t)2 * FAILED_OUTPUT_BYTES_MAX};
    struct error err;
    if (read_kept(paths, line, &text, &err) != STATUS_OK)
        return complain(AGENT_EXIT_FAILED, "%s", err.message);

    print_output(buffer_bytes(&text));
    return AGENT_EXIT_OK;
}

/* --- run-line --- */

static volatile sig_atomic_t is_interrupted;

static void interrupt(int number)
{
    (void)number;
    is_interrupted = 1;
}

/* The shell of the caller may have other limits than the service. */
static void take_limits_of(pid_t cron)
{
    for (int resource = 0; resource < RLIM_NLIMITS; resource++) {
        struct rlimit limit;
        if (prlimit(cron, resource, NULL, &limit) == 0)
            (void)setrlimit(resource, &limit);
    }
    (void)setpriority(PRIO_PROCESS, 0, getpriority(PRIO_PROCESS, (id_t)cron));
    process_start_record();
}

struct following {
    struct supervisor_slot slot;
    struct output_stream_reader reader;
    uint64_t offset;
};

static void print_news(struct following *f)
{
    for (;;) {
        auto_buffer struct buffer piece = {.limit = PIECE_SIZE};
        struct error ignored; /* The next call reads again. */
        if (supervisor_read_output(f->slot, f->offset, PIECE_SIZE, &piece, &ignored) != STATUS_OK)
            return;
        if (piece.size == 0)
            return;
        f->offset += piece.size;

        struct output_stream_text one;
        for (struct bytes rest = buffer_bytes(&piece); rest.size > 0; print_output(one.text))
            if (!output_stream_take(&f->reader, &rest, UINT64_MAX, &one))
                return;
    }
}

static int tell_result(const struct run_report *report)
{
    int code = report->exit_code >= 0 ? report->exit_code : AGENT_EXIT_FAILED;
    if (report->term_signal != 0)
        code = SIGNAL_EXIT_BASE + report->term_signal;

    if (cause_is_decline(report->cause))
        return complain(code, "a guard of the line has declined, so its command did not start");
    if (report->outcome != RUN_SUCCESS)
        return complain(code, "the line has failed: %.*s", (int)report->error.size, (const char *)report->error.data);
    return code;
}

static int run_in_slot(const struct keeper *keeper, struct bytes line, const struct id *id, struct supervisor_slot slot)
{
    const int64_t now_ms = clock_wall_ms();
    const struct run_assignment run = {
        .execution = due_run_id(id, now_ms), .job_id = *id, .attempt = 1, .scheduled_ms = now_ms};
    struct pollfd watch = {.fd = -1};
    struct error err;
    if (supervisor_slot_prepare(slot, &err) != STATUS_OK)
        return complain(AGENT_EXIT_FAILED, "%s", err.message);
    if (line_launch(keeper, line, slot, &run, &watch.fd, &err) != STATUS_OK)
        return complain(AGENT_EXIT_FAILED, "%s", err.message);

    struct following following = {.slot = slot};
    while (watch.revents == 0) {
        (void)clock_poll(&watch, 1, SUPERVISOR_OUTPUT_EVERY_MS);
        if (is_interrupted)
            supervisor_cancel(watch.fd, REASON_USER);
        print_news(&following);
    }
    fd_close(&watch.fd);

    struct supervisor_state state;
    supervisor_look(slot, &run.execution, run.attempt, &state);
    return tell_result(&state.report);
}

int run_line_main(const struct paths *paths, const char *line)
{
    auto_free struct keeper *keeper = calloc(1, sizeof *keeper);
    auto_buffer struct buffer found = {.limit = SURVEY_SIZE_MAX};
    struct id id = {{0}};
    struct error err;
    if (keeper == NULL)
        return complain(AGENT_EXIT_FAILED, "out of memory");
    if (find_line(paths, line, keeper, &found, &id, &err) != STATUS_OK)
        return complain(AGENT_EXIT_FAILED, "%s", err.message);

    const struct survey *survey = &keeper->takeover.errands.survey;
    if (survey->cause.word[0] != '\0')
        (void)complain(0, "warning: the line may run differently under cron: %s", survey->cause.text);
    if (survey->cron != 0)
        take_limits_of(survey->cron);
    (void)signal(SIGINT, interrupt);
    (void)signal(SIGTERM, interrupt);
    (void)signal(SIGHUP, interrupt);

    char directory[FILE_PATH_SIZE];
    (void)snprintf(directory, sizeof directory, "%s/by-hand-XXXXXX", paths->data);
    if (mkdtemp(directory) == NULL)
        return complain(AGENT_EXIT_FAILED, "cannot create a directory in %s: %s", paths->data, strerror(errno));
    struct supervisor_slot slot = {.folder = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
    const int code = run_in_slot(keeper, buffer_bytes(&found), &id, slot);

    fd_close(&slot.folder);
    if (directory_remove_tree(directory, &err) != STATUS_OK)
        (void)complain(0, "warning: %s", err.message);
    return code;
}
