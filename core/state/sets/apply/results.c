/* The newest result of each set, and what edits of the sets mean for it. */
#include "state/health/apply/health_internal.h"
#include "state/jobs/apply/jobs_internal.h"
#include "state/problems/apply/problems_internal.h"
#include "state/rounds/values.h"
#include "state/sets/apply/sets_internal.h"

/* Retention spares the rounds that problem_rounds_table counts. */
static enum status keep_round(struct apply *a, const struct id *round, int step)
{
    const struct row_key *key = KEY(&problem_rounds_table, round);
    uint32_t count;
    if (id_is_zero(round))
        return STATUS_OK;
    const enum status status = apply_get_or_zeros(a, key, &count);
    if (status)
        return status;
    return step < 0 && count <= 1 ? apply_drop(a, key) : apply_put_number(a, key, count + (uint32_t)step);
}

enum status set_note_end(struct apply *a, const struct open_run *run, const struct run_end *end)
{
    const uint64_t values = values_key(run->extras.params);
    const struct row_key *key = KEY(&set_results_table, run->serial, values);
    struct set_result old;
    struct job_spec spec;
    enum status status = load_spec(a, run->serial, &spec);
    if (status || !sets_find(spec.rules.sets, values, NULL) || (status = apply_get_or_zeros(a, key, &old)))
        return or_absent(status);
    const bool is_older = run->scheduled_ms < old.due_ms && old.due_ms <= a->wall_ms;
    if (is_older || (end->status == RUN_SKIPPED && !id_is_zero(&old.round)))
        return STATUS_OK;
    const bool is_same_time = run->scheduled_ms == old.due_ms; /* on another node */
    struct set_result result = {run->execution, *run_round(run), run->scheduled_ms, is_same_time ? old.replaced : 0};
    if (end->reason == REASON_REPLACED)
        result.replaced = old.replaced + (!is_same_time || old.replaced == 0);
    if ((status = keep_round(a, &result.round, 1)) || (status = keep_round(a, &old.round, -1)))
        return status;
    return apply_put(a, key, &result);
}

/* --- disable_on_failure --- */

static enum status has_open_run(struct apply *a, uint64_t serial, int64_t due_ms, bool *ret)
{
    struct rows rows = apply_rows(a, KEY(&open_by_job_table, serial));
    enum status status = STATUS_OK;
    *ret = false;
    while (!status && !*ret && rows_next_key(&rows)) {
        const struct id execution = key_id(&rows.key, 1);
        struct open_run run;
        status = need_open(a, &execution, &run);
        *ret = !status && run.scheduled_ms == due_ms;
    }
    return rows_end(&rows, status);
}

enum status set_counts_result(struct apply *a, uint64_t serial, const struct job_result *result, bool *ret)
{
    struct job_tally tally;
    bool is_undecided = false;
    enum status status = load_tally(a, serial, &tally);
    const bool is_success = result->end.status == RUN_SUCCESS;
    *ret = is_success;
    if (status || tally.judged_due_ms == result->scheduled_ms)
        return status;
    if (!is_success && ((status = has_open_run(a, serial, result->scheduled_ms, &is_undecided)) || is_undecided))
        return status;
    *ret = true;
    tally.judged_due_ms = result->scheduled_ms;
    return save_tally(a, serial, &tally);
}

/* --- edits --- */

static enum status forget_removed(struct apply *a, uint64_t serial, struct bytes kept)
{
    struct rows rows = apply_rows(a, KEY(&set_results_table, serial));
    struct set_result result;
    enum status status = STATUS_OK;
    while (!status && rows_next(&rows, &result))
        if (!sets_find(kept, key_number(&rows.key, 1), NULL) && !(status = keep_round(a, &result.round, -1)))
            status = apply_delete(a, &rows.key);
    return rows_end(&rows, status);
}

enum status sets_follow_edit(struct apply *a, const struct job_spec *before, const struct job_spec *after)
{
    const struct bytes sets = after != NULL ? after->rules.sets : NO_BYTES;
    if (texts_equal(before->rules.sets, sets))
        return STATUS_OK;
    const enum status status = forget_removed(a, before->serial, sets);
    return status || after == NULL ? status : problems_follow_sets(a, before, after);
}
