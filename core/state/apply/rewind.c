/* REWIND: the wall clock was set back, so marks ahead of it move back. Also records how far that clock is behind the
 * stamps. */
#include <string.h>

#include "state/apply/apply_internal.h"

/* --- the clock --- */

/* Stamps follow a monotonic clock, from which the wall clock differs by milliseconds. */
enum { CLOCK_GRAIN_MS = 1000 };

static enum status put_clock_behind(struct apply *a, int64_t behind_ms)
{
    uint8_t row[META_CLOCK_BEHIND_SIZE];
    int64_t dropped_ms;
    enum status status = rewind_restores(a, &dropped_ms);
    if (status)
        return status;
    struct state_change *change = state_changes_add(a->changes, CHANGE_CLOCK, 0);
    if (!change)
        return error_set(a->err, STATUS_NO_MEMORY, "out of memory for the changes of a batch");
    change->scheduled_ms = dropped_ms;
    change->clock_behind_ms = a->state->work.clock_behind_ms = behind_ms;
    store_le64(row, (uint64_t)behind_ms);
    return apply_put(a, STATE_META, (struct bytes){meta_clock_behind, strlen(meta_clock_behind)},
                     (struct bytes){row, sizeof row});
}

static int64_t behind_ms(const struct apply *a)
{
    return a->wall_ms < a->now_ms ? a->now_ms - a->wall_ms : 0;
}

enum status note_clock(struct apply *a)
{
    int64_t known = a->state->work.clock_behind_ms, behind = behind_ms(a);
    bool is_nearer = behind < known && (behind == 0 || known - behind >= CLOCK_GRAIN_MS);
    return is_nearer ? put_clock_behind(a, behind) : STATUS_OK;
}

enum status forget_clock(struct apply *a)
{
    return a->state->work.clock_behind_ms == 0 ? STATUS_OK : put_clock_behind(a, 0);
}

/* --- dropped due times that become undecided --- */

struct range_key {
    uint8_t bytes[RANGE_KEY_SIZE];
};

static struct range_key range_key(uint64_t serial, int64_t first_ms)
{
    struct range_key key;
    store_be64(key.bytes, serial);
    store_be64(key.bytes + SERIAL_KEY_SIZE, (uint64_t)first_ms);
    return key;
}

/* The last range that begins at or before the mark. NOT_FOUND: the job has none. */
static enum status find_range(struct apply *a, uint64_t serial, int64_t mark_ms, struct dropped_range *ret)
{
    struct range_key at = range_key(serial, mark_ms);
    struct store_cursor cursor;
    struct bytes key, row;
    enum status status = store_cursor_open(&a->txn, a->state->tables[STATE_RANGES], &cursor, a->err);
    if (status)
        return error_wrap(a->err, "table ranges");
    status = store_cursor_move(&cursor, CHRONOS_CURSOR_SEEK_LE, KEY_BYTES(at), &key, &row, a->err);
    if (!status && (key.size != RANGE_KEY_SIZE || memcmp(key.data, at.bytes, SERIAL_KEY_SIZE) != 0))
        status = STATUS_NOT_FOUND;
    else if (!status && dropped_range_decode(key, row, ret, a->err))
        status = state_wrap_row(a->err, STATE_RANGES, key);
    store_cursor_close(&cursor);
    return status;
}

/* The number of due times in a shortened range is unknown; it has at least its first one. */
static enum status cut_range(struct apply *a, struct dropped_range *range, int64_t mark_ms)
{
    struct buffer *key = &a->state->key, *row = &a->state->row;
    range->last_ms = mark_ms;
    range->count = 1;
    range->at_least = mark_ms > range->first_ms;
    buffer_clear(key);
    buffer_clear(row);
    dropped_range_encode(range, key, row);
    if (key->failed || row->failed)
        return apply_buffer_failed(a, key->failed ? key : row, "a row of ranges");
    return apply_put(a, STATE_RANGES, buffer_bytes(key), buffer_bytes(row));
}

static enum status cut_ranges(struct apply *a, uint64_t serial, int64_t mark_ms)
{
    struct range_key from = range_key(serial, mark_ms + 1), end = range_key(serial + 1, 0);
    struct dropped_range range;
    uint64_t count = 0;
    enum status status = store_delete_range(&a->txn, a->state->tables[STATE_RANGES], KEY_BYTES(from), KEY_BYTES(end),
                                            UINT64_MAX, &count, a->err);
    if (status)
        return state_wrap_row(a->err, STATE_RANGES, KEY_BYTES(from));
    status = find_range(a, serial, mark_ms, &range);
    if (status)
        return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    return range.last_ms > mark_ms ? cut_range(a, &range, mark_ms) : STATUS_OK;
}

/* --- marks --- */

static enum status set_back(struct apply *a, const struct rewind *item, struct job_spec *spec, struct job_marks *marks)
{
    marks->mark_ms = item->to_mark_ms;
    if (marks->last_run_ms > marks->mark_ms)
        marks->last_run_ms = marks->mark_ms; /* otherwise later runs would not count as newer */
    enum status status = cut_ranges(a, item->serial, marks->mark_ms);
    if (status || item->anchor_ms >= spec->anchor_ms)
        return status ? status : save_marks(a, item->serial, marks);
    spec->anchor_ms = item->anchor_ms;
    status = save_spec(a, spec);
    if (!status)
        status = store_marks(a, item->serial, marks);
    return status ? status : publish_job(a, spec, marks);
}

static enum status rewind_one(struct apply *a, const struct rewind *item)
{
    struct job_spec spec;
    struct job_marks marks;
    enum status status = load_spec(a, item->serial, &spec);
    if (status == STATUS_NOT_FOUND) {
        apply_void_item(a, STATUS_STALE);
        return STATUS_OK;
    }
    if (!status)
        status = need_marks(a, item->serial, &marks);
    if (status)
        return status;
    if (item->job_version != spec.version || !spec.enabled || item->from_mark_ms != marks.mark_ms) {
        apply_void_item(a, STATUS_STALE);
        return STATUS_OK;
    }
    return set_back(a, item, &spec, &marks);
}

enum status apply_rewind(struct apply *a)
{
    enum status status = STATUS_OK;
    a->item_count = take_u32(&a->body);
    if (a->body.failed)
        return apply_malformed(a);
    for (uint32_t i = 0; i < a->item_count && !status; i++) {
        struct rewind item = take_rewind(&a->body);
        status = a->body.failed ? apply_malformed(a) : rewind_one(a, &item);
    }
    if (status)
        return status;
    if (!reader_done(&a->body))
        return apply_malformed(a);
    return a->item_count > 0 ? STATUS_OK : put_clock_behind(a, behind_ms(a));
}
