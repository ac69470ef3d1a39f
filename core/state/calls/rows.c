/* Encodes the keys, rows and commands of calls. */
#include "state/calls/rows_internal.h"

#include <stdio.h>

#include "state/rounds/values.h"
#include "state/rows/members.h"
#include "state/tables.h"

/* --- keys --- */

struct row_key call_key_by_key(uint64_t serial, const struct call *call)
{
    struct row_key *key = KEY(&calls_by_key_table, serial, call->key);
    if (!id_is_zero(&call->execution))
        key_add(key, &call->id);
    return *key;
}

struct row_key call_key_behind_group(uint64_t serial, const char *group)
{
    struct row_key *key = KEY(&call_groups_table, serial, group);
    key->bytes[key->size - 1] = 1; /* in the place of the name's NUL */
    return *key;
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
    INT(11, call_counts, repeated),
    INT(12, call_counts, dismissed),
    INT(13, call_counts, dismissed_ms),
    INT(14, call_counts, requeued),
    INT(20, call_counts, expired),
    INT(21, call_counts, params_bytes),
};
static const struct member_field group_fields[] = {
    INT(1, call_group, running),
    INT(2, call_group, ready_us),
    INT(3, call_group, turn_ms),
    INT(4, call_group, ticket),
};
/* The other members are in the key. */
static const struct member_field queued_fields[] = {
    STRING(1, call, key),   BYTES(2, call, params), INT(3, call, losses),       ID(4, call, execution),
    INT(5, call, attempts), TEXTS(6, call, error),  STRING(20, call, added_by), INT(21, call, due_ms),
};
static const struct member_field call_fields[] = {
    STRING(1, call, key),   BYTES(2, call, params),   INT(3, call, losses),       ID(4, call, execution),
    INT(5, call, attempts), TEXTS(6, call, error),    STRING(7, call, group),     INT(8, call, at_ms),
    ID(9, call, id),        INT(10, call, failed_ms), STRING(20, call, added_by),
};

static void take_place(const struct row_key *key, void *row)
{
    struct call *call = row;
    const struct bytes group = key_value(key, 1);
    memcpy(call->group, group.data, group.size + 1);
    call->at_ms = (int64_t)key_number(key, 2);
    call->id = key_id(key, 3);
}

static bool has_valid_params(const struct row_key *key, const void *row)
{
    (void)key;
    return values_are_valid_params(((const struct call *)row)->params);
}

/* The format byte, and the name with its NUL. */
static void put_group(struct buffer *out, const char *group)
{
    put_u8(out, ROW_FORMAT);
    buffer_append(out, group, strlen(group) + 1);
}

static void take_group(struct reader *r, char ret[CALL_GROUP_MAX + 1])
{
    r->failed |= take_u8(r) != ROW_FORMAT;
    const size_t size = r->failed ? 0 : strnlen((const char *)r->at, (size_t)(r->end - r->at));
    r->failed |= size > CALL_GROUP_MAX;
    take_raw(r, ret, r->failed ? 1 : size + 1);
}

static void turn_write(const void *row, struct buffer *out)
{
    put_group(out, ((const struct call_turn *)row)->group);
}

static enum status turn_read(const struct row_key *key, struct bytes bytes, void *ret, struct error *err)
{
    struct reader r = reader_of(bytes.data, bytes.size);
    take_group(&r, ((struct call_turn *)ret)->group);
    return row_close(&r, key->table->name, err);
}

static void place_write(const void *row, struct buffer *out)
{
    const struct call_place *place = row;
    uint8_t time[8];
    store_be64(time, (uint64_t)place->at_ms);
    put_group(out, place->group);
    buffer_append(out, time, sizeof time);
    put_id(out, &place->id);
}

static enum status place_read(const struct row_key *key, struct bytes bytes, void *ret, struct error *err)
{
    struct call_place *place = ret;
    struct reader r = reader_of(bytes.data, bytes.size);
    uint8_t time[8];
    take_group(&r, place->group);
    take_raw(&r, time, sizeof time);
    place->at_ms = (int64_t)load_be64(time);
    place->id = take_id(&r);
    return row_close(&r, key->table->name, err);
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
    if (run->extras.triggered_by.size > 0)
        (void)snprintf(ret->added_by, sizeof ret->added_by, "%s", (const char *)run->extras.triggered_by.data);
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
    r->failed |= ret->key[0] == '\0' || ret->at_ms < 0 || ret->params.size > CALL_PARAMS_MAX ||
                 !values_are_valid_params(ret->params);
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

bool calls_take_is_purge(struct bytes command)
{
    if (command_type_of(command) != COMMAND_CALLS_TAKE)
        return false;
    struct reader body = command_body(command);
    (void)take_u64(&body); /* the serial */
    return take_u32(&body) == 0;
}

/* --- tables --- */

/* Key: serial of a job, which each of the following keys begins with. */
const struct row_table call_counts_table = {
    .name = "call_counts",
    .store = STATE_CALLS,
    .key = {KEY_KIND(1), KEY_U64},
    ROW_FIELDS(call_counts, counts_fields),
    .limit = {LIMIT_OWNER, "the last call of its job", &sched_table},
};

/* Key: key of a waiting call, and its id if it has had a run. Only these are written at random places. */
const struct row_table calls_by_key_table = {
    .name = "calls_by_key",
    .store = STATE_CALLS,
    .key = {KEY_KIND(2), KEY_U64, KEY_TEXT(0, CALL_KEY_MAX), KEY_OPTIONAL_ID},
    ROW_CODEC(struct call_place, place),
    .limit = {LIMIT_OWNER, "its waiting call", &waiting_calls_table},
};

/* Key: group. The calls of the group follow its row. */
const struct row_table call_groups_table = {
    .name = "call_groups",
    .store = STATE_CALLS,
    .key = {KEY_KIND(3), KEY_U64, KEY_TEXT(0, CALL_GROUP_MAX)},
    ROW_FIELDS(call_group, group_fields),
    .limit = {LIMIT_OWNER, "the last call of the group, or the wait for its rate", &waiting_calls_table},
};

/* Key: group, time, id: in the order in which they start. */
const struct row_table waiting_calls_table = {
    .name = "waiting_calls",
    .store = STATE_CALLS,
    .key = {KEY_KIND(3), KEY_U64, KEY_TEXT(0, CALL_GROUP_MAX), KEY_U64, KEY_ID},
    ROW_FIELDS(call, queued_fields),
    .owns_bytes = true,
    .limit = {LIMIT_COUNT | LIMIT_OWNER, "CALLS_PER_JOB_MAX; its job", &sched_table},
    .take_key = take_place,
    .is_valid = has_valid_params,
};

/* Key: time, ticket. */
const struct row_table call_turns_table = {
    .name = "call_turns",
    .store = STATE_CALLS,
    .key = {KEY_KIND(4), KEY_U64, KEY_U64, KEY_U64},
    ROW_CODEC(struct call_turn, turn),
    .limit = {LIMIT_INDEX | LIMIT_OWNER, "its group", &call_groups_table},
};

/* Key: key, id. A failed call that waits for another run, or has one. */
const struct row_table repeated_calls_table = {
    .name = "repeated_calls",
    .store = STATE_COPIES,
    .key = {KEY_KIND(134), KEY_U64, KEY_TEXT(0, CALL_KEY_MAX), KEY_ID},
    ROW_EMPTY,
    .limit = {LIMIT_COUNT | LIMIT_OWNER, "CALLS_PER_JOB_MAX; the problem of its job, until the call ends",
              &sched_table},
    .needs = {&sched_table, {0}, NULL},
};

static const struct member_field started_fields[] = {ID(1, started_call, execution)};

/* Key: key, id. A call that has an open run, and is not withdrawn. */
const struct row_table started_calls_table = {
    .name = "started_calls",
    .store = STATE_COPIES,
    .key = {KEY_KIND(170), KEY_U64, KEY_TEXT(0, CALL_KEY_MAX), KEY_ID},
    ROW_FIELDS(started_call, started_fields),
    .limit = {LIMIT_INDEX | LIMIT_OWNER, "its open run", &open_table},
};

/* Key: key, id. */
const struct row_table failed_calls_table = {
    .name = "failed_calls",
    .store = STATE_CALLS,
    .key = {KEY_KIND(5), KEY_U64, KEY_TEXT(0, CALL_KEY_MAX), KEY_ID},
    ROW_FIELDS(call, call_fields),
    .owns_bytes = true,
    .limit = {LIMIT_AGE | LIMIT_COUNT | LIMIT_OWNER, "SWEEP has the age; CALLS_PER_JOB_MAX; its job", &sched_table},
    .is_valid = has_valid_params,
};

static const struct member_field failed_run_fields[] = {INT(1, failed_call_run, serial),
                                                        STRING(2, failed_call_run, key), ID(3, failed_call_run, id),
                                                        INT(4, failed_call_run, ended_ms)};

/* Key: the newest run of a call that has failed at level 4, or its own id if it has had none. The row outlives a
 * deleted job. */
const struct row_table failed_call_runs_table = {
    .name = "failed_call_runs",
    .store = STATE_COPIES,
    .key = {KEY_KIND(231), KEY_ID},
    ROW_FIELDS(failed_call_run, failed_run_fields),
    .limit = {LIMIT_AGE | LIMIT_OWNER, "SWEEP has the age; its failed call", &failed_calls_table},
};
