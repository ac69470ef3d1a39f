#include "state/rounds/apply/holds.h"

#include "state/hosts/apply/hosts_internal.h"
#include "state/jobs/apply/jobs_internal.h"
#include "state/rounds/apply/rounds_internal.h"
#include "state/rounds/read.h"
#include "state/rounds/shared.h"
#include "state/rounds/values.h"
#include "state/sets/items.h"

/* --- the runs behind a round --- */

enum status round_hold_mark_run(struct apply *a, struct open_run *run)
{
    run->extras.round_flags &= ~RUN_IS_HELD_BY_ROUND;
    if (run->trigger == TRIGGER_CALL)
        return STATUS_OK;

    struct round_hold_row hold;
    const enum status status = state_find_hold(&a->view, run, &hold, a->err);
    if (status)
        return or_absent(status);

    if (id_compare(&hold.round, run_round(run)) != 0)
        run->extras.round_flags |= RUN_IS_HELD_BY_ROUND;
    return STATUS_OK;
}

/* Whether the run has no place of its job yet. A run on all hosts needs none, so it waits as a ready one. */
static bool can_be_held(const struct open_run *run)
{
    const bool is_ready_for_hosts = run->phase == PHASE_READY && run->extras.on_hosts == ON_ALL_HOSTS;
    return run->attempt == 0 && (run->phase == PHASE_WAITING || is_ready_for_hosts);
}

static enum status review_run(struct apply *a, const struct id *execution)
{
    struct open_run run;
    TRY(need_open(a, execution, &run));

    const int64_t flags = run.extras.round_flags;
    run.extras.round_flags &= ~RUN_IS_HELD_BY_ROUND;
    if (can_be_held(&run))
        TRY(round_hold_mark_run(a, &run));
    return run.extras.round_flags != flags ? save_open(a, &run) : STATUS_OK;
}

/* Marks the runs of an index anew. `id_position`: of the run in its keys. Callers may be using state->open_runs. */
static enum status review_runs(struct apply *a, const struct row_key *prefix, uint32_t id_position)
{
    struct rows rows = apply_rows(a, prefix);
    enum status status = STATUS_OK;
    while (!status && rows_next_key(&rows)) {
        const struct id execution = key_id(&rows.key, id_position);
        status = review_run(a, &execution);
    }
    return rows_end(&rows, status);
}

static enum status review_all_runs(struct apply *a, uint64_t serial)
{
    return review_runs(a, KEY(&open_by_job_table, serial), 1);
}

/* A job with sets has many open runs and many holds, so each hold only looks at the runs of its set. */
static enum status review_runs_behind(struct apply *a, const struct round_row *row)
{
    const uint64_t serial = (uint64_t)row->first;
    struct job_spec spec;
    TRY(need_spec(a, serial, &spec));
    if (job_runs_sets(&spec.rules))
        return review_runs(a, KEY(&set_runs_table, serial, (uint64_t)row->hold_values), 2);
    return review_all_runs(a, serial);
}

/* --- the hold of a round --- */

static enum status take(struct apply *a, const struct id *round, struct round_row *row, uint64_t values)
{
    if (row->hold != HOLD_NONE || row->trigger == TRIGGER_CALL || round_is_item(row))
        return STATUS_OK;

    const struct row_key *key = KEY(&round_holds_table, (uint64_t)row->first, values);
    bool is_taken = false;
    TRY(row_exists(&a->view, key, &is_taken, a->err));
    if (is_taken)
        return STATUS_OK;

    enum round_hold hold;
    TRY(state_choose_hold(&a->view, (uint64_t)row->first, &hold, a->err));
    if (hold == HOLD_NONE)
        return STATUS_OK;

    row->hold = hold;
    row->hold_values = (int64_t)values;
    const struct round_hold_row taken = {.round = *round, .since_ms = a->wall_ms};
    TRY(apply_put(a, key, &taken));
    return review_runs_behind(a, row);
}

enum status round_hold_take(struct apply *a, const struct open_run *run)
{
    if ((run->extras.round_flags & STEP_HAS_ROW) == 0 || run->trigger == TRIGGER_DEPENDENCY)
        return STATUS_OK;

    const uint64_t values = run_values_key(run);
    struct round_row row;
    const enum status status = load_round(a, run_round(run), &row);
    if (status)
        return or_absent(status);
    if (row.hold != HOLD_NONE || row.active <= 0 || row.first != (int64_t)run->serial)
        return STATUS_OK;

    TRY(take(a, run_round(run), &row, values));
    return row.hold != HOLD_NONE ? save_round(a, run_round(run), &row) : STATUS_OK;
}

/* Records how long the round has held the job, unless that says nothing about the next rounds. */
static enum status note_duration(struct apply *a, const struct round_row *row, int64_t since_ms)
{
    const bool is_untroubled = !row->is_kept && row->restarts == 0;
    const bool has_run_steps = row->counts[RUN_SUCCESS] > 1;
    if (!is_untroubled || !has_run_steps || a->wall_ms <= since_ms)
        return STATUS_OK;

    struct job_tally tally;
    TRY(load_tally(a, (uint64_t)row->first, &tally));
    tally.last_round_ms = a->wall_ms - since_ms;
    return save_tally(a, (uint64_t)row->first, &tally);
}

enum status round_hold_release(struct apply *a, const struct id *round, struct round_row *row)
{
    if (row->hold == HOLD_NONE)
        return STATUS_OK;
    row->hold = HOLD_NONE;

    /* An edit or the deletion of the job may have taken the hold away. */
    const uint64_t serial = (uint64_t)row->first;
    const struct row_key *key = KEY(&round_holds_table, serial, (uint64_t)row->hold_values);
    struct round_hold_row hold;
    const enum status status = apply_get(a, key, &hold);
    if (status || id_compare(&hold.round, round) != 0)
        return or_absent(status);

    TRY(apply_delete(a, key));
    TRY(note_duration(a, row, hold.since_ms));

    /* The last hold also frees the runs to which an edit has given other values. */
    bool has_others = false;
    TRY(rows_exist(&a->view, KEY(&round_holds_table, serial), &has_others, a->err));
    return has_others ? review_runs_behind(a, row) : review_all_runs(a, serial);
}

enum status round_hold_follow_count(struct apply *a, const struct id *round, struct round_row *row, int64_t change)
{
    if (row->active <= 0)
        return STATUS_OK;

    const bool is_reopened = row->completed_ms != 0;
    if (is_reopened) {
        struct bytes params;
        const struct round whole = {.id = *round, .row = *row};
        TRY(state_get_step_params(&a->view, &whole, (uint64_t)row->first, &params, a->err));
        return take(a, round, row, values_key(params));
    }

    if (row->hold != HOLD_FOR_OWN_STEPS || change >= 0 || row->work != ROUND_WORK_NONE)
        return STATUS_OK;
    bool has_own_step = false;
    TRY(state_has_own_open_step(&a->view, round, (uint64_t)row->first, &has_own_step, a->err));
    return has_own_step ? STATUS_OK : round_hold_release(a, round, row);
}

/* --- offline hosts --- */

static enum status end_wait_for_absent(struct apply *a, const struct id *execution)
{
    struct rollout r;
    const enum status status = rollout_open(a, execution, &r);
    if (status)
        return or_absent(status);

    const bool is_under_way = r.row.begun_ms != 0 && !r.row.has_ended;
    if (!r.row.is_all || !is_under_way || r.row.absent_until_ms <= a->now_ms)
        return STATUS_OK;

    r.row.absent_until_ms = a->now_ms;
    r.row.sweep = 1;
    return rollout_flush(&r);
}

static enum status end_waits_of_steps(struct apply *a, uint64_t first, const struct id *round)
{
    struct rows rows = apply_rows(a, KEY(&steps_table, round));
    struct step_row step;
    enum status status = STATUS_OK;
    while (!status && rows_next(&rows, &step)) {
        const uint64_t serial = key_number(&rows.key, 1);
        if (serial == first || step.open == 0 || id_is_zero(&step.newest_run))
            continue;

        bool is_own = false;
        status = state_is_own_step(&a->view, first, serial, &is_own, a->err);
        if (!status && is_own)
            status = end_wait_for_absent(a, &step.newest_run);
    }
    return rows_end(&rows, status);
}

enum status round_holds_follow_due_time(struct apply *a, uint64_t serial)
{
    struct rows rows = apply_rows(a, KEY(&round_holds_table, serial));
    struct round_hold_row hold;
    enum status status = STATUS_OK;
    while (!status && rows_next(&rows, &hold))
        status = end_waits_of_steps(a, serial, &hold.round);
    return rows_end(&rows, status);
}

/* --- edits --- */

enum status round_holds_follow_edit(struct apply *a, const struct job_spec *before, const struct job_spec *after)
{
    (void)before;
    bool has_holds = false;
    TRY(rows_exist(&a->view, KEY(&round_holds_table, after->serial), &has_holds, a->err));
    if (!has_holds)
        return STATUS_OK;

    enum round_hold hold;
    TRY(state_choose_hold(&a->view, after->serial, &hold, a->err));
    if (hold != HOLD_NONE)
        return STATUS_OK;

    TRY(round_holds_delete_job(a, after->serial));
    return review_all_runs(a, after->serial);
}

enum status round_holds_delete_job(struct apply *a, uint64_t serial)
{
    return apply_delete_all(a, KEY(&round_holds_table, serial));
}
