/* Encodes, checks and reads the rows about unusual runs. */

#include "state/state_internal.h"
#include "state/unusual/rows_internal.h"
#include "state/tables.h"

static const char what[] = "unusual runs";

/* Between the order of the machine and little-endian. */
static void order_words(uint8_t *words, size_t size)
{
    for (size_t at = 0; __BYTE_ORDER__ == __ORDER_BIG_ENDIAN__ && at < size; at += 2) {
        const uint8_t first = words[at];
        words[at] = words[at + 1];
        words[at + 1] = first;
    }
}

/* A struct of 16-bit words; `size` in bytes. */
static void write_words(const void *words, size_t size, struct buffer *out)
{
    put_u8(out, ROW_FORMAT);
    buffer_append(out, words, size);
    if (!out->failed)
        order_words((uint8_t *)out->data + out->size - size, size);
}

static enum status read_words(const struct row_key *key, struct bytes row, void *ret, struct error *err)
{
    const size_t size = key->table->row_size;
    struct reader r = reader_of(row.data, row.size);
    enum status status = row_open(&r, what, err);
    take_raw(&r, ret, size);
    order_words(ret, size);
    return status ? status : row_close(&r, what, err);
}

static void hour_write(const void *row, struct buffer *out)
{
    write_words(row, sizeof(struct usual_hour), out);
}

static void history_write(const void *row, struct buffer *out)
{
    write_words(row, sizeof(struct usual_history), out);
}
#define hour_read read_words
#define history_read read_words

static void note_write(const void *row, struct buffer *out)
{
    const struct unusual_note *note = row;
    put_u8(out, ROW_FORMAT);
    put_u64(out, note->serial);
    put_i64(out, note->completed_ms);
    put_string(out, note->text);
}

static enum status note_read(const struct row_key *key, struct bytes row, void *decoded, struct error *err)
{
    struct unusual_note *ret = decoded;
    ret->execution = key_id(key, 0);
    struct reader r = reader_of(row.data, row.size);
    enum status status = row_open(&r, what, err);
    ret->serial = take_u64(&r);
    ret->completed_ms = take_i64(&r);
    take_string(&r, ret->text, sizeof ret->text);
    return status ? status : row_close(&r, what, err);
}

static void unusual_hosts_encode(const struct unusual_hosts *hosts, struct buffer *out)
{
    put_u8(out, ROW_FORMAT);
    put_u32(out, (uint32_t)hosts->count);
    put_string(out, hosts->names);
    put_string(out, hosts->first);
}

static enum status unusual_hosts_decode(struct bytes row, struct unusual_hosts *ret, struct error *err)
{
    struct reader r = reader_of(row.data, row.size);
    enum status status = row_open(&r, what, err);
    ret->count = take_u32(&r);
    take_string(&r, ret->names, sizeof ret->names);
    take_string(&r, ret->first, sizeof ret->first);
    return status ? status : row_close(&r, what, err);
}

/* --- readers --- */

enum status unusual_find(struct state_view *view, const struct id *from, struct unusual_note *ret, struct error *err)
{
    const struct row_key *newest = id_is_zero(from) ? NULL : KEY(&unusual_notes_table, from);
    struct rows rows = rows_backward(view, KEY(&unusual_notes_table), newest, err);
    return rows_first(&rows, ret);
}

enum status unusual_find_older(struct state_view *view, struct unusual_note *note, struct error *err)
{
    struct id from = note->execution;
    int at = ID_SIZE - 1;
    while (at >= 0 && from.bytes[at]-- == 0)
        at--;
    return at < 0 || id_is_zero(&from) ? STATUS_NOT_FOUND : unusual_find(view, &from, note, err);
}

CODEC_OF(unusual_hosts);

/* --- tables --- */

/* Key: job, host (0: the job as a whole), hour. */
const struct row_table usual_hours_table = {
    .name = "usual_hours",
    .store = STATE_COPIES,
    .key = {KEY_KIND(48), KEY_U64, KEY_U32, KEY_RANGE(1, 0, 23)},
    ROW_CODEC(struct usual_hour, hour),
    .limit = {LIMIT_COUNT | LIMIT_OWNER, "24 for its history", &usual_histories_table},
};

/* Key: job, host (0: the job as a whole). */
const struct row_table usual_histories_table = {
    .name = "usual_histories",
    .store = STATE_COPIES,
    .key = {KEY_KIND(48), KEY_U64, KEY_U32, KEY_KIND(24)},
    ROW_CODEC(struct usual_history, history),
    .limit = {LIMIT_AGE | LIMIT_BYTES | LIMIT_OWNER,
              "TRENDS_DAYS_MAX without a run; SWEEP has the bytes; its job, or its host", &sched_table},
};

static const struct member_field size_fields[] = {INT(1, usual_size, bytes), INT(2, usual_size, max_bytes)};

const struct row_table usual_size_table = {
    .name = "usual_size",
    .store = STATE_COPIES,
    .key = {KEY_KIND(232)},
    ROW_FIELDS(usual_size, size_fields),
    .limit = {LIMIT_COUNT, "one row", NULL},
};

#define SET_FIELDS(i) INT(10 + 2 * i, usual_sets, items[i].values), INT(11 + 2 * i, usual_sets, items[i].uses)
static const struct member_field sets_fields[] = {
    INT(1, usual_sets, strangers),
    ID(2, usual_sets, newest),
    SET_FIELDS(0),
    SET_FIELDS(1),
    SET_FIELDS(2),
    SET_FIELDS(3),
    SET_FIELDS(4),
    SET_FIELDS(5),
    SET_FIELDS(6),
    SET_FIELDS(7),
};

/* Key: job. */
const struct row_table usual_sets_table = {
    .name = "usual_sets",
    .store = STATE_COPIES,
    .key = {KEY_KIND(141), KEY_U64},
    ROW_FIELDS(usual_sets, sets_fields),
    .limit = {LIMIT_OWNER, "its job", &sched_table},
};

/* Key: host, job: the host has a history of the job. The row is 0. */
const struct row_table usual_by_host_table = {
    .name = "usual_by_host",
    .store = STATE_COPIES,
    .key = {KEY_KIND(49), KEY_U32, KEY_U64},
    ROW_NUMBER,
    .limit = {LIMIT_OWNER, "its history", &usual_histories_table},
};

/* Key: run. */
const struct row_table unusual_notes_table = {
    .name = "unusual_notes",
    .store = STATE_COPIES,
    .key = {KEY_KIND(50), KEY_ID},
    ROW_CODEC(struct unusual_note, note),
    .limit = {LIMIT_OWNER, "its run", &executions_table},
};

/* Key: run. */
const struct row_table unusual_hosts_table = {
    .name = "unusual_hosts",
    .store = STATE_COPIES,
    .key = {KEY_KIND(51), KEY_ID},
    ROW_CODEC(struct unusual_hosts, unusual_hosts),
    .limit = {LIMIT_OWNER, "its run", &executions_table},
};

/* Key: job. Row: the minute (by the stamps) of its newest event. */
const struct row_table unusual_events_table = {
    .name = "unusual_events",
    .store = STATE_COPIES,
    .key = {KEY_KIND(52), KEY_U64},
    ROW_NUMBER,
    .limit = {LIMIT_OWNER, "its job", &sched_table},
};
