/* Deletes rows of trends: those of deleted jobs, then the oldest days. */
#include "state/trends/apply_internal.h"

enum { YOUNG_DAYS_MAX = 3 }; /* JOB_DELETE itself looks at so many days */

/* If it is there. */
static enum status delete_row(struct apply *a, const struct row_key *key)
{
    struct bytes row;
    enum status status = row_get_bytes(&a->view, key, &row, a->err);
    if (status)
        return or_absent(status);
    if (a->state->work.trends_bytes < key->size + row.size)
        return error_set(a->err, STATUS_CORRUPT, "trends hold more than is counted");
    a->state->work.trends_bytes -= key->size + row.size;
    return apply_delete(a, key);
}

static enum status delete_span(struct apply *a, uint64_t serial, struct trend_span span)
{
    enum status status = STATUS_OK;
    for (uint32_t i = 0; !status && i < span.day_count; i++)
        status = delete_row(a, KEY(&trends_table, span.first_day + i, serial));
    return status;
}

/* The span ends tomorrow, because a ping may come before its due time. A wrong clock can leave rows outside of it;
 * nobody reads them, and they go at their age. */
enum status trends_forget_job(struct apply *a, const struct job *job)
{
    const uint64_t serial = job->row.serial;
    const uint32_t oldest = trends_first_day(a), created = trend_day_of(job->row.created_ms);
    const uint32_t first = created > oldest ? created : oldest, end = trend_day_of(a->wall_ms) + 2;
    const struct trend_span span = {first, end > first ? end - first : 0};
    const struct row_key *key = KEY(&deleted_trends_table, serial);
    if (!has_rule(a, RULE_TRENDS) || a->state->work.trends_bytes == 0)
        return STATUS_OK;
    if (span.day_count <= YOUNG_DAYS_MAX)
        return delete_span(a, serial, span);
    enum status status = apply_insert(a, key, &span);
    a->state->work.trends_bytes += key->size + apply_written(a).size;
    return status;
}

/* Deletes the days of one deleted job, or else the oldest row if it must go. NOT_FOUND: nothing must go. */
static enum status delete_first(struct apply *a, uint64_t max_bytes, uint32_t *work)
{
    struct rows deleted = apply_rows(a, KEY(&deleted_trends_table));
    struct trend_span span;
    struct row_key oldest;
    enum status status = rows_first(&deleted, &span);
    if (status == STATUS_OK) {
        *work += 1 + span.day_count;
        status = delete_row(a, &deleted.key);
        if (status)
            return status;
        return delete_span(a, key_number(&deleted.key, 0), span);
    }
    if (status != STATUS_NOT_FOUND)
        return status;
    status = apply_first_key(a, KEY(&trends_table), &oldest);
    if (status)
        return status;
    if (key_number(&oldest, 0) >= trends_first_day(a) && a->state->work.trends_bytes <= max_bytes)
        return STATUS_NOT_FOUND;
    ++*work;
    return delete_row(a, &oldest);
}

enum status trends_sweep(struct apply *a, bool *ret_more)
{
    const uint64_t max_bytes = sweep_trends_max_bytes(a);
    enum status status = STATUS_OK;
    uint32_t work = 0;
    while (has_rule(a, RULE_TRENDS) && !status && work < SWEEP_DELETE_MAX)
        status = delete_first(a, max_bytes, &work);
    *ret_more = work >= SWEEP_DELETE_MAX;
    return or_absent(status);
}

uint64_t sweep_trends_max_bytes(const struct apply *a)
{
    const struct bytes limit = a->own.values[COMMAND_FIELD_TRENDS - COMMAND_FIELD_OWN];
    return limit.size == 8 ? load_le64(limit.data) : UINT64_MAX;
}
