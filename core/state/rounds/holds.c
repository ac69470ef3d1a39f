#include "state/rounds/holds.h"

#include "state/jobs/selection.h"
#include "state/rounds/conditions.h"
#include "state/rounds/inheritance.h"
#include "state/rounds/shared.h"
#include "state/rows/members.h"
#include "state/tables.h"

bool job_covers_rounds(const struct job_spec *spec, struct bytes document)
{
    const struct job_rules *rules = &spec->rules;
    const bool starts_elsewhere = rules->ping_grace_ms > 0 || rules->is_autonomous;
    const bool has_other_rule = rules->one_round_at_a_time || rules->approval_role != 0;
    if (spec->concurrency == CONCURRENCY_ALLOW || rules->depends_count > 0)
        return false;
    if (starts_elsewhere || has_other_rule)
        return false;
    if (rules->on_all_hosts && spec->missed_policy == MISSED_POLICY_EXECUTE_ALL)
        return false; /* Its rounds stay open for an offline host, and the other hosts must go on. */

    return texts_equal(document_member_text(document, "concurrency_covers"), (struct bytes){"round", strlen("round")});
}

/* --- the steps of other teams --- */

enum status state_is_own_step(struct state_view *view, uint64_t first, uint64_t step, bool *ret, struct error *err)
{
    struct scope team;
    TRY(state_get_inheritance(view, step, &team, err));
    return state_is_inherited(view, &team, first, ret, err);
}

struct pipeline {
    bool has_own_step, has_other_step;
    bool may_stay_open; /* an own step waits for approval, or has `only_new` */
};

static enum status add_step(struct state_view *view, uint64_t first, uint64_t step, struct pipeline *pipeline,
                            struct error *err)
{
    bool is_own = false;
    TRY(state_is_own_step(view, first, step, &is_own, err));
    if (!is_own) {
        pipeline->has_other_step = true;
        return STATUS_OK;
    }

    struct job_spec spec;
    TRY(state_get_spec(view, step, &spec, err));
    pipeline->has_own_step = true;
    pipeline->may_stay_open |= spec.rules.approval_role != 0 || spec.rules.only_new != 0;
    return STATUS_OK;
}

static enum status read_pipeline(struct state_view *view, uint64_t first, struct pipeline *ret, struct error *err)
{
    struct link_walk below;
    enum status status = STATUS_OK;
    *ret = (struct pipeline){.has_own_step = false};
    link_walk_init(&below, view, &children_table, first, err);
    while (!status && !ret->may_stay_open && link_walk_next(&below))
        if (below.is_new)
            status = or_absent(add_step(view, first, below.to, ret, err));
    return link_walk_end(&below, status);
}

enum status state_choose_hold(struct state_view *view, uint64_t serial, enum round_hold *ret, struct error *err)
{
    struct job_spec spec;
    *ret = HOLD_NONE;
    const enum status status = state_get_spec(view, serial, &spec, err);
    if (status || spec.rules.depends_count > 0)
        return or_absent(status);

    struct job_row job;
    TRY(state_get_job(view, &spec.id, &job, err));
    if (!job_covers_rounds(&spec, job.document))
        return STATUS_OK;

    struct pipeline pipeline;
    TRY(read_pipeline(view, serial, &pipeline, err));
    if (pipeline.has_own_step && !pipeline.may_stay_open)
        *ret = pipeline.has_other_step ? HOLD_FOR_OWN_STEPS : HOLD_TO_END;
    return STATUS_OK;
}

enum status state_has_own_open_step(struct state_view *view, const struct id *round, uint64_t first, bool *ret,
                                    struct error *err)
{
    struct rows rows = rows_of(view, KEY(&steps_table, round), err);
    struct step_row step;
    enum status status = STATUS_OK;
    *ret = false;
    while (!status && !*ret && rows_next(&rows, &step)) {
        const bool is_arriving = step_has_result(&step) && step.followed != INT64_MAX;
        if (step.open > 0 || is_arriving)
            status = state_is_own_step(view, first, key_number(&rows.key, 1), ret, err);
    }
    return rows_end(&rows, status);
}

/* --- runs --- */

enum status state_find_hold(struct state_view *view, const struct open_run *run, struct round_hold_row *ret,
                            struct error *err)
{
    return row_get(view, KEY(&round_holds_table, run->serial, run_values_key(run)), ret, err);
}
