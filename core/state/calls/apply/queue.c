/* The waiting calls of a job, and the turns of their groups. A group has one turn while it has a call and may start
 * another one. A group without calls keeps a turn until its rate allows the next call; that turn deletes it. */
#include "state/calls/apply_internal.h"

enum { GROUP_PLACES_DEFAULT = 100 };

/* --- the counts --- */

enum status queue_open(struct apply *a, const struct job_spec *spec, struct call_queue *ret)
{
    *ret = (struct call_queue){.a = a, .serial = spec->serial, .group_max = spec->rules.calls_group_max_concurrent};
    ret->has_ordered_hook = spec->rules.hook_in_order;
    buffer_init(&ret->withdrawn, ENTRY_SIZE_MAX); /* holds the ids of all open runs of a job */
    enum status status = apply_get(a, KEY(&call_counts_table, spec->serial), &ret->counts);
    ret->counts.most = spec->max_concurrent > 0 ? spec->max_concurrent : JOB_CONCURRENT_MAX;
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static enum status find_next_turn(struct call_queue *q)
{
    struct row_key first;
    enum status status = apply_first_key(q->a, KEY(&call_turns_table, q->serial), &first);
    q->counts.next_ms = status ? 0 : (int64_t)key_number(&first, 1);
    if (q->counts.is_reviewing)
        q->counts.next_ms = TURN_AT_ONCE;
    if (q->counts.next_ms != 0 && q->counts.next_ms < q->counts.held_ms)
        q->counts.next_ms = q->counts.held_ms;
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

enum status queue_close(struct call_queue *q, enum status status)
{
    const struct row_key *key = KEY(&call_counts_table, q->serial);
    const struct call_counts *counts = &q->counts;
    struct apply *a = q->a;
    if (status || (q->has_new_turns && (status = find_next_turn(q)) != STATUS_OK))
        return status;
    const bool is_empty = (counts->of[CALL_WAITING] | counts->of[CALL_RUNNING] | counts->of[CALL_FAILED] |
                           counts->expired | counts->next_ms) == 0;
    status = is_empty ? apply_drop(a, key) : apply_put(a, key, counts);
    if (status)
        return status;
    return apply_add_change(a, CHANGE_CALLS, q->serial, is_empty ? NO_BYTES : apply_written(a)) ? STATUS_OK
                                                                                                : STATUS_NO_MEMORY;
}

/* --- groups --- */

enum status group_load(struct call_queue *q, const char *name, struct call_group *ret)
{
    return apply_get_or_zeros(q->a, KEY(&call_groups_table, q->serial, name), ret);
}

enum status group_store(struct call_queue *q, const char *name, const struct call_group *group)
{
    return apply_put(q->a, KEY(&call_groups_table, q->serial, name), group);
}

/* The rows behind that of the group. */
static struct rows calls_of_group(struct call_queue *q, const char *name)
{
    const struct row_key *group = KEY(&waiting_calls_table, q->serial, name);
    return rows_after(&q->a->view, group, group, q->a->err);
}

enum status group_first(struct call_queue *q, const char *name, struct call *ret)
{
    struct rows rows = calls_of_group(q, name);
    return rows_first(&rows, ret);
}

/* A call keeps its place while it waits for an answer or a retry. So by default a group with a name gets only a part of
 * the places: the other groups go on while its receiver is down. */
bool group_is_full(const struct call_queue *q, const char *name, const struct call_group *group)
{
    if (q->has_ordered_hook && strcmp(name, HOOK_GROUP) == 0)
        return group->running > 0;
    if (q->group_max > 0)
        return group->running >= q->group_max;
    return name[0] != '\0' && (2 * group->running >= q->counts.most || group->running >= GROUP_PLACES_DEFAULT);
}

enum status group_end_turn(struct call_queue *q, struct call_group *group)
{
    if (group->turn_ms == 0)
        return STATUS_OK;
    const struct row_key *key = KEY(&call_turns_table, q->serial, group->turn_ms, group->ticket);
    group->turn_ms = group->ticket = 0;
    q->has_new_turns = true;
    return apply_delete(q->a, key);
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
    struct call_turn turn;
    memcpy(turn.group, name, strlen(name) + 1);
    return apply_put(q->a, KEY(&call_turns_table, q->serial, group->turn_ms, group->ticket), &turn);
}

enum status group_save(struct call_queue *q, const char *name, struct call_group *group)
{
    const int64_t ready_ms = (group->ready_us + 999) / 1000;
    struct rows calls = calls_of_group(q, name);
    enum status status = rows_first_key(&calls);
    const bool has_call = status == STATUS_OK;
    if (status && status != STATUS_NOT_FOUND)
        return status;
    const int64_t at_ms = has_call ? (int64_t)key_number(&calls.key, 2) : 0;
    const bool has_turn = has_call ? !group_is_full(q, name, group) : ready_ms > q->a->wall_ms;
    status = set_turn(q, name, group, !has_turn ? 0 : at_ms > ready_ms ? at_ms : ready_ms);
    if (status)
        return status;
    if (has_call || has_turn || group->running > 0)
        return group_store(q, name, group);
    return apply_drop(q->a, KEY(&call_groups_table, q->serial, name));
}

/* --- calls --- */

/* A call of an older level was not counted, so the sum stops at 0. */
void queue_count_bytes(struct call_queue *q, const struct call *call, int step)
{
    const int64_t bytes = q->counts.params_bytes + step * (int64_t)call->params.size;
    if (has_rule(q->a, RULE_CALL_BYTES))
        q->counts.params_bytes = bytes > 0 ? bytes : 0;
}

enum status queue_add(struct call_queue *q, const struct call *call)
{
    const struct row_key by_key = call_key_by_key(q->serial, call);
    struct call_place place = {.at_ms = call->at_ms, .id = call->id};
    struct call_group group;
    memcpy(place.group, call->group, sizeof place.group);
    q->counts.of[CALL_WAITING]++;
    queue_count_bytes(q, call, 1);
    q->counts.requeued |= !id_is_zero(&call->execution) && has_rule(q->a, RULE_CALLS_FOLLOW_KEY);
    enum status status =
        apply_put(q->a, KEY(&waiting_calls_table, q->serial, call->group, call->at_ms, &call->id), call);
    if (status)
        return status;
    status = apply_put(q->a, &by_key, &place);
    if (status)
        return status;
    status = group_load(q, call->group, &group);
    if (status || (group.turn_ms != 0 && group.turn_ms <= call->at_ms))
        return status;
    return group_save(q, call->group, &group);
}

enum status queue_delete_rows(struct call_queue *q, const struct call *call)
{
    const struct row_key by_key = call_key_by_key(q->serial, call);
    queue_count_bytes(q, call, -1);
    if (--q->counts.of[CALL_WAITING] == 0)
        q->counts.requeued = 0;
    enum status status = apply_delete(q->a, KEY(&waiting_calls_table, q->serial, call->group, call->at_ms, &call->id));
    if (status)
        return status;
    return apply_delete(q->a, &by_key);
}

enum status queue_load(struct call_queue *q, const struct row_key *at, struct call *ret)
{
    struct call_place place;
    const enum status status = apply_get(q->a, at, &place);
    if (status)
        return status;
    return apply_need(q->a, KEY(&waiting_calls_table, q->serial, place.group, place.at_ms, &place.id), ret);
}

enum status queue_remove(struct call_queue *q, const struct row_key *at, struct call *ret)
{
    struct call_group group;
    enum status status = queue_load(q, at, ret);
    if (status)
        return status;
    status = queue_delete_rows(q, ret);
    if (status)
        return status;
    status = group_load(q, ret->group, &group);
    if (status)
        return status;
    return group_save(q, ret->group, &group);
}
