/* Counts the failures and skipped runs of a job, and notes what retention has deleted. */
#include "state/retention/apply_internal.h"
#include "state/retention/deleted_times.h"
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

enum status history_count_backfill(struct apply *a, uint64_t serial, struct id newest)
{
    struct history_row row;
    TRY(load_or_count(a, serial, newest, &row));
    row.backfills++;
    return apply_put(a, KEY(&histories_table, serial), &row);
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

static enum status note_due_time(struct apply *a, const struct id *id, const struct execution_row *run)
{
    const bool is_success = run->status == RUN_SUCCESS;
    const bool was_scheduled = run->trigger == TRIGGER_SCHEDULE || run->trigger == TRIGGER_CATCHUP;
    const bool was_repeated = run->trigger == TRIGGER_BACKFILL || run->trigger == TRIGGER_REPLAY;
    const bool is_exception = is_success ? was_repeated : was_scheduled || run_status_is_failure(run->status);
    if (!is_exception || !has_rule(a, RULE_WORK_IDENTITY))
        return STATUS_OK;

    struct job_spec spec;
    const enum status status = load_spec(a, run->serial, &spec);
    if (status)
        return or_absent(status);

    struct execution_row fresh; /* other reads have ended the life of the texts of `run` */
    TRY(apply_need(a, KEY(&executions_table, id), &fresh));
    const uint64_t values =
        is_success && spec.rules.set_count == 0 ? deleted_times_digest(fresh.params) : values_key(fresh.params);

    struct deleted_times times;
    TRY(deleted_times_read(&a->view, run->serial, is_success, &times, a->err));
    /* Any failure creates the row, which tells it from a failure that an older level has deleted. */
    if (is_success || was_scheduled)
        deleted_times_add(&times, values, run->scheduled_ms);
    return apply_put(a, KEY(&deleted_times_table, run->serial, (uint32_t)is_success), &times);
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
    TRY(note_due_time(a, id, run));
    enum status status = apply_get_or_zeros(a, KEY(&histories_table, 0), &row);
    if (!status && note_time(&row, due_ms, is_failure))
        status = apply_put(a, KEY(&histories_table, 0), &row);
    if (!status)
        status = newest != NULL ? load_or_count(a, run->serial, *newest, &row) : apply_get(a, key, &row);
    if (status)
        return or_absent(status);
    (void)note_time(&row, due_ms, is_failure); /* it is written anyway */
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
    if (has_rule(a, RULE_WORK_IDENTITY))
        TRY(apply_delete_all(a, KEY(&deleted_times_table, serial)));
    return has_rule(a, RULE_FAILURES_KEPT_APART) ? apply_drop(a, KEY(&histories_table, serial)) : STATUS_OK;
}
