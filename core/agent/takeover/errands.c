#include "agent/takeover/errands.h"

#include <errno.h>
#include <fcntl.h>
#include <malloc.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "agent/child.h"
#include "agent/image.h"
#include "agent/keeper.h"
#include "agent/sockets.h"
#include "agent/takeover/service.h"
#include "lib/base/fd.h"
#include "lib/base/system_clock.h"

enum {
    CHILD_MS = 2 * 60 * 1000,
    READ_EVERY_MS = 60 * 60 * 1000, /* the stamp does not cover users from the network */
    READ_UNSURE_MS = 45 * 1000,
    FRESH_MS = 5000, /* a look so early in a minute still counts for that minute, as cron's own does */
    PIECE_SIZE = 16 << 10,
};

/* What the child writes; the lines of a survey follow it. */
struct answer {
    struct survey survey;
    uint64_t size;
};

void errands_init(struct errands *errands)
{
    *errands = (struct errands){.pipe = -1};
    buffer_init(&errands->incoming, sizeof(struct answer) + SURVEY_SIZE_MAX);
}

/* Does not wait: a process that reads a dead disk cannot end. */
static void stop_child(struct errands *errands)
{
    if (errands->child != 0)
        (void)kill(errands->child, SIGKILL);
    fd_close(&errands->pipe);
    buffer_erase(&errands->incoming);
    buffer_init(&errands->incoming, sizeof(struct answer) + SURVEY_SIZE_MAX);
}

void errands_reset(struct errands *errands)
{
    const pid_t child = errands->child;
    stop_child(errands);
    buffer_erase(&errands->lines);
    errands_init(errands);
    errands->child = child;
}

bool errands_are_idle(const struct errands *errands)
{
    return errands->child == 0 && errands->pipe < 0;
}

/* --- the child --- */

static bool write_answer(const struct survey *survey, struct bytes lines)
{
    return fd_write_all(CHILD_ANSWER_FD,
                        (struct bytes){&(struct answer){*survey, lines.size}, sizeof(struct answer)}) &&
           fd_write_all(CHILD_ANSWER_FD, lines);
}

static struct survey_order order_of(const struct keeper *keeper)
{
    return (struct survey_order){keeper->settings.cron_root, keeper->takeover.program, keeper->paths->plugins,
                                 buffer_bytes(&keeper->takeover.errands.lines)};
}

/* The survey must find the users and the PAM that a supervisor will find, so it gets a new image, too. */
static bool make_survey(const struct keeper *keeper)
{
    const struct survey_order order = order_of(keeper);
    struct buffer encoded = {.limit = 2 * SURVEY_SIZE_MAX};
    put_blob(&encoded, order.root, strlen(order.root) + 1);
    put_blob(&encoded, order.program, strlen(order.program) + 1);
    put_blob(&encoded, order.plugins, strlen(order.plugins) + 1);
    put_blob(&encoded, order.earlier.data, order.earlier.size);

    (void)fcntl(CHILD_ANSWER_FD, F_SETFD, 0);
    if (encoded.failed == STATUS_OK)
        image_execute(SURVEY_ROLE, buffer_bytes(&encoded));
    return false;
}

_Noreturn void errands_survey_main(void)
{
    struct buffer encoded = {.limit = 2 * SURVEY_SIZE_MAX};
    (void)fcntl(CHILD_ANSWER_FD, F_SETFD, FD_CLOEXEC);
    log_set_lowest(LOG_LEVEL_ERROR);
    if (!image_read_order(&encoded))
        _exit(1);

    struct reader r = reader_of(encoded.data, encoded.size);
    struct survey_order order = {.root = take_blob(&r).data};
    order.program = take_blob(&r).data;
    order.plugins = take_blob(&r).data;
    order.earlier = take_blob(&r);
    if (!reader_done(&r))
        _exit(1);

    struct survey survey;
    struct buffer lines = {.limit = SURVEY_SIZE_MAX};
    if (!survey_make(&order, &survey, &lines))
        _exit(1);
    _exit(write_answer(&survey, buffer_bytes(&lines)) ? 0 : 1);
}

static bool answer_with(enum status status, const struct error *err)
{
    struct survey survey = {.cron = 0};
    if (status != STATUS_OK)
        cause_set(&survey.cause, "service", "cannot change the service of cron: %s", err->message);
    return write_answer(&survey, (struct bytes){NULL, 0});
}

static bool take_over(const struct keeper *keeper)
{
    const char *name = cron_service_of(keeper->takeover.errands.survey.cron);
    struct buffer drop_in;
    struct error err;
    buffer_init(&drop_in, UNIT_BYTES_MAX);
    enum status status = name != NULL ? cron_service_read(name, keeper->takeover.program, &drop_in, &err)
                                      : error_set(&err, STATUS_STALE, "cron has just ended");
    if (status == STATUS_OK)
        status = cron_service_take_over(name, buffer_bytes(&drop_in), &err);
    return answer_with(status, &err);
}

static bool restore(const struct keeper *keeper)
{
    struct error err;
    (void)keeper;
    return answer_with(cron_service_restore(&err), &err);
}

/* --- the keeper --- */

static enum status put_lines(struct takeover *takeover, struct bytes surveyed, struct error *err)
{
    struct line_of_file *lines = calloc(PROTOCOL_LINES_MAX, sizeof *lines);
    struct reader reader = reader_of(surveyed.data, surveyed.size);
    uint32_t count = 0;
    if (lines == NULL)
        return error_no_memory(err);
    for (struct surveyed_line line; count < PROTOCOL_LINES_MAX && survey_next(&reader, &line);)
        lines[count++] = (struct line_of_file){line.id, line.entry, line.place, line.file};
    const struct survey *survey = &takeover->errands.survey;
    const struct crontabs files = {lines, count, survey->ignored_hashes, survey->ignored_count, survey->is_partial};
    const enum status status =
        lines_put(takeover->lines, &files, minute_of(takeover->errands.began_wall_ms - FRESH_MS), err);
    free(lines);
    return status;
}

/* A minute that cron cannot get any more runs by the earlier lines, as if the files had changed after its start. */
static void take_lines(struct takeover *takeover)
{
    struct errands *errands = &takeover->errands;
    const bool has_minute = takeover->is_promised || takeover->record.number != takeover->record.taken;
    struct error err;
    if (errands->survey.cause.word[0] != '\0' && errands->has_lines && has_minute)
        return;
    if (put_lines(takeover, buffer_bytes(&errands->incoming), &err) == STATUS_OK) {
        const struct buffer earlier = errands->lines;
        errands->lines = errands->incoming;
        errands->incoming = earlier;
        errands->has_lines = true;
        return;
    }
    cause_set(&errands->survey.cause, err.code == STATUS_IO || err.code == STATUS_NO_SPACE ? "disk" : "line",
              "cannot store the lines: %s", err.message);
    if (err.code == STATUS_TOO_MANY && takeover->stand_in == 0 && !has_minute) { /* the old ones take the room */
        lines_drop_all(takeover->lines);
        errands->has_lines = false;
    }
}

/* `is_whole`: the child has answered. */
static void end_errand(struct takeover *takeover, const struct survey *survey, bool is_whole)
{
    struct errands *errands = &takeover->errands;
    if (errands->is_survey) {
        errands->survey = *survey;
        errands->ended = errands->begun;
        if (is_whole)
            take_lines(takeover);
        const bool is_unsure = survey->is_unsure || errands->survey.cause.word[0] != '\0';
        errands->read_ms = clock_boot_ms() + (is_unsure ? READ_UNSURE_MS : READ_EVERY_MS);
    } else if (survey->cause.word[0] != '\0') {
        takeover->latest = survey->cause;
        LOG_WARN("the handover of cron has failed", LOG_STRING("cause", survey->cause.text));
    }
    stop_child(errands);
#ifdef __GLIBC__
    (void)malloc_trim(0); /* it would keep the memory of the former lines */
#endif
}

static void fail(struct takeover *takeover, const char *reason)
{
    struct survey survey = {.cron = 0};
    cause_set(&survey.cause, "agent", "the agent cannot %s: %s",
              takeover->errands.is_survey ? "read the crontabs" : "change the service of cron", reason);
    end_errand(takeover, &survey, false);
}

static void start(struct keeper *keeper, bool (*errand)(const struct keeper *keeper))
{
    struct errands *errands = &keeper->takeover.errands;
    errands->is_survey = errand == make_survey;
    errands->began_wall_ms = clock_wall_ms();
    errands->deadline_ms = clock_boot_ms() + CHILD_MS;
    const pid_t pid = child_start(&errands->pipe);
    if (pid == 0)
        _exit(errand(keeper) ? 0 : 1);
    errands->child = pid > 0 ? pid : 0;
    if (pid < 0)
        fail(&keeper->takeover, strerror(errno));
}

void errands_handle(struct keeper *keeper)
{
    struct errands *errands = &keeper->takeover.errands;
    struct answer answer = {.size = UINT64_MAX};
    void *space = buffer_reserve(&errands->incoming, PIECE_SIZE);
    const ssize_t size = space != NULL ? read(errands->pipe, space, PIECE_SIZE) : 0;
    if (size > 0)
        buffer_commit(&errands->incoming, (size_t)size);
    if (size != 0)
        return;
    if (errands->incoming.size >= sizeof answer) {
        memcpy(&answer, errands->incoming.data, sizeof answer);
        buffer_drop(&errands->incoming, sizeof answer);
    }
    if (answer.size == errands->incoming.size)
        end_errand(&keeper->takeover, &answer.survey, true);
    else
        fail(&keeper->takeover, "its process has ended early");
}

void errands_work(struct keeper *keeper)
{
    struct errands *errands = &keeper->takeover.errands;
    if (errands->pipe >= 0 && clock_boot_ms() >= errands->deadline_ms)
        fail(&keeper->takeover, "a disk, the user database or systemd does not answer");
    if (errands->begun == errands->wanted || !errands_are_idle(errands))
        return;
    const struct survey_order order = order_of(keeper);
    const uint64_t stamp = survey_stamp(&order);
    const bool is_known = stamp == errands->stamp && clock_boot_ms() < errands->read_ms;
    errands->stamp = stamp;
    errands->begun = errands->wanted;
    if (is_known)
        errands->ended = errands->begun;
    else
        start(keeper, make_survey);
}

void errands_look(struct errands *errands)
{
    errands->wanted++;
}

bool errands_have_looked(const struct errands *errands)
{
    return errands->ended == errands->wanted;
}

void errands_take_over(struct keeper *keeper)
{
    start(keeper, take_over);
}

void errands_restore(struct keeper *keeper)
{
    start(keeper, restore);
}
