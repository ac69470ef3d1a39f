#include "state/problems/apply/short_outage.h"

#include <string.h>

enum { MINUTE_MS = 60 * 1000, SHORT_OUTAGE_MS = 5 * MINUTE_MS };

/* Any other schedule can have a last run before a long break, for which no run makes up. */
static bool is_due_each_minute(const struct job_spec *spec)
{
    if (spec->schedule_count != 1)
        return false;
    return strcmp(spec->schedules[0], "* * * * *") == 0 || strcmp(spec->schedules[0], "*/1 * * * *") == 0;
}

/* Such a job waits for nothing but its machine. */
static bool has_settings_of_line(const struct job_spec *spec)
{
    const bool is_punctual = spec->missed_policy == MISSED_POLICY_EXECUTE_ONE && spec->catchup_window_ms == MINUTE_MS;
    const bool never_queues = spec->concurrency == CONCURRENCY_ALLOW && spec->rules.locks.size == 0;
    const bool has_breaks = spec->rules.end_ms != 0 || spec->rules.exclude.size > 0 || spec->rules.only.size > 0;
    return is_punctual && never_queues && !has_breaks && spec->on_node_loss == NODE_LOSS_FAIL;
}

enum status gap_is_short_outage(struct apply *a, const struct work *work, const struct gap *gap, bool *ret)
{
    const bool is_late = gap->part.reason == REASON_CATCHUP_WINDOW || gap->part.reason == REASON_MISSED;
    const bool is_special = work->counts_each_time || work->is_backfill || work->has_hosts || gap->is_triggered;
    *ret = false;
    if (gap->event != EVENT_MISSED || !is_late || is_special || !has_rule(a, RULE_PUNCTUAL_RUNS))
        return STATUS_OK;

    struct job_spec spec;
    const enum status status = load_spec(a, work->serial, &spec);
    if (status != STATUS_OK)
        return or_absent(status);
    if (!is_due_each_minute(&spec) || !has_settings_of_line(&spec))
        return STATUS_OK;

    struct job_marks marks;
    TRY(load_marks(a, work->serial, &marks));
    const int64_t since_ms = marks.last_run_ms != 0 ? marks.last_run_ms : id_time_ms(&spec.id);
    *ret = (marks.flags & MARKS_HAS_DEPENDENTS) == 0 && gap->part.due_ms - since_ms <= SHORT_OUTAGE_MS;
    return STATUS_OK;
}
