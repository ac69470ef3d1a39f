/* Moves marks back after the wall clock was set back, as due_time_mark_after_step says. */
#include <stdlib.h>

#include "state/scheduler/scheduler_internal.h"

void scheduler_follow_clock(struct scheduler *s, const struct scheduler_clock *clock)
{
    s->now = *clock;
}

bool scheduler_clock_stepped(struct scheduler *s, struct scheduler_step *ret)
{
    if (!s->stepped)
        return false;
    *ret = s->step;
    s->step = (struct scheduler_step){.back_ms = 0};
    s->stepped = false;
    return true;
}

/* The old marks only count within one leadership. There, stamps follow the monotonic clock, so the wall clock only
 * gets closer to them when it is set. After a restart it gets closer just because time passes, and due times that no
 * correct clock has reached would count as decided. */
void passes_forget(struct scheduler *s)
{
    uint32_t cursor = 0;
    struct pass *pass;
    while ((pass = map_next(&s->passes, &cursor)) != NULL) {
        struct job *job = scheduler_job(s, pass->serial);
        if (job != NULL)
            job->has_passed = false;
        free(pass);
    }
    map_deinit(&s->passes);
}

static struct pass *pass_of(const struct scheduler *s, const struct job *job)
{
    return job->has_passed ? map_get(&s->passes, &job->serial, sizeof job->serial) : NULL;
}

void pass_forget(struct scheduler *s, struct job *job)
{
    if (job->has_passed)
        free(map_remove(&s->passes, &job->serial, sizeof job->serial));
    job->has_passed = false;
}

enum status pass_note(struct scheduler *s, struct job *job)
{
    struct pass *pass = pass_of(s, job);
    if (pass == NULL) {
        pass = malloc(sizeof *pass);
        if (pass == NULL)
            return STATUS_NO_MEMORY;
        pass->serial = job->serial;
        if (map_put(&s->passes, &pass->serial, sizeof pass->serial, pass, NULL) != STATUS_OK) {
            free(pass);
            return STATUS_NO_MEMORY;
        }
        job->has_passed = true;
    }
    pass->mark_ms = job->mark_ms;
    pass->behind_ms = s->clock_behind_ms;
    return STATUS_OK;
}

/* The clock was set back and forward again, past some due times: those up to the old mark were decided the first time.
 */
int64_t job_decided_ms(const struct scheduler *s, const struct job *job, int64_t now_ms)
{
    const struct pass *pass = pass_of(s, job);
    bool is_right_again = pass != NULL && s->now.stamp_ahead_ms <= pass->behind_ms + s->now.tolerance_ms;
    if (!is_right_again || pass->mark_ms <= job->mark_ms || now_ms - job->next_ms <= s->now.tolerance_ms)
        return job->mark_ms;
    return pass->mark_ms < now_ms ? pass->mark_ms : now_ms;
}

/* The due time of the job's newest run. A dropped due time after it is due again. */
static int64_t newest_run_ms(const struct job *job)
{
    int64_t newest_ms = job->last_run_ms;
    for (const struct run *run = job->runs; run != NULL; run = run->job_next)
        newest_ms = run->scheduled_ms > newest_ms ? run->scheduled_ms : newest_ms;
    return newest_ms;
}

/* The job's mark after the clock change. */
static int64_t mark_after(const struct job *job, int64_t now_ms, int64_t back_ms)
{
    if (!job->enabled || job->deleted || job->mark_ms <= now_ms)
        return job->mark_ms;

    /* newest_run_ms knows neither skipped runs nor those that a host has yet to report. So a small step moves a mark
     * only for due times that seemed too old because the clock had jumped ahead. */
    if (clock_step_is_small(back_ms) && !job->has_only_missed)
        return job->mark_ms;
    return due_time_mark_after_step(job->schedule, job->mark_ms, newest_run_ms(job), now_ms, back_ms);
}

struct rewinding {
    struct flight *flight;
    struct rewind items[DECISIONS_PER_ENTRY_MAX];
    uint32_t count;
};

static int by_serial(const void *a, const void *b)
{
    uint64_t x = ((const struct rewind *)a)->serial, y = ((const struct rewind *)b)->serial;
    return (x > y) - (x < y);
}

/* In the order of the rows that apply changes, which is faster. */
static void flush_rewinds(struct scheduler *s, struct rewinding *rewinding)
{
    if (rewinding->flight == NULL)
        return;
    qsort(rewinding->items, rewinding->count, sizeof rewinding->items[0], by_serial);
    rewind_encode(rewinding->items, rewinding->count, &s->arena);
    flight_end(s, rewinding->flight);
    rewinding->flight = NULL;
    rewinding->count = 0;
}

static bool begin_rewind(struct scheduler *s, struct rewinding *rewinding)
{
    if (rewinding->flight != NULL)
        return true;
    rewinding->flight = flight_begin(s, COMMAND_REWIND);
    s->rewinds += rewinding->flight != NULL;
    return rewinding->flight != NULL;
}

/* False: no more commands can be started. */
static bool rewind_job(struct scheduler *s, struct rewinding *rewinding, struct job *job, int64_t mark_ms)
{
    if (!begin_rewind(s, rewinding) || !flight_add(rewinding->flight, (union flight_item){.serial = job->serial}))
        return false;
    rewinding->items[rewinding->count++] =
        (struct rewind){.serial = job->serial,
                        .job_version = job->version,
                        .from_mark_ms = job->mark_ms,
                        .to_mark_ms = mark_ms,
                        .anchor_ms = job->schedule != NULL ? schedule_earlier_anchor(job->schedule, mark_ms) : mark_ms};
    job->in_flight = true;
    scheduler_queue_job(s, job);
    if (rewinding->count == DECISIONS_PER_ENTRY_MAX)
        flush_rewinds(s, rewinding);
    return true;
}

/* True if a decision in flight will move marks ahead of the clock. */
static bool decides_ahead(const struct scheduler *s, int64_t now_ms)
{
    for (uint32_t i = 0; i < FLIGHTS_MAX; i++)
        if (s->flights[i].used && s->flights[i].type == COMMAND_DECIDE && s->flights[i].now_ms > now_ms)
            return true;
    return false;
}

/* Checks all jobs once for each SCHEDULER_COMMANDS_MAX commands, and once more after their results. */
void rewinds_propose(struct scheduler *s, int64_t now_ms)
{
    int64_t back_ms = s->now.stamp_ahead_ms - s->clock_behind_ms;
    uint32_t cursor = 0;
    struct job *job;
    bool is_done = true;
    if (back_ms <= s->now.tolerance_ms || s->rewinds > 0 || now_ms < 0)
        return; /* usual, and the list below is large */
    struct rewinding rewinding = {.flight = NULL};
    s->step.back_ms = back_ms;
    while ((job = job_table_next(&s->jobs, &cursor)) != NULL) {
        int64_t mark_ms = mark_after(job, now_ms, back_ms);
        if (mark_ms == job->mark_ms)
            continue;
        is_done = false;
        if (!job->in_flight &&
            !rewind_job(s, &rewinding, job, mark_ms)) /* wait for the result of the job's command in flight */
            break;
    }
    /* The empty list that ends the correction; if it cannot be started, the next call tries again. */
    if (is_done && !decides_ahead(s, now_ms))
        (void)begin_rewind(s, &rewinding);
    flush_rewinds(s, &rewinding);
}

void rewind_result(struct scheduler *s, const struct flight *flight)
{
    s->step.jobs += flight->count;
    s->stepped = flight->count == 0;
}
