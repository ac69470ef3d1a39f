#include "state/scheduler/index/rare_jobs.h"

#include "lib/base/time_order.h"
#include "state/level.h"
#include "state/policy/owed_work.h"
#include "state/rounds/conditions.h"
#include "state/scheduler/index/named_calendar.h"
#include "state/scheduler/pause_table.h"
#include "state/scheduler/scheduler_internal.h"
#include "state/tables.h"

enum { LINKS_READ_MAX = 100, SEARCH_WORK_MAX = 30000, WORK_OF_MOVES = 20 };

/* Returns the first due time after this one that the job's calendars allow, or INT64_MAX. */
static int64_t next_allowed_ms(struct scheduler *s, struct job *job, int64_t after_ms)
{
    int64_t next_ms = INT64_MAX;
    const bool is_found = job_next_due_time(job, after_ms, &next_ms) && job_skip_excluded(s, job, &next_ms);
    return is_found ? next_ms : INT64_MAX;
}

/* Returns the time from this due time to the job's next one. */
static int64_t gap_after_ms(struct scheduler *s, struct job *job, int64_t due_ms)
{
    if (job_counts_from_end(job))
        return schedule_after_ms(job->schedule);
    const int64_t next_ms = next_allowed_ms(s, job, due_ms);
    return next_ms == INT64_MAX ? INT64_MAX : next_ms - due_ms;
}

/* A job that reports by ping runs elsewhere, so no pause takes anything from it. */
static bool is_started_here(const struct job *job)
{
    return job->rules == NULL || (job->rules->given.ping_grace_ms == 0 && !job->rules->given.watched);
}

/* --- decisions --- */

bool job_is_paused_by_name(struct scheduler *s, uint64_t serial, int64_t at_ms)
{
    if (s->pauses == NULL)
        return false;

    struct pause_sweep sweep;
    job_sweep_begin(s, serial, at_ms, &sweep);
    const bool is_named = pause_sweep_is_named(&sweep, at_ms);
    pause_sweep_end(&sweep);
    return is_named;
}

bool pause_owes_due_time(struct scheduler *s, struct job *job, int64_t due_ms)
{
    if (s->now.feature_level < LEVEL_OWED_WORK || !is_started_here(job))
        return false;

    const int64_t gap_ms = gap_after_ms(s, job, due_ms);
    return gap_ms > RARE_GAP_MS && policy_pause_owes_time(job_is_paused_by_name(s, job->serial, due_ms), gap_ms);
}

/* Returns the nearest job above the step that has a schedule, or NULL. */
static struct job *find_source(struct scheduler *s, struct state_view *view, uint64_t serial)
{
    struct error ignored; /* other reads report a damaged row */
    struct link_walk above;
    struct job *source = NULL;
    link_walk_init(&above, view, &parents_table, serial, &ignored);
    for (int i = 0; source == NULL && i < LINKS_READ_MAX && link_walk_next(&above); i++) {
        struct job *job = scheduler_job(s, above.to);
        if (job != NULL && job->schedule != NULL && !schedule_is_manual(job->schedule))
            source = job;
    }
    return link_walk_end(&above, STATUS_OK) == STATUS_OK ? source : NULL;
}

bool pause_owes_step(struct scheduler *s, uint64_t serial, int64_t due_ms, int64_t now_ms)
{
    struct state_view view;
    if (s->now.feature_level < LEVEL_OWED_WORK || s->config.begin_view == NULL)
        return false;
    if (!s->config.begin_view(s->config.arg, &view))
        return false;

    struct job *source = find_source(s, &view, serial);
    state_view_end(&view);
    return source != NULL &&
           policy_pause_owes_time(job_is_paused_by_name(s, serial, now_ms), gap_after_ms(s, source, due_ms));
}

/* --- the search for a new pause --- */

/* Returns the first due time of the period that a long gap follows, or 0. No such gap begins between two due times that
 * lie at most RARE_GAP_MS apart, so the search jumps as far as that allows. */
static int64_t find_rare_time(struct scheduler *s, struct job *job, struct rare_job_search *search)
{
    if (job_counts_from_end(job))
        return job->next_ms >= search->from_ms && gap_after_ms(s, job, job->next_ms) > RARE_GAP_MS ? job->next_ms : 0;

    int64_t jump_ms = RARE_GAP_MS / 2;
    for (int64_t due_ms = next_allowed_ms(s, job, search->from_ms - 1); due_ms < search->until_ms;) {
        const int64_t next_ms = next_allowed_ms(s, job, due_ms + jump_ms);
        search->work += job_moves_due_times(job) ? WORK_OF_MOVES : 1;
        if (next_ms <= due_ms + RARE_GAP_MS) {
            due_ms = next_ms;
        } else if (jump_ms > 0) {
            jump_ms /= 16;
        } else {
            return due_ms;
        }
        if (search->work >= SEARCH_WORK_MAX)
            break;
    }
    return 0;
}

uint64_t scheduler_next_rare_job(struct scheduler *s, struct rare_job_search *search, int64_t *ret_due_ms)
{
    for (struct job *job; (job = job_table_next(&s->jobs, &search->cursor)) != NULL;) {
        const bool may_be_due = job->enabled && job->schedule != NULL && job->next_ms < search->until_ms;
        if (!may_be_due || !is_started_here(job))
            continue;

        const struct schedule **known = &search->frequent[(uintptr_t)job->schedule / 16 % FREQUENT_SCHEDULES_KEPT];
        if (job->rules == NULL && *known == job->schedule)
            continue;

        search->work++;
        *ret_due_ms = find_rare_time(s, job, search);
        if (*ret_due_ms != 0)
            return job->serial;

        search->is_incomplete = search->work >= SEARCH_WORK_MAX;
        if (search->is_incomplete)
            return 0;
        if (job->rules == NULL)
            *known = job->schedule;
    }
    return 0;
}
