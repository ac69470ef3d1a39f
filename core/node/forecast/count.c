/* Counts the runs of a frequent job hour by hour. Its due times, calendars and pauses are exact. The share that overlap
 * skips, and the steps that each due time starts, are those of the simulation so far. */
#include "lib/schedule/count.h"
#include "node/forecast/forecast_internal.h"

/* Lists the source, and the steps whose newest runs it has caused. A join that is not among them takes it for granted
 * that these have a result. */
static void list_counted(struct forecast_job *source)
{
    struct forecast_job *last = source;
    source->is_counted = true;
    for (struct forecast_job *job = source; job != NULL; job = job->next_counted) {
        for (struct forecast_link *link = job->children; link != NULL; link = link->next_child) {
            struct forecast_job *child = link->child;
            child->collected += !link->collected.is_there;
            link->collected = (struct forecast_result){.is_there = true, .is_as_asked = true};
            if (child->is_counted || child->source != source || 2 * child->offered < source->offered ||
                forecast_job_has_schedule(child))
                continue;
            child->is_counted = child->is_frequent = true;
            last = last->next_counted = child;
        }
    }
}

/* Of one due time of the source. Rounds that are still open make it a little too low, so it is rounded. */
static double runs_due(const struct forecast_job *source, const struct forecast_job *job, int64_t at_ms)
{
    const int64_t after_ms = schedule_after_ms(source->schedule);
    const int64_t takes_ms = later(0, forecast_job_takes_ms(source, at_ms, source->sets));
    const double cycles = after_ms > 0 ? (double)after_ms / (double)(after_ms + takes_ms) : 1;
    if (job == source)
        return cycles * source->sets;
    const double ratio = (double)job->offered / (double)source->rounds, whole = (double)(uint64_t)(ratio + 0.5);
    return cycles * (whole - ratio < 0.1 * whole && ratio < whole ? whole : ratio);
}

static uint64_t take_whole(double *rest, double more)
{
    const uint64_t whole = (uint64_t)(*rest + more + 1e-6);
    *rest += more - (double)whole;
    return whole;
}

static void count_runs(const struct forecast_span *span, const struct forecast_job *source, struct forecast_job *job,
                       int64_t first_ms, int64_t end_ms, uint64_t due_times)
{
    struct forecast_outcome *outcome = &job->outcome;
    const int64_t each_ms = later(0, forecast_job_takes_ms(job, first_ms, 1));
    const double started = job->dropped > 0 ? 1 - (double)job->dropped / (double)job->offered : 1;
    uint64_t due = take_whole(&job->due_rest, (double)due_times * runs_due(source, job, first_ms));
    uint64_t runs = job->dropped > 0 ? take_whole(&job->runs_rest, (double)due * started) : due;
    if (job == source && job->runs_left != INT64_MAX) {
        const uint64_t left = (uint64_t)job->runs_left * job->sets;
        due -= runs > left ? runs - left : 0;
        runs = runs > left ? left : runs;
        job->runs_left -= (int64_t)((runs + job->sets - 1) / job->sets);
    }
    if (first_ms < span->from_ms)
        return;
    runs = runs < due ? runs : due;
    outcome->first_ms = due > 0 ? earlier(outcome->first_ms, first_ms) : outcome->first_ms;
    outcome->first_skipped_ms = outcome->skipped == 0 ? first_ms : outcome->first_skipped_ms;
    outcome->due += due;
    const uint64_t starts = job->concurrency == CONCURRENCY_REPLACE ? due : runs;
    outcome->runs += starts;
    outcome->skipped += due - runs;
    outcome->is_estimate |= job != source || job->dropped > 0 || schedule_after_ms(source->schedule) > 0;
    if (span->tally != NULL && job->is_shown)
        forecast_tally_counted(span->tally, first_ms, end_ms, starts, due - runs,
                               starts > runs ? earlier(each_ms, (end_ms - first_ms) / (int64_t)starts) : each_ms);
}

void forecast_count(struct forecast_group *group, const struct forecast_span *span, struct forecast_job *source,
                    int64_t first_ms)
{
    const int64_t until_ms = earlier(span->until_ms, source->end_ms);
    const int64_t slice_ms = span->tally != NULL ? HOUR_MS : DAY_MS;
    struct forecast_model *m = group->model;
    list_counted(source);
    for (int64_t at_ms = first_ms, end_ms; at_ms < until_ms && source->runs_left > 0 && m->work <= m->work_max;) {
        if (forecast_job_refuses(source, at_ms, &end_ms) != REASON_NONE) {
            at_ms = end_ms < until_ms ? forecast_job_next(source, end_ms - 1) : NEVER;
            m->work++;
            continue;
        }
        const int64_t slice_end_ms =
            at_ms < span->from_ms ? span->from_ms : at_ms + slice_ms - (at_ms - span->from_ms) % slice_ms;
        end_ms = earlier(earlier(end_ms, until_ms), slice_end_ms);
        const struct due_time_count counted = schedule_count(source->schedule, at_ms, end_ms);
        for (struct forecast_job *job = source; job != NULL; job = job->next_counted, m->work++)
            count_runs(span, source, job, at_ms, end_ms, counted.count);
        source->outcome.is_estimate |= counted.is_estimate;
        m->work += counted.steps;
        at_ms = counted.next_ms;
    }
}
