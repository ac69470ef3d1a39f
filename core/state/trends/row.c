#include "state/trends/row.h"

#include <string.h>

#include "state/state_internal.h"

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

static void trend_row_write(const void *row, struct buffer *out)
{
    uint8_t bytes[TREND_ROW_SIZE_MAX];
    buffer_append(out, bytes, trend_row_encode(row, bytes));
}

static enum status trend_row_read(const struct row_key *key, struct bytes bytes, void *ret, struct error *err)
{
    (void)key;
    return trend_row_decode(bytes, ret, err);
}

static void span_write(const void *row, struct buffer *out)
{
    const struct trend_span *span = row;
    put_u8(out, ROW_FORMAT);
    put_u32(out, span->first_day);
    put_u32(out, span->day_count);
}

static enum status span_read(const struct row_key *key, struct bytes bytes, void *ret, struct error *err)
{
    struct trend_span *span = ret;
    struct reader r = reader_of(bytes.data, bytes.size);
    if (row_open(&r, key->table->name, err))
        return err->code;
    span->first_day = take_u32(&r);
    span->day_count = take_u32(&r);
    r.failed |= span->day_count > TREND_SPAN_DAYS_MAX;
    return row_close(&r, key->table->name, err);
}

/* --- tables --- */

/* Key: serial of a deleted job. Row: the days that SWEEP is to delete. */
const struct row_table deleted_trends_table = {
    .name = "deleted_trends",
    .store = STATE_COPIES,
    .key = {KEY_KIND(96), KEY_CONSTANT(4, 0), KEY_U64},
    ROW_CODEC(struct trend_span, span),
    .limit = {LIMIT_WORK, "the days that it lists, until SWEEP has deleted them", NULL},
};

/* Key: day, serial of a job. So the rows that runs change are neighbours, and the oldest ones come first. */
const struct row_table trends_table = {
    .name = "trends",
    .store = STATE_COPIES,
    .key = {KEY_KIND(96), KEY_RANGE(4, 1, 0), KEY_U64},
    ROW_CODEC(struct trend_row, trend_row),
    .limit = {LIMIT_AGE | LIMIT_BYTES | LIMIT_OWNER, "TRENDS_DAYS_MAX; SWEEP has the bytes; its job", &sched_table},
};
