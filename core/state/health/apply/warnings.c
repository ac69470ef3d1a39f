/* Apply's side of the delivery of early warnings and of the warnings of successes. The leader finds a warning that a
 * notifier has not delivered, and proposes OWE. That adds the event, and its message writes the row of `alerts`. */
#include "state/health/apply/health_internal.h"
#include "state/preflight/calendar_alerts.h"
#include "state/rows/members.h"
#include "state/warnings/apply_internal.h"

/* What differs between the warnings. */
struct warning_source {
    enum rule rule; /* from which on notifiers owe the warning */
    /* Adds the event for one notifier. NOT_FOUND: the job has no such warning. */
    enum status (*add_event)(struct apply *a, uint64_t subject, uint64_t notifier);
    const struct row_table *owners; /* a job without a row in this table has no alert for the warning */
};

static const struct warning_source sources[EVENT_COUNT] = {
    [EVENT_EARLY_WARNING] = {RULE_OWED_WARNINGS, early_warning_tell, &early_warnings_table},
    [EVENT_WARNING] = {RULE_RUN_WARNINGS, warnings_add_event, &sched_table},
};

static uint64_t alert_serial(enum job_event kind, uint64_t subject)
{
    return subject | job_event_type(kind)->key_bit;
}

/* --- OWE --- */

enum job_event owed_warning_event(const struct apply *a, const struct owed *owed)
{
    for (enum job_event kind = EVENT_NONE; kind < EVENT_COUNT; kind++)
        if (owed->events == 1U << kind && job_event_is_warning(kind))
            return has_rule(a, sources[kind].rule) ? kind : EVENT_NONE;
    return EVENT_NONE;
}

enum status owe_warning(struct apply *a, const struct owed *owed, enum job_event kind)
{
    struct alert_row alert;
    TRY(or_absent(load_alert(a, owed->notifier, alert_serial(kind, owed->serial), &alert)));

    enum status status = STATUS_NOT_FOUND;
    if (id_is_zero(&alert.message) && alert.delivered.troubles == 0)
        status = sources[kind].add_event(a, owed->serial, owed->notifier);
    if (status == STATUS_NOT_FOUND)
        apply_void_item(a, STATUS_STALE);
    return or_absent(status);
}

/* --- messages --- */

static bool is_about_calendar(const struct event_row *event)
{
    return event->kind == EVENT_EARLY_WARNING && event->alert_kind == ALERT_KIND_CALENDAR;
}

/* Finds whether the cause of an early warning has changed while its event waited for a message. */
static enum status find_if_outdated(struct apply *a, const struct event_row *event, bool *ret)
{
    *ret = false;
    if (event->kind != EVENT_EARLY_WARNING || is_about_calendar(event))
        return STATUS_OK;

    struct early_warning newest;
    const enum status status = early_warning_find_newest(a, (uint64_t)event->serial, &newest);
    *ret = status == STATUS_OK && !texts_have(event->error, newest.cause);
    return or_absent(status);
}

enum status alert_send_warning(struct apply *a, uint64_t notifier, const struct event_row *event)
{
    const enum job_event kind = (enum job_event)event->kind;
    if (!has_rule(a, sources[kind].rule))
        return STATUS_OK;

    bool has_owner = true;
    uint64_t serial = alert_serial(kind, alert_subject((uint64_t)event->serial, event->alert_kind));
    if (is_about_calendar(event))
        serial = calendar_alert_of_event(event);
    else
        TRY(rows_exist(&a->view, KEY(sources[kind].owners, event->serial), &has_owner, a->err));
    if (!has_owner)
        return STATUS_OK;

    char key[JOB_NAME_TEXT_SIZE];
    bool is_first = false;
    struct event_row of_warning = *event;
    of_warning.serial = (int64_t)serial;
    TRY(alert_send(a, notifier, &of_warning, key, &is_first));

    bool is_outdated = false;
    TRY(find_if_outdated(a, event, &is_outdated));
    if (is_outdated)
        return delete_alert(a, notifier, serial); /* The deletion shows the leader that the warning is still owed. */

    uint8_t bytes[SERIAL_KEY_SIZE];
    store_be64(bytes, serial);
    if (is_first)
        buffer_append(&a->state->alerted, bytes, sizeof bytes);
    return STATUS_OK;
}

/* --- warnings that change or end --- */

/* Makes each notifier forget what it has reported under this serial. With `keeps_rows`, it still knows when. */
static enum status reset_alerts(struct apply *a, uint64_t serial, bool keeps_rows)
{
    for (uint64_t notifier = 0;;) {
        struct alert_row alert;
        uint64_t found = serial;
        const enum status status = seek_alert(a, &notifier, &found, &alert);
        if (status)
            return or_absent(status);

        if (found == serial && keeps_rows) {
            alert.delivered.troubles = alert.sending.troubles = 0;
            TRY(save_alert(a, notifier, serial, &alert));
        } else if (found == serial) {
            TRY(delete_alert(a, notifier, serial));
        }
        notifier += found >= serial;
    }
}

enum status alerts_owe_warning(struct apply *a, enum job_event kind, uint64_t subject)
{
    return reset_alerts(a, alert_serial(kind, subject), true);
}

enum status alerts_delete_warning(struct apply *a, enum job_event kind, uint64_t subject)
{
    return reset_alerts(a, alert_serial(kind, subject), false);
}
