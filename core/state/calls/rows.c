/* Encodes the keys, rows and commands of calls. */
#include "state/calls/rows_internal.h"

#include <assert.h>
#include <stdio.h>

#include "state/hosts/keys_internal.h"
#include "state/rounds/values.h"
#include "state/rows/members.h"

/* --- keys --- */

void calls_key_add(struct calls_key *key, const void *data, size_t size)
{
    assert(size <= sizeof key->bytes - key->size);
    memcpy(key->bytes + key->size, data, size);
    key->size += size;
}

static void add_number(struct calls_key *key, uint64_t number)
{
    store_be64(key->bytes + key->size, number);
    key->size += 8;
}

struct calls_key calls_key(enum calls_kind kind, uint64_t serial, const char *text)
{
    struct calls_key key = {{(uint8_t)kind}, 1};
    add_number(&key, serial);
    if (text != NULL)
        calls_key_add(&key, text, strlen(text) + 1);
    return key;
}

struct calls_key calls_key_by_key(enum calls_kind kind, uint64_t serial, const struct call *call)
{
    struct calls_key key = calls_key(kind, serial, call->key);
    if (kind == CALLS_FAILED || !id_is_zero(&call->execution))
        calls_key_add(&key, call->id.bytes, ID_SIZE);
    return key;
}

struct calls_key calls_key_in_queue(uint64_t serial, const struct call *call)
{
    struct calls_key key = calls_key(CALLS_QUEUE, serial, call->group);
    add_number(&key, (uint64_t)call->at_ms);
    calls_key_add(&key, call->id.bytes, ID_SIZE);
    return key;
}

struct calls_key calls_key_of_turn(uint64_t serial, int64_t turn_ms, int64_t ticket)
{
    struct calls_key key = calls_key(CALLS_TURNS, serial, NULL);
    add_number(&key, (uint64_t)turn_ms);
    add_number(&key, (uint64_t)ticket);
    return key;
}

static enum status damaged(struct error *err)
{
    return error_set(err, STATUS_CORRUPT, "a row of calls is damaged");
}

/* The bytes that follow a text of at most `max` bytes at `from`; -1: there is no such text. */
static int size_behind_text(struct bytes bytes, size_t from, size_t max)
{
    const char *text = (const char *)bytes.data + from;
    const size_t size = bytes.size > from ? strnlen(text, bytes.size - from) : 0;
    return from + size < bytes.size && size <= max ? (int)(bytes.size - from - size - 1) : -1;
}

/* --- rows --- */

static const struct member_field counts_fields[] = {
    INT(1, call_counts, of[CALL_WAITING]),
    INT(2, call_counts, of[CALL_RUNNING]),
    INT(3, call_counts, of[CALL_FAILED]),
    INT(4, call_counts, next_ms),
    INT(5, call_counts, tickets),
    INT(6, call_counts, turns),
    INT(7, call_counts, most),
    INT(8, call_counts, held_ms),
    INT(9, call_counts, is_reviewing),
    STRING(10, call_counts, review_from),
};
static const struct member_field group_fields[] = {
    INT(1, call_group, running),
    INT(2, call_group, ready_us),
    INT(3, call_group, turn_ms),
    INT(4, call_group, ticket),
};
enum { QUEUE_FIELDS = 6 }; /* the others are in the key */
static const struct member_field call_fields[] = {
    STRING(1, call, key),  BYTES(2, call, params), INT(3, call, losses), ID(4, call, execution), INT(5, call, attempts),
    TEXTS(6, call, error), STRING(7, call, group), INT(8, call, at_ms),  ID(9, call, id),
};

void call_counts_encode(const struct call_counts *counts, struct buffer *out)
{
    put_fields_row(out, counts, counts_fields, COUNT(counts_fields));
}

bool is_call_counts_key(struct bytes key)
{
    return key.size > 0 && *(const uint8_t *)key.data == CALLS_COUNTS;
}

enum status call_counts_decode(struct bytes row, struct call_counts *ret, struct error *err)
{
    *ret = (struct call_counts){.next_ms = 0};
    return take_fields_row(row, "calls", ret, counts_fields, COUNT(counts_fields), err);
}

void call_group_encode(const struct call_group *group, struct buffer *out)
{
    put_fields_row(out, group, group_fields, COUNT(group_fields));
}

enum status call_group_decode(struct bytes row, struct call_group *ret, struct error *err)
{
    *ret = (struct call_group){.running = 0};
    return take_fields_row(row, "calls", ret, group_fields, COUNT(group_fields), err);
}

void call_encode(const struct call *call, enum calls_kind kind, struct buffer *out)
{
    put_fields_row(out, call, call_fields, kind == CALLS_QUEUE ? QUEUE_FIELDS : COUNT(call_fields));
}

enum status call_decode(struct bytes key, struct bytes row, struct call *ret, struct error *err)
{
    const uint8_t *at = key.data;
    *ret = (struct call){.at_ms = 0};
    enum status status = take_fields_row(row, "calls", ret, call_fields, COUNT(call_fields), err);
    if (status || *at != CALLS_QUEUE)
        return status;
    if (size_behind_text(key, CALLS_FRONT_SIZE, CALL_GROUP_MAX) != CALLS_PLACE_SIZE)
        return damaged(err);
    memcpy(ret->group, at + CALLS_FRONT_SIZE, key.size - CALLS_FRONT_SIZE - CALLS_PLACE_SIZE);
    ret->at_ms = (int64_t)load_be64(at + key.size - CALLS_PLACE_SIZE);
    memcpy(ret->id.bytes, at + key.size - ID_SIZE, ID_SIZE);
    return STATUS_OK;
}

static bool is_text_row(struct bytes row, int behind)
{
    return size_behind_text(row, 1, CALL_GROUP_MAX) == behind && *(const uint8_t *)row.data == ROW_FORMAT;
}

enum status call_place_decode(struct bytes key, struct bytes row, struct calls_key *ret, struct error *err)
{
    if (!is_text_row(row, CALLS_PLACE_SIZE))
        return damaged(err);
    *ret = calls_key(CALLS_QUEUE, load_be64((const uint8_t *)key.data + 1), NULL);
    calls_key_add(ret, (const uint8_t *)row.data + 1, row.size - 1);
    return STATUS_OK;
}

enum status call_turn_decode(struct bytes row, char ret_group[CALL_GROUP_MAX + 1], struct error *err)
{
    if (!is_text_row(row, 0))
        return damaged(err);
    memcpy(ret_group, (const char *)row.data + 1, row.size - 1);
    return STATUS_OK;
}

static bool is_group_key(struct bytes key)
{
    return size_behind_text(key, CALLS_FRONT_SIZE, CALL_GROUP_MAX) == 0;
}

enum status calls_check_row(struct bytes key, struct bytes row, struct error *err)
{
    const uint8_t kind = key.size >= CALLS_FRONT_SIZE ? *(const uint8_t *)key.data : 0;
    const int behind_key = size_behind_text(key, CALLS_FRONT_SIZE, CALL_KEY_MAX);
    struct call_counts counts;
    struct call_group group;
    struct calls_key place;
    struct call call;
    if (kind == CALLS_COUNTS && key.size == CALLS_FRONT_SIZE)
        return call_counts_decode(row, &counts, err);
    if (kind == CALLS_BY_KEY && (behind_key == 0 || behind_key == ID_SIZE))
        return call_place_decode(key, row, &place, err);
    if (kind == CALLS_TURNS && key.size == CALLS_FRONT_SIZE + 16)
        return call_turn_decode(row, call.group, err);
    if (kind == CALLS_QUEUE && is_group_key(key))
        return call_group_decode(row, &group, err);
    if (kind != CALLS_QUEUE && (kind != CALLS_FAILED || behind_key != ID_SIZE))
        return damaged(err);
    enum status status = call_decode(key, row, &call, err);
    return status || values_are_valid(call.params) ? status : damaged(err);
}

struct calls_key calls_row_needs(struct bytes key, struct bytes row)
{
    const uint8_t *at = key.data;
    const uint64_t serial = load_be64(at + 1);
    struct calls_key needed = calls_key(CALLS_COUNTS, serial, NULL);
    struct call_group group;
    struct call call;
    struct error ignored; /* the row is valid */
    if (*at == CALLS_TURNS)
        return calls_key(CALLS_QUEUE, serial, (const char *)row.data + 1);
    if (*at == CALLS_BY_KEY && call_place_decode(key, row, &needed, &ignored) == STATUS_OK)
        return needed;
    if (*at == CALLS_QUEUE && !is_group_key(key) && call_decode(key, row, &call, &ignored) == STATUS_OK)
        return calls_key_by_key(CALLS_BY_KEY, serial, &call);
    if (*at == CALLS_QUEUE && call_group_decode(row, &group, &ignored) == STATUS_OK && group.turn_ms != 0)
        return calls_key_of_turn(serial, group.turn_ms, group.ticket);
    return needed;
}

/* --- runs --- */

static const char *group_of_run(const struct run_extras *extras)
{
    const char *group = texts_next(extras->call, extras->call.data);
    return group != NULL ? group : "";
}

void call_group_of_run(const struct run_extras *extras, char ret[CALL_GROUP_MAX + 1])
{
    ret[0] = '\0';
    if (extras->call.size > 0)
        (void)snprintf(ret, CALL_GROUP_MAX + 1, "%s", group_of_run(extras));
}

void call_of_run(const struct open_run *run, struct call *ret)
{
    *ret = (struct call){.id = run->extras.call_id,
                         .at_ms = run->scheduled_ms,
                         .params = run->extras.params,
                         .losses = run->extras.call_losses,
                         .execution = run->execution,
                         .attempts = run->attempt,
                         .error = texts_one(run_error(run, NULL))};
    if (run->extras.call.size == 0)
        return;
    (void)snprintf(ret->key, sizeof ret->key, "%s", (const char *)run->extras.call.data);
    call_group_of_run(&run->extras, ret->group);
}

void call_write_of_run(struct json_writer *w, const struct run_extras *extras)
{
    char id[ID_TEXT_SIZE];
    if (id_is_zero(&extras->call_id))
        return;
    id_format(CALL_ID_PREFIX, &extras->call_id, id);
    json_member_string(w, "idempotency_key", id);
    if (extras->call.size == 0)
        return;
    const char *group = group_of_run(extras);
    json_key(w, "call");
    json_object_begin(w);
    json_member_string(w, "key", extras->call.data);
    json_member_string(w, "group", group[0] != '\0' ? group : NULL);
    json_object_end(w);
}

const char *calls_obstacle(const struct job_rules *rules, bool is_on_all_nodes)
{
    return is_on_all_nodes || rules->on_all_hosts ? "placement.all"
           : rules->is_autonomous                 ? "autonomous"
           : rules->ping_grace_ms > 0             ? "ping"
           : rules->approval_role != 0            ? "approval"
                                                  : NULL;
}

/* --- commands --- */

void calls_begin(struct buffer *out, enum calls_action action, uint64_t serial)
{
    put_tagged_header(out, COMMAND_CALLS);
    put_u8(out, (uint8_t)action);
    put_u64(out, serial);
}

void calls_add(struct buffer *out, const struct call *call)
{
    put_id(out, &call->id);
    put_string(out, call->key);
    put_string(out, call->group);
    put_i64(out, call->at_ms);
    put_blob(out, call->params.data, call->params.size);
}

void take_call(struct reader *r, struct call *ret)
{
    *ret = (struct call){.id = take_id(r)};
    take_string(r, ret->key, sizeof ret->key);
    take_string(r, ret->group, sizeof ret->group);
    ret->at_ms = take_i64(r);
    ret->params = take_blob(r);
    r->failed |=
        ret->key[0] == '\0' || ret->at_ms < 0 || ret->params.size > CALL_PARAMS_MAX || !values_are_valid(ret->params);
}

void calls_end(struct buffer *out)
{
    end_command(out);
}

void calls_take_encode(const struct calls_take *take, struct buffer *out)
{
    put_tagged_header(out, COMMAND_CALLS_TAKE);
    put_u64(out, take->serial);
    put_u32(out, take->job_version);
    put_nodes(out, take->nodes, take->node_count);
    for (uint32_t i = 0; i < take->due_time_count; i++) {
        put_id(out, &take->due_times[i].execution);
        put_u8(out, take->due_times[i].node);
        put_u8(out, take->due_times[i].reason);
    }
    end_command(out);
}
