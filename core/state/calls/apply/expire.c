/* SWEEP deletes a failed call that is too old, unless it keeps the call's run. The problem of the job still counts it.
 */
#include "state/calls/apply_internal.h"
#include "state/retention/apply_internal.h"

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
        deleted++;
        status = expire_call(a, KEY(&failed_calls_table, failed.serial, failed.key, &failed.id));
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
    return status || !is_deleted ? status : or_absent(expire_call(a, &rows->key));
}
