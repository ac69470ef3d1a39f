/* What the API and the metrics read from the index. */
#include <stddef.h>

#include "lib/base/array.h"
#include "state/scheduler/index/named_calendar.h"
#include "state/scheduler/index/index_internal.h"

enum status scheduler_due(struct scheduler *s, uint64_t serial, int64_t now_ms, struct decision *ret_decision,
                          bool *ret)
{
    struct job *job = scheduler_job(s, serial);
    if (job == NULL)
        return STATUS_NOT_FOUND;
    if (job->in_flight || s->walk.job == job)
        return STATUS_BUSY;
    *ret = false;
    if (!job->enabled || job->schedule == NULL || job->awaits_handover || job_awaits_end(job) || job->next_ms > now_ms)
        return STATUS_OK;
    return due_times_due_now(s, job, now_ms, ret_decision, ret);
}

struct id scheduler_new_id(struct scheduler *s, int64_t now_ms)
{
    return id_next(&s->ids, now_ms);
}

bool scheduler_job_next(struct scheduler *s, uint64_t serial, int64_t *ret_ms)
{
    struct job *job = scheduler_job(s, serial);
    if (job == NULL || !job->enabled || job->schedule == NULL || job->next_ms == INT64_MAX || job_awaits_end(job))
        return false;
    *ret_ms = job->next_ms;
    return !job_is_filtered(s, job) || job_next_running(s, job, job->next_ms, ret_ms);
}

static bool has_due_time_after(struct scheduler *s, struct job *job, int64_t from_ms)
{
    int64_t due_ms = 0;
    return job_next_due_time(job, from_ms, &due_ms) && job_has_allowed_time(s, job, due_ms);
}

bool scheduler_job_last(struct scheduler *s, uint64_t serial, int64_t now_ms, int64_t *ret_ms)
{
    struct job *job = scheduler_job(s, serial);
    const bool has_end = job != NULL && job->schedule != NULL && job->rules != NULL && job->rules->given.end_ms > 0;
    if (!has_end || job_counts_from_end(job) || !has_due_time_after(s, job, now_ms))
        return false;

    BINARY_SEARCH(*ret_ms, now_ms, job->rules->given.end_ms, !has_due_time_after(s, job, *ret_ms));
    return true;
}

bool scheduler_job_is_paused(struct scheduler *s, uint64_t serial, int64_t at_ms, int64_t *ret_until_ms)
{
    return job_is_paused(s, serial, at_ms, ret_until_ms);
}

bool scheduler_has_watched_jobs(const struct scheduler *s)
{
    return s->has_watched_jobs;
}

struct zone_loader scheduler_zone_loader(const struct scheduler *s)
{
    return s->config.zones;
}

const char *scheduler_job_held(const struct scheduler *s, uint64_t serial)
{
    const struct job *job = scheduler_job(s, serial);
    const struct held *held = map_get(&s->held, &serial, sizeof serial);
    if (job == NULL || job->schedule != NULL)
        return "";
    return held != NULL ? held->reason : "out of memory";
}

enum status scheduler_zone(struct scheduler *s, const char *name, const struct zone **ret, struct error *err)
{
    return zone_table_get(s->zones, name, ret, err);
}

/* The timeouts of approvals and detached runs are in the same heap. */
static uint32_t count_backoff(const struct scheduler *s)
{
    uint32_t count = s->retries.count;
    for (uint32_t i = 0; (s->counts.reasons[REASON_APPROVAL] > 0 || s->counts.detached > 0) && i < s->retries.count;
         i++) {
        const struct run *run = (const struct run *)((char *)s->retries.nodes[i] - offsetof(struct run, retry));
        count -= run->phase == PHASE_APPROVAL || run->is_detached;
    }
    return count;
}

void scheduler_stats_get(const struct scheduler *s, struct scheduler_stats *ret)
{
    *ret = s->stats;
    ret->jobs = s->jobs.count - s->stats.trials;
    for (const struct rules *notifier = s->notifiers; notifier != NULL; notifier = notifier->next_notifier) {
        ret->jobs--;
        ret->jobs_enabled -= notifier->job->enabled;
    }
    ret->open_runs = s->runs.count;
    ret->backoff = count_backoff(s);
    ret->ready = s->waiting_runs + s->gated.count + s->paused.count + s->late.held.count;
    for (uint32_t i = 0; i < s->node_count; i++)
        ret->running += s->nodes[i].active;
    for (uint32_t i = 0; i < FLIGHTS_MAX; i++)
        ret->decisions_in_flight += s->flights[i].used;
}
