#include "node/views/backfill/moved_times.h"

#include "lib/base/clock.h"
#include "state/jobs/selection.h"

void moved_times_prepare(const struct timetable *timetable, struct schedule *schedule, int64_t to_ms)
{
    if (!schedule_has_moves(schedule) || to_ms <= timetable->marks.mark_ms)
        return;

    const struct move_marks marks = schedule_move_marks_at(schedule, to_ms);
    schedule_set_move_marks(schedule, &marks);
}

enum status moved_times_add(struct buffer *times, const struct schedule *schedule, int64_t due_ms, struct error *err)
{
    if (!schedule_has_moves(schedule))
        return STATUS_OK;
    if (times->size / BACKFILL_TIME_SIZE == BACKFILL_MOVED_TIMES_MAX)
        return error_set_field(
            err, STATUS_INVALID, "/to",
            "a backfill of a job with on_excluded or business days takes at most %d due times; choose a shorter range",
            BACKFILL_MOVED_TIMES_MAX);

    backfill_time_put(times, (struct backfill_time){due_ms, schedule_moved_from(schedule, due_ms)});
    return times->failed == STATUS_OK ? STATUS_OK : error_no_memory(err);
}

int64_t moved_times_current(const struct schedule *schedule, struct backfill_time time)
{
    if (!schedule_has_moves(schedule))
        return time.due_ms;

    int64_t original_ms =
        schedule_present_original(schedule, time.moved_from_ms != 0 ? time.moved_from_ms : time.due_ms);
    int64_t current_ms = 0;
    if (!schedule_find_move(schedule, original_ms, original_ms + 1, &original_ms, &current_ms))
        return original_ms;

    /* Several original times can share a due time. It then stands for the nearest one, which may not have run. */
    const bool is_same_work = current_ms != 0 && schedule_moved_from(schedule, current_ms) == original_ms;
    return is_same_work ? current_ms : time.due_ms;
}

int64_t moved_times_current_of_ended(const struct schedule *schedule, const struct execution_row *run)
{
    if (!schedule_has_moves(schedule))
        return run->scheduled_ms;

    struct backfill_time time = {.due_ms = run->scheduled_ms};
    struct error ignored; /* the run has not moved */
    const struct bytes text = document_member_text(run->json, "moved_from");
    const enum status status = time_parse(text.size > 0 ? text.data : "", text.size, &time.moved_from_ms, &ignored);
    if (status != STATUS_OK)
        time.moved_from_ms = 0;
    return moved_times_current(schedule, time);
}

bool moved_times_next_planned(const struct backfill_row *row, const struct era *era, const struct schedule *schedule,
                              int64_t position, int64_t *due_ms)
{
    if (row->times.size == 0)
        return era_next(era, *due_ms, due_ms) && *due_ms <= row->to_ms;

    struct backfill_time time;
    if (!backfill_time_at(row->times, position, &time))
        return false;
    *due_ms = moved_times_current(schedule, time);
    return true;
}
