/* The rows of a round and its steps, the result of a step, and the end of the round. */

#include "state/health/apply/health_internal.h"
#include "state/jobs/apply/jobs_internal.h"
#include "state/problems/apply/problems_internal.h"
#include "state/rounds/apply/holds.h"
#include "state/rounds/apply/rounds_internal.h"
#include "state/rounds/apply/turn.h"
#include "state/runs/apply/runs_internal.h"
#include "state/sets/apply/items_internal.h"

/* --- rows --- */

enum status load_step(struct apply *a, const struct id *round, uint64_t serial, struct step *ret)
{
    *ret = (struct step){.round = *round, .serial = serial};
    return apply_get(a, KEY(&steps_table, round, serial), &ret->row);
}

enum status need_step(struct apply *a, const struct id *round, uint64_t serial, struct step *ret)
{
    *ret = (struct step){.round = *round, .serial = serial};
    return apply_need(a, KEY(&steps_table, round, serial), &ret->row);
}

static enum status put_listed(struct apply *a, const struct id *round, uint64_t serial)
{
    return apply_put_key(a, KEY(&listed_rounds_table, serial, round));
}

static enum status count_step(struct apply *a, struct step *step, int counted)
{
    struct round_row round;
    enum status status = need_round(a, &step->round, &round);
    if (status)
        return status;
    if (step->row.counted != 0)
        round.counts[step->row.counted - 1]--;
    else if (round.is_listed)
        status = put_listed(a, &step->round, step->serial);
    round.counts[counted - 1]++;
    step->row.counted = counted;
    if (!status && round.has_ended_once)
        status = summary_follow_step(a, &(struct round){.id = step->round, .row = round}, step);
    return status ? status : save_round(a, &step->round, &round);
}

enum status save_step(struct apply *a, struct step *step)
{
    const struct row_key *key = KEY(&steps_table, &step->round, step->serial);
    const int counted = 1 + step_status(&step->row);
    enum status status = counted != step->row.counted ? count_step(a, step, counted) : STATUS_OK;
    return status ? status : apply_put(a, key, &step->row);
}

enum status load_round(struct apply *a, const struct id *round, struct round_row *ret)
{
    *ret = (struct round_row){.active = 0};
    return apply_get(a, KEY(&rounds_table, round), ret);
}

enum status save_round(struct apply *a, const struct id *round, const struct round_row *row)
{
    return apply_put(a, KEY(&rounds_table, round), row);
}

enum status need_round(struct apply *a, const struct id *round, struct round_row *ret)
{
    *ret = (struct round_row){.active = 0};
    return apply_need(a, KEY(&rounds_table, round), ret);
}

static enum status publish_round(struct apply *a, const struct id *round, const struct round_row *row)
{
    if (!row->is_listed)
        return STATUS_OK;
    struct state_change *change = state_changes_add(a->changes, CHANGE_ROUND, (uint64_t)row->first);
    if (change == NULL)
        return error_set(a->err, STATUS_NO_MEMORY, "out of memory for the changes of a batch");
    change->execution = *round;
    change->status = round_status(row);
    return STATUS_OK;
}

enum status round_list(struct apply *a, const struct id *round)
{
    struct round_row row;
    enum status status = need_round(a, round, &row);
    if (status || row.is_listed || round_is_item(&row))
        return status;
    row.is_listed = 1;
    if ((status = put_listed(a, round, 0)) || (status = put_listed(a, round, (uint64_t)row.first)) ||
        (status = save_round(a, round, &row)))
        return status;
    return row.active > 0 ? publish_round(a, round, &row) : STATUS_OK;
}

enum status round_unlist(struct apply *a, const struct id *round, struct round_row *row)
{
    enum status status = STATUS_OK;
    for (uint64_t serial = 0; !status;) {
        TRY(apply_drop(a, KEY(&listed_rounds_table, serial, round)));
        status = round_next_serial(&a->view, &steps_table, round, serial, &serial, a->err);
    }
    TRY(or_absent(status));

    row->is_listed = 0;
    return save_round(a, round, row);
}

/* --- the end of a round --- */

enum { STEP_CHARGE_BYTES = 256 }; /* about the rows of a step */

/* The end of its first run has counted, if that did not succeed. */
static enum status leave_backfill(struct apply *a, const struct id *round, const struct round_row *row)
{
    struct step first;
    enum status status = STATUS_OK;
    if (has_rule(a, RULE_RETRY) && round_status(row) != RUN_SUCCESS &&
        !(status = need_step(a, round, (uint64_t)row->first, &first)) && step_status(&first.row) == RUN_SUCCESS)
        status = count_backfill_failure(a, (uint64_t)row->backfill_serial, &row->backfill);
    return status ? status : hold_backfill(a, (uint64_t)row->backfill_serial, &row->backfill, false);
}

/* Loads the next skipped step after *serial. NOT_FOUND: there is none. */
static enum status next_skipped(struct apply *a, const struct id *round, uint64_t *serial, struct step *ret)
{
    do {
        TRY(round_next_serial(&a->view, &steps_table, round, *serial, serial, a->err));
        TRY(need_step(a, round, *serial, ret));
    } while (step_status(&ret->row) != RUN_SKIPPED);
    return STATUS_OK;
}

/* No repair reaches a blocked step whose job is deleted, because its links are gone. If the round lacks nothing else,
 * such steps become not planned, so that it succeeds. */
static enum status release_deleted_steps(struct apply *a, const struct id *round, struct round_row *row)
{
    const int64_t count = row->counts[RUN_SKIPPED];
    if (count == 0 || round_status(row) != RUN_SKIPPED || round_is_item(row) || !has_rule(a, RULE_DELETED_STEP_FOLLOWS))
        return STATUS_OK;

    struct step step;
    uint64_t serial = 0;
    for (int64_t i = 0; i < count; i++) {
        struct job_spec spec;
        TRY(next_skipped(a, round, &serial, &step));
        const enum status status = load_spec(a, serial, &spec);
        if (status != STATUS_NOT_FOUND || step.row.end.status != RUN_SKIPPED || step.row.end.reason != REASON_PARENT)
            return or_absent(status);
    }

    TRY(save_round(a, round, row));
    serial = 0;
    for (int64_t i = 0; i < count; i++) {
        TRY(next_skipped(a, round, &serial, &step));
        step_reopen(&step.row);
        step.row.end = (struct step_end){.status = RUN_SKIPPED, .reason = REASON_PARENT, .is_planned = 1};
        TRY(save_step(a, &step));
    }
    return need_round(a, round, row);
}

static enum status end_round(struct apply *a, const struct id *round, struct round_row *row)
{
    TRY(release_deleted_steps(a, round, row));
    TRY(round_turn_release(a, row));
    TRY(round_hold_release(a, round, row));
    if (round_is_item(row))
        TRY(item_end(a, round, row));
    enum status status = row->has_closed_problem ? problems_follow_round(a, round) : STATUS_OK;
    row->has_closed_problem = 0;
    if (!status && !id_is_zero(&row->backfill))
        status = leave_backfill(a, round, row);
    if (status || row->runs + row->sharing_runs == 0 || !(row->is_kept || row->is_listed))
        return status ? status : round_delete(a, round, row);
    const int64_t bytes = (1 + round_step_count(row)) * STEP_CHARGE_BYTES + row->value_bytes;
    a->state->work.executions_bytes += (uint64_t)(bytes - row->charged_bytes);
    row->charged_bytes = bytes;
    row->active = row->is_restored = row->is_cancelled = row->cancel_cursor = row->backfill_serial = 0;
    row->backfill = (struct id){{0}};
    row->completed_ms = a->wall_ms > row->started_ms ? a->wall_ms : row->started_ms;
    status = save_round(a, round, row);
    return status ? status : publish_round(a, round, row);
}

/* A step that still waits when nothing else is left waits in vain: its parent was unlinked or deleted. An event without
 * a job ends it, because the caller may hold the marks of that job. */
enum status round_count(struct apply *a, const struct id *round, int64_t change)
{
    struct round_row row;
    enum status status = need_round(a, round, &row);
    row.active += change;
    if (!status && row.completed_ms != 0)
        status = publish_round(a, round, &row); /* it is open again */
    if (status)
        return status;
    if (row.completed_ms != 0)
        TRY(round_turn_take_in(a, round, &row));
    TRY(round_hold_follow_count(a, round, &row, change));
    if (row.completed_ms != 0 && round_is_item(&row))
        TRY(item_reopen(a, round, &row));
    row.completed_ms = 0;
    if (row.active <= 0 && row.waiting == 0)
        return end_round(a, round, &row);
    if (row.active > 0)
        return save_round(a, round, &row);
    row.active = 1;
    status = save_round(a, round, &row);
    return status ? status
                  : add_event(a, &(struct event_row){.kind = EVENT_DEPENDENTS, .at_ms = a->wall_ms, .round = *round});
}

static enum status restore_round(struct apply *a, const struct row_key *key)
{
    struct round_row row;
    enum status status = apply_get(a, key, &row);
    if (status || row.active == 0)
        return status;
    row.is_restored = 1;
    return apply_put(a, key, &row);
}

enum status rounds_restore(struct apply *a)
{
    return apply_each_key(a, &rounds_table, restore_round);
}

/* --- steps --- */

enum status step_set_waiting(struct apply *a, struct step *step, bool is_waiting)
{
    const struct row_key *key = KEY(&waiting_steps_table, step->serial, &step->round);
    struct round_row round;
    if (is_waiting == (step->row.is_waiting != 0))
        return STATUS_OK;
    step->row.is_waiting = is_waiting;
    enum status status = is_waiting ? apply_put_key(a, key) : apply_delete(a, key);
    if (!status)
        status = load_round(a, &step->round, &round);
    if (status)
        return status == STATUS_NOT_FOUND ? apply_missing(a, key) : status;
    round.waiting += is_waiting ? 1 : -1;
    return save_round(a, &step->round, &round);
}

void step_reopen(struct step_row *step)
{
    if (!step_has_result(step))
        return;
    step->end = (struct step_end){.status = RUN_PENDING};
    step->summary = SUMMARY_NONE;
    step->execution = step->superseded_by = (struct id){{0}};
    step->flags &= ~(int64_t)STEP_HAS_NEWER_RESULT;
    step->error[0] = '\0';
    if ((step->flags & STEP_ONLY_MISSING) == 0)
        step->nodes[0] = '\0';
    step->started_ms = step->completed_ms = step->attempts = 0;
}

/* Remembers the job's newest round while the job has no success in it, so that a trigger can repair it. */
static enum status note_newest(struct apply *a, const struct step *step)
{
    const struct step_row *row = &step->row;
    struct job_tally tally;
    if ((row->flags & (ROUND_IS_OLD | STEP_HAS_NEWER_RESULT)) != 0 || id_is_zero(&row->execution) ||
        reason_is_overlap((enum reason)row->end.cause))
        return STATUS_OK;
    enum status status = load_tally(a, step->serial, &tally);
    if (status || row->scheduled_ms < tally.newest_round_ms)
        return status;
    if ((row->flags & ROUND_OF_SET) != 0 && row->end.status == RUN_SUCCESS &&
        row->scheduled_ms == tally.newest_round_ms && id_compare(&tally.broken_round, &step->round) != 0)
        return STATUS_OK; /* another set may have failed */
    tally.newest_round_ms = row->scheduled_ms;
    tally.broken_round = row->end.status == RUN_SUCCESS ? (struct id){{0}} : step->round;
    return save_tally(a, step->serial, &tally);
}

static enum status announce(struct apply *a, const struct step *step)
{
    struct event_row event = {.kind = EVENT_DEPENDENTS,
                              .serial = (int64_t)step->serial,
                              .at_ms = a->wall_ms,
                              .scheduled_ms = step->row.scheduled_ms,
                              .count = step->row.results,
                              .round = step->round,
                              .source = step->row.source};
    enum status status = note_newest(a, step);
    if (!status && step->row.origin == (int64_t)step->serial)
        status = round_list(a, &step->round);
    if (!status)
        status = add_event(a, &event);
    return status ? status : round_count(a, &step->round, 1);
}

enum status step_settle(struct apply *a, struct step *step, struct job_marks *marks)
{
    struct step_row *row = &step->row;
    if (!step_has_result(row))
        return save_step(a, step);
    bool is_announced = (marks->flags & MARKS_HAS_DEPENDENTS) != 0 && (row->flags & STEP_IS_ALONE) == 0;
    row->results++;
    row->followed = is_announced ? 0 : INT64_MAX;
    enum status status = id_is_zero(&row->group) ? STATUS_OK : step_share_result(a, step, marks);
    if (!status)
        status = save_step(a, step);
    if (!status && is_announced)
        status = announce(a, step);
    if ((row->flags & STEP_HAS_NEWER_RESULT) != 0 || step_has_items(row)) /* other steps have counted for the job */
        return status;
    if (!status && run_status_is_failure((enum run_status)row->end.status) && (row->flags & ROUND_IS_OLD) == 0 &&
        !marks->deleted &&
        (is_announced || (row->flags & ROUND_IS_REPAIR) != 0 || (marks->flags & MARKS_HAS_MORE) != 0))
        status = round_note_failure(a, step->serial, &step->round);
    if (status || id_is_zero(&row->execution))
        return status;
    struct job_result result = {.end = row->end,
                                .flags = row->flags,
                                .scheduled_ms = row->run_ms,
                                .completed_ms = a->wall_ms,
                                .attempts = row->attempts,
                                .execution = row->execution,
                                .error = row->error,
                                .nodes = row->nodes,
                                .has_own_work = row->job_version == 0};
    return row->end.reason == REASON_MARKED_DONE ? health_mark_done(a, step->serial, marks, &result)
                                                 : count_job_result(a, step->serial, marks, &result);
}

enum status step_settle_stored(struct apply *a, struct step *step)
{
    struct job_marks marks = {.deleted = true};
    if (!step_has_result(&step->row))
        return save_step(a, step);
    enum status status = load_marks(a, step->serial, &marks);
    if (status && status != STATUS_NOT_FOUND)
        return status;
    status = step_settle(a, step, &marks);
    return status || marks.deleted || id_is_zero(&step->row.execution) ? status : save_marks(a, step->serial, &marks);
}

enum status step_end_later(struct apply *a, struct step *step)
{
    struct event_row event = {.kind = EVENT_DEPENDENTS,
                              .serial = (int64_t)step->serial,
                              .at_ms = a->wall_ms,
                              .count = STEP_ENDS,
                              .round = step->round};
    enum status status = save_step(a, step);
    return status ? status : add_event(a, &event);
}
