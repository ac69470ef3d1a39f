/* `ranges`: due times that got no run. */
#include "state/rows/record_internal.h"
#include "state/tables.h"

enum { RANGE_FIELD_THROUGH = 1 };

static void dropped_range_write(const void *row, struct buffer *out)
{
    const struct dropped_range *range = row;
    bool is_tagged = range->reason > REASON_RESTORED;
    put_u8(out, is_tagged ? ROW_FORMAT_TAGGED : ROW_FORMAT);
    put_i64(out, range->last_ms);
    put_u64(out, range->count);
    put_u8(out, range->at_least);
    put_u8(out, (uint8_t)range->reason);
    put_i64(out, range->decided_ms);
    if (!is_tagged)
        return;
    uint8_t through[8];
    size_t begin = fields_begin(out);
    store_le64(through, (uint64_t)range->through_ms);
    put_field(out, RANGE_FIELD_THROUGH, (struct bytes){through, sizeof through});
    fields_end(out, begin);
}

static enum status dropped_range_read(const struct row_key *key, struct bytes row, void *ret, struct error *err)
{
    struct reader r = reader_of(row.data, row.size), fields;
    struct bytes value;
    enum status status = row_open_tagged(&r, "ranges", &fields, err);
    if (status)
        return status;
    struct dropped_range range = {
        .serial = key_number(key, 0),
        .first_ms = (int64_t)key_number(key, 1),
    };
    range.last_ms = take_i64(&r);
    range.count = take_u64(&r);
    range.at_least = take_bool(&r);
    range.reason = (enum reason)take_enum(&r, REASON_COUNT);
    range.decided_ms = take_i64(&r);
    for (uint16_t tag = 0; next_field(&fields, &tag, &value);)
        if (tag == RANGE_FIELD_THROUGH && value.size == 8)
            range.through_ms = (int64_t)load_le64(value.data);
    r.failed |= fields.failed;
    status = row_close(&r, "ranges", err);
    if (status)
        return status;
    *(struct dropped_range *)ret = range;
    return STATUS_OK;
}

/* --- tables --- */

/* Key: serial of a job, first due time. */
const struct row_table ranges_table = {
    .name = "ranges",
    .store = STATE_RANGES,
    .key = {KEY_U64, KEY_U64},
    ROW_CODEC(struct dropped_range, dropped_range),
    .limit = {LIMIT_AGE, "retention: SWEEP has the age", NULL},
};
