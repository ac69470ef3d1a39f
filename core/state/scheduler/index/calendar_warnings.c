#include "state/scheduler/index/calendar_warnings.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "state/preflight/calendar_alerts.h"
#include "state/scheduler/index/named_calendar.h"
#include "state/scheduler/messages/warnings.h"
#include "state/scheduler/messages/withhold.h"

/* --- what is wanted --- */

static bool uses_calendars(const struct job *job)
{
    if (job == NULL || !job->enabled || job->rules == NULL || job->schedule == NULL)
        return false;
    return job->rules->given.exclude.size + job->rules->given.only.size > 0;
}

/* A single excluded range, such as a freeze, is meant to end. */
static bool runs_out_for(const struct named_calendar *calendar, const struct job *job, int64_t now_ms)
{
    if (!calendar_end_is_near(&calendar->end, now_ms) || calendar->end.is_single_date)
        return false;
    if (texts_have(job->rules->given.only, calendar->name))
        return true;
    return calendar->end.entry_count > 1 && texts_have(job->rules->given.exclude, calendar->name);
}

static bool has_ended(struct scheduler *s, struct job *job, int64_t now_ms)
{
    int64_t due_ms = 0;
    if (job->rules->given.only.size == 0 || scheduler_job_next(s, job->serial, &due_ms))
        return false;

    /* A pause, the schedule itself or `end_at` can be the cause, too. */
    if (!job_next_due_time(job, now_ms, &due_ms))
        return false;
    return !job_has_allowed_time(s, job, due_ms);
}

static struct early_warning describe_end(const struct job *job)
{
    struct early_warning warning = {.kind = EARLY_WARNING_ENDED, .job_version = job->version};
    (void)snprintf(warning.place, sizeof warning.place, "%s", texts_next(job->rules->given.only, NULL));
    (void)snprintf(warning.cause, sizeof warning.cause,
                   "the calendar %.128s leaves it no due time; add dates to that calendar, or disable the job",
                   warning.place);
    return warning;
}

static struct early_warning describe_calendar(const struct named_calendar *calendar, int64_t job_version)
{
    struct early_warning warning = {.kind = EARLY_WARNING_CALENDAR, .job_version = job_version};
    (void)snprintf(warning.place, sizeof warning.place, "%s", calendar->name);
    if (calendar->end.has_later_repeats) {
        (void)snprintf(
            warning.cause, sizeof warning.cause,
            "its last listed date is %s, and only the dates of rules follow; import a newer file, or add dates "
            "with `chronosctl calendar set %s --add DATE`",
            calendar->end.date, calendar->name);
        return warning;
    }

    (void)snprintf(
        warning.cause, sizeof warning.cause,
        "its last date is %s; after it, jobs with `only` stop, and jobs with `exclude` run on each date; add "
        "dates with `chronosctl calendar set %s --add DATE`, or remove the calendar from its jobs",
        calendar->end.date, calendar->name);
    return warning;
}

/* --- who learns of a calendar's end through a job --- */

/* Whether no pause or mute withholds the job's messages. */
static bool can_notify(struct scheduler *s, const struct calendar_warning_search *search, const struct job *job)
{
    int64_t ignored;
    if (job_is_paused(s, job->serial, search->now_ms, &ignored))
        return false;

    struct job_mutes mutes;
    withhold_select_mutes(s, search->view, job->serial, search->now_ms, &mutes);
    return mute_of_host(&mutes, NULL) == NULL;
}

static void add_notifiers(const struct scheduler *s, struct calendar_warning_search *search, const struct job *job,
                          struct calendar_audience *audience)
{
    const struct rules *notifier = s->notifiers;
    for (uint32_t i = 0; notifier != NULL && i < NOTIFIERS_MAX; i++, notifier = notifier->next_notifier) {
        const bool sends_warnings = notifier->job->enabled && (notifier->given.tells >> EVENT_EARLY_WARNING & 1) != 0;
        if (!sends_warnings || audience->notifiers[i])
            continue;

        search->work++;
        audience->notifiers[i] = notifier_chooses(s, notifier, job->serial);
    }
}

/* Returns `audience` with those whom a warning at this job reaches. */
static struct calendar_audience audience_with_job(struct scheduler *s, struct calendar_warning_search *search,
                                                  const struct job *job, struct calendar_audience audience)
{
    audience.has_job = true;
    if (can_notify(s, search, job))
        add_notifiers(s, search, job, &audience);

    const struct team *team = teams_of_job(&s->teams, search->view, job->serial);
    if (team != NULL && team - s->teams.items < TEAMS_MAX)
        audience.teams[team - s->teams.items] = true;
    return audience;
}

/* --- changes --- */

static void propose(struct calendar_warning_search *search, const struct buffer *command)
{
    if (search->change_count == CALENDAR_WARNING_CHANGES_MAX || command->failed != STATUS_OK)
        return;
    search->change_count++;
    search->propose(search->arg, buffer_bytes(command));
}

static void propose_warning(struct calendar_warning_search *search, uint64_t job, const struct early_warning *warning)
{
    auto_buffer struct buffer command = {.limit = ENTRY_SIZE_MAX};
    early_warning_encode(job, warning, &command);
    propose(search, &command);
}

/* Proposes the warning unless the job has it. TOO_MANY: the job has no space for a further one. */
static enum status open_warning(struct calendar_warning_search *search, uint64_t job,
                                const struct early_warning *wanted, struct error *err)
{
    struct early_warning stored;
    TRY(row_get_or_zeros(search->view, KEY(&early_warnings_table, job, early_warning_place(wanted)), &stored, err));
    if (stored.job_version == wanted->job_version && strcmp(stored.cause, wanted->cause) == 0)
        return STATUS_OK;

    uint32_t count = 0;
    TRY(rows_count(search->view, KEY(&early_warnings_table, job), EARLY_WARNINGS_OF_JOB_MAX, &count, err));
    if (stored.cause[0] == '\0' && count == EARLY_WARNINGS_OF_JOB_MAX)
        return STATUS_TOO_MANY;

    propose_warning(search, job, wanted);
    return STATUS_OK;
}

/* Opens the calendar's warning at the job. NOT_FOUND: the calendar does not run out for the job, or other jobs already
 * reach the same notifiers and team. TOO_MANY: as above. */
static enum status open_calendar_warning(struct scheduler *s, struct calendar_warning_search *search,
                                         const struct job *job, const char *name, struct error *err)
{
    struct named_calendar *calendar = map_get(&s->calendars, name, strlen(name));
    if (calendar == NULL || !runs_out_for(calendar, job, search->now_ms))
        return STATUS_NOT_FOUND;

    const struct calendar_audience audience = audience_with_job(s, search, job, calendar->warned);
    if (memcmp(&audience, &calendar->warned, sizeof audience) == 0)
        return STATUS_NOT_FOUND;

    const struct early_warning warning = describe_calendar(calendar, job->version);
    TRY(open_warning(search, job->serial, &warning, err));
    calendar->warned = audience;

    /* The calendar's alerts name no job, so the leader cannot tell which jobs their changes concern. */
    return warning_changed(s, EVENT_EARLY_WARNING, job->serial);
}

/* --- stored warnings --- */

/* Brings a stored warning up to date. NOT_FOUND: it is obsolete. */
static enum status update_warning(struct scheduler *s, struct calendar_warning_search *search, uint64_t serial,
                                  const struct early_warning *stored, struct error *err)
{
    if (stored->kind == EARLY_WARNING_CANNOT_START)
        return STATUS_OK;

    struct job *job = scheduler_job(s, serial);
    if (!uses_calendars(job))
        return STATUS_NOT_FOUND;
    if (stored->kind == EARLY_WARNING_CALENDAR)
        return open_calendar_warning(s, search, job, stored->place, err);
    return has_ended(s, job, search->now_ms) ? STATUS_OK : STATUS_NOT_FOUND;
}

static enum status update_warnings(struct scheduler *s, struct calendar_warning_search *search, struct error *err)
{
    struct rows rows = rows_of(search->view, KEY(&early_warnings_table), err);
    struct early_warning stored;
    enum status status = STATUS_OK;
    while (or_absent(status) == STATUS_OK && rows_next(&rows, &stored)) {
        const uint64_t serial = key_number(&rows.key, 0);
        status = update_warning(s, search, serial, &stored, err);
        stored.cause[0] = '\0';
        if (status == STATUS_NOT_FOUND)
            propose_warning(search, serial, &stored);
    }
    return rows_end(&rows, or_absent(status));
}

/* --- new warnings --- */

/* A job that needs no warning or has no space for it is no error. */
static enum status unless_left_out(enum status status)
{
    return status == STATUS_TOO_MANY ? STATUS_OK : or_absent(status);
}

static enum status visit_calendars(struct scheduler *s, struct calendar_warning_search *search, const struct job *job,
                                   struct bytes names, struct error *err)
{
    for (const char *name = texts_next(names, NULL); name != NULL; name = texts_next(names, name))
        TRY(unless_left_out(open_calendar_warning(s, search, job, name, err)));
    return STATUS_OK;
}

static enum status visit_job(struct scheduler *s, struct calendar_warning_search *search, struct job *job,
                             struct error *err)
{
    search->work++;
    TRY(visit_calendars(s, search, job, job->rules->given.only, err));
    TRY(visit_calendars(s, search, job, job->rules->given.exclude, err));
    if (!has_ended(s, job, search->now_ms))
        return STATUS_OK;

    const struct early_warning warning = describe_end(job);
    return unless_left_out(open_warning(search, job->serial, &warning, err));
}

static enum status visit_jobs(struct scheduler *s, struct calendar_warning_search *search, struct error *err)
{
    const uint32_t work_max = search->work + CALENDAR_WARNING_WORK_MAX;
    while (search->work < work_max && search->change_count < CALENDAR_WARNING_CHANGES_MAX) {
        struct job *job = job_table_next(&s->jobs, &search->job_cursor);
        if (job == NULL) {
            search->job_cursor = 0;
            break;
        }
        if (uses_calendars(job))
            TRY(visit_job(s, search, job, err));
    }
    return STATUS_OK;
}

/* --- alerts --- */

/* The serials in `alerts` of the calendars that run out, in ascending order. */
struct current_alerts {
    uint32_t count;
    uint64_t serials[CALENDARS_MAX];
};

static int compare_serials(const void *a, const void *b)
{
    const uint64_t x = *(const uint64_t *)a;
    const uint64_t y = *(const uint64_t *)b;
    return (x > y) - (x < y);
}

static void find_current_alerts(const struct scheduler *s, int64_t now_ms, struct current_alerts *ret)
{
    uint32_t cursor = 0;
    ret->count = 0;
    for (const struct named_calendar *calendar = map_next(&s->calendars, &cursor);
         calendar != NULL && ret->count < CALENDARS_MAX; calendar = map_next(&s->calendars, &cursor)) {
        if (!calendar_end_is_near(&calendar->end, now_ms))
            continue;

        const struct early_warning warning = describe_calendar(calendar, 0);
        ret->serials[ret->count++] = calendar_alert_of_warning(&warning);
    }
    qsort(ret->serials, ret->count, sizeof *ret->serials, compare_serials);
}

static enum status end_obsolete_alerts(struct calendar_warning_search *search, uint64_t notifier,
                                       const struct current_alerts *current, struct error *err)
{
    struct rows rows =
        rows_from(search->view, KEY(&alerts_table, notifier), KEY(&alerts_table, notifier, CALENDAR_ALERT_FIRST), err);
    while (rows_next_key(&rows) && alert_is_of_calendar(key_number(&rows.key, 1))) {
        const uint64_t serial = key_number(&rows.key, 1);
        if (bsearch(&serial, current->serials, current->count, sizeof serial, compare_serials) != NULL)
            continue;

        auto_buffer struct buffer command = {.limit = ENTRY_SIZE_MAX};
        calendar_alert_end_encode(serial, &command);
        propose(search, &command);
    }
    return rows_end(&rows, STATUS_OK);
}

/* --- the search --- */

enum status calendar_warnings_search(struct scheduler *s, struct calendar_warning_search *search, struct error *err)
{
    uint32_t cursor = 0;
    for (struct named_calendar *calendar = map_next(&s->calendars, &cursor); calendar != NULL;
         calendar = map_next(&s->calendars, &cursor))
        calendar->warned = (struct calendar_audience){.has_job = false};

    /* The stored warnings come first, so that they stay at their jobs. */
    TRY(update_warnings(s, search, err));
    if (s->calendars.count > 0)
        TRY(visit_jobs(s, search, err));

    struct current_alerts current;
    find_current_alerts(s, search->now_ms, &current);
    for (const struct rules *notifier = s->notifiers; notifier != NULL; notifier = notifier->next_notifier)
        TRY(end_obsolete_alerts(search, notifier->job->serial, &current, err));
    return STATUS_OK;
}
