/* Counts the failures and skipped runs of a job, and notes what retention has deleted. */
#include "state/retention/apply_internal.h"
#include "state/retention/history.h"
#include "state/rounds/values.h"

/* A job that has no row may have failures from level 3, in its chain from `at` on. NOT_FOUND: the job is deleted. */
static enum status load_or_count(struct apply *a, uint64_t serial, struct id at, struct history_row *ret)
{
    enum status status = apply_get(a, KEY(&histories_table, serial), ret);
    if (status != STATUS_NOT_FOUND || (status = apply_find(a, KEY(&sched_table, serial))))
        return status;
    *ret = (struct history_row){.failures = 0};
    for (uint32_t i = 0; i < HISTORY_SEARCH_MAX && !id_is_zero(&at); i++) {
        struct execution_row run;
        if ((status = history_read_run(&a->view, &at, &run, a->err)))
            break;
        ret->failures += run_status_is_failure(run.status);
        at = run.previous;
    }
    return or_absent(status);
}

enum status history_count_run(struct apply *a, const struct open_run *run, enum history_class class, int change)
{
    struct history_row row;
    if (!has_rule(a, RULE_FAILURES_KEPT_APART))
        return STATUS_OK;
    const enum status status = load_or_count(a, run->serial, run->previous, &row);
    int64_t *count = class == HISTORY_SKIP ? &row.skips : &row.failures;
    if (status || *count + change < 0)
        return or_absent(status);
    *count += change;
    return apply_put(a, KEY(&histories_table, run->serial), &row);
}

/* Returns whether the row has changed. */
static bool note_time(struct history_row *row, int64_t due_ms, bool is_failure)
{
    const bool is_newest = due_ms > row->deleted_ms, is_newest_failure = is_failure && due_ms > row->deleted_failure_ms;
    if (is_newest)
        row->deleted_ms = due_ms;
    if (is_newest_failure)
        row->deleted_failure_ms = due_ms;
    return is_newest || is_newest_failure;
}

enum status history_note_deletion(struct apply *a, const struct id *id, const struct execution_row *run,
                                  const struct id *newest, const struct id *floor)
{
    const bool is_failure = run_status_is_failure(run->status);
    const int64_t due_ms = run->scheduled_ms < a->wall_ms ? run->scheduled_ms : a->wall_ms; /* a clock was ahead */
    const struct row_key *key = KEY(&histories_table, run->serial);
    struct history_row row;
    if (!has_rule(a, RULE_FAILURES_KEPT_APART))
        return STATUS_OK;
    enum status status = apply_get_or_zeros(a, KEY(&histories_table, 0), &row);
    if (!status && note_time(&row, due_ms, is_failure))
        status = apply_put(a, KEY(&histories_table, 0), &row);

    struct job_marks marks = {.deleted = true};
    const bool is_filled = run->status == RUN_SUCCESS &&
                           (run->trigger == TRIGGER_BACKFILL || run->trigger == TRIGGER_REPLAY) &&
                           has_rule(a, RULE_WORK_IDENTITY);
    if (!status && is_filled)
        status = or_absent(load_marks(a, run->serial, &marks));
    if (!marks.deleted)
        newest = &marks.newest;
    if (!status)
        status = newest != NULL ? load_or_count(a, run->serial, *newest, &row) : apply_get(a, key, &row);
    if (status)
        return or_absent(status);
    (void)note_time(&row, due_ms, is_failure); /* it is written anyway */
    if (is_filled && (row.filled_to_ms == 0 || due_ms < row.filled_from_ms))
        row.filled_from_ms = due_ms;
    if (is_filled && due_ms > row.filled_to_ms)
        row.filled_to_ms = due_ms;
    if (is_filled) {
        struct execution_row fresh; /* other reads have ended the life of the texts of `run` */
        TRY(apply_need(a, KEY(&executions_table, id), &fresh));
        history_add_filled(&row, values_key(fresh.params));
    }
    row.failures -= is_failure && row.failures > 0;
    row.skips -= run->is_counted_skip && row.skips > 0;
    if (floor != NULL && run->is_counted_skip)
        row.skips_floor = *floor;
    else if (floor != NULL)
        row.floor = *floor;
    return apply_put(a, key, &row);
}

enum status history_forget_job(struct apply *a, uint64_t serial)
{
    return has_rule(a, RULE_FAILURES_KEPT_APART) ? apply_drop(a, KEY(&histories_table, serial)) : STATUS_OK;
}
