/* The leader's part of `on_excluded` (lib/schedule/moves.h).
 *
 * Each decision stores the job's move marks in its tally. If anything else moves the job's mark, the leader makes a
 * decision without due times, so that the move marks are current before the next edit of a calendar. */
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

void decision_add_moves(struct scheduler *s, const struct job *job, struct decision *decision)
{
    decision->has_moves = true;
    decision->moves = schedule_move_marks_at(job->schedule, decision->to_mark_ms);

    for (uint32_t i = 0; i < decision->due_time_count; i++) {
        struct decided_due_time *due_time = &s->due_times[i];
        const bool is_sibling = i > 0 && due_time[-1].scheduled_ms == due_time->scheduled_ms;
        due_time->moved_from_ms =
            is_sibling ? due_time[-1].moved_from_ms : schedule_moved_from(job->schedule, due_time->scheduled_ms);
    }
}
