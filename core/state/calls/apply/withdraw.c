/* A delete, and a newer call with the same key, end the retries of a call. An attempt that is under way goes on. */
#include "state/calls/apply_internal.h"
#include "state/hosts/apply/hosts_internal.h"
#include "state/runs/apply/runs_internal.h"

static bool is_under_way(const struct open_run *run)
{
    if (run->phase == PHASE_RUNNING)
        return true;
    if (run->extras.on_hosts)
        return run->extras.host.size > 0 && run->reason == REASON_NONE;
    return run->phase == PHASE_ASSIGNED;
}

static bool is_spared(const struct row_key *at, const struct call *call, enum withdrawal which)
{
    const struct id id = key_id(at, 2);
    return which == WITHDRAW_OLDER && id_compare(&id, &call->id) >= 0;
}

static enum status withdraw_run(struct call_queue *q, const struct row_key *at, const struct id *execution,
                                enum withdrawal which, struct withdrawn *ret)
{
    struct open_run run;
    const enum status status = need_open(q->a, execution, &run);
    if (status)
        return status;
    const bool goes_on = is_under_way(&run);
    if (which == WITHDRAW_UNSTARTED && (goes_on || run.history_count > 0))
        return STATUS_OK;
    ret->under_way += goes_on;
    ret->ended += !goes_on;
    put_id(&q->withdrawn, execution);
    return q->withdrawn.failed ? error_no_memory(q->a->err) : apply_delete(q->a, at);
}

static enum status withdraw_started(struct call_queue *q, const struct call *call, enum withdrawal which,
                                    struct withdrawn *ret)
{
    struct rows rows = apply_rows(q->a, KEY(&started_calls_table, q->serial, call->key));
    struct started_call started;
    enum status status = STATUS_OK;
    while (!status && rows_next(&rows, &started) && !is_spared(&rows.key, call, which))
        status = withdraw_run(q, &rows.key, &started.execution, which, ret);
    return rows_end(&rows, status);
}

static enum status withdraw_waiting(struct call_queue *q, const struct row_key *at, enum withdrawal which,
                                    struct withdrawn *ret)
{
    struct call old;
    enum status status = queue_load(q, at, &old);
    if (status || (which == WITHDRAW_UNSTARTED && old.attempts > 0))
        return status;
    ret->ended++;
    status = queue_remove(q, at, &old);
    return status ? status : repeat_end(q, &old);
}

/* The key of a call that has had a run ends with its id. */
static enum status withdraw_requeued(struct call_queue *q, const struct call *call, enum withdrawal which,
                                     struct withdrawn *ret)
{
    const struct row_key *without_id = KEY(&calls_by_key_table, q->serial, call->key);
    struct rows rows = rows_after(&q->a->view, without_id, without_id, q->a->err);
    enum status status = STATUS_OK;
    for (uint32_t i = 0; !status && i < CALLS_PER_REQUEST_MAX; i++) {
        if (!rows_next_key(&rows) || is_spared(&rows.key, call, which))
            break;
        status = withdraw_waiting(q, &rows.key, which, ret);
    }
    return rows_end(&rows, status);
}

enum status withdraw_calls(struct call_queue *q, const struct call *call, enum withdrawal which, struct withdrawn *ret)
{
    *ret = (struct withdrawn){.ended = 0};
    if (!has_rule(q->a, RULE_CALLS_FOLLOW_KEY))
        return STATUS_OK;
    const enum status status = q->counts.of[CALL_RUNNING] > 0 ? withdraw_started(q, call, which, ret) : STATUS_OK;
    return status || q->counts.requeued == 0 ? status : withdraw_requeued(q, call, which, ret);
}

static enum status stop_run(struct apply *a, const struct id *execution, enum reason reason)
{
    struct open_run run;
    struct job_marks marks;
    enum status status = load_open(a, execution, &run);
    if (status)
        return or_absent(status);
    run.extras.is_call_withdrawn = 1;
    if (run.phase == PHASE_ASSIGNED || run.phase == PHASE_RUNNING) {
        const bool goes_on = is_under_way(&run);
        status = save_open(a, &run);
        return status || !run.extras.on_hosts ? status : rollout_halt(a, execution, reason, !goes_on);
    }
    const struct run_end end = plain_end(a, RUN_CANCELLED, reason);
    if ((status = need_marks(a, run.serial, &marks)) || (status = finish_run(a, &run, true, &marks, &end)))
        return status;
    return save_marks(a, run.serial, &marks);
}

enum status withdrawn_end(struct call_queue *q, enum reason reason, enum status status)
{
    struct reader ids = reader_of(q->withdrawn.data, q->withdrawn.size);
    for (size_t i = 0; !status && i < q->withdrawn.size / ID_SIZE; i++) {
        const struct id execution = take_id(&ids);
        status = stop_run(q->a, &execution, reason);
    }
    buffer_deinit(&q->withdrawn);
    return status;
}
