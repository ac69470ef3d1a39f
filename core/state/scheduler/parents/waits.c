#include "state/scheduler/parents/waits.h"

#include <stdio.h>
#include <stdlib.h>

#include "lib/base/array.h"
#include "lib/base/cleanup.h"
#include "lib/base/time_order.h"
#include "state/jobs/missed.h"
#include "state/problems/counting.h"
#include "state/rounds/values.h"
#include "state/scheduler/parents/results.h"
#include "state/scheduler/parents/verdict.h"

enum {
    WORK_PER_TURN = 10000, /* as parent_search.work counts it */
    FREE_WORK = 500,       /* A review that needs more delays the next one of its job ... */
    WORK_PER_MS = 10,      /* ... so that a parent with many runs does not keep the loop busy. */
    RETRY_MS = 100,        /* after a read has failed */
    OLD_VERDICTS_MAX = 8,  /* due times of a job that one review finds waiting again */
};

struct waiting_job {
    uint64_t serial;
    uint64_t wakers; /* as in struct due_verdict */
    int64_t not_before_ms;
    bool is_stale;
};

struct parent_waits {
    struct waiting_job *jobs; /* by serial */
    uint32_t count, capacity;
    uint64_t changed;     /* job_bit of the jobs that have changed since the last turn */
    uint64_t last_serial; /* of the last review, after which the next turn begins */
    int64_t next_ms;
};

/* --- changes --- */

void parent_waits_follow_run(struct scheduler *s, struct run *run, const struct open_run *row)
{
    if (row->extras.parent_wait == PARENT_WAIT_NONE)
        return;

    run->is_blocked_by_parent = row->extras.parent_wait == PARENT_WAIT_BLOCKED;
    run->has_approval = row->extras.approval.state != APPROVAL_NONE;
    if (!run_awaits_parents(row)) {
        if (run->turn_ms == 0) /* `catchup_window` does not count the wait */
            run->turn_ms = row->created_ms - s->now.stamp_ahead_ms;
        return;
    }

    if (s->parent_waits == NULL)
        s->parent_waits = must_have(calloc(1, sizeof *s->parent_waits));
    struct parent_waits *w = s->parent_waits;
    uint32_t at;
    BINARY_SEARCH(at, 0, w->count, w->jobs[at].serial >= run->serial);
    if (at == w->count || w->jobs[at].serial != run->serial) {
        must_be(ARRAY_RESERVE(&w->jobs, &w->capacity, w->count + 1) ? STATUS_OK : STATUS_NO_MEMORY);
        memmove(&w->jobs[at + 1], &w->jobs[at], (w->count++ - at) * sizeof *w->jobs);
        w->jobs[at] = (struct waiting_job){.serial = run->serial};
    }
    w->jobs[at].is_stale = true;
}

void parent_waits_follow_change(struct scheduler *s, const struct state_change *change)
{
    struct parent_waits *w = s->parent_waits;
    if (change->kind == CHANGE_RESOURCE)
        w->changed = UINT64_MAX; /* It may be a calendar. */
    else if (change->kind != CHANGE_OPEN || change->status == RUN_PENDING)
        w->changed |= job_bit(change->serial);
}

void parent_waits_free(struct scheduler *s)
{
    if (s->parent_waits != NULL)
        free(s->parent_waits->jobs);
    free(s->parent_waits);
    s->parent_waits = NULL;
}

/* --- the due times of one job --- */

/* The waiting runs of one due time. With `placement: all` there is one for each node. */
struct due_time {
    struct run **runs;
    uint32_t count;
    int64_t due_ms;
    bool is_backfill;
    struct due_verdict verdict;
    bool is_news; /* the runs do not have this verdict yet */
};

struct review {
    struct parent_search search;
    struct job *job;
    bool counts_each_time, keeps_each_time;
    uint64_t wakers;
    uint32_t count;
    struct parent_verdict items[PARENT_VERDICTS_MAX];
    struct run *runs[PARENT_VERDICTS_MAX];
};

static bool is_waiting(const struct run *run)
{
    return run->phase == PHASE_APPROVAL && !run->has_approval;
}

static int compare_runs(const void *a, const void *b)
{
    const struct run *x = *(struct run *const *)a, *y = *(struct run *const *)b;
    if (x->scheduled_ms != y->scheduled_ms)
        return x->scheduled_ms < y->scheduled_ms ? -1 : 1;
    return id_compare(&x->execution, &y->execution);
}

/* Returns the due time of the first of these runs. */
static struct due_time due_time_at(struct run **runs, uint32_t count)
{
    struct due_time time = {.runs = runs, .count = 1, .due_ms = runs[0]->scheduled_ms};
    time.is_backfill = runs[0]->trigger == TRIGGER_BACKFILL;
    while (time.count < count && runs[0]->pinned && id_compare(&runs[time.count]->round, &runs[0]->round) == 0)
        time.count++;
    return time;
}

/* Whether a person has started the job since this due time, and that run has not ended. It may do the same work. */
static bool has_open_trigger(const struct job *job, int64_t due_ms)
{
    for (const struct run *run = job->runs; run != NULL; run = run->job_next)
        if (run_is_asked_for(run) && run->scheduled_ms >= due_ms && run->values == values_key((struct bytes){NULL, 0}))
            return true;
    return false;
}

/* A trigger does not wait for the parents. If it has done the work, the due time must not do it again. */
static enum status follow_trigger(struct review *r, struct due_time *time)
{
    if (r->counts_each_time || time->is_backfill)
        return STATUS_OK;

    struct results own = {.is_as_asked = false};
    if (r->job->last_run_ms >= time->due_ms)
        TRY(results_find(&r->search, &(struct results_query){r->job, 0, time->due_ms, LINK_ON_SUCCESS}, &own));

    if (own.is_as_asked) {
        time->verdict.wait = PARENT_WAIT_REPLACED;
        (void)snprintf(time->verdict.why, sizeof time->verdict.why,
                       "another run of the job has succeeded while this one was waiting for its parents");
        time->is_news = true;
    } else if (time->verdict.wait == PARENT_WAIT_OVER && has_open_trigger(r->job, time->due_ms)) {
        time->is_news = false;
    }
    return STATUS_OK;
}

/* `is_needed` false: a due time that has had a verdict keeps it. */
static enum status classify(struct review *r, struct due_time *time, bool is_needed)
{
    struct open_run row;
    r->search.work++;
    TRY(state_get_open(r->search.view, &time->runs[0]->execution, &row, r->search.err));
    const bool is_blocked = row.extras.parent_wait == PARENT_WAIT_BLOCKED;
    const uint64_t parent = (uint64_t)row.extras.awaited_parent;
    if (!is_needed && parent != 0) {
        time->verdict = (struct due_verdict){.wait = PARENT_WAIT_NONE};
        return STATUS_OK;
    }

    TRY(due_verdict_find(&r->search, r->job->serial, time->due_ms, is_blocked ? parent : 0, &time->verdict));
    r->wakers |= time->verdict.wakers;

    /* The text of a problem stays while a retry of the parent is running. */
    const bool has_same_cause = time->verdict.wait == row.extras.parent_wait && time->verdict.parent == parent;
    time->is_news = !has_same_cause;
    return follow_trigger(r, time);
}

/* Whether the newer due time does the work of both. An older one stays while its parent is at work for it, or frequent
 * due times could put the start off for ever. */
static bool replaces(const struct due_verdict *newer, const struct due_verdict *older)
{
    if (newer->wait != older->wait || newer->wait == PARENT_WAIT_NONE || newer->wait >= PARENT_WAIT_SUPERSEDED)
        return false;
    return newer->wait != PARENT_WAIT_PENDING ||
           (newer->parent == older->parent && newer->awaited_ms == older->awaited_ms);
}

static void supersede(struct due_time *older)
{
    older->verdict.wait = PARENT_WAIT_SUPERSEDED;
    (void)snprintf(older->verdict.why, sizeof older->verdict.why,
                   "the next due time came while this one was waiting for its parents");
    older->is_news = true;
}

/* False: the command is full. */
static bool add_verdict(struct review *r, const struct due_time *time)
{
    if (!time->is_news)
        return true;
    if (r->count + time->count > PARENT_VERDICTS_MAX)
        return false;

    for (uint32_t i = 0; i < time->count; i++) {
        struct parent_verdict *item = &r->items[r->count];
        *item = (struct parent_verdict){time->runs[i]->execution, r->job->version, time->verdict.wait,
                                        time->verdict.parent, ""};
        memcpy(item->why, time->verdict.why, sizeof item->why);
        r->runs[r->count++] = time->runs[i];
    }
    return true;
}

/* `runs`: the earliest first. A due time cannot start before an earlier one, so few need a new verdict. */
static enum status review_runs(struct review *r, struct run **runs, uint32_t count)
{
    struct due_time older = {.count = 0};
    uint32_t waiting = 0;
    for (uint32_t at = 0; at < count; at += older.count) {
        struct due_time time = due_time_at(runs + at, count - at);
        TRY(classify(r, &time, waiting < OLD_VERDICTS_MAX));
        waiting += time.verdict.wait == PARENT_WAIT_PENDING || time.verdict.wait == PARENT_WAIT_BLOCKED;

        const bool may_replace = !r->keeps_each_time && !older.is_backfill && !time.is_backfill;
        if (may_replace && replaces(&time.verdict, &older.verdict))
            supersede(&older);
        if (!add_verdict(r, &older))
            return STATUS_OK;
        older = time;
    }
    (void)add_verdict(r, &older); /* The result of a full command brings the next review. */
    return STATUS_OK;
}

/* NOT_FOUND: no run of the job waits. EXISTS: a command about them is in flight. */
static enum status review_job(struct review *r)
{
    uint32_t count = 0;
    for (const struct run *run = r->job != NULL ? r->job->runs : NULL; run != NULL; run = run->job_next) {
        if (is_waiting(run) && run->in_flight)
            return STATUS_EXISTS;
        count += is_waiting(run);
    }
    if (count == 0)
        return STATUS_NOT_FOUND;

    auto_free struct run **runs = must_have(malloc(count * sizeof(struct run *)));
    count = 0;
    for (struct run *run = r->job->runs; run != NULL; run = run->job_next)
        if (is_waiting(run))
            runs[count++] = run;
    qsort(runs, count, sizeof(struct run *), compare_runs);

    const struct job *job = r->job;
    r->counts_each_time = job->rules != NULL && job->rules->given.every_run_counts;
    if (!r->counts_each_time && job->has_dependents)
        TRY(job_has_counting_below(r->search.view, job->serial, &r->counts_each_time, r->search.err));
    r->keeps_each_time = missed_keeps_each_time(job->missed_policy, job->concurrency, r->counts_each_time);

    const enum status status = review_runs(r, runs, count);
    return status == STATUS_NOT_FOUND ? STATUS_BUSY : status;
}

/* --- a turn --- */

static void propose(struct scheduler *s, const struct review *r)
{
    struct flight *flight = must_have(flight_begin(s, COMMAND_AWAIT_PARENTS));
    for (uint32_t i = 0; i < r->count; i++) {
        must_be(flight_add(flight, (union flight_item){.execution = r->items[i].execution}) ? STATUS_OK
                                                                                            : STATUS_NO_MEMORY);
        r->runs[i]->in_flight = true;
    }
    await_parents_encode(r->items, r->count, &s->arena);
    flight_end(s, flight);
}

/* Reviews the job, and proposes its new verdicts. False: no run of it waits any more. */
static bool attend(struct scheduler *s, struct review *r, struct waiting_job *waiting)
{
    const uint32_t work_before = r->search.work;
    r->job = scheduler_job(s, waiting->serial);
    r->count = 0;
    r->wakers = job_bit(waiting->serial);
    const enum status status = review_job(r);
    if (status == STATUS_NOT_FOUND || status == STATUS_EXISTS)
        return status == STATUS_EXISTS;
    if (status != STATUS_OK) {
        waiting->not_before_ms = s->wall_ms + RETRY_MS;
        return true;
    }

    if (r->count > 0)
        propose(s, r);
    const uint32_t work = r->search.work - work_before;
    waiting->is_stale = r->count > 0; /* The command may be lost. */
    waiting->wakers = r->wakers;
    waiting->not_before_ms = work > FREE_WORK ? s->wall_ms + work / WORK_PER_MS : 0;
    return true;
}

/* Returns whether any job needs a review now. */
static bool mark_stale_jobs(struct scheduler *s)
{
    enum { DELAY_MAX_MS = 60 * 1000 };
    struct parent_waits *w = s->parent_waits;
    bool is_due = false;
    for (struct waiting_job *job = w->jobs; job < w->jobs + w->count; job++) {
        job->is_stale |= (job->wakers & w->changed) != 0;
        if (job->not_before_ms > s->wall_ms + DELAY_MAX_MS) /* The clock was set back. */
            job->not_before_ms = 0;
        is_due |= job->is_stale && job->not_before_ms <= s->wall_ms;
    }
    w->changed = 0;
    return is_due;
}

/* The jobs take turns, so that each gets its review however busy the others are. */
static void attend_jobs(struct scheduler *s, struct review *r)
{
    struct parent_waits *w = s->parent_waits;
    uint32_t at;
    BINARY_SEARCH(at, 0, w->count, w->jobs[at].serial > w->last_serial);
    for (uint32_t left = w->count; left > 0; left--) {
        at %= w->count;
        struct waiting_job *job = &w->jobs[at];
        if (!job->is_stale || job->not_before_ms > s->wall_ms) {
            at++;
            continue;
        }
        if (r->search.work > WORK_PER_TURN || !flight_can_begin(s)) {
            s->again = true;
            return;
        }

        w->last_serial = job->serial;
        if (attend(s, r, job))
            at++;
        else
            memmove(job, job + 1, (--w->count - at) * sizeof *job);
    }
}

static void review_stale_jobs(struct scheduler *s)
{
    struct state_view view;
    struct error ignored; /* The review is repeated, and other reads report a damaged row. */
    if (s->config.begin_view == NULL || !s->config.begin_view(s->config.arg, &view))
        return;

    auto_free struct review *r = must_have(malloc(sizeof *r));
    r->search.s = s;
    r->search.view = &view;
    r->search.err = &ignored;
    r->search.work = 0;
    attend_jobs(s, r);
    state_view_end(&view);
}

void parent_waits_propose(struct scheduler *s)
{
    struct parent_waits *w = s->parent_waits;
    if (mark_stale_jobs(s))
        review_stale_jobs(s);

    w->next_ms = INT64_MAX;
    for (const struct waiting_job *job = w->jobs; job < w->jobs + w->count; job++)
        if (job->is_stale && job->not_before_ms > s->wall_ms)
            w->next_ms = earlier(w->next_ms, job->not_before_ms);
    if (w->count == 0)
        parent_waits_free(s);
}

int64_t parent_waits_next_ms(const struct scheduler *s)
{
    return s->parent_waits->next_ms;
}
