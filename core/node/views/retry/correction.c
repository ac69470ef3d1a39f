/* Plans the correction of values in a round (state/rounds/correction.h). */
#include <stdio.h>

#include "lib/base/cleanup.h"
#include "node/job/given.h"
#include "model/lineage.h"
#include "model/read_member.h"
#include "node/views/private_params.h"
#include "node/views/retry/plan_internal.h"
#include "state/jobs/selection.h"
#include "state/rounds/joined.h"

enum { KEPT_STEPS_NAMED_MAX = 10 };

/* Adds the values whose names `list` lacks. */
static void add_missing(struct buffer *list, struct bytes more)
{
    struct buffer merged;
    buffer_init(&merged, list->limit);
    values_merge(buffer_bytes(list), more, &merged);
    merged.failed = list->failed ? list->failed : merged.failed;
    buffer_deinit(list);
    *list = merged;
}

/* --- the new values --- */

static const cJSON *find_unknown(const cJSON *params, struct bytes values)
{
    const cJSON *item;
    struct value value;
    cJSON_ArrayForEach(item, params)
        if (!values_find(values, item->string, &value))
            return item;
    return NULL;
}

static bool declares_one(const struct job_spec *spec, const cJSON *params)
{
    const cJSON *item;
    cJSON_ArrayForEach(item, params)
        if (value_names_have(spec->rules.param_names, item->string))
            return true;
    return false;
}

static enum status read_for_step(struct retry_planner *p, uint64_t serial, struct buffer *values)
{
    const cJSON *params = p->request->params;
    struct job_spec spec;
    struct buffer taken;
    enum status status = state_get_spec(p->view, serial, &spec, p->err);
    if (status || (!declares_one(&spec, params) && find_unknown(params, buffer_bytes(values)) == NULL))
        return or_absent(status);
    buffer_init(&taken, RUN_PARAMS_BYTES_MAX);
    status = given_read_taken(p->view, serial, p->request->reader->scope, params, &taken, p->err);
    if (!status)
        add_missing(values, buffer_bytes(&taken));
    buffer_deinit(&taken);
    return status;
}

/* Each step that gets a value must accept it. */
static enum status read_given(struct retry_planner *p, const struct resume_plan *plan, struct buffer *ret)
{
    static const enum resume_action actions[] = {RESUME_RUN, RESUME_FOLLOW};
    char field[ERROR_FIELD_SIZE] = "/params";
    enum status status = STATUS_OK;
    for (size_t i = 0; i < sizeof actions / sizeof *actions; i++)
        for (const struct resume_step *step = plan->steps; step < plan->steps + plan->count && !status; step++)
            if (step->action == actions[i])
                status = read_for_step(p, step->serial, ret);
    const cJSON *unknown = status || ret->failed ? NULL : find_unknown(p->request->params, buffer_bytes(ret));
    if (unknown == NULL)
        return status;
    pointer_append(field, sizeof field, unknown->string);
    return error_set_field(p->err, STATUS_INVALID, field, "%s",
                           cJSON_IsNull(unknown) ? "needs a value" : "no job of this work has such a parameter");
}

/* --- the old values --- */

/* *ret_changes: a step that runs has another value. */
static enum status read_old(struct round_reader *r, const struct resume_plan *plan, struct planned_correction *c,
                            bool *ret_changes)
{
    const struct bytes given = buffer_bytes(&c->after);
    enum status status = STATUS_OK;
    for (const struct resume_step *step = plan->steps; step < plan->steps + plan->count && !status; step++) {
        struct bytes params;
        struct value old, known;
        if (step->action != RESUME_RUN ||
            (status = state_get_step_params(r->view, &r->round, step->serial, &params, r->err)))
            continue;
        *ret_changes |= !values_include(params, given);
        for (struct value at = {.name = NULL}; values_next(given, &at);)
            if (values_find(params, at.name, &old) && !values_find(buffer_bytes(&c->before), at.name, &known))
                values_add(&c->before, old.name, old.kind, old.text);
    }
    return status;
}

static enum status read_earlier(struct round_reader *r, struct buffer *ret_before, struct buffer *ret_after)
{
    struct correction earlier;
    const enum status status = row_get_or_zeros(r->view, KEY(&corrections_table, &r->round.id), &earlier, r->err);
    if (!status) {
        buffer_append(ret_before, earlier.before.data, earlier.before.size);
        buffer_append(ret_after, earlier.after.data, earlier.after.size);
    }
    return status;
}

/* A second correction keeps the first values, and the corrections of other names. */
static enum status read_values(struct retry_planner *p, struct round_reader *r, const struct resume_plan *plan,
                               struct planned_correction *c)
{
    struct buffer earlier;
    bool changes = false;
    buffer_init(&earlier, RUN_PARAMS_BYTES_MAX);
    enum status status = read_given(p, plan, &c->after);
    if (!status && !(status = read_earlier(r, &c->before, &earlier)))
        status = read_old(r, plan, c, &changes);
    add_missing(&c->after, buffer_bytes(&earlier));
    buffer_deinit(&earlier);
    if (status)
        return status;
    if (c->before.failed == STATUS_NO_MEMORY || c->after.failed == STATUS_NO_MEMORY)
        return error_no_memory(p->err);
    if (c->before.failed || c->after.failed)
        return error_set_field(p->err, STATUS_INVALID, "/params", "the corrections of a round have at most %d KiB",
                               RUN_PARAMS_BYTES_MAX / 1024);
    if (!changes)
        return error_set(p->err, STATUS_CONFLICT,
                         "no step that would run has another value, so there is nothing to correct; retry without "
                         "parameters");
    return STATUS_OK;
}

/* --- work that has the new values already --- */

static enum status check_new_work(struct retry_planner *p, struct round_reader *r, uint64_t serial, struct bytes after)
{
    struct step_row step;
    struct buffer params;
    struct bytes old;
    enum status status = state_next_step(r->view, &r->round, serial - 1, &serial, &step, r->err);
    if (status || (status = state_get_step_params(r->view, &r->round, serial, &old, r->err)))
        return status;
    buffer_init(&params, ENTRY_SIZE_MAX);
    values_merge(after, old, &params);
    if (params.failed)
        status = error_no_memory(p->err);
    else if (!is_same_work(buffer_bytes(&params), old))
        status = check_corrected_work(p, &r->round, serial, step.scheduled_ms, buffer_bytes(&params));
    buffer_deinit(&params);
    return status;
}

/* --- joins across rounds --- */

/* Whether a parent outside the round has ended with a value of the join that the correction changes. */
static enum status find_if_mixed(struct round_reader *r, uint64_t join, struct bytes after, bool *ret)
{
    auto_buffer struct buffer before = {.limit = ENTRY_SIZE_MAX};
    TRY(state_get_passed_params(r->view, &r->round.id, join, &before, r->err));

    struct rows rows = rows_of(r->view, KEY(&joined_ends_table, join), r->err);
    struct joined_end end;
    enum status status = STATUS_OK;
    while (!status && rows_next(&rows, &end)) {
        struct step_row step;
        if (values_agree(end.params, buffer_bytes(&before)) && !values_agree(end.params, after))
            status = state_get_step(r->view, &r->round.id, end.parent, &step, r->err);
    }
    *ret = status == STATUS_NOT_FOUND;
    return rows_end(&rows, or_absent(status));
}

/* A join keeps the inputs that it has collected. It looks for others only if a parent in another round has blocked it.
 */
static enum status check_join(struct round_reader *r, uint64_t serial, struct bytes after)
{
    struct step_row step;
    TRY(row_get_or_zeros(r->view, KEY(&steps_table, &r->round.id, serial), &step, r->err));
    if ((step.flags & (STEP_IS_COLLECTED | STEP_IS_OBSTRUCTED)) != STEP_IS_COLLECTED)
        return STATUS_OK;

    bool is_mixed = false;
    TRY(find_if_mixed(r, serial, after, &is_mixed));
    if (!is_mixed)
        return STATUS_OK;

    struct job_spec spec;
    TRY(state_get_spec(r->view, serial, &spec, r->err));
    return error_set(r->err, STATUS_CONFLICT,
                     "%s would combine the new values with another parent's result for the old ones; trigger its "
                     "parents with the new values, and dismiss the problem",
                     spec.name);
}

/* --- approval --- */

/* A job above keeps its result, so the repeated steps ask in its place. */
static enum status find_approval(struct retry_planner *p, const struct resume_plan *plan, struct correction *ret)
{
    struct lineage above;
    struct job_spec spec;
    lineage_init(&above, p->view, &parents_table);
    for (const struct resume_step *step = plan->steps; step < plan->steps + plan->count; step++)
        if (step->action == RESUME_RUN)
            lineage_add_links(&above, step->serial);
    for (const struct relative *at = NULL; (at = lineage_next(&above, at)) != NULL;) {
        if (!lineage_read(&above, at->serial, &spec) || spec.rules.approval_role == 0)
            continue;
        if (ret->approval_role == 0)
            ret->approval_timeout_ms = spec.rules.approval_timeout_ms;
        if (ret->approval_role < spec.rules.approval_role)
            ret->approval_role = spec.rules.approval_role;
        ret->approval_others_only |= spec.rules.approval_others_only;
    }
    const enum status status = above.status ? lineage_error(&above, p->err) : STATUS_OK;
    lineage_deinit(&above);
    return status;
}

/* --- words --- */

static bool has_other_value(struct bytes params, struct bytes after)
{
    struct value had;
    for (struct value at = {.name = NULL}; values_next(after, &at);)
        if (values_find(params, at.name, &had) && strcmp(had.text, at.text) != 0)
            return true;
    return false;
}

static enum status warn_of_kept(struct retry_planner *p, struct round_reader *r, const struct resume_plan *plan,
                                struct bytes after)
{
    struct warnings *warnings = &p->plan->words.warnings;
    enum status status = STATUS_OK;
    uint32_t named = 0;
    for (const struct resume_step *step = plan->steps; step < plan->steps + plan->count && !status; step++) {
        const bool is_partial = step->action == RESUME_RUN && step->repeat != REPEAT_EVERYWHERE;
        struct job_label label;
        struct bytes params;
        if ((step->action != RESUME_KEEP && !is_partial) || named == KEPT_STEPS_NAMED_MAX ||
            (status = state_get_step_params(r->view, &r->round, step->serial, &params, r->err)) ||
            !has_other_value(params, after))
            continue;
        named++;
        state_get_label(r->view, step->serial, &label);
        job_label_deinit(&label);
        warnings_add_about(
            warnings, "old_values_kept", "", SUBJECT("job", label.name),
            "%s is not repeated%s, and keeps its result for the old values; afterwards, round retry --from %s "
            "repeats it with the new ones",
            label.name, is_partial ? " where it has succeeded" : "", label.name);
    }
    return status;
}

enum status plan_correction(struct retry_planner *p, struct round_reader *r, const struct resume_plan *plan,
                            struct planned_correction *ret)
{
    char values[ERROR_TEXT_SIZE];
    *ret = (struct planned_correction){.row.approval_role = 0};
    buffer_init(&ret->before, RUN_PARAMS_BYTES_MAX);
    buffer_init(&ret->after, RUN_PARAMS_BYTES_MAX);
    enum status status = read_values(p, r, plan, ret);
    for (const struct resume_step *step = plan->steps; step < plan->steps + plan->count && !status; step++)
        if (step->action == RESUME_RUN)
            status = check_new_work(p, r, step->serial, buffer_bytes(&ret->after));
        else if (step->action == RESUME_FOLLOW)
            status = check_join(r, step->serial, buffer_bytes(&ret->after));
    if (status || (status = find_approval(p, plan, &ret->row)))
        return status;
    ret->row.before = buffer_bytes(&ret->before);
    ret->row.after = buffer_bytes(&ret->after);
    (void)snprintf(ret->row.comment, sizeof ret->row.comment, "%s", p->request->comment);
    if (p->plan->count == 0)
        buffer_append(&p->plan->corrected, ret->before.data, ret->before.size);
    correction_describe(&ret->row, values);
    for (const struct resume_step *step = plan->steps; step < plan->steps + plan->count; step++)
        if (step->action == RESUME_RUN)
            private_params_cut_text((struct param_reader){p->view, r->scope, step->serial}, values);
    warnings_add(&p->plan->words.lines, "step", "", "corrects %s; a success closes the problem", values);
    return warn_of_kept(p, r, plan, ret->row.after);
}

void planned_correction_deinit(struct planned_correction *correction)
{
    buffer_deinit(&correction->before);
    buffer_deinit(&correction->after);
}
