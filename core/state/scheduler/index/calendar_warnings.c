#include "state/scheduler/index/calendar_warnings.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "state/scheduler/index/named_calendar.h"
#include "state/scheduler/scheduler_internal.h"

/* How well a job suits as the carrier of a calendar's warning. A new carrier sends the message again, so the present
 * one stays unless only another job can reach a notifier. */
enum { RANK_USES = 1, RANK_CARRIES = 2, RANK_NOTIFIES = 4 };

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

static struct early_warning describe_calendar(const struct named_calendar *calendar, const struct job *job)
{
    struct early_warning warning = {.kind = EARLY_WARNING_CALENDAR, .job_version = job->version};
    (void)snprintf(warning.place, sizeof warning.place, "%s", calendar->name);
    (void)snprintf(
        warning.cause, sizeof warning.cause,
        "its last date is %s; after it, jobs with `only` stop, and jobs with `exclude` run on each date; add "
        "dates with `chronosctl calendar set %s --add DATE`, or remove the calendar from its jobs",
        calendar->end.date, calendar->name);
    return warning;
}

/* --- the carrier --- */

static bool reaches_notifier(const struct scheduler *s, const struct job *job)
{
    for (const struct rules *notifier = s->notifiers; notifier != NULL; notifier = notifier->next_notifier) {
        const bool sends_warnings = notifier->job->enabled && (notifier->given.tells >> EVENT_EARLY_WARNING & 1) != 0;
        if (sends_warnings && notifier_chooses(s, notifier, job->serial))
            return true;
    }
    return false;
}

static void offer_carrier(const struct scheduler *s, struct named_calendar *calendar, const struct job *job, int rank)
{
    if (calendar->carrier_rank > RANK_NOTIFIES + rank)
        return;

    rank += reaches_notifier(s, job) ? RANK_NOTIFIES : 0;
    const bool is_older = rank == calendar->carrier_rank && job->serial < calendar->carrier;
    if (rank > calendar->carrier_rank || is_older) {
        calendar->carrier = job->serial;
        calendar->carrier_rank = rank;
    }
}

/* Returns the calendar if it runs out for this job, and otherwise NULL. */
static struct named_calendar *find_running_out(const struct scheduler *s, const char *name, const struct job *job,
                                               int64_t now_ms)
{
    struct named_calendar *calendar = map_get(&s->calendars, name, strlen(name));
    return calendar != NULL && runs_out_for(calendar, job, now_ms) ? calendar : NULL;
}

static void offer_to_calendars(const struct scheduler *s, const struct job *job, struct bytes names, int64_t now_ms)
{
    for (const char *name = texts_next(names, NULL); name != NULL; name = texts_next(names, name)) {
        struct named_calendar *calendar = find_running_out(s, name, job, now_ms);
        if (calendar != NULL)
            offer_carrier(s, calendar, job, RANK_USES);
    }
}

static enum status offer_present_carriers(struct scheduler *s, struct calendar_warning_search *search,
                                          struct error *err)
{
    struct rows rows = rows_of(search->view, KEY(&early_warnings_table), err);
    struct early_warning stored;
    while (rows_next(&rows, &stored)) {
        const struct job *job = scheduler_job(s, key_number(&rows.key, 0));
        if (stored.kind != EARLY_WARNING_CALENDAR || !uses_calendars(job))
            continue;

        struct named_calendar *calendar = find_running_out(s, stored.place, job, search->now_ms);
        if (calendar != NULL)
            offer_carrier(s, calendar, job, RANK_CARRIES);
    }
    return rows_end(&rows, STATUS_OK);
}

/* --- differences from the state --- */

static void propose(struct calendar_warning_search *search, uint64_t job, const struct early_warning *warning)
{
    if (search->change_count == CALENDAR_WARNING_CHANGES_MAX)
        return;
    search->change_count++;
    search->propose(search->arg, job, warning);
}

static enum status open_warning(struct calendar_warning_search *search, uint64_t job,
                                const struct early_warning *wanted, struct error *err)
{
    struct early_warning stored;
    TRY(row_get_or_zeros(search->view, KEY(&early_warnings_table, job, early_warning_place(wanted)), &stored, err));
    if (stored.job_version == wanted->job_version && strcmp(stored.cause, wanted->cause) == 0)
        return STATUS_OK;

    uint32_t count = 0;
    TRY(rows_count(search->view, KEY(&early_warnings_table, job), EARLY_WARNINGS_OF_JOB_MAX, &count, err));
    if (stored.cause[0] != '\0' || count < EARLY_WARNINGS_OF_JOB_MAX)
        propose(search, job, wanted);
    return STATUS_OK;
}

static bool is_obsolete(struct scheduler *s, uint64_t serial, const struct early_warning *stored, int64_t now_ms)
{
    if (stored->kind == EARLY_WARNING_CALENDAR) {
        const struct named_calendar *calendar = map_get(&s->calendars, stored->place, strlen(stored->place));
        return calendar == NULL || calendar->carrier != serial;
    }
    if (stored->kind != EARLY_WARNING_ENDED)
        return false;

    struct job *job = scheduler_job(s, serial);
    return !uses_calendars(job) || !has_ended(s, job, now_ms);
}

static enum status end_obsolete_warnings(struct scheduler *s, struct calendar_warning_search *search, struct error *err)
{
    struct rows rows = rows_of(search->view, KEY(&early_warnings_table), err);
    struct early_warning stored;
    while (rows_next(&rows, &stored)) {
        const uint64_t serial = key_number(&rows.key, 0);
        stored.cause[0] = '\0';
        if (is_obsolete(s, serial, &stored, search->now_ms))
            propose(search, serial, &stored);
    }
    return rows_end(&rows, STATUS_OK);
}

/* --- the search --- */

static enum status visit_jobs(struct scheduler *s, struct calendar_warning_search *search, struct error *err)
{
    uint32_t cursor = 0;
    for (struct job *job = job_table_next(&s->jobs, &cursor); job != NULL; job = job_table_next(&s->jobs, &cursor)) {
        if (!uses_calendars(job))
            continue;

        search->job_count++;
        offer_to_calendars(s, job, job->rules->given.only, search->now_ms);
        offer_to_calendars(s, job, job->rules->given.exclude, search->now_ms);
        if (has_ended(s, job, search->now_ms)) {
            const struct early_warning warning = describe_end(job);
            TRY(open_warning(search, job->serial, &warning, err));
        }
    }
    return STATUS_OK;
}

static enum status open_calendar_warnings(struct scheduler *s, struct calendar_warning_search *search,
                                          struct error *err)
{
    uint32_t cursor = 0;
    for (const struct named_calendar *calendar = map_next(&s->calendars, &cursor); calendar != NULL;
         calendar = map_next(&s->calendars, &cursor)) {
        if (calendar->carrier == 0)
            continue;

        const struct early_warning warning = describe_calendar(calendar, scheduler_job(s, calendar->carrier));
        TRY(open_warning(search, calendar->carrier, &warning, err));
    }
    return STATUS_OK;
}

enum status calendar_warnings_search(struct scheduler *s, struct calendar_warning_search *search, struct error *err)
{
    uint32_t cursor = 0;
    for (struct named_calendar *calendar = map_next(&s->calendars, &cursor); calendar != NULL;
         calendar = map_next(&s->calendars, &cursor)) {
        calendar->carrier = 0;
        calendar->carrier_rank = 0;
    }

    if (s->calendars.count > 0) {
        TRY(offer_present_carriers(s, search, err));
        TRY(visit_jobs(s, search, err));
        TRY(open_calendar_warnings(s, search, err));
    }
    return end_obsolete_warnings(s, search, err);
}
