/* SWEEP deletes a failed call that is too old, unless it keeps the call's run, or policy_keeps_failed_call. If nobody
 * has dismissed a deleted call, the problem of the job still counts it. */
#include "state/calls/apply_internal.h"
#include "state/policy/owed_work.h"
#include "state/retention/apply_internal.h"

static enum status find_if_kept(struct apply *a, const struct row_key *key, bool *ret)
{
    *ret = false;
    if (!has_rule(a, RULE_FAILED_CALLS_STAY))
        return STATUS_OK;

    struct call_counts counts;
    struct call call;
    TRY(apply_find(a, KEY(&sched_table, key_number(key, 0))));
    TRY(apply_get(a, KEY(&call_counts_table, key_number(key, 0)), &counts));
    TRY(apply_get(a, key, &call));
    *ret = policy_keeps_failed_call(call_is_dismissed(&counts, &call), sweep_kept_per_job(a));
    return STATUS_OK;
}

/* NOT_FOUND: the job is deleted. */
static enum status expire_call(struct apply *a, const struct row_key *key)
{
    struct call_queue q;
    struct job_spec spec;
    struct call call;
    enum status status = load_spec(a, key_number(key, 0), &spec);
    if (status)
        return status;
    status = queue_open(a, &spec, &q);
    const int64_t unfinished = queue_count_unfinished(&q);
    if (!status)
        status = failed_remove(&q, key, false, &call);
    q.counts.expired += unfinished - queue_count_unfinished(&q);
    return queue_close(&q, status);
}

enum status calls_sweep(struct apply *a, const struct sweep *sweep, struct id *to)
{
    const bool has_end = id_compare(to, &sweep->from) > 0;
    struct rows rows =
        rows_from(&a->view, KEY(&failed_call_runs_table), KEY(&failed_call_runs_table, &sweep->from), a->err);
    struct failed_call_run failed;
    enum status status = STATUS_OK;
    uint32_t examined = 0, deleted = 0;
    while (!status && rows_next(&rows, &failed)) {
        const struct id run = key_id(&rows.key, 0);
        bool is_deleted = false;
        if (id_time_ms(&run) >= sweep->before_ms || (has_end && id_compare(&run, to) >= 0))
            break;
        if (examined++ == SWEEP_EXAMINE_MAX || deleted == SWEEP_DELETE_MAX) {
            *to = run;
            break;
        }
        if (failed.ended_ms >= sweep->before_ms || (status = sweep_has_deleted(a, sweep, &run, &is_deleted)) ||
            !is_deleted)
            continue;
        const struct row_key *key = KEY(&failed_calls_table, failed.serial, failed.key, &failed.id);
        bool is_kept = false;
        status = find_if_kept(a, key, &is_kept);
        if (is_kept)
            continue;

        deleted++;
        if (!status)
            status = expire_call(a, key);
        if (status == STATUS_NOT_FOUND)
            status = apply_delete(a, &rows.key);
    }
    return rows_end(&rows, status);
}

enum status calls_expire_inherited(struct apply *a, const struct sweep *sweep, struct rows *rows)
{
    struct call call;
    bool is_deleted = false;
    if (!rows_decode(rows, &call))
        return rows->status;
    const enum status status =
        call.failed_ms == 0 ? sweep_has_deleted(a, sweep, &call.execution, &is_deleted) : STATUS_OK;
    if (status || !is_deleted)
        return status;

    bool is_kept = false;
    TRY(or_absent(find_if_kept(a, &rows->key, &is_kept)));
    return is_kept ? STATUS_OK : or_absent(expire_call(a, &rows->key));
}
