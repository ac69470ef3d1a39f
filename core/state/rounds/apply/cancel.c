/* ROUND_CANCEL, and how a cancel or a resume continues over several entries. */
#include "state/rounds/apply/rounds_internal.h"
#include "state/rounds/conditions.h"
#include "state/runs/apply/runs_internal.h"
#include "state/sets/apply/items_internal.h"
#include "state/sets/apply/sets_internal.h"

enum { RUNS_READ_PER_LINK = 8 }; /* for the budget */

/* Lists the open runs among which those of the step are. An item reads only those of its set, because all items of a
 * list may be cancelled at once. */
static enum status list_runs_around(struct apply *a, const struct step *step, uint32_t *ret_count)
{
    struct round_row round;
    TRY(need_round(a, &step->round, &round));
    if (!round_is_item(&round))
        return list_open_runs(a, step->serial, ret_count);

    struct open_run newest;
    const enum status status = load_open(a, &step->row.newest_run, &newest);
    TRY(or_absent(status));
    if (status == STATUS_OK && run_is_of_set(&newest))
        return list_runs_of_set(a, &newest, ret_count);
    if (id_is_zero(&step->row.newest_run))
        return STATUS_OK; /* It has only a start, which will be skipped. */
    return list_open_runs(a, step->serial, ret_count);
}

/* The end of a run can end others, and replaces the list of open runs. */
static enum status cancel_step(struct apply *a, const struct step *step, uint32_t *budget)
{
    const struct id *round = &step->round;
    struct buffer ids;
    struct open_run run;
    uint32_t count = 0;
    enum status status = list_runs_around(a, step, &count);
    buffer_init(&ids, (size_t)count * ID_SIZE);
    for (uint32_t i = 0; i < count && !status; i++) {
        status = need_open(a, &a->state->open_runs[i].execution, &run);
        if (!status && id_compare(run_round(&run), round) == 0)
            buffer_append(&ids, run.execution.bytes, ID_SIZE);
    }
    if (!status && ids.failed)
        status = apply_buffer_failed(a, &ids, "a list of runs");
    for (size_t at = 0; at < ids.size && !status; at += ID_SIZE) {
        status = load_open(a, (const struct id *)(const void *)(ids.data + at), &run);
        status = !status ? cancel_open_run(a, &run, REASON_USER) : status == STATUS_NOT_FOUND ? STATUS_OK : status;
    }
    buffer_deinit(&ids);
    *budget -= count / RUNS_READ_PER_LINK < *budget ? count / RUNS_READ_PER_LINK : *budget;
    return status;
}

/* The run of the newer round continues. */
static enum status cancel_superseded(struct apply *a, struct step *step)
{
    if (id_is_zero(&step->row.group) || id_is_zero(&step->row.superseded_by))
        return STATUS_OK;
    step->row.end = step_end_of(step->serial, RUN_SKIPPED, REASON_ROUND_CANCELLED);
    const enum status status = step_leave_group(a, step);
    return status ? status : step_settle_stored(a, step);
}

static enum status cancel_unless_spared(struct apply *a, struct step *step, int64_t cancel, uint32_t *budget)
{
    struct job_spec spec;
    const enum status status = load_spec(a, step->serial, &spec);
    TRY(or_absent(status));
    const bool is_cleanup = status == STATUS_OK && spec.rules.is_cleanup;
    if (is_cleanup && cancel < CANCEL_CLEANUPS)
        return STATUS_OK;

    TRY(cancel_superseded(a, step));

    /* The wait of a summary for its items counts as open, too. */
    const bool has_own_work = step->row.open > (step->row.summary == SUMMARY_OPEN);
    if (!has_own_work)
        return STATUS_OK;
    return cancel_step(a, step, budget);
}

static enum status cancel_go_on(struct apply *a, const struct id *round, int64_t cancel, uint64_t serial,
                                uint32_t *budget)
{
    struct round_row row;
    struct step step;
    enum status status = STATUS_OK;
    while (!status && *budget > 0 &&
           !(status = round_next_serial(&a->view, &steps_table, round, serial, &serial, a->err))) {
        --*budget;
        status = need_step(a, round, serial, &step);
        if (!status && step.row.open > 0)
            status = cancel_unless_spared(a, &step, cancel, budget);
    }
    const bool is_done = status == STATUS_NOT_FOUND;
    if ((status && !is_done) || (status = need_round(a, round, &row)))
        return status;
    row.cancel_cursor = is_done ? INT64_MAX : (int64_t)serial;
    return save_round(a, round, &row);
}

static bool is_cancelling(const struct round_row *row)
{
    return row->is_cancelled && row->cancel_cursor != INT64_MAX;
}

enum status round_go_on(struct apply *a, const struct id *round, uint32_t *budget, bool *ret_is_done)
{
    struct round_row row;
    enum status status;
    while (!(status = need_round(a, round, &row))) {
        *ret_is_done = !is_cancelling(&row) && row.work == ROUND_WORK_NONE;
        if (*ret_is_done || *budget == 0)
            break;
        status = is_cancelling(&row) ? cancel_go_on(a, round, row.is_cancelled, (uint64_t)row.cancel_cursor, budget)
                                     : resume_go_on(a, round, budget);
        if (status)
            break;
    }
    return status;
}

enum status round_begin_work(struct apply *a, const struct id *round, uint32_t *budget)
{
    const struct event_row event = {
        .kind = EVENT_DEPENDENTS, .at_ms = a->wall_ms, .count = ROUND_GOES_ON, .round = *round};
    bool is_done = false;
    enum status status = round_count(a, round, 1);
    if (!status)
        status = round_go_on(a, round, budget, &is_done);
    return status ? status : is_done ? round_count(a, round, -1) : add_event(a, &event);
}

/* The run may succeed before its node receives the cancellation. A cleanup below it needs the rows of the round, which
 * the end of the run makes. */
static enum status cancel_single(struct apply *a, const struct id *execution)
{
    struct open_run run;
    bool has_cleanup = false;
    enum status status = need_open(a, execution, &run);
    if (!status && has_rule(a, RULE_CLEANUPS) && (run.extras.round_flags & RUN_CANCELS_ROUND) == 0)
        status = state_has_cleanup_below(&a->view, NULL, run.serial, &has_cleanup, a->err);
    if (status)
        return status;
    if (has_cleanup)
        run.extras.round_flags |= RUN_CANCELS_ROUND;
    else
        run.extras.no_dependents = 1;
    status = save_open(a, &run);
    return status ? status : cancel_open_run(a, &run, REASON_USER);
}

enum status round_cancel(struct apply *a, const struct id *round, enum round_cancel cancel, uint32_t *budget)
{
    struct round_row row;
    TRY(need_round(a, round, &row));
    if (row.is_cancelled >= (int64_t)cancel)
        return STATUS_OK;

    row.is_cancelled = cancel;
    row.cancel_cursor = 0;
    row.restarts++;
    TRY(save_round(a, round, &row));
    if (row.has_summaries)
        TRY(items_cancel(a, round, cancel, budget));
    return round_begin_work(a, round, budget);
}

enum status apply_round_cancel(struct apply *a)
{
    struct round round;
    a->result->id = take_id(&a->body);
    if (!reader_done(&a->body))
        return apply_malformed(a);
    enum status status = state_find_round(&a->view, &a->result->id, &round, a->err);
    if (status)
        return status == STATUS_NOT_FOUND ? apply_refuse(a, status) : status;
    if (round.row.active == 0)
        return apply_refuse(a, STATUS_CONFLICT);
    if (round.is_single)
        return cancel_single(a, &round.id);
    if (round.row.is_cancelled >= (has_rule(a, RULE_CLEANUPS) ? CANCEL_CLEANUPS : CANCEL_STEPS))
        return STATUS_OK;

    uint32_t budget = FOLLOW_LINKS_MAX;
    return round_cancel(a, &round.id, (enum round_cancel)(round.row.is_cancelled + 1), &budget);
}
