/* The jobs in the scheduler's index: their compiled schedules, their marks, and their place in the heap of due times.
 */
#include <stdlib.h>
#include <string.h>

#include "state/jobs/business_days.h"
#include "state/policy/policy.h"
#include "state/scheduler/calendars/moves.h"
#include "state/scheduler/compile.h"
#include "state/scheduler/deadlines.h"
#include "state/scheduler/index/index_internal.h"
#include "state/trials/names.h"

struct job *scheduler_job(const struct scheduler *s, uint64_t serial)
{
    return job_table_find(&s->jobs, serial);
}

void scheduler_dequeue_job(struct scheduler *s, struct job *job)
{
    heap_remove(job->is_in_line ? &s->line : &s->due, &job->due);
    job->is_in_line = false;
}

void scheduler_queue_job(struct scheduler *s, struct job *job)
{
    bool may_decide = job->enabled && !job->deleted && job->schedule != NULL && !job->in_flight &&
                      !job->awaits_handover && !job_awaits_end(job);
    int64_t due_ms = job->next_ms != INT64_MAX || !may_decide || !job_has_ended(job) ? job->next_ms : job->mark_ms;
    if (job_moves_due_times(job))
        due_ms = job_next_decision_ms(job, due_ms);
    if (job->is_in_line && may_decide && due_ms <= s->wall_ms)
        return; /* it keeps its place */
    if (job->is_in_line)
        scheduler_dequeue_job(s, job);
    if (!may_decide || due_ms == INT64_MAX)
        scheduler_dequeue_job(s, job);
    else if (heap_set(&s->due, &job->due, due_ms) != STATUS_OK)
        s->again = true; /* no memory; the job's next change tries again */
}

void scheduler_attend(struct scheduler *s, struct job *job)
{
    const bool has_due_retries = job->runs != NULL && job->runs->share->due_retries.count > 0;
    if (job->in_attention || (job->waiting == 0 && !has_due_retries))
        return;
    job->in_attention = true;
    job->attention_next = s->attention;
    s->attention = job;
}

static void leave_attention(struct scheduler *s, struct job *job)
{
    struct job **at = &s->attention;
    if (!job->in_attention)
        return;
    while (*at != job)
        at = &(*at)->attention_next;
    *at = job->attention_next;
    job->in_attention = false;
}

static void stop_walk(struct scheduler *s, const struct job *job)
{
    if (s->walk.job == job)
        s->walk.job = NULL;
}

static void end_hold(struct scheduler *s, struct job *job)
{
    if (job->is_held)
        free(map_remove(&s->held, &job->serial, sizeof job->serial));
    job->is_held = false;
}

static void hold(struct scheduler *s, struct job *job, const struct error *err)
{
    size_t size = strlen(err->message) + 1;
    struct held *held = malloc(sizeof *held + size);
    job->schedule = NULL;
    job->is_held = true;
    if (held == NULL)
        return; /* it is held without a reason */
    held->serial = job->serial;
    memcpy(held->reason, err->message, size);
    if (map_put(&s->held, &held->serial, sizeof held->serial, held, NULL) != STATUS_OK)
        free(held);
}

/* @every counts from start_at, which is its first due time, or from the creation, which is none. */
enum status spec_compile(struct zone_table *zones, const struct job_spec *spec, struct schedule **ret,
                         struct error *err)
{
    const struct zone *zone;
    bool has_start = spec->rules.start_ms > 0;
    struct schedule_options options = {.dst_gap = spec->dst_gap,
                                       .dst_overlap = spec->dst_overlap,
                                       .day_match = spec->day_match,
                                       .job = &spec->id,
                                       .allows_reboot = true,
                                       .from_anchor = has_start};
    enum status status = zone_table_get(zones, spec->timezone, &zone, err);
    if (status != STATUS_OK)
        return status;
    return schedule_parse(spec->schedules, spec->schedule_count, zone, options,
                          has_start ? spec->rules.start_ms : spec->anchor_ms, ret, err);
}

enum status scheduler_compile(const struct scheduler *s, const struct job_spec *spec, struct schedule **ret,
                              struct error *err)
{
    TRY(spec_compile(s->zones, spec, ret, err));
    if (!spec_has_moves(spec) || spec_add_moves(s, spec, ret))
        return STATUS_OK;

    schedule_free(*ret);
    *ret = NULL;
    return error_no_memory(err);
}

/* A schedule that is valid on another node may be invalid here, because tzdata differs. The job is kept and held. */
static void compile(struct scheduler *s, struct job *job, const struct job_spec *spec)
{
    struct error err;
    struct schedule *schedule;
    schedule_pool_unref(&s->schedules, job->schedule);
    job->schedule = NULL;
    end_hold(s, job);
    if (scheduler_compile(s, spec, &schedule, &err) == STATUS_OK)
        job->schedule = schedule_pool_keep(&s->schedules, schedule);
    else
        hold(s, job, &err);
}

void index_set_marks(struct scheduler *s, struct job *job, const struct job_marks *marks)
{
    const bool awaits_handover = (marks->flags & MARKS_AWAITS_HANDOVER) != 0;
    bool moved = job->mark_ms != marks->mark_ms;
    if (job->awaits_handover && !awaits_handover)
        watched_changed(s, watched_find(s, job->serial));
    else if (awaits_handover && !job->awaits_handover)
        handover_begins(s);
    job->awaits_handover = awaits_handover;
    /* A handover moves the mark back to times that nobody has run. Apply knows which of them have a run. */
    if (s->leading && marks->mark_ms < job->mark_ms &&
        ((marks->flags & MARKS_HAS_COPIES) == 0 || (job->rules != NULL && job->rules->given.is_autonomous)))
        must_be(pass_note(s, job));
    job->mark_ms = marks->mark_ms;
    job->last_run_ms = marks->last_run_ms;
    job->disabled_itself = (marks->flags & MARKS_DISABLED_ITSELF) != 0;
    job->is_quarantined = (marks->flags & MARKS_IS_QUARANTINED) != 0;
    job->has_dependents = (marks->flags & MARKS_HAS_DEPENDENTS) != 0;
    if ((marks->active - marks->asking < job->active || (job->asks && marks->asking == 0)) && job->rules != NULL &&
        s->events.count > 0)
        s->events_ms = INT64_MIN; /* an event may have waited for the end of its runs */
    job->asks = marks->asking > 0;
    job->active = marks->active - marks->asking;
    job->waiting = (uint16_t)(marks->waiting - marks->asking); /* 16 bits, as in the row */
    if (moved || job_awaits_end(job))
        stop_walk(s, job);
    if (moved || job->next_ms == 0)
        job_aim(s, job);
    scheduler_queue_job(s, job);
    scheduler_attend(s, job);
    calls_follow_job(s, job->serial);
}

/* `sign`: +1 adds the job to the counts, -1 removes it. */
static void count_job(struct scheduler *s, const struct job *job, int sign)
{
    s->stats.jobs_enabled += (uint32_t)(job->enabled ? sign : 0);
    s->stats.trials += (uint32_t)(job->is_trial ? sign : 0);
    s->stats.jobs_held += (uint32_t)(job->is_held ? sign : 0);
}

enum status index_put_job(struct scheduler *s, uint64_t serial, struct bytes row, const struct job_marks *marks,
                          struct error *err)
{
    struct job_spec spec;
    enum status status = job_spec_decode(serial, row, &spec, err);
    if (status != STATUS_OK)
        return status;
    struct job *job = scheduler_job(s, serial);
    if (job == NULL)
        job = job_table_add(&s->jobs, serial);
    if (job == NULL || job_set_demand(s, job, &spec) != STATUS_OK || rules_set(s, job, &spec) != STATUS_OK)
        return error_set(err, STATUS_NO_MEMORY, "out of memory for job %s", spec.name);
    stop_walk(s, job);
    count_job(s, job, -1);
    bool is_edited = job->version != spec.version, was_held = job->is_held && job->enabled;
    job->version = spec.version;
    job->enabled = spec.enabled;
    job->is_trial = job_name_is_trial(spec.name);
    job->is_unlimited = spec.timeout_ms == 0;
    job->repeats_lost = spec.on_node_loss == NODE_LOSS_RETRY;
    job->concurrency = spec.concurrency;
    job->places = policy_places(job_runs_sets(&spec.rules) ? CONCURRENCY_ALLOW : spec.concurrency, spec.max_concurrent);
    job->missed_policy = (uint8_t)spec.missed_policy;
    job->catchup_window_ms = spec.catchup_window_ms;
    expiries_of_job_changed(s, job);
    job->catchup_limit = spec.catchup_limit < UINT16_MAX ? (uint16_t)spec.catchup_limit : UINT16_MAX;
    compile(s, job, &spec);
    if (job->is_held && job->enabled && !was_held && s->config.held != NULL)
        s->config.held(spec.name, scheduler_job_held(s, serial));
    timers_of_job_changed(s, job);
    count_job(s, job, +1);
    job->next_ms = 0; /* computed again */
    index_set_marks(s, job, marks);
    s->events_ms = INT64_MIN; /* which events are wanted may have changed */
    hold_watch(s, job);
    if (s->deadlines != NULL && is_edited)
        deadlines_follow_edits(s);
    if (job->disabled_itself && (spec.rules.deadline != 0 || job->has_dependents))
        deadlines_follow_stop(s, job);
    if (is_edited)
        pass_forget(s, job); /* the new schedule has other due times */
    return STATUS_OK;
}

void index_remove_job(struct scheduler *s, struct job *job)
{
    stop_walk(s, job);
    count_job(s, job, -1);
    leave_attention(s, job);
    scheduler_dequeue_job(s, job);
    for (struct run *run = job->runs, *next; run != NULL; run = next) {
        next = run->job_next;
        if (run->is_in_excluded_hours)
            hours_watch(s, ruled_of(s, run));
        run->job = NULL;
        run->job_next = run->job_previous = run->share->oldest = NULL;
        if (run->is_of_set && !run_is_under_way(run))
            run_classify(s, run);
    }
    if (job_sends_messages(job))
        alerts_forget(s, job->serial);
    watched_changed(s, watched_find(s, job->serial));
    s->holds.cursor -=
        s->holds.cursor % BLOCK_JOBS + (s->holds.cursor >= BLOCK_JOBS ? BLOCK_JOBS : 0); /* a block may go */
    demand_unref(s, job->demand);
    rules_free(s, job);
    schedule_pool_unref(&s->schedules, job->schedule);
    end_hold(s, job);
    pass_forget(s, job);
    job_table_remove(&s->jobs, job);
}
