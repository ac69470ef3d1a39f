/* Keeps the table `subscriptions`, and adds the events that only its notifiers get. */
#include "state/health/apply/health_internal.h"
#include "state/health/subscriptions.h"

enum { REPORT_SPACING_MS = 30 * 1000 }; /* a second request within this time is a duplicate */

enum status subscription_follow(struct apply *a, const struct job_spec *spec)
{
    if (spec->rules.tells == 0 || !has_rule(a, RULE_ON_CALL))
        return STATUS_OK;

    const struct row_key *key = KEY(&subscriptions_table, spec->serial);
    struct subscription row;
    TRY(apply_get_or_zeros(a, key, &row));

    row.wants_success = spec->rules.tells >> EVENT_SUCCESS & 1;
    if (spec->rules.report_days == 0)
        row.reports_from_ms = 0;
    else if (row.reports_from_ms == 0)
        row.reports_from_ms = a->wall_ms;

    if (!row.wants_success && row.reports_from_ms == 0)
        return apply_drop(a, key);
    return apply_put(a, key, &row);
}

/* NOT_FOUND: the notifier does not cover the job. */
static enum status find_job(struct apply *a, uint64_t notifier, uint64_t serial)
{
    struct job_spec spec;
    TRY(load_spec(a, notifier, &spec));
    return notifier_find_job(&a->view, spec.name, spec.rules.tells_of, serial, a->err);
}

enum status subscriptions_note_success(struct apply *a, uint64_t serial, const struct job_result *result)
{
    const bool is_success = result->end.status == RUN_SUCCESS && !result->is_message;
    if (!is_success || a->state->work.notifier_count == 0)
        return STATUS_OK;

    struct rows rows = apply_rows(a, KEY(&subscriptions_table));
    struct subscription row;
    enum status found = STATUS_NOT_FOUND;
    while (found == STATUS_NOT_FOUND && rows_next(&rows, &row))
        if (row.wants_success)
            found = find_job(a, key_number(&rows.key, 0), serial);
    TRY(rows_end(&rows, or_absent(found)));
    if (found != STATUS_OK)
        return STATUS_OK;

    return add_event(a, &(struct event_row){.kind = EVENT_SUCCESS,
                                            .serial = (int64_t)serial,
                                            .at_ms = a->wall_ms,
                                            .status = RUN_SUCCESS,
                                            .reason = result->end.reason,
                                            .scheduled_ms = result->scheduled_ms,
                                            .attempts = result->attempts,
                                            .executions = ID_BYTES(result->execution)});
}

enum status subscription_add_report(struct apply *a, uint64_t notifier)
{
    const struct row_key *key = KEY(&subscriptions_table, notifier);
    struct subscription row;
    TRY(apply_get_or_zeros(a, key, &row));

    const int64_t from_ms = row.reports_from_ms;
    if (from_ms == 0 || (from_ms > a->wall_ms && from_ms - a->wall_ms <= REPORT_SPACING_MS)) {
        apply_void_item(a, STATUS_STALE);
        return STATUS_OK;
    }
    row.reports_from_ms = a->wall_ms + REPORT_SPACING_MS;
    TRY(apply_put(a, key, &row));

    return add_event(a, &(struct event_row){.kind = EVENT_REPORT,
                                            .serial = (int64_t)notifier,
                                            .notifier = (int64_t)notifier,
                                            .at_ms = a->wall_ms,
                                            .scheduled_ms = from_ms - REPORT_SPACING_MS});
}
