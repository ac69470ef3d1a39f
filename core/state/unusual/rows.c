/* Encodes, checks and reads the rows about unusual runs. */
#include <string.h>

#include "state/unusual/rows_internal.h"

static const char what[] = "unusual runs";

struct fleet_key unusual_run_key(enum unusual_kind kind, const struct id *execution)
{
    struct fleet_key key = {{(uint8_t)kind}, 1};
    key_add_bytes(&key, execution->bytes, ID_SIZE);
    return key;
}

struct fleet_key usual_key(uint64_t job, uint32_t host, unsigned hour)
{
    struct fleet_key key = {{UNUSUAL_HISTORY}, 1};
    key_add_number(&key, job, SERIAL_KEY_SIZE);
    key_add_number(&key, host, 4);
    key_add_number(&key, hour, 1);
    return key;
}

/* Between the order of the machine and little-endian. */
static void order_words(uint8_t *words, size_t size)
{
    for (size_t at = 0; __BYTE_ORDER__ == __ORDER_BIG_ENDIAN__ && at < size; at += 2) {
        const uint8_t first = words[at];
        words[at] = words[at + 1];
        words[at + 1] = first;
    }
}

void usual_words_encode(const void *words, size_t size, struct buffer *out)
{
    put_u8(out, ROW_FORMAT);
    buffer_append(out, words, size);
    if (!out->failed)
        order_words((uint8_t *)out->data + out->size - size, size);
}

enum status usual_words_decode(struct bytes row, void *ret, size_t size, struct error *err)
{
    struct reader r = reader_of(row.data, row.size);
    enum status status = row_open(&r, what, err);
    take_raw(&r, ret, size);
    order_words(ret, size);
    return status ? status : row_close(&r, what, err);
}

void unusual_note_encode(const struct unusual_note *note, struct buffer *out)
{
    put_u8(out, ROW_FORMAT);
    put_u64(out, note->serial);
    put_i64(out, note->completed_ms);
    put_string(out, note->text);
}

enum status unusual_note_decode(struct bytes row, struct unusual_note *ret, struct error *err)
{
    struct reader r = reader_of(row.data, row.size);
    enum status status = row_open(&r, what, err);
    ret->serial = take_u64(&r);
    ret->completed_ms = take_i64(&r);
    take_string(&r, ret->text, sizeof ret->text);
    return status ? status : row_close(&r, what, err);
}

void unusual_hosts_encode(const struct unusual_hosts *hosts, struct buffer *out)
{
    put_u8(out, ROW_FORMAT);
    put_u32(out, (uint32_t)hosts->count);
    put_string(out, hosts->names);
    put_string(out, hosts->first);
}

enum status unusual_hosts_decode(struct bytes row, struct unusual_hosts *ret, struct error *err)
{
    struct reader r = reader_of(row.data, row.size);
    enum status status = row_open(&r, what, err);
    ret->count = take_u32(&r);
    take_string(&r, ret->names, sizeof ret->names);
    take_string(&r, ret->first, sizeof ret->first);
    return status ? status : row_close(&r, what, err);
}

enum status unusual_check_row(struct bytes key, struct bytes row, struct error *err)
{
    static const uint8_t sizes[UNUSUAL_KIND_END - UNUSUAL_HISTORY] = {14, 13, 17, 17, 9};
    const uint8_t *at = key.data;
    union {
        struct usual_history history;
        struct usual_hour hour;
        struct unusual_note note;
        struct unusual_hosts hosts;
        uint32_t number;
    } read;
    if (key.size != sizes[*at - UNUSUAL_HISTORY] || (*at == UNUSUAL_HISTORY && at[13] > HOUR_OF_HISTORY))
        return error_set(err, STATUS_CORRUPT, "the key has an impossible size or value");
    switch (*at) {
    case UNUSUAL_HISTORY:
        return usual_words_decode(row, &read, at[13] == HOUR_OF_HISTORY ? sizeof read.history : sizeof read.hour, err);
    case UNUSUAL_NOTE:
        return unusual_note_decode(row, &read.note, err);
    case UNUSUAL_HOSTS:
        return unusual_hosts_decode(row, &read.hosts, err);
    default:
        return number_row_decode(row, &read.number, err);
    }
}

/* --- readers --- */

struct search {
    struct unusual_note *note;
    enum status status;
    struct error *err;
};

static bool take_note_row(void *arg, struct bytes key, struct bytes row)
{
    struct search *search = arg;
    if (key.size != 1 + ID_SIZE || *(const uint8_t *)key.data != UNUSUAL_NOTE)
        return false;
    memcpy(search->note->execution.bytes, (const uint8_t *)key.data + 1, ID_SIZE);
    search->status = unusual_note_decode(row, search->note, search->err);
    return false;
}

enum status unusual_find(struct state_view *view, const struct id *from, struct unusual_note *ret, struct error *err)
{
    struct fleet_key key = unusual_run_key(UNUSUAL_NOTE, from);
    struct search search = {ret, STATUS_NOT_FOUND, err};
    if (id_is_zero(from))
        memset(key.bytes + 1, 0xff, ID_SIZE);
    enum status status = state_walk_table(view, STATE_UNUSUAL, FLEET_BYTES(key), true, take_note_row, &search, err);
    return status ? status : search.status;
}

enum status unusual_find_older(struct state_view *view, struct unusual_note *note, struct error *err)
{
    struct id from = note->execution;
    int at = ID_SIZE - 1;
    while (at >= 0 && from.bytes[at]-- == 0)
        at--;
    return at < 0 || id_is_zero(&from) ? STATUS_NOT_FOUND : unusual_find(view, &from, note, err);
}
