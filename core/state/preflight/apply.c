/* PREFLIGHT: a node opens, changes or ends an early warning, or notes a modified script. A notifier owes one event for
 * each new cause of a job, so a script that is missing on all hosts causes one message. */
#include <stdio.h>
#include <string.h>

#include "state/health/apply/health_internal.h"
#include "state/preflight/calendar_alerts.h"

static enum status tell(struct apply *a, uint64_t job, uint64_t notifier, const struct early_warning *warning)
{
    if (a->state->work.notifier_count == 0)
        return STATUS_OK;

    char places[sizeof warning->place + 1];
    (void)snprintf(places, sizeof places, "%s ", warning->place);
    struct event_row event = {.kind = EVENT_EARLY_WARNING,
                              .serial = (int64_t)job,
                              .notifier = (int64_t)notifier,
                              .at_ms = a->wall_ms,
                              .scheduled_ms = warning->due_ms,
                              .count = 1,
                              .about = texts_one(warning->when),
                              .nodes = texts_one(places),
                              .error = texts_one(warning->cause)};
    if (warning->kind == EARLY_WARNING_CALENDAR) {
        event.reason = REASON_CALENDAR;
        event.alert_kind = ALERT_KIND_CALENDAR;
        event.about = texts_one(warning->place);
        event.nodes = NO_BYTES;
    }
    return add_event(a, &event);
}

enum status early_warning_find_newest(struct apply *a, uint64_t job, struct early_warning *ret)
{
    struct job_spec spec;
    TRY(load_spec(a, job, &spec));

    struct early_warning warning;
    struct rows rows = apply_rows(a, KEY(&early_warnings_table, job));
    *ret = (struct early_warning){.since_ms = 0};
    while (rows_next(&rows, &warning)) {
        const bool is_sent = warning.job_version == spec.version && warning.kind == EARLY_WARNING_CANNOT_START;
        if (is_sent && warning.since_ms > ret->since_ms)
            *ret = warning;
    }
    TRY(rows_end(&rows, STATUS_OK));
    return ret->since_ms != 0 ? STATUS_OK : STATUS_NOT_FOUND;
}

/* Adds the event unless the notifier has got one about this calendar, by any job. Sets *ret_is_added only then. */
static enum status add_calendar_event(struct apply *a, uint64_t job, uint64_t notifier,
                                      const struct early_warning *warning, bool *ret_is_added)
{
    const uint64_t serial = calendar_alert_of_warning(warning);
    struct alert_row alert;
    TRY(or_absent(load_alert(a, notifier, serial, &alert)));
    if (alert.delivered.troubles != 0 || !id_is_zero(&alert.message))
        return STATUS_OK;

    bool is_queued = false;
    TRY(calendar_alert_is_queued(&a->view, notifier, serial, &is_queued, a->err));
    if (is_queued)
        return STATUS_OK;

    *ret_is_added = true;
    return tell(a, job, notifier, warning);
}

static enum status add_calendar_events(struct apply *a, uint64_t job, uint64_t notifier)
{
    struct job_spec spec;
    TRY(load_spec(a, job, &spec));

    bool is_added = false;
    enum status status = STATUS_OK;
    struct early_warning warning;
    struct rows rows = apply_rows(a, KEY(&early_warnings_table, job));
    while (status == STATUS_OK && rows_next(&rows, &warning))
        if (warning.job_version == spec.version && warning.kind == EARLY_WARNING_CALENDAR)
            status = add_calendar_event(a, job, notifier, &warning, &is_added);
    TRY(rows_end(&rows, status));
    return is_added ? STATUS_OK : STATUS_NOT_FOUND;
}

enum status early_warning_tell(struct apply *a, uint64_t subject, uint64_t notifier)
{
    if (alert_subject_kind(subject) == ALERT_KIND_CALENDAR && has_rule(a, RULE_BUSINESS_CALENDAR))
        return add_calendar_events(a, alert_subject_job(subject), notifier);

    struct early_warning newest;
    TRY(early_warning_find_newest(a, subject, &newest));
    return tell(a, subject, notifier, &newest);
}

static enum status end_warnings(struct apply *a, uint64_t job, const struct row_key *prefix)
{
    TRY(apply_delete_all(a, prefix));
    if (!has_rule(a, RULE_OWED_WARNINGS))
        return STATUS_OK;

    bool has_more = false;
    TRY(rows_exist(&a->view, KEY(&early_warnings_table, job), &has_more, a->err));
    if (has_more)
        return STATUS_OK;
    return alerts_delete_warning(a, EVENT_EARLY_WARNING, job);
}

/* No message has named a cause that none of the job's warnings has. */
static enum status owe_if_news(struct apply *a, uint64_t job, struct early_warning *warning)
{
    bool is_known = false;
    struct early_warning other;
    struct rows rows = apply_rows(a, KEY(&early_warnings_table, job));
    while (!is_known && rows_next(&rows, &other))
        is_known = strcmp(other.cause, warning->cause) == 0;
    TRY(rows_end(&rows, STATUS_OK));
    if (is_known)
        return STATUS_OK;

    warning->since_ms = a->wall_ms;
    return alerts_delete_warning(a, EVENT_EARLY_WARNING, job);
}

static enum status set_warning(struct apply *a, const struct job_spec *job, struct bytes row)
{
    struct early_warning warning;
    TRY(row_decode(&early_warnings_table, row, &warning, a->err));
    const struct row_key *key = KEY(&early_warnings_table, job->serial, early_warning_place(&warning));
    if (warning.cause[0] == '\0')
        return end_warnings(a, job->serial, key);
    if (warning.job_version != job->version)
        return apply_refuse(a, STATUS_STALE);

    struct early_warning before;
    uint32_t count = 0;
    TRY(apply_get_or_zeros(a, key, &before));
    TRY(rows_count(&a->view, KEY(&early_warnings_table, job->serial), EARLY_WARNINGS_OF_JOB_MAX, &count, a->err));
    const bool is_new = before.cause[0] == '\0';
    if (is_new && count == EARLY_WARNINGS_OF_JOB_MAX)
        return apply_refuse(a, STATUS_TOO_MANY);

    warning.since_ms = is_new ? a->wall_ms : before.since_ms;
    if (has_rule(a, RULE_OWED_WARNINGS) && warning.kind == EARLY_WARNING_CANNOT_START)
        TRY(owe_if_news(a, job->serial, &warning));
    TRY(apply_put(a, key, &warning));
    if (has_rule(a, RULE_OWED_WARNINGS)) {
        const struct state_change *change = apply_add_change(a, CHANGE_EARLY_WARNING, job->serial, NO_BYTES);
        return change != NULL ? STATUS_OK : STATUS_NO_MEMORY;
    }
    if (count > 0)
        return STATUS_OK;
    return tell(a, job->serial, 0, &warning);
}

enum status apply_preflight(struct apply *a)
{
    const uint8_t item = take_u8(&a->body);
    const uint64_t serial = take_u64(&a->body);
    const struct bytes row = take_blob(&a->body);
    const bool ends_alert =
        item == PREFLIGHT_CALENDAR_ALERT && alert_is_of_calendar(serial) && has_rule(a, RULE_BUSINESS_CALENDAR);
    const bool is_known = item == PREFLIGHT_WARNING || item == PREFLIGHT_SCRIPT || ends_alert;
    if (!reader_done(&a->body) || !is_known)
        return apply_malformed(a);
    if (ends_alert)
        return alerts_delete_warning(a, EVENT_EARLY_WARNING, serial);

    struct job_spec job;
    const enum status status = load_spec(a, serial, &job);
    if (status == STATUS_NOT_FOUND)
        return apply_refuse(a, status);
    TRY(status);
    if (item == PREFLIGHT_WARNING)
        return set_warning(a, &job, row);

    struct script_change change;
    TRY(row_decode(&script_changes_table, row, &change, a->err));
    return apply_put(a, KEY(&script_changes_table, serial), &change);
}

enum status preflight_forget_job(struct apply *a, uint64_t job)
{
    TRY(end_warnings(a, job, KEY(&early_warnings_table, job)));
    return apply_drop(a, KEY(&script_changes_table, job));
}
