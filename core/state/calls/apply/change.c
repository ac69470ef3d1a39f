/* CALLS: a client adds, moves, deletes, repeats or drops calls. */
#include "state/calls/apply_internal.h"
#include "state/problems/apply/problems_internal.h"

static int64_t due_at(const struct apply *a, int64_t at_ms)
{
    const int64_t now_ms = a->wall_ms > TURN_AT_ONCE ? a->wall_ms : TURN_AT_ONCE;
    return at_ms > now_ms ? at_ms : now_ms;
}

/* Unique, and ascending, so that calls with the same time start in the order in which they came. */
static struct id new_id(const struct apply *a)
{
    struct id id;
    store_be64(id.bytes, (uint64_t)a->now_ms << 16);
    store_be64(id.bytes + 6, a->result->index);
    id.bytes[14] = (uint8_t)(a->item_count >> 8);
    id.bytes[15] = (uint8_t)a->item_count;
    return id;
}

static enum status put_call(struct call_queue *q, struct call *call)
{
    struct call old;
    enum status status = queue_remove(q, KEY(&calls_by_key_table, q->serial, call->key), &old);
    if (status && status != STATUS_NOT_FOUND)
        return status;
    const bool has_replaced = status == STATUS_OK;
    struct withdrawn moved;
    status = withdraw_calls(q, call, WITHDRAW_UNSTARTED, &moved);
    if (status)
        return status;
    q->a->result->sweep_deleted += has_replaced || moved.ended > 0;
    call->id = new_id(q->a);
    call->at_ms = due_at(q->a, call->at_ms);
    return queue_add(q, call);
}

/* NOT_FOUND: there is none. */
static enum status delete_first(struct call_queue *q, const char *key)
{
    struct row_key at;
    struct call old;
    enum status status = apply_first_key(q->a, KEY(&calls_by_key_table, q->serial, key), &at);
    if (status == STATUS_OK) {
        status = queue_remove(q, &at, &old);
        return status ? status : repeat_end(q, &old);
    }
    if (status != STATUS_NOT_FOUND)
        return status;
    status = apply_first_key(q->a, KEY(&failed_calls_table, q->serial, key), &at);
    if (status)
        return status;
    return failed_remove(q, &at, false, &old);
}

static enum status delete_stored(struct call_queue *q, const char *key)
{
    enum status status = delete_first(q, key);
    for (uint32_t count = 1; !status && count < CALLS_PER_REQUEST_MAX; count++)
        if ((status = delete_first(q, key)) == STATUS_NOT_FOUND)
            return STATUS_OK;
    return status;
}

static enum status delete_calls(struct call_queue *q, const struct call *named)
{
    struct withdrawn started;
    enum status status = withdraw_calls(q, named, WITHDRAW_ALL, &started);
    if (status)
        return status;
    status = delete_stored(q, named->key);
    if (status != STATUS_NOT_FOUND || started.ended + started.under_way == 0)
        return status;
    q->a->result->sweep_deleted = started.ended == 0;
    return STATUS_OK;
}

static enum status settle_failed(struct call_queue *q, const struct call *named, bool repeats)
{
    const struct row_key *key = KEY(&failed_calls_table, q->serial, named->key, &named->id);
    struct call call;
    const enum status status = failed_remove(q, key, repeats, &call);
    if (status || !repeats)
        return status;

    /* The call goes to the end of the queue, so that it delays no newer call. */
    if (has_rule(q->a, RULE_WORK_IDENTITY))
        call.due_ms = call.at_ms;
    call.at_ms = due_at(q->a, 0);
    call.losses = 0;
    return queue_add(q, &call);
}

static enum status change_calls(struct call_queue *q, enum calls_action action)
{
    struct apply *a = q->a;
    const int64_t unfinished = queue_count_unfinished(q);
    struct job_marks marks;
    enum status status = STATUS_OK;
    while (!status && a->body.at < a->body.end) {
        struct call call;
        take_call(&a->body, &call);
        if (action == CALLS_PUT && has_rule(a, RULE_INPUTS))
            memcpy(call.added_by, a->origin.principal, sizeof call.added_by);
        status = action == CALLS_PUT      ? put_call(q, &call)
                 : action == CALLS_DELETE ? delete_calls(q, &call)
                                          : settle_failed(q, &call, action == CALLS_REPEAT);
        a->item_count++;
        if (status == STATUS_NOT_FOUND) {
            apply_void_item(a, STATUS_STALE);
            status = STATUS_OK;
        }
    }
    if (status || unfinished == queue_count_unfinished(q) || (status = need_marks(a, q->serial, &marks)))
        return status;
    return health_count_calls(a, q->serial, &marks, queue_count_unfinished(q), NULL);
}

/* 0: they are damaged. */
static uint32_t count_calls(struct reader body)
{
    uint32_t count = 0;
    for (struct call call; !body.failed && body.at < body.end; count++)
        take_call(&body, &call);
    return body.failed || count > CALLS_PER_REQUEST_MAX ? 0 : count;
}

enum status apply_calls(struct apply *a)
{
    const enum calls_action action = (enum calls_action)take_u8(&a->body);
    const uint64_t serial = take_u64(&a->body);
    const uint32_t count = count_calls(a->body);
    struct call_queue q;
    struct job_spec spec;
    if (count == 0 || action < CALLS_PUT || action > CALLS_DROP)
        return apply_malformed(a);
    enum status status = load_spec(a, serial, &spec);
    if (status)
        return status == STATUS_NOT_FOUND ? apply_refuse(a, status) : status;
    if (action == CALLS_PUT && calls_obstacle(&spec.rules, spec.placement == PLACEMENT_ALL) != NULL)
        return apply_refuse(a, STATUS_CONFLICT);
    status = queue_open(a, &spec, &q);
    if (!status && action == CALLS_PUT &&
        q.counts.of[CALL_WAITING] + q.counts.of[CALL_FAILED] + count > CALLS_PER_JOB_MAX)
        status = apply_refuse(a, STATUS_TOO_MANY);
    else if (!status)
        status = change_calls(&q, action);
    if (status || (a->result->status != STATUS_OK && a->result->stale_count == a->item_count)) {
        buffer_deinit(&q.withdrawn); /* a refused entry publishes no change */
        return status;
    }
    return withdrawn_end(&q, action == CALLS_DELETE ? REASON_USER : REASON_REPLACED, queue_close(&q, STATUS_OK));
}
