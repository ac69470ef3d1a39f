#include "state/trends/row.h"

#include <string.h>

#include "state/state_internal.h"

struct trend_key trend_key(uint32_t day, uint64_t serial)
{
    struct trend_key key = {
        {TRENDS_KEY_KIND, (uint8_t)(day >> 24), (uint8_t)(day >> 16), (uint8_t)(day >> 8), (uint8_t)day}};
    store_be64(key.bytes + 5, serial);
    return key;
}

bool is_trend_key(struct bytes key)
{
    return key.size > 0 && *(const uint8_t *)key.data == TRENDS_KEY_KIND;
}

bool trend_key_read(struct bytes key, uint32_t *ret_day, uint64_t *ret_serial)
{
    if (key.size != sizeof(struct trend_key))
        return false;
    *ret_day = (uint32_t)(load_be64(key.data) >> 24);
    *ret_serial = load_be64((const uint8_t *)key.data + 5);
    return true;
}

void trend_row_init(struct trend_row *row)
{
    memset(row, 0, offsetof(struct trend_row, edits));
    for (int i = 0; i < TREND_MEASURE_COUNT; i++)
        sketch_init(&row->measures[i]);
}

/* --- numbers: 7 bits in each byte, the lowest first; the high bit says that another byte follows --- */

static uint8_t *put_number(uint8_t *at, uint64_t number)
{
    for (; number >= 0x80; number >>= 7)
        *at++ = (uint8_t)(number | 0x80);
    *at = (uint8_t)number;
    return at + 1;
}

static inline uint64_t take_number(struct reader *r)
{
    if (r->at < r->end && *r->at < 0x80)
        return *r->at++;
    uint64_t number = 0;
    for (unsigned shift = 0; shift < SKETCH_BITS_MAX && r->at < r->end; shift += 7) {
        number |= (uint64_t)(*r->at & 0x7f) << shift;
        if (number > SKETCH_VALUE_MAX)
            break;
        if (*r->at++ < 0x80)
            return number;
    }
    r->failed = true;
    return 0;
}

/* --- a day --- */

static uint8_t *put_sketch(uint8_t *at, const struct sketch *sketch)
{
    const uint32_t count = sketch->bin_count;
    const bool is_rounded = sketch->bits < SKETCH_BITS_MAX;
    at = put_number(at, 2 * count + is_rounded);
    if (is_rounded)
        at = put_number(put_number(put_number(at, sketch->bits), sketch->min), sketch->max);
    uint64_t before = 0;
    for (uint32_t i = 0; i < count; i++) {
        const struct sketch_bin bin = sketch->bins[i];
        at = put_number(put_number(at, bin.value - before), bin.count);
        before = bin.value;
    }
    return at;
}

size_t trend_row_encode(const struct trend_row *row, uint8_t out[TREND_ROW_SIZE_MAX])
{
    uint8_t *at = out;
    *at++ = ROW_FORMAT;
    for (int status = RUN_SUCCESS; status < RUN_STATUS_COUNT; status++)
        at = put_number(at, row->results[status]);
    at = put_number(put_number(put_number(at, row->unusual), row->peak_memory_bytes), row->edit_count);
    for (uint32_t i = 0; i < row->edit_count; i++)
        at = put_number(put_number(at, (uint64_t)row->edits[i].at_ms), row->edits[i].version);
    for (int i = 0; i < TREND_MEASURE_COUNT; i++)
        at = put_sketch(at, &row->measures[i]);
    return (size_t)(at - out);
}

static bool take_sketch(struct reader *r, struct sketch *ret)
{
    const uint64_t head = take_number(r), count = head / 2;
    const bool is_rounded = head % 2 != 0;
    const uint64_t bits = is_rounded ? take_number(r) : SKETCH_BITS_MAX;
    uint64_t value = 0;
    if (bits < SKETCH_BITS_MIN || bits > SKETCH_BITS_MAX ||
        count > (bits == SKETCH_BITS_MIN ? SKETCH_BINS_MAX - 1 : SKETCH_BINS_WANTED))
        return false;
    ret->bits = (uint32_t)bits;
    ret->bin_count = (uint32_t)count;
    ret->min = is_rounded ? take_number(r) : 0;
    ret->max = is_rounded ? take_number(r) : 0;
    for (uint32_t i = 0; i < count; i++) {
        value += take_number(r);
        ret->bins[i].value = value;
        ret->bins[i].count = take_number(r);
    }
    if (!is_rounded && count > 0) {
        ret->min = ret->bins[0].value;
        ret->max = value;
    }
    return value <= ret->max && ret->min <= ret->max && ret->max <= SKETCH_VALUE_MAX;
}

static enum status damaged(struct error *err)
{
    return error_set(err, STATUS_CORRUPT, "a row of trends is damaged");
}

enum status trend_row_decode(struct bytes bytes, struct trend_row *ret, struct error *err)
{
    struct reader head = reader_of(bytes.data, bytes.size);
    enum status status = row_open(&head, "trends", err);
    if (status)
        return status;
    struct reader r = head; /* the compiler keeps this one in registers */
    ret->results[RUN_PENDING] = ret->results[RUN_RUNNING] = 0;
    for (int i = RUN_SUCCESS; i < RUN_STATUS_COUNT; i++)
        ret->results[i] = take_number(&r);
    ret->unusual = take_number(&r);
    ret->peak_memory_bytes = take_number(&r);
    const uint64_t edit_count = take_number(&r);
    if (edit_count > TREND_EDITS_MAX)
        return damaged(err);
    ret->edit_count = (uint32_t)edit_count;
    for (uint32_t i = 0; i < edit_count; i++) {
        ret->edits[i].at_ms = (int64_t)take_number(&r);
        ret->edits[i].version = (uint32_t)take_number(&r);
    }
    for (int i = 0; i < TREND_MEASURE_COUNT; i++)
        if (!take_sketch(&r, &ret->measures[i]))
            return damaged(err);
    return r.failed || r.at != r.end ? damaged(err) : STATUS_OK;
}

/* --- a deleted job --- */

void trend_span_encode(struct trend_span span, uint8_t out[TREND_SPAN_SIZE])
{
    out[0] = ROW_FORMAT;
    store_le32(out + 1, span.first_day);
    store_le32(out + 5, span.day_count);
}

enum status trend_span_decode(struct bytes bytes, struct trend_span *ret, struct error *err)
{
    struct reader r = reader_of(bytes.data, bytes.size);
    enum status status = row_open(&r, "trends", err);
    struct trend_span span = {.first_day = take_u32(&r)};
    span.day_count = take_u32(&r);
    if (status || !reader_done(&r) || span.day_count > TREND_SPAN_DAYS_MAX)
        return status ? status : damaged(err);
    *ret = span;
    return STATUS_OK;
}

enum status trends_check_row(struct bytes key, struct bytes row, struct error *err)
{
    struct trend_row decoded;
    struct trend_span span;
    uint32_t day;
    uint64_t serial;
    if (!trend_key_read(key, &day, &serial))
        return damaged(err);
    return day == TRENDS_DAY_DELETED ? trend_span_decode(row, &span, err) : trend_row_decode(row, &decoded, err);
}
