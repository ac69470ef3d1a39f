/* The old cluster may have run each call that was due before a restore. Such a call becomes a failed call, so it runs
 * only after a retry. */
#include "state/calls/apply_internal.h"
#include "state/health/apply/health_internal.h"
#include "state/policy/owed_work.h"
#include "state/problems/apply/problems_internal.h"
#include "state/restore/rows.h"
#include "state/rows/members.h"
#include "state/runs/ended.h"

static const char restored_error[] = "it was due before a restore, and the old cluster may have run it";

/* Adds a call that has no row any more to the failed ones. */
static enum status add_restored(struct call_queue *q, struct call *call)
{
    struct execution_row run = {.status = RUN_PENDING};
    if (call->attempts > 0)
        TRY(or_absent(apply_get(q->a, KEY(&executions_table, &call->execution), &run)));
    call->losses += run.status == RUN_LOST && ended_reason(&run) == REASON_RESTORED;

    call->error = texts_one(restored_error);
    if (call->due_ms != 0)
        call->at_ms = call->due_ms;
    TRY(repeat_end(q, call));
    return failed_add(q, call, q->a->wall_ms);
}

static enum status report_restored(struct call_queue *q, const struct job_marks *marks, int64_t due_ms)
{
    const struct job_result result = {.end = step_end_of(q->serial, RUN_SKIPPED, REASON_RESTORED),
                                      .scheduled_ms = due_ms,
                                      .error = restored_error,
                                      .nodes = ""};
    return health_count_calls(q->a, q->serial, marks, queue_count_unfinished(q), &result);
}

enum status queue_add_again(struct call_queue *q, const struct job_marks *marks, struct call *call)
{
    struct restores restores = {.count = 0};
    if (has_rule(q->a, RULE_RESTORE_HOLDS_CALLS))
        TRY(state_get_restores(&q->a->view, &restores, q->a->err));
    if (!policy_restore_holds_call(call->at_ms, restores_dropped_ms(&restores)))
        return queue_add(q, call);

    TRY(add_restored(q, call));
    return report_restored(q, marks, call->at_ms);
}

/* *ret_ms: the due time of the last call that it has moved; 0: there is none. */
static enum status hold_waiting(struct call_queue *q, int64_t *ret_ms)
{
    struct rows rows = apply_rows(q->a, KEY(&calls_by_key_table, q->serial));
    struct call_place place;
    enum status status = STATUS_OK;
    while (!status && rows_next(&rows, &place)) {
        if (!policy_restore_holds_call(place.at_ms, q->a->wall_ms))
            continue;

        struct call call;
        status = queue_remove(q, &rows.key, &call);
        if (!status)
            status = add_restored(q, &call);
        *ret_ms = place.at_ms;
    }
    return rows_end(&rows, status);
}

static enum status hold_calls_of_job(struct apply *a, const struct row_key *key)
{
    struct job_spec spec;
    struct job_marks marks;
    const enum status found = load_spec(a, key_number(key, 0), &spec);
    if (found)
        return or_absent(found); /* The job is deleted. */
    TRY(need_marks(a, spec.serial, &marks));

    struct call_queue q;
    int64_t due_ms = 0;
    enum status status = queue_open(a, &spec, &q);
    if (!status)
        status = hold_waiting(&q, &due_ms);
    if (!status && due_ms != 0)
        status = report_restored(&q, &marks, due_ms);
    return queue_close(&q, status);
}

enum status calls_restore(struct apply *a)
{
    return apply_each_key(a, &call_counts_table, hold_calls_of_job);
}
