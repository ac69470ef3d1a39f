#include "state/jobs/apply/jobs_internal.h"
#include "state/rounds/apply/rounds_internal.h"
#include "state/rounds/conditions.h"

/* --- the steps above --- */

struct above {
    bool has_started;
    uint64_t open; /* the newest job whose step has not ended, because that one usually ends last; 0: none */
};

/* Of a parent in another round only the end is known. */
static bool may_have_started(const struct step_end *end)
{
    const enum reason cause = (enum reason)end->cause;
    if (end->status != RUN_SKIPPED)
        return true;
    return end->reason == REASON_PARENT && !end->is_planned && cause != REASON_PAUSED && cause != REASON_DISABLED &&
           !reason_loses_time(cause);
}

static enum status look_at_link(struct apply *a, const struct id *round, const struct link_walk *walk,
                                struct above *above)
{
    struct step step;
    enum status status = load_step(a, round, walk->to, &step);
    if (!status) {
        above->has_started |= step_has_started(&step.row);
        if ((!step_has_result(&step.row) || step.row.followed != INT64_MAX) && step.serial > above->open)
            above->open = step.serial;
    } else if (status == STATUS_NOT_FOUND && !(status = load_step(a, round, walk->from, &step))) {
        above->has_started |= (step.row.flags & STEP_IS_COLLECTED) != 0 && may_have_started(&walk->collected);
    }
    return or_absent(status);
}

static enum status look_above(struct apply *a, const struct step *step, bool is_cleanup, struct above *ret)
{
    struct link_walk walk;
    enum status status = STATUS_OK;
    *ret = (struct above){.open = 0};
    link_walk_init(&walk, &a->view, &parents_table, step->serial, a->err);
    while (!status && (is_cleanup || !ret->has_started) && link_walk_next(&walk))
        status = look_at_link(a, &step->round, &walk, ret);
    return link_walk_end(&walk, status);
}

/* --- the start --- */

/* The caller saves the step. */
static enum status await_step(struct apply *a, struct step *step, uint64_t serial)
{
    struct step awaited;
    enum status status = need_step(a, &step->round, serial, &awaited);
    awaited.row.is_awaited = 1;
    step->row.flags |= STEP_AWAITS_ABOVE;
    if (!status)
        status = save_step(a, &awaited);
    return status ? status : step_set_waiting(a, step, true);
}

/* A repair can reach a cleanup on two paths. *ret: another start of the step is still to be answered. */
static enum status has_other_start(struct apply *a, const struct step *step, bool *ret)
{
    bool is_running = false;
    const enum status status =
        step->row.open > 1 ? apply_exists(a, KEY(&open_table, &step->row.newest_run), &is_running) : STATUS_OK;
    *ret = step->row.open > 1 && !is_running;
    return status;
}

static enum status drop_start(struct apply *a, struct step *step)
{
    step->row.open--;
    const enum status status = step_settle_stored(a, step);
    return status ? status : round_count(a, &step->round, -1);
}

enum status cleanup_admit(struct apply *a, const struct job_spec *spec, const struct event_row *start, bool *ret_runs)
{
    const bool is_cleanup = spec->rules.is_cleanup != 0;
    struct round_row round;
    struct above above;
    struct step step;
    bool is_second = false;
    enum status status = need_round(a, &start->round, &round);
    *ret_runs = false;
    if (status || (status = need_step(a, &start->round, spec->serial, &step)) ||
        (is_cleanup && (status = has_other_start(a, &step, &is_second))) ||
        (status = look_above(a, &step, is_cleanup, &above)))
        return status;
    if (is_second)
        return drop_start(a, &step);
    if (is_cleanup && above.open != 0 && round.active > 1) { /* with only this start left, nothing would end a wait */
        status = await_step(a, &step, above.open);
        return status ? status : drop_start(a, &step);
    }
    if (is_cleanup && (status = step_set_waiting(a, &step, false)))
        return status;
    step.row.flags &= ~(int64_t)STEP_AWAITS_ABOVE;
    *ret_runs = above.has_started || (step.row.flags & STEP_IS_FORCED) != 0;
    if (*ret_runs)
        return save_step(a, &step);
    if (step.row.end.status == RUN_PENDING)
        step.row.end = (struct step_end){.status = RUN_SKIPPED, .reason = REASON_PARENT, .is_planned = 1};
    return drop_start(a, &step);
}

/* --- a later start --- */

struct parents {
    bool are_met; /* all that have another condition than `always` have ended as asked */
    struct parent_runs runs;
};

static enum status look_at_parent(struct apply *a, const struct step *step, uint64_t serial, struct parents *parents)
{
    struct link_row link;
    struct step parent;
    enum status status = load_step(a, &step->round, serial, &parent);
    const bool has_step = status == STATUS_OK;
    if (or_absent(status) || (status = need_parent_link(a, step->serial, serial, &link)))
        return status;
    parent_runs_add(&parents->runs, &parent.row.execution);
    if (link.on == LINK_ON_ALWAYS)
        return STATUS_OK;
    parents->are_met &=
        has_step ? step_has_result(&parent.row) && step_verdict((enum link_on)link.on, &parent.row.end) == VERDICT_RUNS
                 : (step->row.flags & (STEP_IS_COLLECTED | STEP_IS_OBSTRUCTED)) == STEP_IS_COLLECTED;
    return STATUS_OK;
}

static enum status look_at_parents(struct apply *a, const struct step *step, struct parents *ret)
{
    enum status status = STATUS_OK;
    ret->are_met = true;
    ret->runs.count = 0;
    for (uint64_t parent = 0; !status && !(status = next_link(a, &parents_table, step->serial, parent, &parent));)
        status = look_at_parent(a, step, parent, ret);
    return or_absent(status);
}

/* *ret false: it goes on waiting, for the result of a parent that is being repaired. */
static enum status restart(struct apply *a, struct step *step, bool *ret)
{
    struct job_spec spec = {.serial = 0};
    struct parents parents;
    const bool is_forced = (step->row.flags & STEP_IS_FORCED) != 0;
    enum status status = look_at_parents(a, step, &parents);
    *ret = parents.are_met || is_forced;
    if (status || !*ret || (status = or_absent(load_spec(a, step->serial, &spec))) ||
        (status = step_set_waiting(a, step, false)))
        return status;
    step->row.flags &= ~(int64_t)STEP_AWAITS_ABOVE;
    status = is_forced ? step_force_start(a, step, &spec.id, parent_runs_bytes(&parents.runs))
                       : step_start(a, step, parent_runs_bytes(&parents.runs));
    return status ? status : save_step(a, step);
}

enum status cleanups_wake(struct apply *a, struct step *awaited)
{
    const struct id *round = &awaited->round;
    struct step step;
    bool ignored;
    awaited->row.is_awaited = 0;
    enum status status = save_step(a, awaited);
    for (uint64_t serial = 0; !status &&
                              !(status = round_next_serial(&a->view, &steps_table, round, serial, &serial, a->err)) &&
                              !(status = need_step(a, round, serial, &step));)
        if (step.row.is_waiting && (step.row.flags & STEP_AWAITS_ABOVE) != 0)
            status = restart(a, &step, &ignored);
    return or_absent(status);
}

enum status cleanup_end_wait(struct apply *a, struct step *step, bool *ret)
{
    struct job_spec spec;
    struct above above;
    enum status status = load_spec(a, step->serial, &spec);
    *ret = false;
    if (status || !spec.rules.is_cleanup)
        return or_absent(status);
    status = look_above(a, step, false, &above);
    return status || !above.has_started ? status : restart(a, step, ret);
}

/* --- repairs --- */

/* One that a parent has left out is decided again when that parent has a new result. */
static enum status reopen(struct apply *a, struct step *repaired, uint64_t serial)
{
    struct parents parents;
    struct step step;
    enum status status = load_step(a, &repaired->round, serial, &step);
    if (!status && step.row.fan_out != 0 && (uint64_t)step.row.fan_out != serial)
        return STATUS_OK; /* it runs only in items */
    if (status || step.row.is_waiting || (status = look_at_parents(a, &step, &parents)) || !parents.are_met)
        return or_absent(status);
    step.row.flags = (step.row.flags & STEP_IS_COLLECTED) | STEP_AWAITS_ABOVE |
                     (repaired->row.flags & (ROUND_INHERITED | STEP_IS_COMPLETING));
    if (step.row.origin == repaired->row.origin)
        step.row.scheduled_ms = repaired->row.scheduled_ms;
    repaired->row.is_awaited = 1;
    step_reopen(&step.row);
    status = step_set_waiting(a, &step, true);
    return status ? status : save_step(a, &step);
}

enum status cleanups_reopen(struct apply *a, struct step *repaired)
{
    struct link_walk walk;
    enum status status = STATUS_OK;
    if (!has_rule(a, RULE_CLEANUPS) || (repaired->row.flags & STEP_IS_ALONE) != 0)
        return STATUS_OK;
    link_walk_init(&walk, &a->view, &children_table, repaired->serial, a->err);
    while (!status && link_walk_next(&walk))
        if (walk.on == LINK_ON_ALWAYS)
            status = reopen(a, repaired, walk.to);
    return link_walk_end(&walk, status);
}
