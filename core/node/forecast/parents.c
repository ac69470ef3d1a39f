/* The due times of a job with `start_when: both` wait for its parents, as in state/scheduler/parents/. */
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

/* A frequent job that is counted, or not simulated yet, has a new result at any time. */
static int64_t next_of_schedule(const struct search *search, const struct forecast_job *job, int64_t from_ms)
{
    if (job->is_counted || (job->is_frequent && search->s->now_ms < search->s->span->from_ms))
        return NEVER;
    if (counts_from_end(job))
        return job->last_due_ms > from_ms ? job->last_due_ms : NEVER;
    if (job->due_before_edit_ms > from_ms)
        return job->due_before_edit_ms;
    return forecast_job_next(job, later(from_ms, job->edited_ms));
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
        from_ms = later(due_ms, until_ms - 1);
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

/* Whether `job`, or a job above it, has a run for the parent's latest due time up to search->until_ms. */
static bool has_awaited_run(struct search *search, struct forecast_job *parent, const struct forecast_job *job)
{
    const struct forecast_run *const lists[] = {job->first_run, job->awaiting};
    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++) {
        for (const struct forecast_run *run = lists[i]; run != NULL; run = run->next) {
            const int64_t due_ms = run->round.due_ms;
            if (due_ms <= search->until_ms && !has_due_time(search->s, parent, due_ms, search->until_ms))
                return true;
        }
    }

    for (uint32_t i = 0; i < job->parent_count && search->left > 0; i++) {
        search->left--;
        if (has_awaited_run(search, parent, job->parents[i].parent))
            return true;
    }
    return false;
}

/* Whether only a later due time of a parent can end the wait. */
static bool is_blocked(struct forecast_simulation *s, const struct forecast_job *job, int64_t due_ms)
{
    for (uint32_t i = 0; i < job->awaited_count; i++) {
        struct forecast_job *parent = job->awaited[i].parent;
        struct search search = {.s = s, .until_ms = due_ms, .left = JOBS_ASKED_MAX};
        if (has_due_time(s, parent, parent->succeeded_ms, due_ms) && !has_awaited_run(&search, parent, parent))
            return true;
    }
    return false;
}

/* The schedule knows the due times since the job's last edit, and the history those before it. */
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

        const bool is_due_time = run.trigger == TRIGGER_SCHEDULE || run.trigger == TRIGGER_CATCHUP;
        if (is_due_time && run.scheduled_ms <= job->edited_ms)
            job->due_before_edit_ms = later(job->due_before_edit_ms, run.scheduled_ms);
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

/* `succeeded_ms`: the due time of the parent's success that is the cause; 0: there is none. The leader lets a blocked
 * due time replace an older blocked one. Here that shows only when a later success ends the wait of the older one. */
static void release(struct forecast_simulation *s, struct forecast_job *job, int64_t succeeded_ms)
{
    while (job->awaiting != NULL && find_lacking(s, job, job->awaiting->round.due_ms) == NULL) {
        const struct forecast_round round = take_waiting(job, &job->awaiting);
        const bool has_newer = job->awaiting != NULL && find_lacking(s, job, job->awaiting->round.due_ms) == NULL;
        const bool was_blocked = job->awaiting != NULL && succeeded_ms > round.due_ms;
        const bool is_replaced = has_newer || (was_blocked && is_blocked(s, job, job->awaiting->round.due_ms));
        if (is_replaced && !job->keeps_held_runs) {
            skip(s, job, &round);
            continue;
        }

        job->runs_left += job->runs_left != INT64_MAX; /* Its due time has counted already. */
        forecast_offer(s, job, &round, false);
    }
}

/* Whether both wait for the same due time of the same parent. */
static bool replaces(struct forecast_simulation *s, const struct forecast_job *job, int64_t newer_ms, int64_t older_ms)
{
    struct forecast_job *parent = job->keeps_held_runs ? NULL : find_lacking(s, job, older_ms);
    return parent != NULL && parent == find_lacking(s, job, newer_ms) && !has_due_time(s, parent, older_ms, newer_ms);
}

void forecast_add_waiting(struct forecast_simulation *s, struct forecast_job *job, const struct forecast_round *round)
{
    struct forecast_run **at = &job->awaiting;
    for (; *at != NULL && (*at)->next != NULL; s->model->work++)
        at = &(*at)->next;

    if (*at != NULL && replaces(s, job, round->due_ms, (*at)->round.due_ms)) {
        const struct forecast_round older = take_waiting(job, at);
        skip(s, job, &older);
    } else if (*at != NULL) {
        at = &(*at)->next;
    }

    *at = forecast_run_new(s, job, round);
    job->awaiting_count += *at != NULL;
}

void forecast_await_parents(struct forecast_simulation *s, struct forecast_job *job, const struct forecast_round *round)
{
    job->runs_left -= job->runs_left != INT64_MAX;
    if (job->awaiting_count >= JOB_WAITING_MAX) {
        skip(s, job, round);
        return;
    }

    forecast_add_waiting(s, job, round);
    const bool has_too_many = job->awaiting != NULL && job->awaiting_count > REPLACEABLE_TIMES_MAX;
    if (!job->keeps_held_runs && has_too_many) {
        const struct forecast_round oldest = take_waiting(job, &job->awaiting);
        skip(s, job, &oldest);
    }
    release(s, job, 0);
}

void forecast_tell_waiters(struct forecast_simulation *s, struct forecast_job *parent, int64_t succeeded_ms)
{
    parent->succeeded_ms = later(parent->succeeded_ms, succeeded_ms);
    for (const struct forecast_link *link = parent->waiters; link != NULL; link = link->next_child)
        release(s, link->child, succeeded_ms);
}

void forecast_release_all(struct forecast_simulation *s)
{
    for (uint32_t i = 0; i < s->group->count; i++)
        release(s, &s->group->jobs[i], 0);
}

void forecast_forget_waiting(struct forecast_job *job)
{
    while (job->awaiting != NULL)
        (void)take_waiting(job, &job->awaiting);
}
