/* Writes the audit log: the entry of a change that names its action also writes the row, so neither exists without the
 * other. */
#include <string.h>

#include "lib/base/json.h"
#include "state/audit/apply_internal.h"
#include "state/audit/rows.h"

struct newest {
    uint64_t id;  /* 0: there is no row */
    uint64_t end; /* as in its row */
};

static enum status find_newest(struct apply *a, struct newest *ret, char ret_hash[AUDIT_HASH_TEXT_SIZE])
{
    struct rows rows = rows_backward(&a->view, KEY(&audit_table), NULL, a->err);
    struct audit_row row;
    *ret = (struct newest){0, 0};
    if (!rows_next(&rows, &row))
        return rows_end(&rows, STATUS_OK);
    *ret = (struct newest){key_number(&rows.key, 0), row.end};
    return rows_end(&rows, ret_hash != NULL ? audit_hash(row.json, ret_hash, a->err) : STATUS_OK);
}

/* --- retention --- */

/* The numbers in the rows tell how much there is, so every node deletes the same ones. */
static bool is_beyond(uint64_t id, const struct audit_row *row, const struct newest *newest)
{
    return newest->id - id >= AUDIT_ROWS_MAX || newest->end - row->end + row->json.size > AUDIT_BYTES_MAX;
}

enum status audit_expire(struct apply *a, int64_t before_ms, uint32_t max, bool *ret_more)
{
    struct rows rows = apply_rows(a, KEY(&audit_table));
    struct audit_row row;
    struct newest newest;
    *ret_more = false;
    enum status status = find_newest(a, &newest, NULL);
    for (uint32_t count = 0; !status && rows_next(&rows, &row); count++) {
        const uint64_t id = key_number(&rows.key, 0);
        /* The newest row stays: the next one needs its number and hash. */
        if (id == newest.id || (row.stamp_ms >= before_ms && !is_beyond(id, &row, &newest)))
            break;
        *ret_more = count == max;
        if (*ret_more)
            break;
        status = apply_delete(a, &rows.key);
    }
    return rows_end(&rows, status);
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
static void write_row(const struct apply *a, uint64_t id, struct bytes grant, const char *previous, struct buffer *out)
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
    if (grant.size > 0)
        write_text(&w, "grant", grant);
    write_text(&w, "previous", text_of(previous));
    json_object_end(&w);
}

/* More than the rows that the largest one takes the place of. */
enum { REPLACED_MAX = 1024 };

enum status write_audit_with_grant(struct apply *a, struct bytes grant)
{
    struct buffer *json = &a->state->json;
    char previous[AUDIT_HASH_TEXT_SIZE] = "";
    struct newest newest;
    bool ignored;
    enum status status = find_newest(a, &newest, previous);
    if (status)
        return status;
    buffer_clear(json);
    write_row(a, newest.id + 1, grant, previous, json);
    const struct audit_row written = {
        .stamp_ms = a->now_ms, .json = buffer_bytes(json), .end = newest.end + json->size};
    if (json->failed)
        return apply_buffer_failed(a, json, "a row of audit");
    status = apply_insert(a, KEY(&audit_table, newest.id + 1), &written);
    if (status || (newest.id < AUDIT_ROWS_MAX && written.end <= AUDIT_BYTES_MAX))
        return status;
    return audit_expire(a, INT64_MIN, REPLACED_MAX, &ignored);
}

enum status write_audit(struct apply *a)
{
    return write_audit_with_grant(a, (struct bytes){NULL, 0});
}
