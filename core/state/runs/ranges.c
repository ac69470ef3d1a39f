/* `ranges`: due times that got no run. */
#include "state/rows/record_internal.h"

enum { RANGE_FIELD_THROUGH = 1 };

void dropped_range_encode(const struct dropped_range *range, struct buffer *ret_key, struct buffer *ret_row)
{
    uint8_t key[RANGE_KEY_SIZE];
    store_be64(key, range->serial);
    store_be64(key + SERIAL_KEY_SIZE, (uint64_t)range->first_ms);
    buffer_append(ret_key, key, sizeof key);
    bool is_tagged = range->reason > REASON_RESTORED;
    put_u8(ret_row, is_tagged ? ROW_FORMAT_TAGGED : ROW_FORMAT);
    put_i64(ret_row, range->last_ms);
    put_u64(ret_row, range->count);
    put_u8(ret_row, range->at_least);
    put_u8(ret_row, (uint8_t)range->reason);
    put_i64(ret_row, range->decided_ms);
    if (!is_tagged)
        return;
    uint8_t through[8];
    size_t begin = fields_begin(ret_row);
    store_le64(through, (uint64_t)range->through_ms);
    put_field(ret_row, RANGE_FIELD_THROUGH, (struct bytes){through, sizeof through});
    fields_end(ret_row, begin);
}

enum status dropped_range_decode(struct bytes key, struct bytes row, struct dropped_range *ret, struct error *err)
{
    if (key.size != RANGE_KEY_SIZE)
        return error_set(err, STATUS_CORRUPT, "a key of ranges has %zu bytes instead of %d", key.size, RANGE_KEY_SIZE);
    struct reader r = reader_of(row.data, row.size), fields;
    struct bytes value;
    enum status status = row_open_tagged(&r, "ranges", &fields, err);
    if (status)
        return status;
    struct dropped_range range = {
        .serial = load_be64(key.data),
        .first_ms = (int64_t)load_be64((const uint8_t *)key.data + SERIAL_KEY_SIZE),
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
    *ret = range;
    return STATUS_OK;
}
