/* The due times of a job with `start_when: both` wait for its parents, as in state/scheduler/parents/. */
#include <string.h>

#include "lib/base/array.h"
#include "node/forecast/simulate_internal.h"
#include "state/retention/history.h"

enum {
    JOBS_ASKED_MAX = 1000,     /* for a due time, to judge one parent */
    REPLACEABLE_TIMES_MAX = 8, /* that wait in a job which does not keep each of them */
};

/* --- the due times of a parent --- */

struct search {
    struct forecast_simulation *s;
    int64_t until_ms;
    uint32_t left;
};

static int64_t next_due_time(struct search *search, struct forecast_job *job, int64_t from_ms);

/* Returns how many of the job's listed due times are not after this time. */
static uint32_t count_due_times(const struct forecast_job *job, int64_t until_ms)
{
    uint32_t at;
    BINARY_SEARCH(at, 0, job->due_time_count, job->due_times_ms[at] > until_ms);
    return at;
}

static void add_due_time(struct forecast_simulation *s, struct forecast_job *job, int64_t due_ms)
{
    if (!ARRAY_RESERVE(&job->due_times_ms, &job->due_time_capacity, job->due_time_count + 1)) {
        s->lacks_memory = true;
        return;
    }

    const uint32_t at = count_due_times(job, due_ms);
    memmove(&job->due_times_ms[at + 1], &job->due_times_ms[at], (job->due_time_count - at) * sizeof due_ms);
    job->due_times_ms[at] = due_ms;
    job->due_time_count++;
}

void forecast_plan_due_time(struct forecast_simulation *s, struct forecast_job *job, int64_t due_ms)
{
    if (job->edited_ms == 0)
        return;

    job->due_time_count = count_due_times(job, s->now_ms);
    add_due_time(s, job, due_ms);
}

/* A frequent job that is counted, or not simulated yet, has a new result at any time. */
static int64_t next_of_schedule(const struct search *search, const struct forecast_job *job, int64_t from_ms)
{
    if (job->is_counted || (job->is_frequent && search->s->now_ms < search->s->span->from_ms))
        return NEVER;

    const uint32_t at = count_due_times(job, from_ms);
    const int64_t listed_ms = at < job->due_time_count ? job->due_times_ms[at] : NEVER;
    if (counts_from_end(job))
        return listed_ms;
    return earlier(listed_ms, forecast_job_next(job, later(from_ms, job->edited_ms)));
}

/* A join has a new due time once each parent has had one. With `depends_match: any`, one parent is enough. */
static int64_t next_of_rounds(struct search *search, const struct forecast_job *step, int64_t from_ms)
{
    int64_t next_ms = NEVER;
    for (uint32_t i = 0; i < step->parent_count; i++) {
        const struct forecast_link *link = &step->parents[i];
        const int64_t due_ms = link->on == LINK_ON_FAILED ? NEVER : next_due_time(search, link->parent, from_ms);
        next_ms = step->is_any_join || i == 0 ? earlier(next_ms, due_ms) : later(next_ms, due_ms);
    }
    return next_ms;
}

/* Returns the first due time after from_ms that no calendar excludes, or any time after search->until_ms. */
static int64_t next_due_time(struct search *search, struct forecast_job *job, int64_t from_ms)
{
    while (search->left > 0 && job->is_ordered) {
        search->left--;
        search->s->model->work++;

        int64_t until_ms;
        const int64_t due_ms = earlier(next_of_schedule(search, job, from_ms), next_of_rounds(search, job, from_ms));
        if (due_ms > search->until_ms || !forecast_job_leaves_out(job, NULL, due_ms, &until_ms))
            return due_ms;
        if (until_ms > search->until_ms)
            break;

        /* The earlier parent of a join may be due within the excluded period, and the later parent after it. */
        const bool joins_schedules = job->origin == NULL && job->parent_count > 0 && !job->is_any_join;
        from_ms = joins_schedules ? due_ms : later(due_ms, until_ms - 1);
    }
    return NEVER;
}

static bool has_due_time(struct forecast_simulation *s, struct forecast_job *job, int64_t from_ms, int64_t until_ms)
{
    struct search search = {.s = s, .until_ms = until_ms, .left = JOBS_ASKED_MAX};
    return next_due_time(&search, job, from_ms) <= until_ms;
}

static bool is_lacking(struct forecast_simulation *s, struct forecast_job *parent, int64_t due_ms)
{
    const bool lacks_first = parent->succeeded_ms == 0 && !parent->is_counted;
    return lacks_first || has_due_time(s, parent, parent->succeeded_ms, due_ms);
}

/* Returns the first parent that has not succeeded for its latest due time up to this one, or NULL. */
static struct forecast_job *find_lacking(struct forecast_simulation *s, const struct forecast_job *job, int64_t due_ms)
{
    for (uint32_t i = 0; i < job->awaited_count; i++)
        if (is_lacking(s, job->awaited[i].parent, due_ms))
            return job->awaited[i].parent;
    return NULL;
}

static bool is_blocked(struct search *search, const struct forecast_job *job, int64_t due_ms);

/* Whether a run for this time brings the parent's result for its latest due time up to until_ms. */
static bool is_awaited(struct forecast_simulation *s, struct forecast_job *parent, int64_t due_ms, int64_t until_ms)
{
    return due_ms <= until_ms && !has_due_time(s, parent, due_ms, until_ms);
}

/* Returns the earliest due time of the awaited runs of `job` and of the jobs above it, or NEVER. A run does not count
 * if a step on its way leaves it out, or if its own parents block it. */
static int64_t find_awaited_run(struct search *search, struct forecast_job *parent, const struct forecast_job *job,
                                int64_t until_ms)
{
    int64_t first_ms = NEVER;
    for (const struct forecast_run *run = job->first_run; run != NULL; run = run->next)
        if (is_awaited(search->s, parent, run->round.due_ms, until_ms))
            first_ms = earlier(first_ms, run->round.due_ms);
    for (const struct forecast_run *run = job->awaiting; run != NULL; run = run->next)
        if (is_awaited(search->s, parent, run->round.due_ms, until_ms) && !is_blocked(search, job, run->round.due_ms))
            first_ms = earlier(first_ms, run->round.due_ms);

    for (uint32_t i = 0; i < job->parent_count && search->left > 0; i++) {
        int64_t ignored;
        search->left--;
        const int64_t due_ms = find_awaited_run(search, parent, job->parents[i].parent, until_ms);
        if (due_ms < first_ms && !forecast_job_leaves_out(job, NULL, due_ms, &ignored))
            first_ms = due_ms;
    }
    return first_ms;
}

/* Whether only a later due time of a parent can end the wait. */
static bool is_blocked(struct search *search, const struct forecast_job *job, int64_t due_ms)
{
    for (uint32_t i = 0; i < job->awaited_count && search->left > 0; i++) {
        struct forecast_job *parent = job->awaited[i].parent;
        search->left--;
        if (has_due_time(search->s, parent, parent->succeeded_ms, due_ms) &&
            find_awaited_run(search, parent, parent, due_ms) == NEVER)
            return true;
    }
    return false;
}

/* Only the history knows the due times of @after, and those from before the job's last edit. */
static enum status load_past(struct forecast_simulation *s, struct forecast_job *job)
{
    struct state_view *view = s->model->view;
    job->edited_ms = s->now_ms;
    if (job->member->serial == 0 || !job->exists)
        return STATUS_OK;

    struct job_row row;
    struct job_marks marks;
    TRY(state_get_job(view, &job->id, &row, s->model->err));
    TRY(state_get_marks(view, job->member->serial, &marks, s->model->err));
    if (s->group->side == BEFORE || job->member->edit == NULL)
        job->edited_ms = row.updated_ms;

    struct execution_row run = {.previous = marks.newest};
    for (uint32_t i = 0; i < HISTORY_SEARCH_MAX && id_time_ms(&run.previous) > job->succeeded_ms; i++) {
        const struct id at = run.previous;
        s->model->work++;
        TRY(history_read_run(view, &at, &run, s->model->err));

        if (run.trigger == TRIGGER_SCHEDULE || run.trigger == TRIGGER_CATCHUP)
            add_due_time(s, job, run.scheduled_ms);
        if (run.status == RUN_SUCCESS && run.trigger != TRIGGER_CALL)
            job->succeeded_ms = later(job->succeeded_ms, run.scheduled_ms);
    }
    return STATUS_OK;
}

enum status forecast_load_past(struct forecast_simulation *s)
{
    bool has_waiter = false;
    for (uint32_t i = 0; i < s->group->count; i++)
        has_waiter |= s->group->jobs[i].awaits_parents;

    for (uint32_t i = 0; has_waiter && i < s->group->count; i++) {
        struct forecast_job *job = &s->group->jobs[i];
        if (job->waiters != NULL || job->children != NULL)
            TRY(or_absent(load_past(s, job)));
    }
    return STATUS_OK;
}

/* --- the due times that wait, the oldest first --- */

static struct forecast_round take_waiting(struct forecast_job *job, struct forecast_run **at)
{
    struct forecast_run *run = *at;
    const struct forecast_round round = run->round;
    *at = run->next;
    job->awaiting_count--;
    forecast_run_free(run);
    return round;
}

static void skip(struct forecast_simulation *s, struct forecast_job *job, const struct forecast_round *round)
{
    forecast_note_offer(s, job, round, false);
    forecast_note_skip(s, job, round);
    forecast_pass(s, job, round, END_BLOCKED);
    s->events_left -= job->is_frequent;
}

static void release(struct forecast_simulation *s, struct forecast_job *job)
{
    while (job->awaiting != NULL && find_lacking(s, job, job->awaiting->round.due_ms) == NULL) {
        const struct forecast_round round = take_waiting(job, &job->awaiting);
        const bool has_newer = job->awaiting != NULL && find_lacking(s, job, job->awaiting->round.due_ms) == NULL;
        if (has_newer && !job->keeps_held_runs)
            skip(s, job, &round);
        else if (job->runs_left > 0)
            forecast_offer(s, job, &round, false);
        else
            forecast_pass(s, job, &round, END_BLOCKED);
    }
}

/* Whether both are blocked, or both wait for the same due time of the same parent. */
static bool replaces(struct forecast_simulation *s, const struct forecast_job *job, int64_t newer_ms, int64_t older_ms)
{
    const bool is_older_blocked = is_blocked(&(struct search){.s = s, .left = JOBS_ASKED_MAX}, job, older_ms);
    const bool is_newer_blocked = is_blocked(&(struct search){.s = s, .left = JOBS_ASKED_MAX}, job, newer_ms);
    if (is_older_blocked || is_newer_blocked)
        return is_older_blocked && is_newer_blocked;

    struct forecast_job *parent = find_lacking(s, job, older_ms);
    return parent != NULL && parent == find_lacking(s, job, newer_ms) && !has_due_time(s, parent, older_ms, newer_ms);
}

static void skip_replaced(struct forecast_simulation *s, struct forecast_job *job)
{
    struct forecast_run **at = &job->awaiting;
    while (!job->keeps_held_runs && *at != NULL && (*at)->next != NULL) {
        if (replaces(s, job, (*at)->next->round.due_ms, (*at)->round.due_ms)) {
            const struct forecast_round older = take_waiting(job, at);
            skip(s, job, &older);
        } else {
            at = &(*at)->next;
        }
    }
}

void forecast_add_waiting(struct forecast_simulation *s, struct forecast_job *job, const struct forecast_round *round)
{
    struct forecast_run **at = &job->awaiting;
    for (; *at != NULL; s->model->work++)
        at = &(*at)->next;

    *at = forecast_run_new(s, job, round);
    job->awaiting_count += *at != NULL;
}

void forecast_await_parents(struct forecast_simulation *s, struct forecast_job *job, const struct forecast_round *round)
{
    forecast_end_held_runs(s, job, round->due_ms);
    if (job->awaiting_count >= JOB_WAITING_MAX) {
        skip(s, job, round);
        return;
    }

    forecast_add_waiting(s, job, round);
    skip_replaced(s, job);
    const bool has_too_many = job->awaiting != NULL && job->awaiting_count > REPLACEABLE_TIMES_MAX;
    if (!job->keeps_held_runs && has_too_many) {
        const struct forecast_round oldest = take_waiting(job, &job->awaiting);
        skip(s, job, &oldest);
    }
    release(s, job);
}

void forecast_review_waiters(struct forecast_simulation *s, const struct forecast_job *parent)
{
    for (const struct forecast_link *link = parent->waiters; link != NULL; link = link->next_child)
        skip_replaced(s, link->child);
}

void forecast_tell_waiters(struct forecast_simulation *s, struct forecast_job *parent, int64_t succeeded_ms)
{
    parent->succeeded_ms = later(parent->succeeded_ms, succeeded_ms);
    for (const struct forecast_link *link = parent->waiters; link != NULL; link = link->next_child)
        release(s, link->child);
}

void forecast_release_all(struct forecast_simulation *s)
{
    for (uint32_t i = 0; i < s->group->count; i++)
        release(s, &s->group->jobs[i]);
}

void forecast_forget_waiting(struct forecast_job *job)
{
    while (job->awaiting != NULL)
        (void)take_waiting(job, &job->awaiting);
}
