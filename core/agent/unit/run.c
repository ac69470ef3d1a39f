#include "agent/unit/run.h"

#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "agent/unit/output.h"
#include "exec/attempt/verdict.h"
#include "lib/base/logging.h"
#include "lib/base/system_clock.h"

enum {
    LOOK_FIRST_MS = 20, /* the wait between two looks at the service doubles from this */
    LOOK_MAX_MS = 1000,
    OUTPUT_MAX_MS = 10000, /* the same between two readings of the journal, which cost more */
    SHUTDOWN_MAX_MS = 120000,
    BLIND_MAX_MS = 300000, /* systemd does not answer while it reloads or restarts itself */
};

struct run {
    struct unit_order *order;
    struct service before; /* the start */
    struct service own;    /* at the last look, unless that found somebody else's invocation */
    char later[SERVICE_WORD_SIZE];
    struct tool start; /* `systemctl start` */
    bool has_start_failed;
    bool has_asked_to_stop;
    struct unit_output output;
    struct chronos_result result;
    char message[ERROR_TEXT_SIZE];
};

/* The message begins with the name of the unit. Always false, so that a step can end with it. */
__attribute__((format(printf, 3, 4))) static bool fail(struct run *run, int32_t retry, const char *format, ...)
{
    va_list arguments;
    const int size = snprintf(run->message, sizeof run->message, "%.120s ", run->order->unit);
    va_start(arguments, format);
    (void)vsnprintf(run->message + size, sizeof run->message - (size_t)size, format, arguments);
    va_end(arguments);
    run->result.outcome = CHRONOS_OUTCOME_FAILED;
    run->result.retry = retry;
    run->result.message = run->message;
    return false;
}

static bool fail_to_start(struct run *run, const char *why)
{
    return fail(run, CHRONOS_RETRY_BY_OUTCOME, "was not started: %s", why);
}

static bool is(const char *word, const char *wanted)
{
    return strcmp(word, wanted) == 0;
}

static bool is_cancelled(const struct run *run)
{
    return atomic_load(&run->order->kill_ms) != 0;
}

static bool has_started(const struct run *run)
{
    return !is(run->own.invocation, run->before.invocation);
}

static struct unit_invocations invocations_of(const struct run *run)
{
    return (struct unit_invocations){.earlier = run->before.invocation,
                                     .own = run->own.invocation,
                                     .later = run->later,
                                     .has_restarts = !is(run->own.restarts, "0")};
}

/* --- the start --- */

static bool can_start(struct run *run)
{
    const struct service *service = &run->before;
    struct error err;
    if (service_read(run->order->unit, &run->before, &err) != STATUS_OK)
        return fail_to_start(run, err.message);
    if (is(service->load_state, "not-found"))
        return fail(run, CHRONOS_RETRY_NO, "does not exist on this host");
    if (is(service->load_state, "masked"))
        return fail(run, CHRONOS_RETRY_NO, "is masked; `systemctl unmask` ends that");
    if (!is(service->load_state, "loaded"))
        return fail(run, CHRONOS_RETRY_NO, "cannot be loaded (%s); see `systemctl status`", service->load_state);
    if (service->restarts[0] == '\0')
        return fail(run, CHRONOS_RETRY_NO, "was not started: the executor needs systemd 236 or later");
    if (service_remains(service))
        return fail(run, CHRONOS_RETRY_NO,
                    "is still active from an earlier start, so a start would do nothing; stop it, and remove "
                    "RemainAfterExit=yes");
    return service_is_stopped(service) ||
           fail_to_start(run, "it is already running; if a timer starts it, too, disable the timer");
}

/* Somebody may have started the service since the first look. */
static bool start(struct run *run)
{
    const char *const arguments[] = {"systemctl", "start", "--no-ask-password", run->order->unit, NULL};
    struct error err;
    unit_output_begin(&run->output, &run->before);
    if (!can_start(run) || is_cancelled(run))
        return false;
    run->own = run->before;
    return tool_start(arguments, &run->start, &err) == STATUS_OK || fail_to_start(run, err.message);
}

/* --- while it runs --- */

/* True: a cancel has come, or the start has ended. */
static bool wait_for_news(struct run *run, int64_t most_ms)
{
    struct pollfd polled[] = {{.fd = run->order->wakeup, .events = POLLIN},
                              {.fd = run->start.pid != 0 ? run->start.fd : -1}};
    const int64_t grace_ms = atomic_load(&run->order->kill_ms) - clock_boot_ms();
    struct error err;
    eventfd_t count;
    if (clock_poll(polled, 2, grace_ms > 0 && grace_ms < most_ms ? grace_ms : most_ms) <= 0)
        return false;
    (void)eventfd_read(run->order->wakeup, &count);
    if (polled[1].revents != 0)
        run->has_start_failed = tool_finish(&run->start, &err) != STATUS_OK;
    return true;
}

/* Each look that finds the service running asks again. */
static void stop(struct run *run)
{
    const char *unit = run->order->unit;
    struct error err;
    run->has_asked_to_stop = true;
    if (tool_run((const char *[]){"systemctl", "stop", "--no-block", unit, NULL}, &err) != STATUS_OK)
        LOG_DEBUG("cannot stop a unit", LOG_ERROR_FIELD(&err));
    if (clock_boot_ms() >= atomic_load(&run->order->kill_ms) &&
        tool_run((const char *[]){"systemctl", "kill", "--signal=KILL", unit, NULL}, &err) != STATUS_OK)
        LOG_DEBUG("cannot kill a unit", LOG_ERROR_FIELD(&err));
}

/* Any start but that of Restart= resets the count of restarts. */
static bool take_look(struct run *run, const struct service *service)
{
    if (has_started(run) && !is(service->invocation, run->own.invocation) && is(service->restarts, "0")) {
        memcpy(run->later, service->invocation, sizeof run->later);
        return fail(run, CHRONOS_RETRY_NO, "was restarted from outside of this run, so the result is unknown");
    }
    run->own = *service;
    return true;
}

static int64_t doubled(int64_t ms, int64_t max_ms)
{
    return 2 * ms < max_ms ? 2 * ms : max_ms;
}

/* False: the run has failed without a result of the service. */
static bool follow(struct run *run)
{
    int64_t look_ms = LOOK_FIRST_MS, output_ms = LOOK_MAX_MS / 2, seen_at_ms = clock_boot_ms(), read_at_ms = seen_at_ms;
    for (;;) {
        struct service service;
        struct error err;
        look_ms = wait_for_news(run, look_ms) ? LOOK_FIRST_MS : doubled(look_ms, LOOK_MAX_MS);
        const bool wants_stop = is_cancelled(run);
        if (wants_stop)
            tool_kill(&run->start); /* so that no start follows the stop */
        if (service_read(run->order->unit, &service, &err) != STATUS_OK) {
            if (clock_boot_ms() - seen_at_ms > BLIND_MAX_MS)
                return fail(run, CHRONOS_RETRY_NO, "may still run: %s", err.message);
            continue;
        }
        seen_at_ms = clock_boot_ms();
        if (!take_look(run, &service))
            return false;
        if (run->start.pid == 0 && (service_is_stopped(&service) || service_remains(&service)))
            return true;
        if (wants_stop) {
            stop(run);
        } else if (has_started(run) && seen_at_ms - read_at_ms >= output_ms) {
            const struct unit_invocations invocations = invocations_of(run);
            unit_output_continue(&run->output, &run->own, &invocations, run->order->wakeup);
            read_at_ms = clock_boot_ms();
            output_ms = doubled(output_ms, OUTPUT_MAX_MS);
        }
    }
}

/* --- the result --- */

static int32_t number(const char *word)
{
    return (int32_t)strtol(word, NULL, 10);
}

static void have_nothing_to_do(struct run *run)
{
    (void)snprintf(run->message, sizeof run->message, "systemd has skipped %s, because a condition is not met",
                   run->order->unit);
    unit_output_say(&run->output, run->message);
    run->result.outcome = CHRONOS_OUTCOME_SUCCESS;
    run->result.cause = VERDICT_CAUSE_NOTHING_TO_DO;
}

static void judge_without_start(struct run *run)
{
    const struct service *service = &run->own;
    if (is(service->condition_result, "no") && !is(service->condition_time, run->before.condition_time))
        have_nothing_to_do(run);
    else if (is(service->result, "start-limit-hit"))
        (void)fail_to_start(run, "it was started too often; see StartLimitBurst=");
    else if (!is_cancelled(run))
        (void)fail_to_start(run, run->start.complaint[0] != '\0' ? run->start.complaint : "systemd gives no reason");
}

static void judge_failure(struct run *run)
{
    const char *result = run->own.result;
    char detail[40] = "";
    unit_output_explain(&run->output, &run->own);
    if (run->result.exit_code == 0) /* another command of the service has failed */
        run->result.exit_code = -1;
    if (run->result.exit_code > 0)
        (void)snprintf(detail, sizeof detail, ": exit code %d", (int)run->result.exit_code);
    else if (run->result.term_signal > 0)
        (void)snprintf(detail, sizeof detail, ": signal %d", (int)run->result.term_signal);
    (void)fail(run, CHRONOS_RETRY_BY_OUTCOME, "has failed with the result \"%s\"%s", result, detail);
    if (is(result, "timeout"))
        run->result.outcome = CHRONOS_OUTCOME_TIMEOUT;
    if (is(result, "oom-kill"))
        run->result.cause = "out_of_memory";
}

/* systemd calls an orderly stop a success, but the work is not done. The journal may lack the request. */
static bool was_stopped(const struct run *run)
{
    /* systemd itself stops such a service as soon as its start has succeeded. */
    const bool stops_itself = is(run->own.stops_unneeded, "yes") && is(run->own.remains, "yes");
    if (stops_itself && !run->has_start_failed && run->result.exit_code >= 0)
        return false;

    return run->output.has_seen_stop ||
           (is(run->own.result, "success") && run->result.term_signal == number(run->own.kill_signal)) ||
           (run->has_start_failed && strstr(run->start.complaint, " canceled") != NULL);
}

/* The outcome is CANCELLED so far. */
static void judge(struct run *run)
{
    const struct service *service = &run->own;
    if (!has_started(run)) {
        judge_without_start(run);
        return;
    }
    const int32_t code = number(service->main_code), status = number(service->main_status);
    const uint64_t cpu_ns = strtoull(service->cpu_ns, NULL, 10);
    run->result.exit_code = code == CLD_EXITED ? status : -1;
    run->result.term_signal = code == CLD_KILLED || code == CLD_DUMPED ? status : 0;
    run->result.cpu_ns = cpu_ns != UINT64_MAX ? cpu_ns : 0;
    if (run->has_asked_to_stop)
        return;
    if (was_stopped(run))
        (void)fail(run, CHRONOS_RETRY_BY_OUTCOME, "was stopped from outside of this run");
    else if (is(service->result, "exec-condition"))
        have_nothing_to_do(run);
    else if (!is(service->result, "success"))
        judge_failure(run);
    else
        run->result.outcome = CHRONOS_OUTCOME_SUCCESS;
}

/* At a shutdown, systemd may stop the service before the supervisor. The cancel that follows gives the run its reason.
 */
static void await_shutdown(struct run *run)
{
    const int64_t until_ms = clock_boot_ms() + SHUTDOWN_MAX_MS;
    struct error err;
    if (tool_run((const char *[]){"systemctl", "is-system-running", NULL}, &err) == STATUS_OK ||
        !is(err.message, "stopping"))
        return;
    (void)fail(run, CHRONOS_RETRY_BY_OUTCOME, "did not finish before the host shut down");
    while (!is_cancelled(run) && clock_boot_ms() < until_ms)
        (void)wait_for_news(run, LOOK_MAX_MS);
}

static void perform(struct run *run)
{
    struct service_claim claim;
    struct error err;
    if (access("/run/systemd/system", F_OK) != 0 || geteuid() != 0) {
        (void)fail(run, CHRONOS_RETRY_NO, "was not started: the agent must run as root, on a host with systemd");
        return;
    }
    if (service_claim(run->order->unit, &claim, &err) != STATUS_OK) {
        if (can_start(run) || err.code == STATUS_BUSY) /* it may know more, such as the version of systemd */
            (void)fail_to_start(run, err.message);
        return;
    }
    if (can_start(run) && start(run)) {
        const bool has_result = follow(run);
        const struct unit_invocations invocations = invocations_of(run);
        tool_kill(&run->start);
        if (has_started(run))
            unit_output_end(&run->output, &run->own, &invocations);
        if (has_result)
            judge(run);
        if (run->result.outcome == CHRONOS_OUTCOME_FAILED)
            await_shutdown(run);
    }
    service_release(&claim);
}

void unit_run(struct unit_order *order)
{
    struct run run = {
        .order = order,
        .output = {.host = order->host, .token = order->token},
        .result = {.struct_size = sizeof run.result, .outcome = CHRONOS_OUTCOME_CANCELLED, .exit_code = -1}};
    perform(&run);
    run.result.flags = run.output.is_lost ? CHRONOS_RESULT_OUTPUT_LOST : 0;
    (void)order->host->ops->complete(order->host, order->token, &run.result); /* refused if the run was given up */
}
