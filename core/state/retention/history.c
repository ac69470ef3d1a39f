#include "state/retention/history.h"

#include "state/state_internal.h"

/* SUCCESS, FAILED, or SKIPPED for all that is neither. */
static enum run_status kind_of(enum run_status status)
{
    if (run_status_is_failure(status))
        return RUN_FAILED;
    return status == RUN_SUCCESS ? RUN_SUCCESS : RUN_SKIPPED;
}

enum status history_read_run(const struct state *state, struct store_txn *txn, const struct id *at,
                             struct execution_row *ret, struct error *err)
{
    struct execution_row ended = {.status = RUN_PENDING};
    struct open_run open;
    struct bytes row;
    enum state_table table = STATE_EXECUTIONS;
    enum status status = store_get(txn, state->tables[table], KEY_BYTES(*at), &row, err);
    if (status == STATUS_NOT_FOUND) {
        table = STATE_OPEN;
        status = store_get(txn, state->tables[table], KEY_BYTES(*at), &row, err);
    }
    if (!status)
        status = table == STATE_OPEN ? open_run_decode(at, row, &open, err) : execution_row_decode(row, &ended, err);
    if (status)
        return status == STATUS_NOT_FOUND ? status : state_wrap_row(err, table, KEY_BYTES(*at));
    if (table == STATE_OPEN)
        ended = (struct execution_row){.status = RUN_PENDING,
                                       .trigger = open.trigger,
                                       .previous = open.previous,
                                       .scheduled_ms = open.scheduled_ms};
    *ret = ended;
    return STATUS_OK;
}

enum status history_find(const struct state *state, struct store_txn *txn, const struct id *newest,
                         const struct id *execution, enum run_status status, bool only_newest,
                         struct history_place *ret, struct error *err)
{
    struct history_place place = {.is_newest_of_kind = kind_of(status) != RUN_SKIPPED};
    struct id at = *newest;
    while (id_compare(&at, execution) != 0 && place.reads < HISTORY_SEARCH_MAX &&
           (place.is_newest_of_kind || !only_newest)) {
        struct execution_row newer;
        place.next = at;
        place.reads++;
        enum status result = history_read_run(state, txn, &at, &newer, err);
        if (result == STATUS_NOT_FOUND)
            break;
        if (result)
            return result;
        at = newer.previous;
        place.newer += newer.status != RUN_PENDING;
        place.is_newest_of_kind &= kind_of(newer.status) != kind_of(status);
    }
    place.is_found = id_compare(&at, execution) == 0 && place.reads < HISTORY_SEARCH_MAX;
    *ret = place;
    return STATUS_OK;
}

enum status history_keeps_output(struct state_view *view, const struct id *execution, bool *ret, struct error *err)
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
        status = state_get_marks(view, row.serial, &marks, err);
    if (!status && !marks.deleted)
        status = history_find(view->state, &view->txn, &marks.newest, execution, row.status, true, &place, err);
    *ret = place.is_found && place.is_newest_of_kind;
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}
