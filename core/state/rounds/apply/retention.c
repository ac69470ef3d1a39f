/* A round's rows go with its last run, in limited steps. */
#include "state/rounds/apply/rounds_internal.h"
#include "state/rounds/read.h"
#include "state/sets/apply/items_internal.h"

enum { DELETED_AT_ONCE = 16, DELETED_BY_SWEEP = 4 * SWEEP_DELETE_MAX }; /* steps and rows of values */

static enum status release_outputs(struct apply *a, const struct id *round, uint64_t serial)
{
    struct values_row outputs;
    TRY(apply_need(a, KEY(&round_outputs_table, round, serial), &outputs));
    return long_values_count_outputs(a, serial, outputs.list, -1);
}

/* All but the one with the serial 0. */
static enum status delete_kind(struct apply *a, const struct row_table *table, const struct id *round, uint32_t *budget)
{
    enum status status = STATUS_OK;
    for (uint64_t serial = 0;
         !status && *budget > 0 && !(status = round_next_serial(&a->view, table, round, serial, &serial, a->err));
         --*budget) {
        if (table == &round_outputs_table)
            TRY(release_outputs(a, round, serial));
        status = apply_drop(a, KEY(table, round, serial));
        if (!status && table == &steps_table)
            status = apply_drop(a, KEY(&listed_rounds_table, serial, round));
    }
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* The round is gone if some of the budget is left. */
static enum status delete_rows(struct apply *a, const struct id *round, uint32_t *budget)
{
    static const struct row_table *const tables[] = {&steps_table, &round_params_table, &withheld_params_table,
                                                     &round_outputs_table,
                                                     &shared_params_table /* after the rows that need it */};
    const struct row_key *const last[] = {KEY(&rounds_table, round),           KEY(&round_params_table, round, 0),
                                          KEY(&round_outputs_table, round, 0), KEY(&listed_rounds_table, 0, round),
                                          KEY(&deleted_rounds_table, round),   KEY(&round_givers_table, round, 0)};
    enum status status = STATUS_OK;
    for (size_t i = 0; i < COUNT(tables) && !status; i++)
        status = delete_kind(a, tables[i], round, budget);
    for (size_t i = 0; i < COUNT(last) && !status && *budget > 0; i++)
        status = apply_drop(a, last[i]);
    return status;
}

enum status round_delete(struct apply *a, const struct id *round, struct round_row *row)
{
    uint32_t budget = DELETED_AT_ONCE;
    a->state->work.executions_bytes -= (uint64_t)row->charged_bytes;
    TRY(items_forget_round(a, round, row));
    enum status status = apply_drop(a, KEY(&corrections_table, round));
    if (status || (status = delete_rows(a, round, &budget)) || budget > 0)
        return status;
    status = save_round(a, round, &(struct round_row){.is_deleted = 1});
    if (status)
        return status;
    return apply_put_key(a, KEY(&deleted_rounds_table, round));
}

enum status rounds_sweep(struct apply *a, bool *ret_more)
{
    uint32_t budget = DELETED_BY_SWEEP;
    enum status status = STATUS_OK;
    while (!status && budget > 0) {
        struct row_key first;
        status = apply_first_key(a, KEY(&deleted_rounds_table), &first);
        if (status)
            break;
        const struct id round = key_id(&first, 0);
        status = delete_rows(a, &round, &budget);
        budget -= budget > 0;
    }
    *ret_more = budget == 0;
    TRY(or_absent(status));
    return long_values_sweep(a, ret_more);
}

enum status round_expire(struct apply *a, const struct id *round, bool is_missed)
{
    struct round_row row;
    enum status status = load_round(a, round, &row);
    if (status || row.is_deleted)
        return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    row.runs -= row.runs > 0;
    row.lost_parts |= is_missed;
    return row.active > 0 || row.runs + row.sharing_runs > 0 ? save_round(a, round, &row)
                                                             : round_delete(a, round, &row);
}

static enum status count_failures(struct apply *a, const struct id *round, int64_t change)
{
    struct round_row row;
    enum status status = id_is_zero(round) ? STATUS_NOT_FOUND : load_round(a, round, &row);
    if (status || row.failures + change < 0)
        return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    row.failures += change;
    return save_round(a, round, &row);
}

enum status round_note_failure(struct apply *a, uint64_t serial, const struct id *round)
{
    static const struct id none;
    const struct row_key *key = KEY(&newest_failures_table, serial);
    const struct values_row newest = {.from = round != NULL ? *round : none};
    struct values_row old;
    enum status status = row_get_or_zeros(&a->view, key, &old, a->err);
    if (status || id_compare(&old.from, &newest.from) == 0 || (status = count_failures(a, &old.from, -1)) ||
        (status = count_failures(a, &newest.from, 1)))
        return status;
    return round != NULL ? apply_put(a, key, &newest) : apply_delete(a, key);
}
