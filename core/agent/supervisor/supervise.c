#include "agent/supervisor/supervise.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/signalfd.h>
#include <time.h>
#include <unistd.h>

#include "agent/supervisor/as_cron.h"
#include "agent/supervisor/failed_output.h"
#include "agent/supervisor/guards.h"
#include "agent/supervisor/recent.h"
#include "agent/supervisor/session.h"
#include "agent/supervisor/setup.h"
#include "exec/attempt/dispatcher.h"
#include "exec/attempt/job.h"
#include "exec/attempt/run_values.h"
#include "exec/attempt/verdict.h"
#include "exec/supervisor/spool.h"
#include "exec/supervisor/watch.h"
#include "lib/base/limits.h"
#include "lib/base/logging.h"
#include "lib/base/system_clock.h"
#include "lib/base/time_order.h"

enum {
    SETUP_MAX_S = 120,  /* for PAM, the user database and the plugin; then SIGALRM ends the supervisor */
    RESULT_TRIES = 600, /* one each second, while the disk refuses the result */
};

/* Times are milliseconds of CLOCK_BOOTTIME, which also counts while the machine sleeps. */
struct supervisor {
    struct supervision given;
    struct clock clock;
    struct capture_budget budget;
    struct attempts attempts;
    struct attempt *attempt;
    struct job job;
    struct dispatcher *dispatcher; /* NULL: none yet */
    struct spool spool;
    struct recent_file recent;
    struct bytes output; /* for the mail, once the attempt has ended */
    int wakeup, signals;
    struct attempt_watch watch;
    bool is_start_written, keeps_output;
};

/* --- the attempt --- */

static void wake(void *arg)
{
    const struct supervisor *s = arg;
    (void)eventfd_write(s->wakeup, 1); /* fails only if it is readable already */
}

static uint32_t replicated_bytes(const struct supervisor *s)
{
    return (uint32_t)earlier(s->given.assignment->replicated_output_bytes, SUPERVISOR_REPORT_OUTPUT_MAX);
}

static enum status add_attempt(struct supervisor *s, struct error *err)
{
    const struct run_assignment *a = s->given.assignment;
    struct open_run run = {
        .execution = a->execution,
        .job = a->job_id,
        .job_version = a->job_version,
        .trigger = a->trigger,
        .scheduled_ms = a->scheduled_ms,
        .attempt = a->attempt,
        .pinned = a->is_on_all,
        .extras = {.fencing_number = (int64_t)a->fencing_number, .call_id = a->call_id, .round = a->round}};
    memcpy(run.job_name, a->job_name, sizeof run.job_name);
    s->budget.limit_bytes = CAPTURED_TOTAL_MAX;
    attempts_init(&s->attempts, &s->clock, &s->budget, a->captured_output_bytes, replicated_bytes(s), wake, s);
    if (s->given.host->replaces_cron && !s->keeps_output && !s->given.host->is_by_hand &&
        capture_new(&s->budget, CAPTURED_OUTPUT_MAX, 0, &s->attempts.unmasked, err) != STATUS_OK)
        return err->code;
    if (attempts_add(&s->attempts, &run, &s->attempt, err) != STATUS_OK)
        return err->code;
    struct attempt *attempt = s->attempt;
    s->watch = (struct attempt_watch){.attempts = &s->attempts,
                                      .attempt = attempt,
                                      .began_ms = clock_boot_ms(),
                                      .grace_ms = a->grace_ms,
                                      .lease_grace_ms = a->lease_grace_ms};
    s->recent = (struct recent_file){
        .execution = a->execution, .attempt = a->attempt, .ring_size = a->captured_output_bytes / 2};
    s->job = (struct job){.timeout_ms = a->timeout_ms, .max_attempts = a->max_attempts};
    attempt->job = &s->job;
    attempt->timeout_ms = a->timeout_ms;
    attempt->outlives_lease = a->outlives_lease;
    attempt->shares_id = a->is_on_all;
    attempt->has_teams = a->team[0] != '\0';
    attempt->places = 1;
    attempt->facts = a->facts;
    attempt->check = a->check;
    memcpy(attempt->team, a->team, sizeof attempt->team);
    attempt->report = (struct run_report){.execution = a->execution,
                                          .attempt = a->attempt,
                                          .kind = REPORT_FINISHED,
                                          .outcome = RUN_FAILED,
                                          .exit_code = -1};
    buffer_init(&attempt->variables, RUN_ASSIGNMENT_MAX);
    buffer_append(&attempt->variables, a->variables.data, a->variables.size);
    buffer_init(&attempt->values, RUN_ASSIGNMENT_MAX);
    buffer_append(&attempt->values, a->values.data, a->values.size);
    return attempt->variables.failed == STATUS_OK && attempt->values.failed == STATUS_OK ? STATUS_OK
                                                                                         : error_no_memory(err);
}

/* --- events --- */

static void take_cancel(struct supervisor *s, uint64_t reason)
{
    const struct run_assignment *a = s->given.assignment;
    if (reason != REASON_NODE_LOSS)
        watch_cancel(&s->watch, reason != REASON_NONE && reason < REASON_COUNT ? (enum reason)reason : REASON_USER,
                     a->grace_ms);
    else if (!a->outlives_lease)
        watch_cancel(&s->watch, REASON_NODE_LOSS, a->lease_grace_ms);
}

static void take_orders(struct supervisor *s)
{
    struct signalfd_siginfo signal;
    uint64_t kind, value;
    while (slot_read_order(&s->given.files, &kind, &value)) {
        if (kind == SLOT_EXTEND && s->given.lease_until_ms != 0 && (int64_t)value > s->given.lease_until_ms)
            s->given.lease_until_ms = (int64_t)value;
        else if (kind == SLOT_CANCEL)
            take_cancel(s, value);
    }
    while (read(s->signals, &signal, sizeof signal) > 0)
        watch_cancel(&s->watch, REASON_SHUTDOWN, s->given.assignment->grace_ms);
}

static int64_t check_lease(struct supervisor *s)
{
    return watch_lease(&s->watch, s->given.lease_until_ms != 0 ? s->given.lease_until_ms : LEASE_WITHOUT_END);
}

static void write_start(struct supervisor *s, const struct attempt_times *times)
{
    if (s->is_start_written || !times->start_returned || times->waits)
        return;
    struct run_report report = s->attempt->report;
    report.kind = REPORT_STARTED;
    report.started_ms = times->started_ms;
    s->is_start_written = slot_write_report(&s->given.files, &report, false);
}

static void check_executor(struct supervisor *s, const struct attempt_times *times)
{
    char message[ERROR_TEXT_SIZE];
    struct dispatcher_end end;
    const bool is_down = dispatcher_take_end(s->dispatcher, &end);
    if (is_down)
        free(end.suspects);
    if (dispatcher_failed(s->dispatcher, message) || is_down || times->completed || times->is_given_back) {
        (void)dispatcher_take_back(s->dispatcher, s->attempt); /* a new process of the plugin must not start it */
        watch_end(&s->watch, RUN_LOST, REASON_EXECUTOR_FAILED, message);
    } else {
        write_start(s, times);
    }
}

static void write_live_output(struct supervisor *s)
{
    struct capture *capture = attempts_capture(&s->attempts, s->attempt);
    if (capture == NULL)
        return;

    const bool has_text = !s->keeps_output && spool_write(&s->spool, capture); /* or the next call tries again */
    if (has_text)
        recent_file_write(s->given.files.recent, &s->recent, capture);
    capture_unref(capture);
}

/* The wait does not count a suspend, but it is never longer than SUPERVISOR_OUTPUT_EVERY_MS. */
static void wait_until(const struct supervisor *s, int64_t at_ms)
{
    const int64_t left_ms = at_ms - clock_boot_ms();
    struct pollfd polled[] = {{.fd = s->wakeup, .events = POLLIN},
                              {.fd = s->signals, .events = POLLIN},
                              {.fd = s->given.files.control, .events = POLLIN}};
    eventfd_t count;
    (void)clock_poll(polled, sizeof polled / sizeof polled[0], left_ms > 0 ? left_ms : 0); /* the caller checks all */
    (void)eventfd_read(s->wakeup, &count);
}

static void watch(struct supervisor *s)
{
    int64_t output_ms = clock_boot_ms() + SUPERVISOR_OUTPUT_EVERY_MS;
    while (!watch_has_ended(&s->watch)) {
        while (attempts_take_posted(&s->attempts) != NULL)
            continue;
        const struct attempt_times times = attempts_times(&s->attempts, s->attempt);
        check_executor(s, &times);
        take_orders(s);
        const int64_t lease_ms = check_lease(s);
        const int64_t next_ms = earlier(lease_ms, watch_timeout(&s->watch, &times));
        if (clock_boot_ms() >= output_ms) {
            write_live_output(s);
            output_ms = clock_boot_ms() + SUPERVISOR_OUTPUT_EVERY_MS;
        }
        if (!watch_has_ended(&s->watch))
            wait_until(s, earlier(next_ms, output_ms));
    }
}

/* --- start and end --- */

/* SIGTERM means that the machine shuts down. */
static enum status open_events(struct supervisor *s, struct error *err)
{
    sigset_t set;
    (void)signal(SIGPIPE, SIG_IGN);
    (void)signal(SIGXFSZ, SIG_IGN);
    (void)signal(SIGHUP, SIG_IGN);
    (void)sigemptyset(&set);
    (void)sigaddset(&set, SIGTERM);
    (void)sigprocmask(SIG_BLOCK, &set, NULL);
    if ((s->signals = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK)) < 0 ||
        (s->wakeup = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) < 0)
        return error_set_errno(err, STATUS_IO, errno, "cannot set up the supervisor");
    return STATUS_OK;
}

/* The shell executor passes the control FIFO to its guardian. If this process is killed, the keeper then learns of it
 * only after the guardian has ended the command. Call it before threads start, and after the command has got the
 * variables of this process. */
static enum status offer_control_to_guardian(const struct supervisor *s, struct error *err)
{
    char number[16];
    (void)snprintf(number, sizeof number, "%d", s->given.files.control);
    return setenv("JOBS_GUARD_FILE", number, 1) == 0 ? STATUS_OK : error_no_memory(err);
}

static enum status prepare(struct supervisor *s, struct error *err)
{
    struct setup setup = {.component = NULL};
    if (run_values_of(s->given.assignment->values).declared.size > 0 && !slot_reserve_outputs(&s->given.files))
        return error_set(err, STATUS_NO_SPACE, "the host has no free space for the outputs of a run");
    if (setup_make(s->given.host, s->given.assignment, &setup, err) != STATUS_OK || open_events(s, err) != STATUS_OK)
        return err->code;
    TRY(offer_control_to_guardian(s, err));
    if (!plugin_schema_adapt(setup.component->schema, PLUGIN_SCOPE_NODE, setup.options))
        return error_no_memory(err);
    s->job.config = setup.config;
    s->job.session_variables = setup.session_variables;
    const struct dispatcher_config config = {.component = setup.component,
                                             .options = setup.options,
                                             .clock = s->attempts.clock,
                                             .node_id = s->given.host->name,
                                             .output_limit = s->given.assignment->captured_output_bytes,
                                             .trace_sample_rate = s->given.assignment->trace_sample_rate,
                                             .attempts = &s->attempts};
    TRY(dispatcher_new(&config, &s->dispatcher, err));
    if (setup.program == NULL)
        return STATUS_OK;

    memcpy(s->job.executor, setup.program->id, sizeof setup.program->id);
    return dispatcher_add_program(s->dispatcher, setup.program, setup.program_options, err);
}

static void start(struct supervisor *s)
{
    struct error err;
    (void)alarm(SETUP_MAX_S);
    const enum status status = prepare(s, &err);
    (void)alarm(0);
    if (status != STATUS_OK) {
        /* With this reason, the real cron gets the next minute. */
        const bool is_own_fault = s->given.host->replaces_cron && status == STATUS_IO;
        watch_end(&s->watch, RUN_FAILED, is_own_fault ? REASON_EXECUTOR_FAILED : REASON_NONE, err.message);
        s->attempt->report.retry =
            status == STATUS_FORBIDDEN || status == STATUS_INVALID ? CHRONOS_RETRY_NO : CHRONOS_RETRY_BY_OUTCOME;
        if (s->attempt->check != 0 && status == STATUS_NOT_FOUND) /* the account is missing */
            s->attempt->report.retry = CHRONOS_RETRY_NO;
        return;
    }
    take_orders(s);
    (void)check_lease(s);
    if (watch_has_ended(&s->watch))
        return;
    s->attempt->dispatcher = s->dispatcher;
    (void)dispatcher_start(s->dispatcher, s->attempt); /* its queue is empty */
}

/* Returns whether a node should store the output. */
static bool report_output(struct supervisor *s)
{
    struct run_report *report = &s->attempt->report;
    struct capture *capture = attempts_close_capture(&s->attempts, s->attempt);
    if (capture == NULL)
        return false;
    recent_file_clear(s->given.files.recent, &s->recent);
    const bool needs_store = s->given.host->is_by_hand || capture_exceeds(capture, replicated_bytes(s)) ||
                             !capture_is_text(capture) ||
                             (report->outcome != RUN_SUCCESS && capture_total(capture) > 0);
    const bool is_stored =
        needs_store && !s->keeps_output && spool_write(&s->spool, capture) && fdatasync(s->spool.fd) == 0;
    if (s->keeps_output)
        report->output_bytes = capture_total(capture);
    else
        capture_report(capture, replicated_bytes(s), is_stored, report);
    if (s->attempts.unmasked != NULL)
        capture_close(s->attempts.unmasked);
    s->output = capture_kept(s->attempts.unmasked != NULL ? s->attempts.unmasked : capture);
    capture_unref(capture); /* the attempt has its own reference */
    return is_stored;
}

static void write_result(struct supervisor *s)
{
    struct attempt *attempt = s->attempt;
    struct run_report *report = &attempt->report;
    if (report->reason == REASON_NODE_LOSS) {
        report->outcome = RUN_LOST;
        verdict_set_error(attempt, "the host ended the run, because it lost its link to the cluster");
    }
    const bool needs_store = report_output(s);
    if (!s->given.host->replaces_cron) /* Nobody can edit the job of such a line. */
        verdict_hint_at_guards(attempt);
    report->error = (struct bytes){attempt->message, strlen(attempt->message)};
    guards_judge(report);
    if (s->given.host->failed_output != NULL && report->outcome != RUN_SUCCESS)
        failed_output_keep(s->given.host->failed_output, &s->given.assignment->job_id, report, s->output);
    for (int tries = 1; !slot_write_report(&s->given.files, report, needs_store) && tries < RESULT_TRIES; tries++) {
        if (tries == 1)
            LOG_ERROR("cannot write the result of a run; retrying", LOG_STRING("job", attempt->job_name));
        (void)clock_poll(NULL, 0, 1000);
    }
}

void supervise(const struct supervision *supervision)
{
    struct error err;
    struct supervisor *s = calloc(1, sizeof *s); /* never freed: threads of a plugin may outlive this function */
    if (s == NULL)
        return;
    s->clock = watch_clock();
    s->given = *supervision;
    s->keeps_output = supervision->host->keeps_output;
    spool_init(&s->spool, s->given.files.output);
    if (add_attempt(s, &err) != STATUS_OK)
        return;
    start(s);
    watch(s);
    const bool has_exited_with_0 = s->attempt->report.outcome == RUN_SUCCESS; /* before the guards are judged */
    write_result(s);
    slot_close(&s->given.files); /* the keeper waits only for the guardian, which dispatcher_free ends */
    (void)dispatcher_free(s->dispatcher);
    as_cron_end(s->given.host->is_by_hand ? (struct bytes){"", 0} : s->output, has_exited_with_0);
    pam_session_close();
}
