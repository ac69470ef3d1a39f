#include "agent/takeover/takeover.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#include "agent/keeper.h"
#include "agent/sockets.h"
#include "agent/takeover/errands.h"
#include "agent/takeover/launch.h"
#include "agent/takeover/service.h"
#include "lib/base/system_clock.h"
#include "lib/crontab/daemon.h"

enum {
    WORK_MS = 1000,
    LOOK_MS = 5000,        /* while the real cron runs; a stand-in causes two looks a minute */
    LOOK_WAIT_MS = 3000,   /* a minute waits so long for its look */
    LATE_MS = 5000,        /* a later minute runs by the lines that the agent has */
    SETTLE_MS = 10 * 1000, /* longer than a restart of cron */
    CRON_AGE_MS = 3000,    /* by then it has started the lines of @reboot */
    TAKEOVER_MS = 5000,    /* must be left of the handover */
    STALL_MS = HANDOVER_MINUTE_MS,
    JUMP_MS = 5000, /* a smaller one cannot move a minute of cron into the handover */
    SILENT_MS = 3 * HANDOVER_MINUTE_MS,
    HEALTHY_MS = 5 * HANDOVER_MINUTE_MS,
};

static bool has_service(const struct keeper *keeper)
{
    return keeper->settings.cron_root[0] == '\0';
}

static bool has_cause(const struct takeover *takeover)
{
    return takeover->cause.word[0] != '\0';
}

static bool has_minute(const struct takeover *takeover)
{
    return takeover->record.number != takeover->record.taken;
}

static int64_t second_ms(void)
{
    return clock_wall_ms() % HANDOVER_MINUTE_MS;
}

static bool is_left_to_cron(const struct takeover *takeover)
{
    return cron_keeps_pass(&takeover->pass, takeover->stand_in != 0, clock_wall_ms());
}

/* Without the agent's lines, the real cron must return in any case. */
static void tell_repeats(const struct takeover *takeover, int64_t minute_ms)
{
    const struct second_pass repeats =
        takeover->is_wanted ? lines_repeats(takeover->lines, minute_ms) : (struct second_pass){0, 0};
    if (takeover->minutes >= 0 && !minutes_write_repeats(takeover->minutes, repeats))
        LOG_WARN("cannot write to " MINUTES_FOLDER);
}

/* --- the copies: no limit, pause or other job touches a line --- */

static bool is_never(void *arg)
{
    (void)arg;
    return false;
}

static uint32_t all_places(void *arg)
{
    (void)arg;
    return COPIES_RUNNING_MAX;
}

static uint32_t none_assigned(void *arg, const char *job)
{
    (void)arg, (void)job;
    return 0;
}

static enum status launch(void *arg, struct supervisor_slot slot, const struct run_assignment *assignment,
                          int *ret_watch, struct error *err)
{
    const struct keeper *keeper = arg;
    return line_launch(keeper, buffer_bytes(&keeper->takeover.errands.lines), slot, assignment, ret_watch, err);
}

static bool shares_output(void *arg, const char *user)
{
    const struct keeper *keeper = arg;
    return settings_share_output(&keeper->settings, user);
}

static enum status open_lines(struct keeper *keeper, struct error *err)
{
    struct copies_host host = autonomy_host(keeper);
    host.is_paused = is_never;
    host.places = all_places;
    host.assigned = none_assigned;
    host.launch = launch;
    host.shares_output = shares_output;
    return lines_open(&host, keeper->autonomy.copies, &keeper->takeover.lines, err);
}

/* --- on and off --- */

void takeover_init(struct takeover *takeover)
{
    *takeover = (struct takeover){.minutes = -1, .listener = -1, .client = -1};
    errands_init(&takeover->errands);
    const ssize_t size = readlink("/proc/self/exe", takeover->program, sizeof takeover->program - 1);
    takeover->program[size > 0 ? size : 0] = '\0';
}

static void end_call(struct takeover *takeover)
{
    fd_close(&takeover->client);
    takeover->is_promised = false;
}

static void close_doors(struct takeover *takeover)
{
    end_call(takeover);
    fd_close(&takeover->listener);
    fd_close(&takeover->minutes);
}

void takeover_close(struct takeover *takeover)
{
    const bool was_promised = takeover->is_promised && !has_minute(takeover);
    close_doors(takeover);
    if (was_promised && second_ms() >= MINUTES_ASK_MS && second_ms() < MINUTES_FINAL_MS - WORK_MS / 2)
        (void)lines_accept(takeover->lines, 0); /* cron gets that minute */
    errands_reset(&takeover->errands);
    if (takeover->lines != NULL)
        copies_flush(takeover->lines);
    copies_close(takeover->lines);
    takeover->lines = NULL;
    takeover->is_linked = false;
    takeover->stand_in = 0;
}

static void put_problem(struct keeper *keeper, const char *word, const char *remedy, const char *intro,
                        const char *text)
{
    differences_clear(&keeper->differences, DIFFERENCE_CRON_DAEMON);
    differences_put(&keeper->differences, DIFFERENCE_CRON_DAEMON, NULL, word, remedy, "%s%s", intro, text);
}

void takeover_refresh(struct keeper *keeper)
{
    struct takeover *takeover = &keeper->takeover;
    const bool was_wanted = takeover->is_wanted, is_start = takeover->worked_ms == 0;
    struct error err;
    takeover->is_wanted = access(keeper->paths->replace_cron, F_OK) == 0;
    takeover->worked_ms = clock_boot_ms();
    takeover->errands.read_ms = takeover->look_ms = 0;
    if (!takeover->is_wanted) {
        differences_clear(&keeper->differences, DIFFERENCE_CRON_DAEMON);
        tell_repeats(takeover, 0);
    }
    if (takeover->is_wanted && !was_wanted) {
        takeover->is_eager = !is_start || !cron_service_has_any();
        takeover->absent_ms = takeover->healthy_ms = takeover->worked_ms;
        takeover->cause = takeover->latest = (struct cause){.word = ""};
        takeover->judged = takeover->errands.ended;
    }
    const bool is_needed = takeover->is_wanted || access(keeper->paths->lines, F_OK) == 0;
    if (takeover->lines == NULL && is_needed && open_lines(keeper, &err) != STATUS_OK) {
        LOG_ERROR("the real cron runs until a reload of the agent", LOG_ERROR_FIELD(&err));
        cause_set(&takeover->cause, "agent", "%s", err.message);
        put_problem(keeper, "agent", "systemctl reload chronos-agent", "the real cron runs: ", takeover->cause.text);
    }
}

void takeover_end(struct keeper *keeper)
{
    if (unlink(keeper->paths->replace_cron) == 0)
        LOG_WARN("the cluster has removed this host, so the real cron returns");
    takeover_refresh(keeper);
}

/* The lines go when their last minute has started, and the folder when a node has their results. */
static void wind_down(struct keeper *keeper)
{
    struct takeover *takeover = &keeper->takeover;
    struct error ignored; /* the next start tries again */
    if (takeover->is_promised || has_minute(takeover) || !errands_are_idle(&takeover->errands) ||
        (takeover->errands.has_lines && !lines_have_started(takeover->lines)))
        return;
    if (takeover->minutes >= 0 && clock_boot_ms() >= takeover->restore_ms && cron_service_has_any()) {
        takeover->restore_ms = clock_boot_ms() + HANDOVER_MINUTE_MS;
        errands_restore(keeper);
        return;
    }
    lines_drop_all(takeover->lines);
    errands_reset(&takeover->errands);
    for (uint32_t i = keeper->autonomy.is_removed ? copies_count(takeover->lines) : 0; i-- > 0;)
        (void)copy_forget(takeover->lines, copies_at(takeover->lines, i));
    if (copies_count(takeover->lines) > 0)
        return;
    takeover_close(takeover);
    if (directory_remove_tree(keeper->paths->lines, &ignored) != STATUS_OK)
        LOG_DEBUG("cannot remove the folder of lines", LOG_ERROR_FIELD(&ignored));
}

/* --- minutes --- */

static enum status open_doors(struct takeover *takeover, struct error *err)
{
    const struct sockaddr_un address = {.sun_family = AF_UNIX, .sun_path = MINUTES_SOCKET};
    if (takeover->listener >= 0)
        return STATUS_OK;
    if (takeover->minutes < 0 && minutes_open(MINUTES_AGENT, &takeover->minutes, err) != STATUS_OK)
        return err->code;
    (void)unlink(MINUTES_SOCKET);
    takeover->listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (takeover->listener >= 0 && bind(takeover->listener, (const struct sockaddr *)&address, sizeof address) == 0 &&
        listen(takeover->listener, SOMAXCONN) == 0)
        return STATUS_OK;
    (void)error_set_errno(err, STATUS_IO, errno, "listen on " MINUTES_SOCKET);
    fd_close(&takeover->listener);
    return err->code;
}

static pid_t be_own_stand_in(struct takeover *takeover)
{
    close_doors(takeover);
    if (!takeover->is_wanted || has_cause(takeover) || !takeover->errands.has_lines)
        return 0;
    if (takeover->stand_in == 0)
        takeover->own = stand_in_begin(clock_wall_ms());
    takeover->own.answer = ANSWER_YES;
    if (stand_in_next(&takeover->own, clock_wall_ms(), clock_boot_ms()) == STAND_IN_GIVE)
        takeover->record =
            (struct minutes_record){takeover->record.number + 1, takeover->record.taken, takeover->own.given};
    return getpid();
}

/* The stand-in comes first: if there is none, the file is final. */
static pid_t read_minutes(struct takeover *takeover)
{
    struct minutes_record record;
    struct error ignored; /* judge has it */
    if (takeover->worked_ms >= takeover->look_ms && open_doors(takeover, &ignored) != STATUS_OK)
        LOG_DEBUG("no stand-in can reach the agent", LOG_ERROR_FIELD(&ignored));
    if (takeover->minutes < 0)
        return 0;
    const pid_t pid = minutes_stand_in(takeover->minutes);
    if (minutes_read(takeover->minutes, &record))
        takeover->record = record;
    const int64_t at_ms = second_ms();
    const bool is_late = takeover->is_promised ? at_ms > WORK_MS && at_ms < MINUTES_ASK_MS
                                               : at_ms > MINUTES_ASK_MS + WORK_MS && takeover->client < 0;
    if (pid > 0 && is_late)
        (void)kill(pid, SIGCONT); /* somebody may have stopped it */
    return pid;
}

static void follow_stand_in(struct keeper *keeper, int64_t now_ms)
{
    struct takeover *takeover = &keeper->takeover;
    const pid_t pid = has_service(keeper) ? read_minutes(takeover) : be_own_stand_in(takeover);
    if ((pid != 0) != (takeover->stand_in != 0))
        LOG_INFO(pid != 0 ? "the agent runs the crontabs in place of cron" : "the agent has left the crontabs to cron");
    if (pid != takeover->stand_in)
        takeover->asked_ms = now_ms;
    takeover->stand_in = pid;
    if (pid != 0) {
        takeover->absent_ms = takeover->healthy_ms = now_ms;
        takeover->is_eager = false;
    }
}

static void give_minutes(struct takeover *takeover, int64_t now_ms)
{
    const struct minutes_record *record = &takeover->record;
    const int64_t minute_ms = minute_of(clock_wall_ms());
    const bool is_with_cron = !has_minute(takeover) && takeover->stand_in == 0;
    if (is_with_cron)
        (void)lines_accept(takeover->lines, 0); /* copies_work repeats a failed write */
    if (is_with_cron && minute_ms != takeover->cron_minute_wall_ms) {
        takeover->cron_minute_wall_ms = minute_ms;
        lines_give(takeover->lines, &(struct minutes){minute_ms, minute_ms, minute_ms});
    }
    if (!has_minute(takeover) || takeover->given == record->number)
        return;
    if (errands_have_looked(&takeover->errands) || now_ms - takeover->noticed_ms >= LOOK_WAIT_MS ||
        clock_wall_ms() - record->minutes.until_ms > LATE_MS) {
        takeover->given = record->number;
        tell_repeats(takeover, record->minutes.until_ms);
        lines_give(takeover->lines, &record->minutes);
    }
}

static void take_minutes(struct takeover *takeover)
{
    struct minutes_record *record = &takeover->record;
    if (has_minute(takeover) && takeover->given == record->number && lines_have_started(takeover->lines) &&
        (takeover->minutes < 0 || minutes_take(takeover->minutes, record->number)))
        record->taken = record->number;
}

bool takeover_owes_minute(const struct takeover *takeover)
{
    const int64_t at_ms = second_ms();
    return takeover->lines != NULL &&
           (has_minute(takeover) ||
            (takeover->is_promised && (at_ms >= MINUTES_FINAL_MS - WORK_MS || at_ms < MINUTES_ASK_MS)));
}

/* --- who should run the next minute --- */

static void judge(struct keeper *keeper, int64_t now_ms)
{
    struct takeover *takeover = &keeper->takeover;
    const struct survey *survey = &takeover->errands.survey;
    const int64_t free_bytes = disk_free_bytes(keeper->paths->data);
    struct cause cause = {.word = ""};
    struct error err;
    if (has_service(keeper) && open_doors(takeover, &err) != STATUS_OK)
        cause_set(&cause, "agent", "%s", err.message);
    if (keeper->settings.is_cron_stopped && !has_service(keeper))
        cause_set(&cause, CAUSE_STOPPED, "cron is stopped");
    if (free_bytes >= 0 && free_bytes < TAKEOVER_FREE_BYTES_MIN)
        cause_set(&cause, "disk", "the disk of %.100s is full", keeper->paths->data);
    if (survey->cause.word[0] != '\0')
        cause_set(&cause, survey->cause.word, "%s", survey->cause.text);
    if (takeover->stand_in == 0 || !has_service(keeper))
        takeover->broken = lines_count_broken(takeover->lines);
    if (takeover->broken != lines_count_broken(takeover->lines))
        cause_set(&cause, "agent", "the supervisor of a line could not start or load PAM, or was killed");
    if (!lines_have_started(takeover->lines) || !lines_have_room(takeover->lines))
        cause_set(&cause, "busy", "too many commands of lines are running, or the agent cannot record their start");
    if (strcmp(cause.text, takeover->cause.text) != 0 && cause.word[0] != '\0')
        LOG_WARN("the agent takes no further minute from cron", LOG_STRING("cause", cause.text));
    takeover->cause = cause;
    if (has_service(keeper))
        takeover->pass = lines_second_pass(takeover->lines, clock_wall_ms());
    if (!has_cause(takeover))
        return;
    takeover->healthy_ms = now_ms;
    takeover->latest = cause;
    takeover->is_eager |= strcmp(cause.word, CAUSE_STOPPED) == 0;
}

static void answer(struct takeover *takeover)
{
    if (takeover->client < 0 || takeover->is_promised)
        return;
    /* A stand-in that is late asks for the minute that has begun. */
    const int64_t minute_ms = minute_of(clock_wall_ms() + HANDOVER_MINUTE_MS - MINUTES_ASK_MS);
    const bool is_willing = takeover->is_wanted && !has_cause(takeover) && !is_left_to_cron(takeover);
    if (is_willing)
        tell_repeats(takeover, minute_ms);
    const char byte = is_willing && lines_accept(takeover->lines, minute_ms) ? MINUTES_YES : 'n';
    takeover->is_promised = send(takeover->client, &byte, 1, MSG_NOSIGNAL) == 1 && byte == MINUTES_YES;
    if (takeover->is_promised)
        takeover->latest = takeover->cause;
    else
        end_call(takeover);
}

/* After a jump of the local time, cron runs the skipped minutes when it wakes, and slowly. A restart would lose them.
 */
static void follow_local_time(struct takeover *takeover, int64_t now_ms)
{
    const int64_t wall_ms = clock_wall_ms();
    struct tm local = {.tm_gmtoff = 0};
    (void)localtime_r(&(time_t){(time_t)(wall_ms / 1000)}, &local); /* fails only beyond the years of an int */
    const int64_t offset_ms = wall_ms + local.tm_gmtoff * INT64_C(1000) - clock_boot_ms();
    if (takeover->offset_ms != 0 && offset_ms - takeover->offset_ms > JUMP_MS)
        takeover->steady_ms = now_ms + HEALTHY_MS;
    takeover->offset_ms = offset_ms;
}

/* With a cause the drop-in goes, so that it hides no change of the unit. */
static void change_service(struct keeper *keeper, int64_t now_ms)
{
    struct takeover *takeover = &keeper->takeover;
    const int64_t wall_ms = clock_wall_ms();
    if (has_cause(takeover)) {
        if (now_ms - takeover->absent_ms >= SETTLE_MS && now_ms >= takeover->restore_ms && cron_service_has_any()) {
            takeover->restore_ms = now_ms + HANDOVER_MINUTE_MS;
            errands_restore(keeper);
        }
        return;
    }
    const bool is_due = takeover->stand_in != 0
                            ? !takeover->errands.survey.has_drop_in && now_ms >= takeover->restore_ms
                            : takeover->is_eager || now_ms - takeover->healthy_ms >= HEALTHY_MS;
    if (!is_due || is_left_to_cron(takeover) || now_ms < takeover->steady_ms ||
        now_ms - takeover->cron_ms < CRON_AGE_MS || !handover_is_open(wall_ms) ||
        !handover_is_open(wall_ms + TAKEOVER_MS) || access(keeper->paths->replace_cron, F_OK) != 0)
        return;
    takeover->restore_ms = now_ms + HANDOVER_MINUTE_MS;
    takeover->healthy_ms = now_ms;
    takeover->absent_ms = takeover->is_eager ? now_ms : takeover->absent_ms;
    takeover->is_eager = false;
    errands_take_over(keeper);
}

static void report_ignored_files(struct keeper *keeper)
{
    const struct survey *survey = &keeper->takeover.errands.survey;
    char text[DIFFERENCE_TEXT_SIZE], remedy[DIFFERENCE_TEXT_SIZE];
    (void)snprintf(remedy, sizeof remedy, "chronosctl cron list --hosts %.160s", keeper->identity.name);
    for (uint32_t i = 0; i < survey->ignored_count; i++) {
        ignored_file_describe(&survey->ignored[i], text);
        differences_put(&keeper->differences, DIFFERENCE_CRON_DAEMON, NULL, survey->ignored[i].path, remedy, "%s",
                        text);
    }
}

/* It says nothing while cron may only be restarting, so that a restart of the agent ends no problem either. */
static void report(struct keeper *keeper, int64_t now_ms)
{
    static const char status[] = "chronos agent status";
    const struct takeover *takeover = &keeper->takeover;
    const int64_t with_cron_ms = clock_wall_ms() - takeover->record.minutes.until_ms - HANDOVER_MINUTE_MS;
    const bool is_absent = takeover->stand_in == 0;
    const struct second_pass excused = {takeover->pass.begin_ms,
                                        takeover->pass.end_ms + HEALTHY_MS + HANDOVER_MINUTE_MS};
    if (is_absent && now_ms - takeover->absent_ms < SETTLE_MS)
        return;
    if (is_absent ? strcmp(takeover->cause.word, CAUSE_STOPPED) == 0 : now_ms - takeover->asked_ms > SILENT_MS)
        put_problem(keeper, CAUSE_STOPPED, "systemctl status cron", "no crontab line runs: ", "cron is stopped");
    else if (is_absent && has_cause(takeover))
        put_problem(keeper, takeover->cause.word, status, "the real cron runs: ", takeover->cause.text);
    else if (is_absent && !takeover->is_eager && with_cron_ms >= HEALTHY_MS &&
             !cron_keeps_pass(&excused, false, clock_wall_ms()))
        put_problem(keeper, takeover->latest.word[0] != '\0' ? takeover->latest.word : "agent", status,
                    "the real cron runs until the agent has been healthy for five minutes; before, ",
                    takeover->latest.word[0] != '\0' ? takeover->latest.text : "the agent or its stand-in had failed");
    else
        differences_clear(&keeper->differences, DIFFERENCE_CRON_DAEMON);
    report_ignored_files(keeper);
}

/* --- the loop --- */

static void take_look(struct keeper *keeper, int64_t now_ms)
{
    struct takeover *takeover = &keeper->takeover;
    if (takeover->errands.survey.cron != takeover->cron)
        takeover->cron_ms = now_ms;
    takeover->cron = takeover->errands.survey.cron;
    takeover->judged = takeover->errands.ended;
    if (has_service(keeper) && takeover->cron == 0 && now_ms - takeover->cron_ms < CRON_AGE_MS)
        return; /* it may be restarting, also for a takeover */
    judge(keeper, now_ms);
    answer(takeover);
    if (takeover->is_wanted)
        report(keeper, now_ms);
}

static void follow_link(struct keeper *keeper)
{
    struct takeover *takeover = &keeper->takeover;
    const bool is_linked = takeover->is_watched && keeper->connection.stage == CONNECTION_UP;
    if (is_linked != takeover->is_linked)
        (is_linked ? copies_relink : copies_unlink)(takeover->lines);
    takeover->is_linked = is_linked;
}

static void plan_looks(struct takeover *takeover, int64_t now_ms)
{
    const bool is_new = has_minute(takeover) && takeover->noticed != takeover->record.number;
    const bool is_steady = takeover->stand_in != 0 && takeover->errands.survey.has_drop_in;
    if (is_new) {
        takeover->noticed = takeover->record.number;
        takeover->noticed_ms = takeover->asked_ms = now_ms;
    }
    if (!is_new && now_ms < takeover->look_ms)
        return;
    if (is_new || has_minute(takeover) || (takeover->is_wanted && errands_have_looked(&takeover->errands)))
        errands_look(&takeover->errands);
    takeover->look_ms = now_ms + (is_steady ? SILENT_MS / 2 : LOOK_MS);
}

int64_t takeover_work(struct keeper *keeper)
{
    struct takeover *takeover = &keeper->takeover;
    const int64_t now_ms = clock_boot_ms();
    if (takeover->lines == NULL)
        return INT64_MAX;
    if (now_ms - takeover->worked_ms > STALL_MS)
        takeover->healthy_ms = takeover->asked_ms = now_ms;
    takeover->worked_ms = now_ms;
    const pid_t before = takeover->stand_in;
    follow_link(keeper);
    follow_local_time(takeover, now_ms);
    follow_stand_in(keeper, now_ms);
    takeover->look_ms = takeover->stand_in != before ? 0 : takeover->look_ms;
    plan_looks(takeover, now_ms);
    errands_work(keeper);
    give_minutes(takeover, now_ms);
    const int64_t next_ms = copies_work(takeover->lines);
    take_minutes(takeover);
    if (takeover->judged != takeover->errands.ended && errands_have_looked(&takeover->errands) &&
        copies_are_settled(takeover->lines)) {
        take_look(keeper, now_ms);
    }
    if (!takeover->is_wanted)
        wind_down(keeper);
    else if (takeover->minutes >= 0 && takeover->judged == takeover->errands.wanted &&
             errands_are_idle(&takeover->errands))
        change_service(keeper, now_ms);
    const int64_t second_at_ms = clock_boot_ms() + WORK_MS - clock_wall_ms() % WORK_MS;
    return next_ms < second_at_ms ? next_ms : second_at_ms;
}

uint32_t takeover_pollfds(const struct takeover *takeover, struct pollfd fds[TAKEOVER_POLLED + COPIES_RUNNING_MAX])
{
    if (takeover->lines == NULL)
        return 0;
    fds[0] = (struct pollfd){.fd = takeover->client, .events = POLLIN};
    fds[1] = (struct pollfd){.fd = takeover->listener, .events = POLLIN};
    fds[2] = (struct pollfd){.fd = takeover->errands.pipe, .events = POLLIN};
    return TAKEOVER_POLLED + copies_pollfds(takeover->lines, fds + TAKEOVER_POLLED);
}

void takeover_handle(struct keeper *keeper, const struct pollfd *fds, uint32_t count)
{
    struct takeover *takeover = &keeper->takeover;
    if (count == 0)
        return;
    copies_handle(takeover->lines, fds + TAKEOVER_POLLED, count - TAKEOVER_POLLED);
    if (fds[2].revents != 0)
        errands_handle(keeper);
    if (fds[0].revents != 0 || fds[1].revents != 0) { /* a stand-in sends nothing, and there is only one */
        end_call(takeover);
        (void)read_minutes(takeover); /* so takeover_owes_minute has no gap */
    }
    if (fds[1].revents != 0) {
        takeover->client = accept4(takeover->listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
        takeover->asked_ms = clock_boot_ms();
        errands_look(&takeover->errands);
    }
}

void takeover_reaped(struct takeover *takeover, pid_t pid)
{
    if (pid == takeover->errands.child)
        takeover->errands.child = 0;
}

/* --- for others --- */

void takeover_welcome(struct takeover *takeover, const struct protocol_message *message)
{
    takeover->is_watched = message->welcome.watches_cron;
    if (message->type == PROTOCOL_WELCOME && takeover->is_linked) {
        copies_unlink(takeover->lines);
        takeover->is_linked = false;
    }
}

bool takeover_has_line(const struct takeover *takeover, const struct id *job)
{
    return takeover->lines != NULL && copies_find(takeover->lines, job) != NULL;
}

/* Looks now: a cause waits until cron cannot be only restarting. */
static const char *find_runner(const struct keeper *keeper)
{
    if (has_service(keeper) ? cron_daemon_pid("") == 0 : keeper->settings.is_cron_stopped)
        return "none";
    return keeper->takeover.stand_in != 0 ? "agent" : "cron";
}

static void describe_ignored_files(const struct survey *survey, struct json_writer *w)
{
    char text[DIFFERENCE_TEXT_SIZE];
    json_key(w, "ignored");
    json_array_begin(w);
    for (uint32_t i = 0; i < survey->ignored_count; i++) {
        ignored_file_describe(&survey->ignored[i], text);
        json_string(w, text);
    }
    json_array_end(w);
}

void takeover_describe(const struct keeper *keeper, struct json_writer *w)
{
    const struct takeover *takeover = &keeper->takeover;
    const struct bytes lines = buffer_bytes(&takeover->errands.lines);
    struct reader reader = reader_of(lines.data, lines.size);
    int64_t count = 0;
    if (!takeover->is_wanted)
        return;
    for (struct surveyed_line line; survey_next(&reader, &line);)
        count++;
    json_key(w, "cron");
    json_object_begin(w);
    json_member_string(w, "runner", find_runner(keeper));
    json_member_int(w, "lines", count);
    if (has_service(keeper) && takeover->stand_in != 0)
        json_member_int(w, "stand_in", takeover->stand_in);
    json_member_int(w, "running", takeover->lines != NULL ? copies_running(takeover->lines) : 0);
    json_member_bool(w, "accepted", takeover->is_promised);
    if (takeover->record.number != 0 && !has_minute(takeover))
        json_member_time(w, "last_minute", takeover->record.minutes.until_ms);
    if (is_left_to_cron(takeover))
        json_member_time(w, "cron_until", takeover->pass.end_ms);
    if (has_cause(takeover)) {
        json_member_string(w, "cause", takeover->cause.word);
        json_member_string(w, "message", takeover->cause.text);
    }
    describe_ignored_files(&takeover->errands.survey, w);
    if (takeover->lines != NULL)
        lines_describe(takeover->lines, w);
    json_object_end(w);
}
