/* The waiting calls of a job, and the turns of their groups. A group has one turn while it has a call and may start
 * another one. A group without calls keeps a turn until its rate allows the next call; that turn deletes it. */
#include "state/calls/apply_internal.h"

enum { GROUP_PLACES_DEFAULT = 100 };

static enum status seek(struct call_queue *q, struct calls_key *at, size_t front, struct buffer *row)
{
    return calls_seek(q->a->state, &q->a->txn, at, front, row, q->a->err);
}

enum status queue_seek(struct call_queue *q, struct calls_key *at, size_t front)
{
    return seek(q, at, front, &q->row);
}

/* --- the counts --- */

enum status queue_open(struct apply *a, const struct job_spec *spec, struct call_queue *ret)
{
    const struct calls_key key = calls_key(CALLS_COUNTS, spec->serial, NULL);
    struct bytes row;
    *ret = (struct call_queue){.a = a, .serial = spec->serial, .group_max = spec->rules.calls_group_max_concurrent};
    buffer_init(&ret->row, ENTRY_SIZE_MAX);
    enum status status = apply_get(a, STATE_CALLS, CALLS_BYTES(key), &row);
    if (!status)
        status = call_counts_decode(row, &ret->counts, a->err);
    ret->counts.most = spec->max_concurrent > 0 ? spec->max_concurrent : JOB_CONCURRENT_MAX;
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static enum status find_next_turn(struct call_queue *q)
{
    struct calls_key at = calls_key(CALLS_TURNS, q->serial, NULL);
    enum status status = seek(q, &at, CALLS_FRONT_SIZE, NULL);
    q->counts.next_ms = status ? 0 : (int64_t)load_be64(at.bytes + CALLS_FRONT_SIZE);
    if (q->counts.is_reviewing)
        q->counts.next_ms = TURN_AT_ONCE;
    if (q->counts.next_ms != 0 && q->counts.next_ms < q->counts.held_ms)
        q->counts.next_ms = q->counts.held_ms;
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static enum status delete_if_there(struct apply *a, const struct calls_key *key)
{
    struct bytes row;
    enum status status = apply_get(a, STATE_CALLS, CALLS_BYTES(*key), &row);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status ? status : apply_delete(a, STATE_CALLS, CALLS_BYTES(*key));
}

enum status queue_close(struct call_queue *q, enum status status)
{
    const struct calls_key key = calls_key(CALLS_COUNTS, q->serial, NULL);
    const struct call_counts *counts = &q->counts;
    struct apply *a = q->a;
    buffer_deinit(&q->row);
    if (status || (q->has_new_turns && (status = find_next_turn(q)) != STATUS_OK))
        return status;
    struct state_change *change = state_changes_add(a->changes, CHANGE_CALLS, q->serial);
    if (change == NULL)
        return error_set(a->err, STATUS_NO_MEMORY, "out of memory for the changes of a batch");
    if ((counts->of[CALL_WAITING] | counts->of[CALL_RUNNING] | counts->of[CALL_FAILED] | counts->next_ms) == 0)
        return delete_if_there(a, &key);
    call_counts_encode(counts, apply_new_row(a));
    state_changes_row(a->changes, change, buffer_bytes(&a->state->row));
    return apply_put_row(a, STATE_CALLS, CALLS_BYTES(key));
}

/* --- groups --- */

static enum status put_plain_row(struct apply *a, const struct calls_key *key, const void *data, size_t size)
{
    struct buffer *row = apply_new_row(a);
    put_u8(row, ROW_FORMAT);
    buffer_append(row, data, size);
    return apply_put_row(a, STATE_CALLS, CALLS_BYTES(*key));
}

enum status group_load(struct call_queue *q, const char *name, struct call_group *ret)
{
    const struct calls_key key = calls_key(CALLS_QUEUE, q->serial, name);
    struct bytes row;
    *ret = (struct call_group){.running = 0};
    enum status status = apply_get(q->a, STATE_CALLS, CALLS_BYTES(key), &row);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status ? status : call_group_decode(row, ret, q->a->err);
}

enum status group_store(struct call_queue *q, const char *name, const struct call_group *group)
{
    const struct calls_key key = calls_key(CALLS_QUEUE, q->serial, name);
    call_group_encode(group, apply_new_row(q->a));
    return apply_put_row(q->a, STATE_CALLS, CALLS_BYTES(key));
}

static enum status seek_first(struct call_queue *q, const char *name, struct calls_key *ret, struct buffer *row)
{
    *ret = calls_key(CALLS_QUEUE, q->serial, name);
    calls_key_add(ret, "", 1);
    return seek(q, ret, ret->size - 1, row);
}

enum status group_first(struct call_queue *q, const char *name, struct calls_key *ret)
{
    return seek_first(q, name, ret, &q->row);
}

/* A call keeps its place while it waits for an answer or a retry. So by default a group with a name gets only a part of
 * the places: the other groups go on while its receiver is down. */
bool group_is_full(const struct call_queue *q, const char *name, const struct call_group *group)
{
    if (q->group_max > 0)
        return group->running >= q->group_max;
    return name[0] != '\0' && (2 * group->running >= q->counts.most || group->running >= GROUP_PLACES_DEFAULT);
}

enum status group_end_turn(struct call_queue *q, struct call_group *group)
{
    if (group->turn_ms == 0)
        return STATUS_OK;
    const struct calls_key key = calls_key_of_turn(q->serial, group->turn_ms, group->ticket);
    group->turn_ms = group->ticket = 0;
    q->has_new_turns = true;
    return apply_delete(q->a, STATE_CALLS, CALLS_BYTES(key));
}

/* A group that is due keeps its place in the line. */
static enum status set_turn(struct call_queue *q, const char *name, struct call_group *group, int64_t turn_ms)
{
    const bool is_due = turn_ms != 0 && turn_ms <= q->a->wall_ms;
    if (turn_ms == group->turn_ms || (is_due && group->turn_ms != 0 && group->turn_ms <= q->a->wall_ms))
        return STATUS_OK;
    enum status status = group_end_turn(q, group);
    if (status || turn_ms == 0)
        return status;
    group->turn_ms = is_due ? TURN_AT_ONCE : turn_ms;
    group->ticket = ++q->counts.tickets;
    q->has_new_turns = true;
    const struct calls_key key = calls_key_of_turn(q->serial, group->turn_ms, group->ticket);
    return put_plain_row(q->a, &key, name, strlen(name) + 1);
}

enum status group_save(struct call_queue *q, const char *name, struct call_group *group)
{
    const int64_t ready_ms = (group->ready_us + 999) / 1000;
    struct calls_key key;
    enum status status = seek_first(q, name, &key, NULL);
    const bool has_call = status == STATUS_OK;
    if (status && status != STATUS_NOT_FOUND)
        return status;
    const int64_t at_ms = has_call ? (int64_t)load_be64(key.bytes + key.size - CALLS_PLACE_SIZE) : 0;
    const bool has_turn = has_call ? !group_is_full(q, name, group) : ready_ms > q->a->wall_ms;
    status = set_turn(q, name, group, !has_turn ? 0 : at_ms > ready_ms ? at_ms : ready_ms);
    if (status || has_call || has_turn || group->running > 0)
        return status ? status : group_store(q, name, group);
    key = calls_key(CALLS_QUEUE, q->serial, name);
    return delete_if_there(q->a, &key);
}

/* --- calls --- */

enum status queue_add(struct call_queue *q, const struct call *call)
{
    const struct calls_key place = calls_key_in_queue(q->serial, call),
                           by_key = calls_key_by_key(CALLS_BY_KEY, q->serial, call);
    struct call_group group;
    q->counts.of[CALL_WAITING]++;
    call_encode(call, CALLS_QUEUE, apply_new_row(q->a));
    enum status status = apply_put_row(q->a, STATE_CALLS, CALLS_BYTES(place));
    if (!status)
        status = put_plain_row(q->a, &by_key, place.bytes + CALLS_FRONT_SIZE, place.size - CALLS_FRONT_SIZE);
    if (!status)
        status = group_load(q, call->group, &group);
    return status || (group.turn_ms != 0 && group.turn_ms <= call->at_ms) ? status : group_save(q, call->group, &group);
}

enum status queue_delete_rows(struct call_queue *q, const struct call *call)
{
    const struct calls_key place = calls_key_in_queue(q->serial, call),
                           by_key = calls_key_by_key(CALLS_BY_KEY, q->serial, call);
    q->counts.of[CALL_WAITING]--;
    enum status status = apply_delete(q->a, STATE_CALLS, CALLS_BYTES(place));
    return status ? status : apply_delete(q->a, STATE_CALLS, CALLS_BYTES(by_key));
}

enum status queue_remove(struct call_queue *q, const struct calls_key *at, struct call *ret)
{
    struct call_group group;
    struct calls_key place;
    struct bytes row;
    enum status status = apply_get(q->a, STATE_CALLS, CALLS_BYTES(*at), &row);
    if (status || (status = call_place_decode(CALLS_BYTES(*at), row, &place, q->a->err)) != STATUS_OK)
        return status;
    status = queue_seek(q, &place, place.size);
    if (status == STATUS_NOT_FOUND)
        return apply_missing(q->a, STATE_CALLS, CALLS_BYTES(place));
    if (!status)
        status = call_decode(CALLS_BYTES(place), buffer_bytes(&q->row), ret, q->a->err);
    if (!status)
        status = queue_delete_rows(q, ret);
    if (!status)
        status = group_load(q, ret->group, &group);
    return status ? status : group_save(q, ret->group, &group);
}
