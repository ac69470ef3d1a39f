/* The leader's part of `on_excluded` and of business days (lib/schedule/moves.h).
 *
 * Each decision stores the job's move marks in its tally. If anything else moves the job's mark, the leader makes a
 * decision without due times, so that the move marks are current before the next edit of a calendar. */
#include "state/scheduler/calendars/moves.h"

#include "lib/base/time_order.h"
#include "state/level.h"
#include "state/scheduler/scheduler_internal.h"

void job_follow_moves(struct scheduler *s, struct job *job)
{
    if (!job_moves_due_times(job))
        return;

    struct rules *rules = job->rules;
    const bool is_set =
        schedule_set_moves(&job->schedule, (enum on_excluded)rules->given.on_excluded, job_calendars(s, rules));
    assert(is_set); /* the schedule has its moves already, so this needs no memory */
    schedule_set_move_marks(job->schedule, &rules->moves);
    rules->searched = (struct long_search){.from_ms = INT64_MAX};
    if (s->walk.job == job)
        s->walk.job = NULL;
}

bool job_find_missing_day(const struct job *job, int64_t after_ms, int64_t until_ms, int64_t *ret_ms)
{
    if (!job_moves_due_times(job))
        return false;

    const struct job_rules *rules = &job->rules->given;
    const int64_t last_ms = rules->end_ms != 0 ? earlier(until_ms, rules->end_ms - 1) : until_ms;
    return schedule_find_missing_day(job->schedule, later(after_ms, rules->start_ms - 1), last_ms, ret_ms);
}

int64_t job_next_decision_ms(const struct job *job, int64_t due_ms)
{
    if (job->rules->moves.at_ms != job->mark_ms)
        return job->mark_ms;

    int64_t missing_ms = 0;
    return job_find_missing_day(job, job->mark_ms, due_ms, &missing_ms) ? missing_ms : due_ms;
}

/* Lists the original times that the decision merges with others, if each due time of the job counts. */
static void add_merged_times(struct scheduler *s, const struct job *job, struct decision *decision)
{
    const struct job_rules *rules = &job->rules->given;
    if (!rules->every_run_counts || rules->ping_grace_ms > 0 || s->now.feature_level < LEVEL_OWED_WORK)
        return;

    struct merged_times merged = {
        .after_ms = later(decision->from_mark_ms, rules->start_ms - 1),
        .until_ms = earlier(decision->to_mark_ms, rules->end_ms != 0 ? rules->end_ms - 1 : INT64_MAX)};
    const int64_t first_ms = later(id_time_ms(&job->rules->id), rules->start_ms);
    decision->merged = s->merged;
    while (decision->merged_count < DECISION_MERGED_MAX && schedule_next_merged(job->schedule, &merged))
        if (merged.original_ms >= first_ms)
            s->merged[decision->merged_count++] = merged.original_ms;
}

void decision_add_moves(struct scheduler *s, const struct job *job, struct decision *decision)
{
    add_merged_times(s, job, decision);
    decision->has_moves = true;
    decision->moves = schedule_move_marks_at(job->schedule, decision->to_mark_ms);

    for (uint32_t i = 0; i < decision->due_time_count; i++) {
        struct decided_due_time *due_time = &s->due_times[i];
        const bool is_sibling = i > 0 && due_time[-1].scheduled_ms == due_time->scheduled_ms;
        due_time->moved_from_ms =
            is_sibling ? due_time[-1].moved_from_ms : schedule_moved_from(job->schedule, due_time->scheduled_ms);
    }
}

int64_t scheduler_moved_from(struct scheduler *s, const struct id *job_id, int64_t due_ms)
{
    struct state_view view;
    if (s->calendars.count == 0 || s->config.begin_view == NULL)
        return 0;
    if (!s->config.begin_view(s->config.arg, &view))
        return 0;

    struct job_row row;
    struct error ignored; /* the run then lacks only its original time */
    const enum status status = state_get_job(&view, job_id, &row, &ignored);
    state_view_end(&view);

    const struct job *job = status == STATUS_OK ? scheduler_job(s, row.serial) : NULL;
    return job != NULL && job->schedule != NULL ? schedule_moved_from(job->schedule, due_ms) : 0;
}
