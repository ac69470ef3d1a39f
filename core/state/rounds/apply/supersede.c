/* Under `forbid`, a newer waiting step supersedes an older one with equal values and outputs. The older round stays
 * open, and continues with the result of the newer step. That result counts once for the job. */
#include "lib/base/codec.h"
#include "state/rounds/apply/rounds_internal.h"
#include "state/rounds/values.h"
#include "state/sets/items.h"

enum { GROUP_STEPS_MAX = JOB_WAITING_MAX }; /* a step that has superseded so many keeps its own run */

/* --- equal work --- */

/* A backfill, a catch-up, a repair, a call and an item ask for a run of their own. */
static bool needs_own_run(const struct open_run *run, const struct round_row *round)
{
    const int64_t flags = run->extras.round_flags;
    return (flags & (ROUND_IS_OLD | ROUND_IS_REPAIR)) != 0 || round_is_item(round) ||
           (flags & (ROUND_WAITS | ROUND_IS_MANUAL)) == ROUND_WAITS ||
           (round->trigger != TRIGGER_SCHEDULE && round->trigger != TRIGGER_MANUAL);
}

/* *hash 0: the job has too many ancestors to know. */
static enum status hash_outputs_above(struct apply *a, const struct id *round, uint64_t serial, uint64_t *hash)
{
    struct ancestors above;
    enum status status = find_ancestors(a, serial, &above);
    for (uint32_t i = 0; i < above.count && !status; i++) {
        struct values_row outputs;
        status = apply_get_or_zeros(a, KEY(&round_outputs_table, round, above.serials[i]), &outputs);
        if (!status && outputs.list.size > 0)
            *hash = hash64(*hash + above.serials[i], outputs.list.data, outputs.list.size) | 1;
    }
    if (above.count == ANCESTORS_READ_MAX)
        *hash = 0;
    return status;
}

enum status step_find_key(struct apply *a, const struct job_spec *spec, struct open_run *run)
{
    struct round_row round;
    uint64_t key = values_key(run->extras.params) | 1;
    bool has_outputs = false;
    enum status status = need_round(a, run_round(run), &round);
    if (status || spec->rules.every_run_counts || needs_own_run(run, &round))
        return status;
    status = rows_exist(&a->view, KEY(&round_outputs_table, run_round(run)), &has_outputs, a->err);
    if (!status && has_outputs)
        status = hash_outputs_above(a, run_round(run), spec->serial, &key);
    run->extras.step_key = (int64_t)key;
    return status;
}

/* --- groups --- */

static bool awaits_group(const struct step_row *step)
{
    return !id_is_zero(&step->group) && !id_is_zero(&step->superseded_by);
}

static enum status join_group(struct apply *a, struct step *older, struct step *newer)
{
    if (id_is_zero(&older->row.group))
        older->row.group = older->round;
    newer->row.group = older->row.group;
    newer->row.superseded = older->row.superseded + 1;
    newer->row.superseded_by = (struct id){{0}}; /* of a group that has had its result */
    older->row.superseded = 0;
    older->row.superseded_by = newer->round;
    older->row.open++;
    enum status status =
        apply_put_key(a, KEY(&superseded_steps_table, older->serial, &older->row.group, &older->round));
    if (status || (status = save_step(a, older)) || (status = save_step(a, newer)))
        return status;
    return round_count(a, &older->round, 1);
}

/* A step waits only for a later round, so no two steps wait for each other. */
enum status step_supersede(struct apply *a, const struct open_run *older, const struct open_run *newer, bool *ret)
{
    const int order = id_compare(run_round(older), run_round(newer));
    const bool is_equal = older->extras.step_key != 0 && older->extras.step_key == newer->extras.step_key;
    struct step from, to;
    *ret = is_equal && order == 0; /* two parents of a job with `any` */
    if (!is_equal || order >= 0 || older->scheduled_ms > newer->scheduled_ms)
        return STATUS_OK;
    enum status status = need_step(a, run_round(older), older->serial, &from);
    if (status || (status = need_step(a, run_round(newer), newer->serial, &to)))
        return status;
    if (awaits_group(&from.row)) { /* since its run on another node or host was superseded */
        *ret = id_compare(&from.row.group, &to.row.group) == 0;
        return STATUS_OK;
    }
    *ret = id_is_zero(&to.row.group) && from.row.superseded < GROUP_STEPS_MAX;
    return *ret ? join_group(a, &from, &to) : STATUS_OK;
}

/* The caller counts it in the round. */
static enum status end_wait(struct apply *a, struct step *step)
{
    const enum status status =
        apply_delete(a, KEY(&superseded_steps_table, step->serial, &step->row.group, &step->round));
    step->row.group = (struct id){{0}};
    step->row.open--;
    return status;
}

enum status step_leave_group(struct apply *a, struct step *step)
{
    if (!awaits_group(&step->row))
        return STATUS_OK;
    step->row.superseded_by = (struct id){{0}};
    const enum status status = end_wait(a, step);
    return status ? status : round_count(a, &step->round, -1);
}

/* --- the result --- */

static void take_result(struct step_row *step, const struct step_row *newest)
{
    step->end = newest->end;
    step->flags = (step->flags & ~(int64_t)STEP_IS_PARTIAL) | (newest->flags & STEP_IS_PARTIAL) | STEP_HAS_NEWER_RESULT;
    step->execution = newest->execution;
    step->attempts = newest->attempts;
    step->completed_ms = newest->completed_ms;
    if (step->started_ms == 0)
        step->started_ms = newest->started_ms;
    memcpy(step->error, newest->error, sizeof step->error);
    memcpy(step->nodes, newest->nodes, sizeof step->nodes);
}

static enum status take_outputs(struct apply *a, const struct id *round, const struct step *newest)
{
    struct values_row outputs;
    const enum status status = apply_get(a, KEY(&round_outputs_table, &newest->round, newest->serial), &outputs);
    if (status)
        return or_absent(status);
    return round_put_values(a, &round_outputs_table, round, newest->serial, &outputs);
}

/* True if the step has failed or was cancelled on a node before it was superseded on another one, and the newer step
 * has not run at all. A later success on a third node would outweigh that skip, and start the next steps. */
static bool keeps_own_result(const struct apply *a, const struct step_row *step, const struct step_row *newest)
{
    const bool has_gone_wrong =
        run_status_is_failure((enum run_status)step->end.status) || step->end.status == RUN_CANCELLED;
    return has_rule(a, RULE_SKIP_COVERS_NO_FAILURE) && has_gone_wrong && newest->end.status == RUN_SKIPPED;
}

static enum status settle_older(struct apply *a, const struct id *round, const struct step *newest,
                                struct job_marks *marks)
{
    struct step step;
    TRY(need_step(a, round, newest->serial, &step));
    TRY(end_wait(a, &step));

    if (keeps_own_result(a, &step.row, &newest->row)) {
        step.row.superseded_by = (struct id){{0}};
    } else {
        TRY(take_outputs(a, round, newest));
        take_result(&step.row, &newest->row);
        step.row.superseded_by = newest->round;
    }

    TRY(step_settle(a, &step, marks));
    return round_count(a, round, -1);
}

enum status step_share_result(struct apply *a, struct step *newest, struct job_marks *marks)
{
    const struct row_key group = *KEY(&superseded_steps_table, newest->serial, &newest->row.group);
    struct row_key oldest;
    enum status status = STATUS_OK;
    newest->row.group = (struct id){{0}};
    newest->row.superseded = 0;
    while (!status && !(status = apply_first_key(a, &group, &oldest))) {
        const struct id round = key_id(&oldest, 2);
        status = settle_older(a, &round, newest, marks);
    }
    return or_absent(status);
}
