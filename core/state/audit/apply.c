/* Writes the audit log: the entry of a change that names its action also writes the row, so neither exists without the
 * other. */
#include <inttypes.h>
#include <string.h>

#include "lib/base/json.h"
#include "state/apply/apply_internal.h"
#include "state/audit/rows.h"

static enum status read_at(struct apply *a, struct bytes key, struct bytes row, uint64_t *ret_id, struct audit_row *ret)
{
    if (key.size != AUDIT_KEY_SIZE)
        return error_set(a->err, STATUS_CORRUPT, "table audit: a key has %zu bytes", key.size);
    *ret_id = load_be64(key.data);
    return audit_row_decode(*ret_id, row, ret, a->err) ? state_wrap_row(a->err, STATE_AUDIT, key) : STATUS_OK;
}

struct newest {
    uint64_t id;  /* 0: there is no row */
    uint64_t end; /* as in its row */
};

static enum status find_newest(struct apply *a, struct newest *ret, char ret_hash[AUDIT_HASH_TEXT_SIZE])
{
    struct store_cursor cursor;
    struct bytes key, bytes;
    struct audit_row row;
    *ret = (struct newest){0, 0};
    enum status status = store_cursor_open(&a->txn, a->state->tables[STATE_AUDIT], &cursor, a->err);
    if (status)
        return error_wrap(a->err, "table audit");
    status = store_cursor_move(&cursor, CHRONOS_CURSOR_LAST, (struct bytes){NULL, 0}, &key, &bytes, a->err);
    if (!status)
        status = read_at(a, key, bytes, &ret->id, &row);
    if (!status)
        ret->end = row.end;
    if (!status && ret_hash != NULL)
        status = audit_hash(row.json, ret_hash, a->err);
    store_cursor_close(&cursor);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* --- retention --- */

/* The numbers in the rows tell how much there is, so every node deletes the same ones. */
static bool is_beyond(uint64_t id, const struct audit_row *row, const struct newest *newest)
{
    return newest->id - id >= AUDIT_ROWS_MAX || newest->end - row->end + row->json.size > AUDIT_BYTES_MAX;
}

enum status audit_expire(struct apply *a, int64_t before_ms, uint32_t max, bool *ret_more)
{
    struct store_cursor cursor;
    struct newest newest;
    uint32_t count = 0;
    *ret_more = false;
    enum status status = find_newest(a, &newest, NULL);
    if (!status)
        status = store_cursor_open(&a->txn, a->state->tables[STATE_AUDIT], &cursor, a->err);
    if (status)
        return error_wrap(a->err, "table audit");
    while (!status) {
        struct bytes key, bytes;
        struct audit_row row;
        uint64_t id;
        status = store_cursor_move(&cursor, CHRONOS_CURSOR_NEXT, (struct bytes){NULL, 0}, &key, &bytes, a->err);
        if (!status)
            status = read_at(a, key, bytes, &id, &row);
        /* The newest row stays: the next one needs its number and hash. */
        if (status || id == newest.id || (row.stamp_ms >= before_ms && !is_beyond(id, &row, &newest)))
            break;
        *ret_more = count++ == max;
        if (*ret_more)
            break;
        struct serial_key copy = serial_key(id); /* the delete invalidates the key */
        status = apply_delete(a, STATE_AUDIT, KEY_BYTES(copy));
    }
    store_cursor_close(&cursor);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* --- a new row --- */

static void write_text(struct json_writer *w, const char *key, struct bytes text)
{
    json_key(w, key);
    if (text.size == 0)
        json_null(w);
    else
        json_string_bytes(w, text.data, text.size);
}

/* A larger object would not fit the row; the API sends none. */
static void write_object(struct json_writer *w, const char *key, struct bytes json)
{
    json_key(w, key);
    if (json.size == 0 || json.size > AUDIT_CHANGE_MAX)
        json_null(w);
    else
        json_raw(w, json.data, json.size);
}

/* The text that the API would have sent as `after`. */
static void write_shown(struct json_writer *w, struct bytes document, bool enabled)
{
    json_key(w, "after");
    json_raw(w, document.data, document.size - 1);
    buffer_append_string(w->out, enabled ? ",\"enabled\":true}" : ",\"enabled\":false}");
}

static struct bytes text_of(const char *text)
{
    return (struct bytes){text, strlen(text)};
}

/* Docs and users rely on the order of the members; `previous` is the last one. */
static void write_row(const struct apply *a, uint64_t id, const char *previous, struct buffer *out)
{
    const struct command_origin *origin = &a->origin;
    struct json_writer w = json_writer_on(out);
    json_object_begin(&w);
    json_member_int(&w, "id", (int64_t)id);
    json_key(&w, "at");
    json_time(&w, a->wall_ms < a->now_ms ? a->wall_ms : a->now_ms);
    write_text(&w, "principal", text_of(origin->principal));
    write_text(&w, "address", text_of(origin->address));
    write_text(&w, "request_id", text_of(origin->request));
    write_text(&w, "node_id", origin->audit.node);
    write_text(&w, "action", origin->audit.action);
    write_object(&w, "target", origin->audit.target);
    write_object(&w, "before", origin->audit.before);
    if (a->shown.size > 2)
        write_shown(&w, a->shown, a->is_shown_enabled);
    else
        write_object(&w, "after", origin->audit.after);
    write_text(&w, "previous", text_of(previous));
    json_object_end(&w);
}

/* More than the rows that the largest one takes the place of. */
enum { REPLACED_MAX = 1024 };

enum status write_audit(struct apply *a)
{
    struct buffer *json = &a->state->json, *row = &a->state->row;
    char previous[AUDIT_HASH_TEXT_SIZE] = "";
    struct newest newest;
    bool ignored;
    enum status status = find_newest(a, &newest, previous);
    if (status)
        return status;
    struct serial_key key = serial_key(newest.id + 1);
    buffer_clear(json);
    buffer_clear(row);
    write_row(a, newest.id + 1, previous, json);
    const struct audit_row written = {
        .stamp_ms = a->now_ms, .json = buffer_bytes(json), .end = newest.end + json->size};
    audit_row_encode(&written, row);
    if (json->failed || row->failed)
        return apply_buffer_failed(a, json->failed ? json : row, "a row of audit");
    status = apply_insert(a, STATE_AUDIT, KEY_BYTES(key), buffer_bytes(row));
    if (status || (newest.id < AUDIT_ROWS_MAX && written.end <= AUDIT_BYTES_MAX))
        return status;
    return audit_expire(a, INT64_MIN, REPLACED_MAX, &ignored);
}
