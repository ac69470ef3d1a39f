/* Compares what each notifier has delivered about a job with the job's troubles. The difference is owed: a message was
 * given up, dropped in a pause or lost in a restore, the notifier is new, or the trouble has ended without an event. */
#include <stdlib.h>

#include "lib/base/codec.h"
#include "state/health/delivery.h"
#include "state/preflight/calendar_alerts.h"
#include "state/problems/system.h"
#include "state/scheduler/hosts_internal.h"
#include "state/tables.h"
#include "state/scheduler/messages/warnings.h"
#include "state/scheduler/messages/withhold.h"
#include "state/scheduler/messages/reports.h"

struct alert *alert_find(const struct watched *watched, uint64_t notifier)
{
    struct alert *alert = watched != NULL ? watched->alerts : NULL;
    while (alert != NULL && alert->notifier != notifier)
        alert = alert->next;
    return alert;
}

void alert_remove(struct watched *watched, uint64_t notifier)
{
    struct alert **at = &watched->alerts;
    while (*at != NULL && (*at)->notifier != notifier)
        at = &(*at)->next;
    struct alert *alert = *at;
    if (alert != NULL)
        *at = alert->next;
    free(alert);
}

void alerts_forget(struct scheduler *s, uint64_t notifier)
{
    struct watched *watched;
    for (uint32_t cursor = 0; (watched = map_next(&s->watched, &cursor)) != NULL;) {
        const bool may_be_affected =
            alert_find(watched, notifier) != NULL || watched->warnings != 0 || watched->first != NULL;
        if (!may_be_affected)
            continue;
        alert_remove(watched, notifier);
        watched_changed(s, watched);
    }
}

static enum status keep(struct watched *watched, uint64_t notifier, struct bytes bytes)
{
    struct alert_row row;
    struct error err;
    enum status status = row_decode(&alerts_table, bytes, &row, &err);
    struct alert *alert = status == STATUS_OK ? malloc(sizeof *alert) : NULL;
    if (alert == NULL)
        return status != STATUS_OK ? status : STATUS_NO_MEMORY;
    *alert = (struct alert){.next = watched->alerts,
                            .notifier = notifier,
                            .delivered = row.delivered,
                            .given_up = row.given_up,
                            .told_ms = row.told_ms,
                            .told_problem = row.told_problem,
                            .is_sending = !id_is_zero(&row.message)};
    watched->alerts = alert;
    return STATUS_OK;
}

enum status alert_changed(struct scheduler *s, struct bytes change)
{
    struct reader r = reader_of(change.data, change.size);
    struct bytes key = take_blob(&r), row = {r.at, (size_t)(r.end - r.at)};
    struct row_key parsed;
    if (!key_parse(&alerts_table, key, &parsed))
        return STATUS_CORRUPT;
    if (alert_is_of_calendar(key_number(&parsed, 1)))
        return STATUS_OK; /* calendar_warnings_search has the jobs looked at */
    for (enum job_event kind = EVENT_NONE; kind < EVENT_COUNT; kind++)
        if ((key_number(&parsed, 1) & job_event_type(kind)->key_bit) != 0)
            return warning_changed(s, kind, alert_subject_job(key_number(&parsed, 1)));
    const uint64_t notifier = key_number(&parsed, 0);
    struct watched *watched = watched_need(s, key_number(&parsed, 1));
    if (watched == NULL)
        return STATUS_NO_MEMORY;
    alert_remove(watched, notifier);
    enum status status = row.size > 0 ? keep(watched, notifier, row) : STATUS_OK;
    if (watched->first != NULL)
        s->events_ms = INT64_MIN; /* they may have waited for the message before */
    watched_changed(s, watched);
    return status;
}

/* --- what is owed --- */

/* Whether the newest event that the receiver has got is about a trouble that has ended, or hides a failure. */
static bool alert_is_outdated(const struct alert *alert, const struct watched *watched, int64_t reported)
{
    if (alert->delivered.event == EVENT_MISSED && (reported & TROUBLE_FAILED) != 0)
        return true;

    /* Rounds can miss their deadlines one after the other. The known risk of the next round is no news. */
    if (alert->delivered.event == EVENT_DEADLINE_MISSED && reported == TROUBLE_AT_RISK)
        return false;
    return (watched->troubles >> alert->delivered.event & 1) == 0;
}

/* Whether the notifier must send the job's most serious trouble again now. If its last message has arrived, that is
 * only a reminder, and waits like one. Otherwise each problem that comes and goes would repeat a lasting failure. */
static bool owes_worst_again(struct scheduler *s, const struct alert *alert, struct watched *watched, int64_t reported)
{
    if (alert->given_up.event != EVENT_NONE)
        return true;
    if (!alert_is_outdated(alert, watched, reported))
        return false;

    const int64_t due_ms = alert->told_ms + scheduler_wait_ms(s, PROBLEM_REMIND_MS);
    const bool is_clock_set_back = alert->told_ms > s->wall_ms + HOST_SKEW_MAX_MS;
    if (due_ms <= s->wall_ms || is_clock_set_back)
        return true;

    watched_look_at(s, watched, due_ms);
    return false;
}

/* A job that a person has disabled opens an alert only for unfinished work in the list of problems, whose message a
 * pause may have dropped. An open alert stays while the notifier reports a problem. */
static int64_t owed_troubles(struct scheduler *s, const struct rules *notifier, struct watched *watched,
                             const struct job *job, const struct alert *alert)
{
    const int64_t events = notifier_events_for(&notifier->given, watched->serial);
    /* A risk that a failure causes (problem_is_echo) is owed until a delivered message has named this job. */
    const bool is_risk_told = alert != NULL && (alert->delivered.troubles & TROUBLES_BEHIND_RISK) != 0;
    const int64_t untold = is_risk_told ? watched->untold : watched->untold & ~TROUBLE_AT_RISK;
    const int64_t reported = watched->troubles & ~untold & events;
    const bool lacks_work = watched->has_problems && (reported & (TROUBLE_FAILED | TROUBLE_MISSED)) != 0;
    if (reported == 0 || (alert == NULL && job != NULL && !job->enabled && !job->disabled_itself && !lacks_work))
        return 0;
    int64_t owed = reported & ~(alert != NULL ? alert->delivered.troubles : 0);
    if (alert != NULL)
        owed |= reported & alert->given_up.dropped;
    if ((reported & TROUBLE_LATE) != 0)
        owed &= ~TROUBLE_AT_RISK; /* the miss says more */
    if (alert != NULL && owes_worst_again(s, alert, watched, reported))
        owed |= INT64_C(1) << trouble_worst(reported);
    return owed != 0 && notifier_chooses(s, notifier, watched->serial) ? owed : 0;
}

static int64_t owed_of_hosts(const struct rules *notifier, const struct alert *alert, bool closes)
{
    const enum job_event kind = closes ? EVENT_HOSTS_BACK : EVENT_HOSTS_LOST;
    const bool is_told = !closes && alert != NULL && alert->given_up.event == EVENT_NONE &&
                         (alert->given_up.dropped >> EVENT_HOSTS_LOST & 1) == 0;
    return !is_told && notifier_tells_of_hosts(notifier, kind) ? INT64_C(1) << kind : 0;
}

int64_t alert_retry_ms(const struct scheduler *s, const struct rules *notifier, const struct alert_given_up *given_up,
                       int64_t events)
{
    const bool is_same_message = (events >> given_up->event & 1) != 0 && given_up->version == notifier->job->version;
    if (given_up->stamp_ms == 0 || !is_same_message)
        return INT64_MIN;
    return given_up->stamp_ms + scheduler_wait_ms(s, ALERT_RETRY_MS) - s->now.stamp_ahead_ms;
}

static void compare(struct scheduler *s, const struct rules *notifier, struct watched *watched, struct owing *owing,
                    int64_t now_ms)
{
    const struct job *job = scheduler_job(s, watched->serial);
    const struct alert *alert = alert_find(watched, notifier->job->serial);
    const int64_t troubles =
        watched->troubles &
        (watched->has_problems ? notifier_events_for(&notifier->given, watched->serial) : ~INT64_C(0));
    const bool is_deleted = job == NULL && problem_serial_is_job(watched->serial);
    const bool closes = is_deleted || (troubles == 0 && !watched->holds_recovery);
    if ((closes && alert == NULL) || (alert != NULL && alert->is_sending) || notifier_has_events(s, notifier, watched))
        return;
    const int64_t closing = INT64_C(1) << (is_deleted ? EVENT_DELETED : EVENT_RECOVERED);
    int64_t events = watched->serial == 0 ? owed_of_hosts(notifier, alert, closes)
                     : closes             ? notifier_events(&notifier->given) & closing
                                          : owed_troubles(s, notifier, watched, job, alert);
    if (!closes)
        events = withhold_owed(s, notifier, watched, events);
    if ((events & TROUBLES_BEHIND_RISK) != 0) /* this message will name the job */
        events &= ~(watched->untold & TROUBLE_AT_RISK);
    if (events == 0 && !closes)
        return;
    const int64_t due_ms = alert != NULL ? alert_retry_ms(s, notifier, &alert->given_up, events) : INT64_MIN;
    if (due_ms > now_ms) {
        watched_look_at(s, watched, due_ms);
        return;
    }
    owing->jobs[owing->count] = watched;
    owing->items[owing->count++] = (struct owed){notifier->job->serial, watched->serial, (uint32_t)events};
}

/* Adds at most one item, because a notifier has one in a command. The next look finds a further warning. */
static void compare_warnings(struct scheduler *s, const struct rules *notifier, struct watched *watched,
                             struct owing *owing)
{
    for (enum job_event kind = EVENT_NONE; watched->warnings >> kind != 0; kind++) {
        struct owed owed;
        if (!warning_find_owed(s, notifier, watched, kind, &owed) || notifier_has_events(s, notifier, watched))
            continue;

        owing->jobs[owing->count] = watched;
        owing->items[owing->count++] = owed;
        return;
    }
}

static void remind(struct scheduler *s, struct watched *watched, struct owing *owing, int64_t now_ms)
{
    const int64_t due_ms = watched->remind_ms - s->now.stamp_ahead_ms;
    if (due_ms > now_ms) {
        watched_look_at(s, watched, due_ms);
        return;
    }
    owing->jobs[owing->count] = watched;
    owing->items[owing->count++] = (struct owed){.serial = watched->serial};
}

/* No pause covers a notifier, and it never reports on itself. */
static void look_at_notifier(struct scheduler *s, struct watched *watched, struct owing *owing, int64_t now_ms)
{
    for (const struct rules *other = s->notifiers; other != NULL; other = other->next_notifier)
        if (other->job->enabled && other->job->serial != watched->serial)
            compare(s, other, watched, owing, now_ms);
}

void alerts_look(struct scheduler *s, struct watched *watched, struct owing *owing, int64_t now_ms)
{
    const struct job *job = scheduler_job(s, watched->serial);
    int64_t ignored;
    if (job_sends_reports(job))
        report_look(s, watched, owing);
    if (job_sends_messages(job))
        look_at_notifier(s, watched, owing, now_ms);
    if (s->notifiers == NULL || job_sends_messages(job) ||
        (job != NULL && job_is_paused(s, job->serial, now_ms, &ignored)))
        return;
    if (watched->remind_ms != 0)
        remind(s, watched, owing, now_ms);
    for (const struct rules *notifier = s->notifiers; notifier != NULL; notifier = notifier->next_notifier) {
        const uint32_t count = owing->count;
        if (!notifier->job->enabled)
            continue;
        compare(s, notifier, watched, owing, now_ms);
        if (owing->count == count)
            compare_warnings(s, notifier, watched, owing);
    }
}

void alerts_propose(struct scheduler *s, const struct owing *owing)
{
    struct flight *flight = watched_flight(s, COMMAND_OWE, owing->jobs, owing->count);
    if (flight == NULL)
        return;
    owe_encode(owing->items, owing->count, &s->arena);
    flight_end(s, flight);
}
