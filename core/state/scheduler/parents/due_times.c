#include "state/scheduler/parents/due_times.h"

#include "lib/base/time_order.h"
#include "state/jobs/selection.h"
#include "state/retention/history.h"
#include "state/rounds/read.h"
#include "state/scheduler/index/named_calendar.h"

#define DAY_MS INT64_C(86400000)

enum {
    DAYS_BACK_MAX = 1024,     /* that a search goes back */
    EXCLUDED_TIMES_MAX = 256, /* separate periods in which a step leaves out the due times of its parents */
};

bool job_has_schedule(const struct job *job)
{
    return job->schedule != NULL && !schedule_is_manual(job->schedule);
}

/* --- a schedule --- */

/* Returns the first allowed due time in (from_ms, until_ms], or NO_DUE_TIME_YET. */
static int64_t first_between(struct parent_search *search, struct job *job, int64_t from_ms, int64_t until_ms)
{
    int64_t due_ms;
    search->work++;
    if (!job_next_due_time(job, from_ms, &due_ms) || due_ms > until_ms)
        return NO_DUE_TIME_YET;
    if (!job_skip_excluded(search->s, job, &due_ms) || due_ms > until_ms)
        return NO_DUE_TIME_YET;
    return due_ms;
}

/* Returns the last allowed due time in (from_ms, until_ms], or NO_DUE_TIME_YET. Schedules only search forward, so this
 * bisects. */
static int64_t last_between(struct parent_search *search, struct job *job, int64_t from_ms, int64_t until_ms)
{
    int64_t last_ms = first_between(search, job, from_ms, until_ms);
    while (last_ms != NO_DUE_TIME_YET && first_between(search, job, last_ms, until_ms) != NO_DUE_TIME_YET) {
        const int64_t middle_ms = last_ms + (until_ms - last_ms) / 2;
        const int64_t due_ms = first_between(search, job, middle_ms, until_ms);
        if (due_ms != NO_DUE_TIME_YET)
            last_ms = due_ms;
        else
            until_ms = middle_ms;
    }
    return last_ms;
}

static uint64_t hash_due_times(struct bytes document)
{
    static const char *const members[] = {"schedule", "timezone", "start_at",  "end_at",
                                          "exclude",  "only",     "day_match", "on_excluded"};
    uint64_t hash = 0;
    for (size_t i = 0; i < sizeof members / sizeof *members; i++) {
        const struct bytes value = document_member(document, members[i]);
        hash = hash64(hash + i, value.size > 0 ? value.data : "", value.size);
    }
    return hash;
}

/* Whether the job was enabled at this time with other due times than now. Its history then has the real ones. */
static enum status had_other_due_times(struct parent_search *search, const struct job_row *present, int64_t at_ms,
                                       const struct id *id, bool *ret)
{
    struct job_row then = *present;
    *ret = false;
    if (present->updated_ms <= at_ms)
        return STATUS_OK;

    while (then.updated_ms > at_ms) {
        search->work++;
        const enum status status = state_get_version(search->view, then.serial, then.version - 1, &then, search->err);
        if (status)
            return or_absent(status);
    }
    if (!then.enabled)
        return STATUS_OK;

    const uint64_t hash_then = hash_due_times(then.document);
    struct job_row now;
    TRY(state_get_job(search->view, id, &now, search->err));
    *ret = hash_due_times(now.document) != hash_then;
    return STATUS_OK;
}

static enum status latest_by_schedule(struct parent_search *search, struct job *job, int64_t until_ms, int64_t *ret_ms)
{
    if (job_counts_from_end(job)) {
        const bool is_due = !job_awaits_end(job) && job->next_ms <= until_ms;
        *ret_ms = is_due ? job->next_ms : NO_DUE_TIME_YET;
        return STATUS_OK;
    }

    struct job_spec spec;
    struct job_row row;
    TRY(state_get_spec(search->view, job->serial, &spec, search->err));
    TRY(state_get_job(search->view, &spec.id, &row, search->err));
    *ret_ms = last_between(search, job, row.created_ms, until_ms);

    bool is_outdated = false;
    if (*ret_ms != NO_DUE_TIME_YET)
        TRY(had_other_due_times(search, &row, *ret_ms, &spec.id, &is_outdated));
    if (is_outdated)
        *ret_ms = NO_DUE_TIME_YET;
    return STATUS_OK;
}

/* Moves *latest_ms to a later due time that has got a run. */
static enum status add_latest_run(struct parent_search *search, uint64_t serial, int64_t until_ms, int64_t *latest_ms)
{
    struct job_marks marks;
    TRY(state_get_marks(search->view, serial, &marks, search->err));

    struct execution_row run = {.previous = marks.newest};
    for (uint32_t i = 0; i < HISTORY_SEARCH_MAX && id_time_ms(&run.previous) > *latest_ms; i++) {
        const struct id at = run.previous;
        search->work++;
        TRY(history_read_run(search->view, &at, &run, search->err));

        const bool is_due_time = run.trigger == TRIGGER_SCHEDULE || run.trigger == TRIGGER_CATCHUP;
        if (is_due_time && run.scheduled_ms <= until_ms) {
            *latest_ms = later(*latest_ms, run.scheduled_ms);
            break;
        }
    }
    return STATUS_OK;
}

/* The same for one that was missed or paused. */
static enum status add_latest_range(struct parent_search *search, uint64_t serial, int64_t until_ms, int64_t *latest_ms)
{
    struct dropped_range range = {.reason = REASON_NONE};
    struct rows rows =
        rows_backward(search->view, KEY(&ranges_table, serial), KEY(&ranges_table, serial, until_ms), search->err);
    TRY(rows_first(&rows, &range));

    const bool was_due = range.reason != REASON_CALENDAR && range.reason != REASON_MAX_RUNS;
    if (was_due && range.last_ms <= until_ms)
        *latest_ms = later(*latest_ms, range.last_ms);
    return STATUS_OK;
}

/* The schedule knows the times at which the job was disabled, and the history those from before an edit. */
static enum status latest_of_own(struct parent_search *search, struct job *job, int64_t until_ms, int64_t *ret_ms)
{
    TRY(latest_by_schedule(search, job, until_ms, ret_ms));
    TRY(or_absent(add_latest_run(search, job->serial, until_ms, ret_ms)));
    return or_absent(add_latest_range(search, job->serial, until_ms, ret_ms));
}

/* --- a step --- */

/* Returns the last moment up to until_ms that the calendars, `start_at` and `end_at` of the step allow, or
 * NO_DUE_TIME_YET. */
static int64_t last_allowed(struct parent_search *search, struct job *step, int64_t until_ms)
{
    const struct job_rules *rules = &step->rules->given;
    if (rules->end_ms > 0)
        until_ms = earlier(until_ms, rules->end_ms - 1);

    const struct zone *zone = job_rules_have_calendars(rules) ? job_calendar_zone(search->s, step, NULL) : NULL;
    int64_t last_ms = zone == NULL ? until_ms : NO_DUE_TIME_YET;
    for (int64_t days = 1; last_ms == NO_DUE_TIME_YET && days <= DAYS_BACK_MAX; days *= 4) {
        for (int64_t at_ms = until_ms - days * DAY_MS, end_ms; at_ms <= until_ms; at_ms = later(end_ms, at_ms + 1)) {
            search->work++;
            if (calendar_rules_refuse(job_calendars(search->s, step->rules), zone, at_ms, &end_ms) < 0)
                last_ms = earlier(end_ms - 1, until_ms);
        }
    }
    return last_ms >= rules->start_ms ? last_ms : NO_DUE_TIME_YET;
}

/* Returns the first moment from at_ms on that the step allows, or any time after until_ms. */
static int64_t first_allowed(struct parent_search *search, struct job *step, int64_t at_ms, int64_t until_ms)
{
    const struct job_rules *rules = &step->rules->given;
    const struct zone *zone = job_rules_have_calendars(rules) ? job_calendar_zone(search->s, step, NULL) : NULL;
    at_ms = later(at_ms, rules->start_ms);
    for (int64_t end_ms; zone != NULL && at_ms <= until_ms; at_ms = later(end_ms, at_ms + 1)) {
        search->work++;
        if (calendar_rules_refuse(job_calendars(search->s, step->rules), zone, at_ms, &end_ms) < 0)
            break;
    }
    return rules->end_ms > 0 && at_ms >= rules->end_ms ? INT64_MAX : at_ms;
}

static enum status latest_of(struct parent_search *search, struct job *job, int64_t until_ms, int64_t *ret_ms);

/* A join is due when the last of its parents is, so it has no due time after that of its slowest parent. With
 * `depends_match: any` it has those of all. */
static enum status latest_of_parents(struct parent_search *search, struct job *step, int64_t until_ms, int64_t *ret_ms)
{
    const bool needs_one = step->rules->given.depends_any != 0;
    struct rows rows = rows_of(search->view, KEY(&parents_table, step->serial), search->err);
    struct link_row link;
    enum status status = STATUS_OK;
    *ret_ms = NEVER_DUE;
    for (bool is_first = true; !status && rows_next(&rows, &link); is_first = false) {
        struct job *parent = scheduler_job(search->s, key_number(&rows.key, 1));
        int64_t due_ms = NEVER_DUE;
        search->work++;
        if (parent != NULL && link.on != LINK_ON_FAILED)
            status = latest_of(search, parent, until_ms, &due_ms);
        *ret_ms = needs_one || is_first ? later(*ret_ms, due_ms) : earlier(*ret_ms, due_ms);
    }
    return rows_end(&rows, status);
}

/* Sets *ret if the step is a join across schedules, or is below one, and has left out each of its rounds with a due
 * time in [from_ms, until_ms]. It must have such a round. */
static enum status has_left_out_rounds(struct parent_search *search, uint64_t serial, int64_t from_ms, int64_t until_ms,
                                       bool *ret)
{
    struct round round = {.id = {{0}}};
    for (uint32_t i = 0; i < HISTORY_SEARCH_MAX; i++) {
        const struct id newer = round.id;
        search->work++;
        const enum status status = state_previous_round(search->view, serial, &newer, &round, search->err);
        if (status || id_time_ms(&round.id) < from_ms)
            return or_absent(status);

        struct step_row step;
        TRY(row_get_or_zeros(search->view, KEY(&steps_table, &round.id, serial), &step, search->err));
        const bool is_scheduled = (step.flags & (ROUND_IS_OLD | ROUND_IS_MANUAL)) == 0;
        const bool is_collected = (step.flags & STEP_IS_COLLECTED) != 0 || step.origin != round.row.first;
        if (is_scheduled && !is_collected)
            break;
        if (!is_scheduled || step.scheduled_ms < from_ms || step.scheduled_ms > until_ms)
            continue;

        *ret = step.end.reason == REASON_CALENDAR;
        if (!*ret)
            break;
    }
    *ret = false;
    return STATUS_OK;
}

/* Sets *ret if the step gets no run for due_ms, the latest due time of its parents up to until_ms.
 *
 * A join across schedules takes the due time of the parent that ends last, which may be later than due_ms. So the
 * calendar decides only if each parent is due within the excluded period. Otherwise the real round decides. */
static enum status is_left_out(struct parent_search *search, struct job *step, int64_t due_ms, int64_t until_ms,
                               bool *ret)
{
    const struct job_rules *rules = &step->rules->given;
    const bool can_leave_out = job_rules_have_calendars(rules) || rules->end_ms > 0 || rules->start_ms > due_ms;
    *ret = false;
    if (!can_leave_out)
        return STATUS_OK;

    const int64_t allowed_ms = first_allowed(search, step, due_ms, until_ms);
    int64_t excluded_ms = due_ms;
    if (allowed_ms > due_ms && allowed_ms <= until_ms)
        TRY(latest_of_parents(search, step, allowed_ms - 1, &excluded_ms));

    *ret = allowed_ms > due_ms && excluded_ms >= due_ms;
    if (*ret)
        return STATUS_OK;
    return has_left_out_rounds(search, step->serial, due_ms, until_ms, ret);
}

static enum status latest_of_rounds(struct parent_search *search, struct job *step, int64_t until_ms, int64_t *ret_ms)
{
    for (int i = 0; i < EXCLUDED_TIMES_MAX; i++) {
        TRY(latest_of_parents(search, step, until_ms, ret_ms));
        if (*ret_ms <= NO_DUE_TIME_YET)
            return STATUS_OK;

        bool goes_back = false;
        TRY(is_left_out(search, step, *ret_ms, until_ms, &goes_back));
        if (!goes_back)
            return STATUS_OK;
        until_ms = last_allowed(search, step, *ret_ms - 1);
    }
    return STATUS_OK; /* That time is later than the real one, so only a later success ends the wait. */
}

/* NULL: there are too many jobs. */
static struct job_above *find_or_add(struct parent_search *search, struct job *job)
{
    for (struct job_above *known = search->above; known < search->above + search->count; known++)
        if (known->job == job)
            return known;
    if (search->count == AWAITED_JOBS_ABOVE_MAX)
        return NULL;

    search->above[search->count] = (struct job_above){.job = job, .until_ms = INT64_MIN};
    return &search->above[search->count++];
}

static enum status latest_of(struct parent_search *search, struct job *job, int64_t until_ms, int64_t *ret_ms)
{
    struct job_above *known = find_or_add(search, job);
    *ret_ms = NEVER_DUE;
    if (known == NULL)
        return STATUS_OK;
    if (known->until_ms == until_ms) {
        *ret_ms = known->latest_ms;
        return STATUS_OK;
    }

    int64_t own_ms = NEVER_DUE, of_rounds_ms = NEVER_DUE;
    if (job_has_schedule(job))
        TRY(latest_of_own(search, job, until_ms, &own_ms));
    if (job->rules != NULL && job->rules->given.depends_count > 0)
        TRY(latest_of_rounds(search, job, until_ms, &of_rounds_ms));

    *ret_ms = later(own_ms, of_rounds_ms);
    known->until_ms = until_ms;
    known->latest_ms = *ret_ms;
    return STATUS_OK;
}

enum status parent_latest_due_time(struct parent_search *search, struct job *parent, int64_t until_ms, int64_t *ret_ms)
{
    search->count = 0;
    return latest_of(search, parent, until_ms, ret_ms);
}
