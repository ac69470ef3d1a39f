#include "node/views/retry/forgotten.h"

#include "lib/base/clock.h"
#include "state/retention/history.h"
#include "state/tables.h"

enum status forgotten_times_init(struct forgotten_times *ret, struct timetable *timetable, bool is_scheduled,
                                 struct error *err)
{
    struct history_row row;
    TRY(row_get_or_zeros(timetable->view, KEY(&histories_table, timetable->spec.serial), &row, err));
    *ret = (struct forgotten_times){
        .timetable = timetable, .filled_from_ms = row.filled_from_ms, .filled_to_ms = row.filled_to_ms};
    if (!is_scheduled)
        return STATUS_OK;
    return history_complete_since(timetable->view, timetable->spec.serial, false, &ret->scheduled_until_ms, err);
}

static enum status had_scheduled_run(const struct forgotten_times *times, const struct work_key *work, bool *ret,
                                     struct error *err)
{
    struct timetable *timetable = times->timetable;
    if (work->due_ms >= times->scheduled_until_ms || work->due_ms < timetable->job.created_ms)
        return STATUS_OK;

    int64_t next_ms = 0;
    const bool was_due = timetable_after(timetable, work->due_ms - 1, &next_ms) && next_ms == work->due_ms;
    if (!was_due && timetable_era(timetable, work->due_ms) != NULL)
        return STATUS_OK;

    struct dropped_range range = {.last_ms = 0};
    struct rows rows = rows_backward(timetable->view, KEY(&ranges_table, work->serial),
                                     KEY(&ranges_table, work->serial, work->due_ms), err);
    const enum status status = rows_first(&rows, &range);
    *ret = status != STATUS_OK || range.last_ms < work->due_ms;
    return or_absent(status);
}

enum status forgotten_times_check(const struct forgotten_times *times, const struct work_key *work, struct error *err)
{
    bool may_be_done =
        times->filled_to_ms != 0 && times->filled_from_ms <= work->due_ms && work->due_ms <= times->filled_to_ms;
    if (!may_be_done)
        TRY(had_scheduled_run(times, work, &may_be_done, err));
    if (!may_be_done)
        return STATUS_OK;

    struct row_key key;
    struct problem_time missing;
    const enum status status = state_find_problem_time(times->timetable->view, work, &key, &missing, err);
    if (status != STATUS_NOT_FOUND)
        return status;

    char time[TIME_TEXT_SIZE];
    time_format(work->due_ms, time);
    return error_set_field(
        err, STATUS_CONFLICT, "/include_done",
        "the due time %s may have succeeded, but retention has deleted the runs of that period; to run all times of the range, use include_done (--include-done)",
        time);
}
