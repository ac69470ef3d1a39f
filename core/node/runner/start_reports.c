/* Reports that a run has started. A short run needs none: the report of its end says when it started. */
#include "node/runner/runner_internal.h"

#include "lib/base/timer.h"

enum { START_REPORT_DELAYS_MAX = 20 };

void start_reports_init(struct start_reports *reports)
{
    *reports = (struct start_reports){.tail = &reports->head};
}

static void wait_for_first(struct runner *runner)
{
    const struct attempt *first = runner->start_reports.head;
    uint64_t now_ms = timer_now_ms(runner->config.loop);
    if (first != NULL && !uv_is_active((uv_handle_t *)&runner->handles->starts))
        timer_start(&runner->handles->starts, on_start_reports,
                    first->start_report_ms > now_ms ? first->start_report_ms - now_ms : 0, 0);
}

void start_report_later(struct runner *runner, struct attempt *attempt)
{
    if (attempt->tried != NULL)
        return; /* nothing to report */
    attempt->start_waits = true;
    attempt->start_report_ms = timer_now_ms(runner->config.loop) + runner->start_report_ms;
    attempt->finished_before = runner->finished;
    attempt->next_start = NULL;
    *runner->start_reports.tail = attempt;
    runner->start_reports.tail = &attempt->next_start;
    wait_for_first(runner);
}

static struct attempt *take_due(struct start_reports *reports, uint64_t now_ms)
{
    struct attempt *attempt = reports->head;
    if (attempt == NULL || attempt->start_report_ms > now_ms)
        return NULL;
    reports->head = attempt->next_start;
    if (reports->head == NULL)
        reports->tail = &reports->head;
    attempt->start_waits = false;
    return attempt;
}

/* The report of a wait frees a place, which one more waiting attempt takes. If runs end faster than such reports
 * could empty the places, they would only lengthen the line, and cost two further reports for each run. */
static bool is_in_fast_line(const struct runner *runner, const struct attempt *attempt)
{
    return attempt->is_deferred && attempt->start_report_delays < START_REPORT_DELAYS_MAX &&
           runner->finished - attempt->finished_before > attempt->places;
}

void on_start_reports(uv_timer_t *timer)
{
    struct runner *runner = timer->data;
    struct attempt *attempt;
    while ((attempt = take_due(&runner->start_reports, timer_now_ms(runner->config.loop))) != NULL) {
        if (attempt->phase != ATTEMPT_RUNNING) {
            attempts_reap(&runner->attempts, attempt);
        } else if (is_in_fast_line(runner, attempt)) {
            attempt->start_report_delays++;
            start_report_later(runner, attempt);
        } else {
            deferred_yield(runner, attempt);
            report_queue(runner, attempt);
        }
    }
    wait_for_first(runner);
}
