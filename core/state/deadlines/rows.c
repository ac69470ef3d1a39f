/* Keys, rows and the command of deadlines.h. */
#include "state/deadlines/deadlines.h"

#include <string.h>

#include "state/state_internal.h"

static const struct member_field row_fields[] = {
    INT(1, deadline_row, due_ms),       INT(2, deadline_row, at_ms), INT(3, deadline_row, state),
    INT(4, deadline_row, done_ms),      ID(5, deadline_row, round),  INT(6, deadline_row, risk_told_ms),
    INT(7, deadline_row, miss_told_ms),
};

void deadline_row_encode(const struct deadline_row *row, struct buffer *out)
{
    put_fields_row(out, row, row_fields, COUNT(row_fields));
}

enum status deadline_row_decode(struct bytes row, struct deadline_row *ret, struct error *err)
{
    struct deadline_row read = {.state = DEADLINE_ON_TIME};
    const enum status status = take_fields_row(row, "links", &read, row_fields, COUNT(row_fields), err);
    if (status)
        return status;
    if (read.state < DEADLINE_ON_TIME || read.state > DEADLINE_MET || read.due_ms < 0 || read.at_ms < 0 ||
        read.risk_told_ms < 0 || read.miss_told_ms < 0)
        return error_set(err, STATUS_CORRUPT, "the row of a deadline is damaged");
    *ret = read;
    return STATUS_OK;
}

struct link_key deadline_link(enum link_kind kind, const struct deadline_key *key)
{
    struct link_key link = {.bytes = {(uint8_t)kind}, .size = 1};
    if (kind == LINK_DEADLINE) {
        memcpy(link.bytes + 1, key->round.bytes, ID_SIZE);
        link.size += ID_SIZE;
    }
    store_be64(link.bytes + link.size, key->serial);
    link.size += SERIAL_KEY_SIZE;
    return link;
}

bool deadline_link_read(struct bytes link, enum link_kind kind, struct deadline_key *ret)
{
    const uint8_t *at = link.data;
    const size_t id_size = kind == LINK_DEADLINE ? ID_SIZE : 0;
    if (link.size != 1 + id_size + SERIAL_KEY_SIZE || *at != kind)
        return false;
    *ret = (struct deadline_key){.serial = load_be64(at + 1 + id_size)};
    memcpy(ret->round.bytes, at + 1, id_size);
    return true;
}

enum status deadline_check_row(struct bytes key, struct bytes row, struct error *err)
{
    struct deadline_key read;
    struct deadline_row deadline;
    if (!deadline_link_read(key, *(const uint8_t *)key.data, &read))
        return error_set(err, STATUS_CORRUPT, "the key names no deadline");
    return deadline_row_decode(row, &deadline, err);
}

enum status state_get_deadline(struct state_view *view, enum link_kind kind, const struct deadline_key *key,
                               struct deadline_row *ret, struct error *err)
{
    const struct link_key link = deadline_link(kind, key);
    const struct bytes bytes = {link.bytes, link.size};
    struct bytes row;
    enum status status = store_get(&view->txn, view->state->tables[STATE_LINKS], bytes, &row, err);
    if (!status)
        status = deadline_row_decode(row, ret, err);
    return !status || status == STATUS_NOT_FOUND ? status : state_wrap_row(err, STATE_LINKS, bytes);
}

struct seek {
    enum link_kind kind;
    struct deadline_key *key;
    struct deadline_row *row;
    enum status status;
    struct error *err;
};

static bool take_first(void *arg, struct bytes key, struct bytes row)
{
    struct seek *seek = arg;
    if (deadline_link_read(key, seek->kind, seek->key))
        seek->status = deadline_row_decode(row, seek->row, seek->err);
    return false;
}

enum status state_next_deadline(struct state_view *view, enum link_kind kind, struct deadline_key *key,
                                struct deadline_row *ret, struct error *err)
{
    const struct link_key from = deadline_link(kind, &(struct deadline_key){key->round, key->serial + 1});
    struct seek seek = {kind, key, ret, STATUS_NOT_FOUND, err};
    const enum status status =
        state_walk_table(view, STATE_LINKS, (struct bytes){from.bytes, from.size}, false, take_first, &seek, err);
    return status ? status : seek.status;
}

void deadline_notes_encode(const struct deadline_note *items, uint32_t count, struct buffer *out)
{
    put_tagged_header(out, COMMAND_DEADLINE);
    put_u32(out, count);
    for (const struct deadline_note *note = items; note < items + count; note++) {
        put_id(out, &note->key.round);
        put_u64(out, note->key.serial);
        put_u8(out, (uint8_t)note->state);
        put_i64(out, note->at_ms);
        put_i64(out, note->done_ms);
        put_string(out, note->why);
    }
    fields_end(out, fields_begin(out));
}
