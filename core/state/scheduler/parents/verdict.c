#include "state/scheduler/parents/verdict.h"

#include <stdio.h>

#include "lib/base/clock.h"
#include "state/problems/classes.h"
#include "state/rounds/read.h"
#include "state/scheduler/parents/results.h"

/* A parent that has not ended as asked. */
struct lacking_parent {
    struct job *job;
    int64_t due_ms;
    struct step_end end; /* status PENDING: it has had no other end since */
    bool is_blocking;
};

/* --- work that is still to come --- */

struct coming_work {
    bool has_own_time; /* for the awaited due time */
    bool has_any;      /* for that time or a later one */
    bool has_no_run;   /* it is between two steps, so only a change of an event or a round shows its end */
};

static void add_work(struct coming_work *work, int64_t due_ms, int64_t awaited_ms)
{
    work->has_own_time |= due_ms == awaited_ms;
    work->has_any |= due_ms >= awaited_ms;
}

static bool is_above(const struct parent_search *search, uint64_t serial)
{
    for (uint32_t i = 0; i < search->count; i++)
        if (search->above[i].job->serial == serial)
            return true;
    return false;
}

static void add_runs_and_due_times(const struct job *job, int64_t awaited_ms, struct coming_work *work)
{
    for (const struct run *run = job->runs; run != NULL; run = run->job_next) {
        /* A parent that waits for its own parents can wait for ever, so its problem is one for this job too. */
        if (!run->is_blocked_by_parent)
            add_work(work, run->scheduled_ms, awaited_ms);
    }

    if (!job->enabled || !job_has_schedule(job) || job->next_ms == INT64_MAX)
        return;
    if (awaited_ms == NO_DUE_TIME_YET)
        work->has_any = true;
    else if (job->mark_ms < awaited_ms && job->next_ms <= awaited_ms)
        add_work(work, awaited_ms, awaited_ms);
}

/* Adds the newest round of a job above, if that round may still get to the parent. */
static enum status add_open_round(struct parent_search *search, uint64_t serial, const struct lacking_parent *parent,
                                  struct coming_work *work)
{
    struct round round;
    TRY(state_previous_round(search->view, serial, &(struct id){{0}}, &round, search->err));
    if (round.row.active == 0)
        return STATUS_OK;

    struct step_row step;
    const enum status status =
        row_get(search->view, KEY(&steps_table, &round.id, parent->job->serial), &step, search->err);
    TRY(or_absent(status));
    if (status == STATUS_NOT_FOUND || !step_has_result(&step))
        add_work(work, round.row.scheduled_ms, parent->due_ms);
    return STATUS_OK;
}

static enum status find_coming_work(struct parent_search *search, const struct lacking_parent *parent,
                                    struct coming_work *ret)
{
    *ret = (struct coming_work){.has_any = false};
    for (uint32_t i = 0; i < search->count; i++)
        add_runs_and_due_times(search->above[i].job, parent->due_ms, ret);
    if (ret->has_own_time || search->count == 1)
        return STATUS_OK;

    struct coming_work between = {.has_any = false};
    for (const struct pending_event *event = search->s->first_event; event != NULL; event = event->later) {
        search->work++;
        if (event->scheduled_ms >= parent->due_ms && is_above(search, event->serial))
            add_work(&between, event->scheduled_ms, parent->due_ms);
    }
    for (uint32_t i = 1; i < search->count; i++)
        if (job_has_schedule(search->above[i].job))
            TRY(or_absent(add_open_round(search, search->above[i].job->serial, parent, &between)));

    ret->has_own_time = between.has_own_time;
    ret->has_any |= between.has_any;
    ret->has_no_run = between.has_any;
    return STATUS_OK;
}

/* --- words --- */

static const char *end_words(const struct lacking_parent *parent)
{
    if (parent->end.status == RUN_SUCCESS && parent->end.reason != REASON_SKIPS_REST)
        return "did not run on all its machines";
    if (parent->end.status != RUN_PENDING)
        return step_end_words(&parent->end);
    return parent->job->enabled ? "has not run" : "is disabled";
}

static enum status describe(struct parent_search *search, const struct lacking_parent *parent,
                            char ret[ERROR_TEXT_SIZE])
{
    struct job_spec spec;
    TRY(state_get_spec(search->view, parent->job->serial, &spec, search->err));
    if (parent->due_ms == NEVER_DUE) {
        (void)snprintf(ret, ERROR_TEXT_SIZE, "its parent %s has no due times", spec.name);
        return STATUS_OK;
    }

    char time[TIME_TEXT_SIZE], due[sizeof " (due 2027-01-31 02:00:00 UTC)"] = "";
    time_format(parent->due_ms, time);
    if (parent->due_ms != NO_DUE_TIME_YET)
        (void)snprintf(due, sizeof due, " (due %.10s %.8s UTC)", time, time + sizeof "2027-01-31");
    if (!parent->is_blocking) {
        (void)snprintf(ret, ERROR_TEXT_SIZE, "its parent %s has not ended yet%s", spec.name, due);
        return STATUS_OK;
    }

    /* A retry needs a problem of the parent. */
    const bool has_run = parent->end.status != RUN_PENDING;
    const bool has_problem = has_run && work_end_of(&parent->end, true) > WORK_NOT_WANTED;
    const char *trigger = job_has_schedule(parent->job) ? "job trigger" : "pipeline trigger";
    (void)snprintf(ret, ERROR_TEXT_SIZE,
                   "its parent %s %s%s; the job starts after the next success of that parent: chronosctl %s %s",
                   spec.name, end_words(parent), due, has_problem ? "retry" : trigger, spec.name);
    return STATUS_OK;
}

/* --- the verdict --- */

static uint64_t find_job_with_sets(const struct parent_search *search)
{
    for (uint32_t i = 0; i < search->count; i++)
        if (job_has_sets(search->above[i].job))
            return search->above[i].job->serial;
    return 0;
}

/* NOT_FOUND: the parent has ended as asked. */
static enum status find_lack(struct parent_search *search, enum link_on on, int64_t due_ms,
                             struct lacking_parent *parent, uint64_t *wakers)
{
    const enum status status = parent_latest_due_time(search, parent->job, due_ms, &parent->due_ms);
    if (status == STATUS_NOT_FOUND)
        return STATUS_BUSY; /* The view has a deletion that the index lacks. */
    TRY(status);

    for (uint32_t i = 0; i < search->count; i++)
        *wakers |= job_bit(search->above[i].job->serial);
    parent->is_blocking = parent->due_ms == NEVER_DUE;
    if (parent->is_blocking)
        return STATUS_OK;

    struct results results;
    const struct results_query query = {parent->job, find_job_with_sets(search), parent->due_ms, on};
    if (results_find(search, &query, &results) != STATUS_OK)
        return STATUS_BUSY;
    if (results.is_as_asked)
        return STATUS_NOT_FOUND;

    struct coming_work work;
    TRY(find_coming_work(search, parent, &work));
    parent->end = results.other;
    parent->is_blocking = !work.has_own_time && (parent->end.status != RUN_PENDING || !work.has_any);
    if (work.has_no_run)
        *wakers = UINT64_MAX;
    return STATUS_OK;
}

enum status due_verdict_find(struct parent_search *search, uint64_t serial, int64_t due_ms, uint64_t blocker,
                             struct due_verdict *ret)
{
    *ret = (struct due_verdict){.wait = PARENT_WAIT_OVER, .wakers = job_bit(serial)};
    struct lacking_parent first = {.job = NULL};
    struct rows rows = rows_of(search->view, KEY(&awaited_parents_table, serial), search->err);
    struct link_row link;
    enum status status = STATUS_OK;
    while (!status && !first.is_blocking && rows_next(&rows, &link)) {
        struct lacking_parent parent = {.job = scheduler_job(search->s, key_number(&rows.key, 1))};
        status =
            parent.job != NULL ? find_lack(search, (enum link_on)link.on, due_ms, &parent, &ret->wakers) : STATUS_BUSY;
        if (!status && parent.job->serial == blocker)
            parent.is_blocking = true;
        if (!status && (first.job == NULL || parent.is_blocking))
            first = parent;
        status = or_absent(status);
    }
    TRY(rows_end(&rows, status));
    if (first.job == NULL)
        return STATUS_OK;

    ret->wait = first.is_blocking ? PARENT_WAIT_BLOCKED : PARENT_WAIT_PENDING;
    ret->parent = first.job->serial;
    ret->awaited_ms = first.due_ms;
    return describe(search, &first, ret->why);
}
