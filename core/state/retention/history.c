#include "state/retention/history.h"

#include "state/problems/problems.h"
#include "state/retention/own.h"
#include "state/state_internal.h"

/* SUCCESS, FAILED, or SKIPPED for all that is neither. */
static enum run_status kind_of(enum run_status status)
{
    if (run_status_is_failure(status))
        return RUN_FAILED;
    return status == RUN_SUCCESS ? RUN_SUCCESS : RUN_SKIPPED;
}

enum history_class history_class_of(const struct execution_row *run)
{
    if (run_status_is_failure(run->status))
        return HISTORY_FAILURE;
    return run->is_counted_skip ? HISTORY_SKIP : HISTORY_ORDINARY;
}

enum status history_read_run(struct state_view *view, const struct id *at, struct execution_row *ret, struct error *err)
{
    struct open_run open;
    enum status status = row_get(view, KEY(&executions_table, at), ret, err);
    if (status != STATUS_NOT_FOUND)
        return status;
    status = row_get(view, KEY(&open_table, at), &open, err);
    if (status)
        return status;
    *ret = (struct execution_row){
        .status = RUN_PENDING, .trigger = open.trigger, .previous = open.previous, .scheduled_ms = open.scheduled_ms};
    return STATUS_OK;
}

enum status history_find(struct state_view *view, const struct id *newest, const struct id *execution,
                         enum run_status status, bool only_newest, struct history_place *ret, struct error *err)
{
    struct history_place place = {.is_newest_of_kind = kind_of(status) != RUN_SKIPPED};
    struct id at = *newest;
    while (id_compare(&at, execution) != 0 && place.reads < HISTORY_SEARCH_MAX &&
           (place.is_newest_of_kind || !only_newest)) {
        struct execution_row newer;
        place.next = at;
        place.reads++;
        enum status result = history_read_run(view, &at, &newer, err);
        if (result == STATUS_NOT_FOUND)
            break;
        if (result)
            return result;
        at = newer.previous;
        place.newer += newer.status != RUN_PENDING && (status == RUN_SKIPPED || !newer.is_counted_skip);
        place.is_newest_of_kind &= kind_of(newer.status) != kind_of(status);
    }
    place.is_found = id_compare(&at, execution) == 0 && place.reads < HISTORY_SEARCH_MAX;
    *ret = place;
    return STATUS_OK;
}

/* --- from when on the history is complete --- */

/* A run is not due after its creation, so the first missing run of the chain limits all older ones. *ret_ms 0: the
 * chain is whole. TOO_MANY, without a message: it is too long to tell. */
static enum status find_cut(struct state_view *view, uint64_t serial, int64_t *ret_ms, struct error *err)
{
    struct job_marks marks;
    enum status status = state_get_marks(view, serial, &marks, err);
    if (status)
        return or_absent(status);
    struct id at = marks.newest;
    for (uint32_t i = 0; !id_is_zero(&at); i++) {
        struct execution_row run;
        if (i == HISTORY_SEARCH_MAX)
            return STATUS_TOO_MANY;
        status = history_read_run(view, &at, &run, err);
        if (status == STATUS_NOT_FOUND)
            *ret_ms = id_time_ms(&at);
        if (status)
            return or_absent(status);
        at = run.previous;
    }
    return STATUS_OK;
}

static enum status read_deleted(struct state_view *view, uint64_t serial, bool only_failures, int64_t *ret_ms,
                                struct error *err)
{
    struct history_row row;
    const enum status status = row_get_or_zeros(view, KEY(&histories_table, serial), &row, err);
    const int64_t deleted_ms = only_failures ? row.deleted_failure_ms : row.deleted_ms;
    if (!status && deleted_ms > *ret_ms)
        *ret_ms = deleted_ms;
    return status;
}

enum status history_complete_since(struct state_view *view, uint64_t serial, bool only_failures, int64_t *ret_ms,
                                   struct error *err)
{
    int64_t deleted_ms = 0;
    enum status status = serial != 0 ? find_cut(view, serial, &deleted_ms, err) : STATUS_OK;
    if (status == STATUS_TOO_MANY)
        status = read_deleted(view, 0, only_failures, &deleted_ms, err);
    if (!status)
        status = read_deleted(view, serial, only_failures, &deleted_ms, err);
    *ret_ms = deleted_ms != 0 ? deleted_ms + 1 : 0;
    return status;
}

enum status history_next_backfill(struct state_view *view, uint64_t serial, int64_t *ret, struct error *err)
{
    struct history_row row;
    TRY(row_get_or_zeros(view, KEY(&histories_table, serial), &row, err));
    *ret = row.backfills + 1;
    return STATUS_OK;
}

/* --- output --- */

enum status history_needs_output(struct state_view *view, const struct id *execution, bool *ret, struct error *err)
{
    struct execution_row row;
    struct job_marks marks;
    struct history_place place = {.is_found = false};
    enum status status = state_get_execution(view, execution, &row, err);
    if (status == STATUS_NOT_FOUND) {
        struct open_run open;
        status = state_get_open(view, execution, &open, err);
        *ret = status == STATUS_OK || view->stamp_ms < id_time_ms(execution);
        return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    }
    if (!status)
        status = state_round_has_problem(view, id_is_zero(&row.round) ? execution : &row.round, ret, err);
    if (!status && *ret)
        return STATUS_OK;
    if (!status)
        status = state_get_marks(view, row.serial, &marks, err);
    if (!status && !marks.deleted)
        status = history_find(view, &marks.newest, execution, row.status, true, &place, err);
    *ret = place.is_found && place.is_newest_of_kind;
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

enum status history_keeps_output(struct state_view *view, const struct id *execution, bool *ret, struct error *err)
{
    struct execution_row row;
    struct own_retention own = {.ms = 0};
    const enum status status = state_get_execution(view, execution, &row, err);
    TRY(status ? or_absent(status) : own_retention_find(view, row.serial, &own, err));

    *ret = own.ms > 0 && id_time_ms(execution) >= view->stamp_ms - own.ms;
    return *ret ? STATUS_OK : history_needs_output(view, execution, ret, err);
}
