/* The table of history.h. */
#include "state/retention/history.h"
#include "state/state_internal.h"

static const struct member_field history_fields[] = {
    INT(1, history_row, failures), INT(2, history_row, deleted_ms), INT(3, history_row, deleted_failure_ms),
    ID(4, history_row, floor),     INT(5, history_row, skips),      ID(6, history_row, skips_floor),
    INT(7, history_row, backfills)};

static bool is_possible(const void *decoded)
{
    const struct history_row *row = decoded;
    return row->failures >= 0 && row->skips >= 0 && row->backfills < INT64_MAX && row->deleted_ms < INT64_MAX &&
           row->deleted_failure_ms < INT64_MAX;
}

const struct row_table histories_table = {
    .name = "histories",
    .store = STATE_COPIES,
    .key = {KEY_KIND(140), KEY_U64},
    ROW_FIELDS(history_row, history_fields),
    .limit = {LIMIT_OWNER, "its job", &sched_table},
    .is_possible = is_possible,
};

static const struct member_field walk_fields[] = {BYTES(1, sweep_walk, at), INT(2, sweep_walk, rests_until_ms)};

const struct row_table sweep_walks_table = {
    .name = "sweep_walks",
    .store = STATE_COPIES,
    .key = {KEY_KIND(230), KEY_NAME(1, 63)},
    ROW_FIELDS(sweep_walk, walk_fields),
    .limit = {LIMIT_COUNT, "one row for each table", NULL},
};
