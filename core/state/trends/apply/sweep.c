/* Deletes rows of trends: those of deleted jobs, then the oldest days. */
#include "state/trends/apply_internal.h"

enum { YOUNG_DAYS_MAX = 3 }; /* JOB_DELETE itself looks at so many days */

/* If it is there. */
static enum status delete_row(struct apply *a, uint32_t day, uint64_t serial)
{
    const struct trend_key key = trend_key(day, serial);
    struct bytes row;
    enum status status = apply_get(a, STATE_TRENDS, KEY_BYTES(key), &row);
    if (status)
        return or_absent(status);
    if (a->state->work.trends_bytes < sizeof key + row.size)
        return error_set(a->err, STATUS_CORRUPT, "trends hold more than is counted");
    a->state->work.trends_bytes -= sizeof key + row.size;
    return apply_delete(a, STATE_TRENDS, KEY_BYTES(key));
}

static enum status delete_span(struct apply *a, uint64_t serial, struct trend_span span)
{
    enum status status = STATUS_OK;
    for (uint32_t i = 0; !status && i < span.day_count; i++)
        status = delete_row(a, span.first_day + i, serial);
    return status;
}

/* The span ends tomorrow, because a ping may come before its due time. A wrong clock can leave rows outside of it;
 * nobody reads them, and they go at their age. */
enum status trends_forget_job(struct apply *a, uint64_t serial, int64_t created_ms)
{
    const uint32_t oldest = trends_first_day(a), created = trend_day_of(created_ms);
    const uint32_t first = created > oldest ? created : oldest, end = trend_day_of(a->wall_ms) + 2;
    const struct trend_span span = {first, end > first ? end - first : 0};
    const struct trend_key key = trend_key(TRENDS_DAY_DELETED, serial);
    uint8_t row[TREND_SPAN_SIZE];
    if (!has_rule(a, RULE_TRENDS) || a->state->work.trends_bytes == 0)
        return STATUS_OK;
    if (span.day_count <= YOUNG_DAYS_MAX)
        return delete_span(a, serial, span);
    trend_span_encode(span, row);
    a->state->work.trends_bytes += sizeof key + sizeof row;
    return apply_insert(a, STATE_TRENDS, KEY_BYTES(key), (struct bytes){row, sizeof row});
}

/* NOT_FOUND: trends have no rows. *ret_span is set only for the row of a deleted job. */
static enum status find_first(struct apply *a, uint32_t *ret_day, uint64_t *ret_serial, struct trend_span *ret_span)
{
    static const uint8_t front = TRENDS_KEY_KIND;
    struct store_cursor cursor;
    struct bytes key = {NULL, 0}, row;
    enum status status = store_cursor_open(&a->txn, a->state->tables[STATE_TRENDS], &cursor, a->err);
    if (status)
        return state_wrap_row(a->err, STATE_TRENDS, key);
    status = store_cursor_move(&cursor, CHRONOS_CURSOR_SEEK_GE, (struct bytes){&front, 1}, &key, &row, a->err);
    if (!status && (!is_trend_key(key) || !trend_key_read(key, ret_day, ret_serial)))
        status = STATUS_NOT_FOUND;
    if (!status && *ret_day == TRENDS_DAY_DELETED && trend_span_decode(row, ret_span, a->err))
        status = state_wrap_row(a->err, STATE_TRENDS, key);
    store_cursor_close(&cursor);
    return status;
}

enum status trends_sweep(struct apply *a, bool *ret_more)
{
    const struct bytes limit = a->own.values[COMMAND_FIELD_TRENDS - COMMAND_FIELD_OWN];
    const uint64_t max_bytes = limit.size == 8 ? load_le64(limit.data) : UINT64_MAX;
    enum status status = STATUS_OK;
    uint32_t work = 0;
    while (has_rule(a, RULE_TRENDS) && !status && work < SWEEP_DELETE_MAX) {
        struct trend_span span = {.day_count = 0};
        uint32_t day = 0;
        uint64_t serial = 0;
        status = find_first(a, &day, &serial, &span);
        if (status || (day >= trends_first_day(a) && a->state->work.trends_bytes <= max_bytes))
            break;
        work += 1 + span.day_count;
        status = delete_row(a, day, serial);
        if (!status)
            status = delete_span(a, serial, span);
    }
    *ret_more = work >= SWEEP_DELETE_MAX;
    return or_absent(status);
}
