#include "node/views/retry/forgotten.h"

#include "lib/base/clock.h"
#include "state/tables.h"

#include <inttypes.h>

enum status forgotten_times_init(struct forgotten_times *ret, struct timetable *timetable, bool is_scheduled,
                                 int64_t recorded_since_ms, struct error *err)
{
    const uint64_t serial = timetable->spec.serial;
    *ret = (struct forgotten_times){.timetable = timetable, .recorded_since_ms = recorded_since_ms};
    TRY(row_get_or_zeros(timetable->view, KEY(&histories_table, serial), &ret->history, err));
    if (!is_scheduled)
        return STATUS_OK;

    struct job_spec spec;
    TRY(state_get_spec(timetable->view, serial, &spec, err));
    ret->settled_since_ms = timetable->eras[0].from_ms;
    if (spec.rules.param_names.size > 0) /* an edit may have changed a default */
        ret->settled_since_ms = timetable->job.updated_ms;
    if (spec.rules.set_count > 0 || spec.rules.is_autonomous)
        ret->settled_since_ms = INT64_MAX;

    return history_complete_since(timetable->view, serial, false, &ret->scheduled_until_ms, err);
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

static void add_time(struct forgotten_span *span, int64_t due_ms)
{
    if (span->count == 0)
        span->first_ms = due_ms;
    span->count += span->count == 0 || due_ms != span->last_ms; /* the sets of a job share a time */
    span->last_ms = due_ms;
}

static enum status refuse(int64_t due_ms, struct error *err)
{
    char time[TIME_TEXT_SIZE];
    time_format(due_ms, time);
    return error_set_field(
        err, STATUS_CONFLICT, "/include_done",
        "the due time %s may have succeeded, but retention has deleted the runs of that period; choose a later start, or run all times of the range with include_done (--include-done)",
        time);
}

enum status forgotten_times_judge(struct forgotten_times *times, const struct work_key *work, bool has_run,
                                  bool *ret_is_settled, struct error *err)
{
    const struct history_row *history = &times->history;
    const bool may_be_filled = history->filled_from_ms <= work->due_ms && work->due_ms <= history->filled_to_ms &&
                               history_has_filled(history, work->values);
    bool was_scheduled = false;
    *ret_is_settled = false;
    if (!has_run)
        TRY(had_scheduled_run(times, work, &was_scheduled, err));
    if (!may_be_filled && !was_scheduled)
        return STATUS_OK;

    struct row_key key;
    struct problem_time missing;
    const enum status status = state_find_problem_time(times->timetable->view, work, &key, &missing, err);
    if (status != STATUS_NOT_FOUND)
        return status;

    const bool is_recorded = was_scheduled && work->due_ms >= times->recorded_since_ms;
    const bool may_have_failed = work->due_ms <= history->deleted_failure_ms;
    *ret_is_settled = is_recorded && !may_have_failed && work->due_ms >= times->settled_since_ms;
    if (*ret_is_settled)
        add_time(&times->settled, work->due_ms);
    else if (may_be_filled || is_recorded)
        return refuse(work->due_ms, err);
    else
        add_time(&times->unknown, work->due_ms);
    return STATUS_OK;
}

static void warn_of_span(const struct forgotten_span *span, const char *code, const char *effect,
                         struct warnings *warnings)
{
    if (span->count == 0)
        return;

    char first[TIME_TEXT_SIZE];
    char last[TIME_TEXT_SIZE];
    time_format(span->first_ms, first);
    time_format(span->last_ms, last);
    warnings_add(warnings, code, "", "retention has deleted the runs of %" PRId64 " due time%s from %s to %s; %s",
                 span->count, span->count == 1 ? "" : "s", first, last, effect);
}

void forgotten_times_warn(const struct forgotten_times *times, struct warnings *warnings)
{
    warn_of_span(&times->settled, "work_left_out",
                 "none of them failed, so they are left out unless you give include_done (--include-done)", warnings);
    warn_of_span(&times->unknown, "may_repeat_work",
                 "they may have succeeded, and run again unless you cancel the backfill (--cancel)", warnings);
}
