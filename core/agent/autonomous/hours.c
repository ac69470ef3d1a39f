/* Holds back starts in the hours that a copy's calendars exclude, by the rules that the leader has for other runs
 * (state/scheduler/calendars/hours.c). */
#include "agent/autonomous/copies_internal.h"
#include "state/jobs/missed.h"
#include "state/runs/excluded_hours.h"

/* Time in a pause does not count. */
static int64_t window_end_ms(const struct copies *copies, const struct copy *copy, const struct due_run *run)
{
    if (copy->job->spec.catchup_window_ms == 0)
        return INT64_MAX;

    int64_t end_ms = run->due_ms + copy->job->spec.catchup_window_ms + 1;
    for (int64_t at_ms = run->due_ms, until_ms; at_ms < copies->now_ms; at_ms = until_ms)
        if (job_copy_is_paused(copy->job->pauses, at_ms, &until_ms))
            end_ms += time_min(until_ms, copies->now_ms) - at_ms;
    return end_ms;
}

static bool gives_way(const struct copy *copy, const struct due_run *run)
{
    const struct job_spec *spec = &copy->job->spec;
    const bool has_newer_run = copy->runs[copy->run_count - 1].due_ms > run->due_ms;
    return has_newer_run && !missed_keeps_each_time(spec->missed_policy, spec->concurrency, false);
}

enum reason hours_classify(const struct copies *copies, const struct copy *copy, struct due_run *run, int64_t *next_ms)
{
    const struct timetable_of_copy *timetable = &copy->timetable;
    const bool was_held = run->is_held;
    run->is_held = false;
    const bool has_start = run->phase != DUE_STARTING && run->phase != DUE_RUNNING;
    if (!has_start || timetable->schedule == NULL || !calendar_rules_have_hours(&timetable->rules))
        return REASON_NONE;

    int64_t until_ms, ignored;
    const int64_t start_ms = run->phase == DUE_BACKOFF ? time_max(run->at_ms, copies->now_ms) : copies->now_ms;
    run->is_held =
        calendar_rules_hold(&timetable->rules, schedule_zone(timetable->schedule), run->due_ms, start_ms, &until_ms);
    *next_ms = time_min(*next_ms, until_ms);
    if ((!run->is_held && !was_held) || job_copy_is_paused(copy->job->pauses, copies->now_ms, &ignored))
        return REASON_NONE;

    const int64_t expires_ms = window_end_ms(copies, copy, run);
    if (expires_ms <= copies->now_ms)
        return REASON_CATCHUP_WINDOW;
    if (gives_way(copy, run))
        return REASON_SUPERSEDED;

    *next_ms = time_min(*next_ms, expires_ms);
    const bool is_missed = run->is_held && hours_allow_no_start(until_ms, copy->job->spec.rules.end_ms);
    return is_missed ? REASON_MISSED : REASON_NONE;
}
