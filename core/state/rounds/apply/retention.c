/* A round's rows go with its last run, in limited steps. */
#include "state/rounds/apply/pipelines.h"

enum { DELETED_AT_ONCE = 16, DELETED_BY_SWEEP = 4 * SWEEP_DELETE_MAX }; /* steps and rows of values */

static enum status drop_key(struct apply *a, struct round_key key)
{
    struct bytes ignored;
    enum status status = apply_get(a, STATE_ROUNDS, KEY_BYTES(key), &ignored);
    return !status ? apply_delete(a, STATE_ROUNDS, KEY_BYTES(key)) : status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* All but the one with the serial 0. */
static enum status delete_kind(struct apply *a, enum round_key_kind kind, const struct id *round, uint32_t *budget)
{
    struct state_view view = apply_view(a);
    enum status status = STATUS_OK;
    for (uint64_t serial = 0;
         !status && *budget > 0 && !(status = round_next_serial(&view, kind, round, serial, &serial, a->err));
         --*budget) {
        status = drop_key(a, round_key(kind, round, serial));
        if (!status && kind == ROUND_KEY_STEP)
            status = drop_key(a, round_key(ROUND_KEY_LISTED, round, serial));
    }
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* The round is gone if some of the budget is left. */
static enum status delete_rows(struct apply *a, const struct id *round, uint32_t *budget)
{
    static const enum round_key_kind kinds[] = {ROUND_KEY_STEP, ROUND_KEY_PARAMS, ROUND_KEY_OUTPUTS, ROUND_KEY_LISTED,
                                                ROUND_KEY_DELETED};
    enum status status = STATUS_OK;
    for (size_t i = 0; i < 3 && !status; i++)
        status = delete_kind(a, kinds[i], round, budget);
    for (size_t i = 0; i < COUNT(kinds) && !status && *budget > 0; i++)
        status = drop_key(a, round_key(kinds[i], round, 0));
    return status;
}

enum status round_delete(struct apply *a, const struct id *round, struct round_row *row)
{
    const struct round_key key = round_key(ROUND_KEY_DELETED, round, 0);
    uint32_t budget = DELETED_AT_ONCE;
    a->state->work.executions_bytes -= (uint64_t)row->charged_bytes;
    enum status status = delete_rows(a, round, &budget);
    if (status || budget > 0)
        return status;
    status = save_round(a, round, &(struct round_row){.is_deleted = 1});
    values_row_encode(&(struct values_row){.list = {NULL, 0}}, apply_new_row(a));
    return status ? status : apply_put_row(a, STATE_ROUNDS, KEY_BYTES(key));
}

static bool take_deleted(void *arg, struct bytes key, struct bytes row)
{
    enum round_key_kind kind;
    uint64_t serial;
    (void)row;
    (void)round_key_read(key, &kind, arg, &serial); /* these keys are the last ones */
    return false;
}

enum status rounds_sweep(struct apply *a, bool *ret_more)
{
    static const uint8_t kind = ROUND_KEY_DELETED;
    static_assert(ROUND_KEY_DELETED + 1 == ROUND_KEY_END, "no other keys follow");
    struct state_view view = apply_view(a);
    uint32_t budget = DELETED_BY_SWEEP;
    enum status status = STATUS_OK;
    while (!status && budget > 0) {
        struct id round = {{0}};
        status = state_walk_table(&view, STATE_ROUNDS, (struct bytes){&kind, 1}, false, take_deleted, &round, a->err);
        if (status || id_is_zero(&round))
            break;
        status = delete_rows(a, &round, &budget);
        budget -= budget > 0;
    }
    *ret_more = budget == 0;
    return status;
}

enum status round_expire(struct apply *a, const struct id *round, bool is_missed)
{
    struct round_row row;
    enum status status = load_round(a, round, &row);
    if (status || row.is_deleted)
        return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    row.runs -= row.runs > 0;
    row.lost_parts |= is_missed;
    return row.active > 0 || row.runs > 0 ? save_round(a, round, &row) : round_delete(a, round, &row);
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
    const struct round_key key = round_key(ROUND_KEY_FAILURE, &none, serial);
    const struct values_row newest = {.from = round != NULL ? *round : none};
    struct state_view view = apply_view(a);
    struct values_row old;
    enum status status = round_get_values(&view, key, &old, a->err);
    if (status || id_compare(&old.from, &newest.from) == 0 || (status = count_failures(a, &old.from, -1)) ||
        (status = count_failures(a, &newest.from, 1)))
        return status;
    values_row_encode(&newest, apply_new_row(a));
    return round != NULL ? apply_put_row(a, STATE_ROUNDS, KEY_BYTES(key))
                         : apply_delete(a, STATE_ROUNDS, KEY_BYTES(key));
}
