#include "node/views/retry/due_times.h"

#include "lib/base/clock.h"
#include "lib/base/messages/cause.h"
#include "state/tables.h"

#include <string.h>

enum { TIMES_SHOWN_MAX = 100 };

enum status range_timetable_open(struct timetable *ret, struct state_view *view, uint64_t serial,
                                 const struct problem_time *range, struct zone_loader zones, struct error *err)
{
    struct job_spec spec;
    const enum status status =
        state_get_spec(view, range->part.culprit != 0 ? (uint64_t)range->part.culprit : serial, &spec, err);
    if (status == STATUS_NOT_FOUND)
        return error_set_cause(err, STATUS_CONFLICT, "cannot_repeat", NO_SUBJECT,
                               "the job that had these due times is deleted; dismiss the problem");
    TRY(status);
    return timetable_open(ret, view, (struct bytes){spec.name, strlen(spec.name)}, zones, err);
}

int64_t range_next_time(struct timetable *timetable, int64_t due_ms, int64_t last_ms)
{
    struct error ignored; /* the range still has its ends */
    struct era *era = timetable_era(timetable, due_ms);
    int64_t next_ms = last_ms;
    bool is_found = false;

    /* A job that has disabled itself owes its due times, which timetable_after leaves out. */
    const bool has_schedule = era != NULL && era_compile(timetable, era, &ignored) == STATUS_OK;
    if (has_schedule && schedule_after_ms(era->schedule) == 0)
        is_found = era_next(era, due_ms, &next_ms);
    else
        is_found = timetable_after(timetable, due_ms, &next_ms);
    return is_found && next_ms < last_ms ? next_ms : last_ms;
}

static enum status find_time(struct state_view *view, const struct work_key *work, struct zone_loader zones,
                             struct error *err)
{
    struct row_key key;
    struct problem_time time;
    TRY(state_find_problem_time(view, work, &key, &time, err));
    if ((int64_t)key_number(&key, 3) == work->due_ms)
        return STATUS_OK;

    struct timetable timetable;
    TRY(range_timetable_open(&timetable, view, work->serial, &time, zones, err));
    const bool is_due = range_next_time(&timetable, work->due_ms - 1, time.part.due_ms) == work->due_ms;
    timetable_close(&timetable);
    return is_due ? STATUS_OK : STATUS_NOT_FOUND;
}

enum status problem_check_time(struct state_view *view, const struct problem *problem, int64_t due_ms,
                               struct zone_loader zones, struct error *err)
{
    if (problem->key.kind != PROBLEM_TIMES)
        return error_set(err, STATUS_CONFLICT,
                         "only a problem of the kind times has single due times; dismiss it as a whole");

    const enum status status =
        find_time(view, &(struct work_key){problem->key.serial, problem->key.values, due_ms}, zones, err);
    if (status != STATUS_NOT_FOUND)
        return status;

    char time[TIME_TEXT_SIZE];
    time_format(due_ms, time);
    return error_set(err, status, "the problem does not have the due time %s; chronosctl problem get lists its times",
                     time);
}

enum status problem_write_times(struct state_view *view, const struct problem *problem, struct json_writer *w,
                                struct error *err)
{
    struct rows rows = rows_of(view, KEY(&problem_times_table, problem->key.serial, problem->key.values), err);
    struct problem_time time;
    json_key(w, "due_times");
    json_array_begin(w);
    for (uint32_t shown = 0; shown < TIMES_SHOWN_MAX && rows_next(&rows, &time);) {
        if (time.event == EVENT_NONE)
            continue;

        shown++;
        json_object_begin(w);
        json_member_time(w, "from", (int64_t)key_number(&rows.key, 3));
        json_member_time(w, "to", time.part.due_ms);
        json_member_int(w, "count", time.part.count);
        json_object_end(w);
    }
    json_array_end(w);
    return rows_end(&rows, STATUS_OK);
}
