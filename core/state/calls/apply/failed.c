/* Failed calls, and which of them belong to the problem of their job. */
#include "state/calls/apply_internal.h"

int64_t queue_count_unfinished(const struct call_queue *q)
{
    return q->counts.of[CALL_FAILED] - q->counts.dismissed + q->counts.repeated + q->counts.expired;
}

/* The key in failed_call_runs_table. A call that a restore has held may have had no run. */
static const struct id *age_key(const struct call *call)
{
    return id_is_zero(&call->execution) ? &call->id : &call->execution;
}

enum status failed_add(struct call_queue *q, struct call *call, int64_t ended_ms)
{
    struct apply *a = q->a;
    struct failed_call_run run = {.serial = (int64_t)q->serial, .id = call->id, .ended_ms = ended_ms};
    if (has_rule(a, RULE_PROBLEMS))
        call->failed_ms = a->now_ms > q->counts.dismissed_ms ? a->now_ms : q->counts.dismissed_ms + 1;
    q->counts.of[CALL_FAILED]++;
    queue_count_bytes(q, call, 1);
    const enum status status = apply_put(a, KEY(&failed_calls_table, q->serial, call->key, &call->id), call);
    if (status || !has_rule(a, RULE_ALL_EXPIRES))
        return status;
    memcpy(run.key, call->key, sizeof run.key);
    return apply_put(a, KEY(&failed_call_runs_table, age_key(call)), &run);
}

enum status failed_remove(struct call_queue *q, const struct row_key *at, bool repeats, struct call *ret)
{
    enum status status = apply_get(q->a, at, ret);
    if (status)
        return status;
    const bool is_dismissed = call_is_dismissed(&q->counts, ret);
    q->counts.dismissed -= is_dismissed;
    q->counts.of[CALL_FAILED]--;
    queue_count_bytes(q, ret, -1);
    status = apply_delete(q->a, at);
    if (!status && has_rule(q->a, RULE_ALL_EXPIRES))
        status = apply_drop(q->a, KEY(&failed_call_runs_table, age_key(ret)));
    if (status || !repeats || is_dismissed || !has_rule(q->a, RULE_PROBLEMS))
        return status;
    q->counts.repeated++;
    return apply_put_key(q->a, KEY(&repeated_calls_table, q->serial, ret->key, &ret->id));
}

enum status failed_cover(struct call_queue *q, const struct call *call)
{
    if (q->counts.of[CALL_FAILED] == 0 || !has_rule(q->a, RULE_PROBLEMS))
        return STATUS_OK;
    struct rows rows = apply_rows(q->a, KEY(&failed_calls_table, q->serial, call->key));
    enum status status = STATUS_OK;
    for (uint32_t i = 0; i < CALLS_PER_REQUEST_MAX && !status && rows_next_key(&rows); i++) {
        const struct id id = key_id(&rows.key, 2);
        struct call failed;
        if (id_compare(&id, &call->id) > 0)
            break;
        status = failed_remove(q, &rows.key, false, &failed);
    }
    return rows_end(&rows, status);
}

enum status repeat_end(struct call_queue *q, const struct call *call)
{
    if (q->counts.repeated == 0)
        return STATUS_OK;
    const struct row_key *key = KEY(&repeated_calls_table, q->serial, call->key, &call->id);
    const enum status status = apply_find(q->a, key);
    if (status)
        return or_absent(status);
    q->counts.repeated--;
    return apply_delete(q->a, key);
}

enum status calls_dismiss(struct apply *a, uint64_t serial)
{
    struct call_queue q;
    struct job_spec spec;
    enum status status = need_spec(a, serial, &spec);
    if (status)
        return status;
    status = queue_open(a, &spec, &q);
    q.counts.dismissed = q.counts.of[CALL_FAILED];
    q.counts.dismissed_ms = a->now_ms > q.counts.dismissed_ms ? a->now_ms : q.counts.dismissed_ms + 1;
    q.counts.repeated = q.counts.expired = 0;
    return queue_close(&q, status ? status : apply_delete_all(a, KEY(&repeated_calls_table, serial)));
}
