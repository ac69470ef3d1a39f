#include "state/scheduler/messages/warnings.h"

#include "lib/base/time_order.h"
#include "state/preflight/calendar_alerts.h"
#include "state/scheduler/messages/withhold.h"
#include "state/warnings/warnings.h"

enum { DAY_MS = 24 * 3600 * 1000, WEEK_MS = 7 * DAY_MS };

/* The search for the warning that one notifier can send first. */
struct search {
    struct scheduler *s;
    const struct rules *notifier;
    enum job_event kind;
    uint64_t job;
    struct state_view view;
    struct job_mutes mutes;
    struct error ignored; /* the next look tries again */
    int64_t due_ms;       /* INT64_MAX: the notifier owes none */
    uint64_t subject;     /* the alert_subject of that warning */
};

/* --- changes --- */

enum status warning_changed(struct scheduler *s, enum job_event kind, uint64_t serial)
{
    struct watched *watched = watched_need(s, serial);
    if (watched == NULL)
        return STATUS_NO_MEMORY;

    watched->warnings |= 1U << kind;
    watched_changed(s, watched);
    return STATUS_OK;
}

enum status early_warning_changed(struct scheduler *s, uint64_t serial, struct bytes row)
{
    (void)row;
    return warning_changed(s, EVENT_EARLY_WARNING, serial);
}

enum status run_warning_changed(struct scheduler *s, uint64_t serial, struct bytes row)
{
    (void)row;
    return warning_changed(s, EVENT_WARNING, serial);
}

/* --- one warning --- */

/* Returns the least time between the alert's last message and one about this warning. A warning that keeps returning
 * after two messages is probably harmless. `id` is NULL for an early warning. */
static int64_t spacing_ms(const struct alert_row *alert, const char *id)
{
    if (id == NULL)
        return 0;

    const bool is_known = alert->was_told_twice != 0 && alert->told_warning == warning_id_number(id);
    return is_known && warning_kind_may_alternate(warning_id_kind(id)) ? WEEK_MS : DAY_MS;
}

/* Notes when the notifier may send a warning, unless it has done so. `serial` names the row of `alerts`, and `host` is
 * NULL for a warning on a node. */
static enum status add_warning(struct search *search, uint64_t serial, const char *host, const char *id)
{
    const struct rules *notifier = search->notifier;
    if ((notifier->given.tells >> search->kind & 1) == 0)
        return STATUS_OK;

    struct alert_row alert;
    TRY(row_get_or_zeros(&search->view, KEY(&alerts_table, notifier->job->serial, serial), &alert, &search->ignored));
    if (alert.delivered.troubles != 0 || !id_is_zero(&alert.message))
        return STATUS_OK;

    /* Another job may have caused the event about the same calendar. */
    bool is_queued = false;
    if (alert_is_of_calendar(serial) && notifier_chooses(search->s, notifier, search->job))
        TRY(calendar_alert_is_queued(&search->view, notifier->job->serial, serial, &is_queued, &search->ignored));
    if (is_queued)
        return STATUS_OK;

    const struct mute *mute = mute_of_host(&search->mutes, host);
    int64_t due_ms = mute != NULL ? mute->until_ms : 0;
    due_ms = later(due_ms, alert_retry_ms(search->s, notifier, &alert.given_up, INT64_C(1) << search->kind));

    /* A message in the future means that the clock was set back. */
    const bool has_arrived = alert.given_up.event == EVENT_NONE && alert.told_ms <= search->s->wall_ms;
    if (has_arrived)
        due_ms = later(due_ms, alert.told_ms + spacing_ms(&alert, id));

    if (due_ms < search->due_ms) {
        search->due_ms = due_ms;
        search->subject = alert_subject(search->job, alert_subject_kind(serial));
    }
    return STATUS_OK;
}

/* --- the warnings of a job. NOT_FOUND: it has none --- */

static enum status add_early_warnings(struct search *search)
{
    const struct job *job = scheduler_job(search->s, search->job);
    if (job == NULL)
        return STATUS_NOT_FOUND;

    bool has_warning = false;
    enum status status = STATUS_OK;
    struct early_warning warning;
    struct rows rows = rows_of(&search->view, KEY(&early_warnings_table, search->job), &search->ignored);
    while (status == STATUS_OK && rows_next(&rows, &warning)) {
        has_warning = true;
        const bool is_current = job->enabled && warning.job_version == job->version;
        if (is_current && warning.kind == EARLY_WARNING_CANNOT_START)
            status =
                add_warning(search, search->job | ALERT_OF_WARNING, warning.host != 0 ? warning.place : NULL, NULL);
        if (is_current && warning.kind == EARLY_WARNING_CALENDAR)
            status = add_warning(search, calendar_alert_of_warning(&warning), NULL, NULL);
    }
    TRY(rows_end(&rows, status));
    return has_warning ? STATUS_OK : STATUS_NOT_FOUND;
}

static enum status add_run_warnings(struct search *search)
{
    struct run_warning warning;
    TRY(run_warning_find(&search->view, search->job, &warning, NULL, &search->ignored));

    const bool sends_output = (search->notifier->given.tells >> EVENT_SUCCESS & 1) != 0;
    enum status status = STATUS_OK;
    struct rows rows = rows_of(&search->view, KEY(&run_warnings_table, search->job), &search->ignored);
    while (status == STATUS_OK && rows_next(&rows, &warning))
        if (!warning.breaks_silence || !sends_output)
            status = add_warning(search, alert_subject(search->job, warning.alert_kind) | ALERT_OF_RUN_WARNING,
                                 warning.is_on_host ? warning.place : NULL, warning.id);
    return rows_end(&rows, status);
}

bool warning_find_owed(struct scheduler *s, const struct rules *notifier, struct watched *watched, enum job_event kind,
                       struct owed *ret)
{
    if ((watched->warnings >> kind & 1) == 0)
        return false;

    struct search search = {.s = s, .notifier = notifier, .kind = kind, .job = watched->serial, .due_ms = INT64_MAX};
    if (s->config.begin_view == NULL || !s->config.begin_view(s->config.arg, &search.view))
        return false;

    withhold_select_mutes(s, &search.view, search.job, s->wall_ms, &search.mutes);
    const enum status status = kind == EVENT_EARLY_WARNING ? add_early_warnings(&search) : add_run_warnings(&search);
    state_view_end(&search.view);
    if (status == STATUS_NOT_FOUND)
        watched->warnings &= ~(1U << kind);
    if (status != STATUS_OK || search.due_ms == INT64_MAX)
        return false;
    if (!notifier_chooses(s, notifier, search.job))
        return false;

    if (search.due_ms > s->wall_ms) {
        watched_look_at(s, watched, search.due_ms);
        return false;
    }
    *ret = (struct owed){notifier->job->serial, search.subject, 1U << kind};
    return true;
}
