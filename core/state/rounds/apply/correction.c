#include "state/rounds/apply/rounds_internal.h"

#include <stdio.h>

#include "state/rounds/correction.h"

static enum status find_round_values(struct apply *a, const struct id *round, const struct round_row *row, int64_t *ret)
{
    struct correction earlier;
    struct values_row params;
    const enum status status = row->is_corrected
                                   ? apply_need(a, KEY(&corrections_table, round), &earlier)
                                   : apply_get_or_zeros(a, KEY(&round_params_table, round, row->first), &params);
    if (!status)
        *ret = row->is_corrected ? earlier.round_values : (int64_t)values_key(params.list);
    return status;
}

enum status correction_begin(struct apply *a, const struct id *round)
{
    const struct bytes field = a->own.values[COMMAND_FIELD_CORRECTION - COMMAND_FIELD_OWN];
    struct correction correction;
    struct round_row row;
    if (field.data == NULL)
        return STATUS_OK;
    if (!has_rule(a, RULE_RETRY) || row_decode(&corrections_table, field, &correction, a->err) != STATUS_OK)
        return apply_malformed(a);
    (void)snprintf(correction.by, sizeof correction.by, "%s", a->origin.principal);
    enum status status = need_round(a, round, &row);
    if (status || (status = find_round_values(a, round, &row, &correction.round_values)) ||
        (status = apply_put(a, KEY(&corrections_table, round), &correction)))
        return status;
    row.is_corrected = 1;
    status = save_round(a, round, &row);
    return status ? status : round_add_givers(a, round, GIVEN_PARAM, correction.after, correction.by);
}

static bool lacks_own_work(const struct step_row *step)
{
    const int status = step_status(step);
    return status != RUN_SUCCESS && status != STEP_NOT_PLANNED && !id_is_zero(&step->execution) &&
           step->end.reason != REASON_PARENT;
}

/* The first step has the values of a step that had no run. *ret_key: values_key of those that the step gets. */
static enum status keep_params(struct apply *a, const struct step *step, const struct round_row *row,
                               struct buffer *ret, uint64_t *ret_key)
{
    struct bytes params;
    enum status status =
        state_get_work_params(&a->view, &(struct round){.id = step->round, .row = *row}, step->serial, &params, a->err);
    *ret_key = status ? 0 : values_key(params);
    if (!status && !(status = state_get_passed_params(&a->view, &step->round, step->serial, ret, a->err)) &&
        ret->size == 0)
        status = state_get_passed_params(&a->view, &step->round, (uint64_t)row->first, ret, a->err);
    return status;
}

enum status correction_give_values(struct apply *a, struct step *step)
{
    struct buffer *old = &a->state->params, *new = &a->state->scratch;
    struct step_row *row = &step->row;
    struct correction correction;
    struct round_row round;
    uint64_t old_key = 0;
    enum status status = need_round(a, &step->round, &round);
    if (status || !round.is_corrected)
        return status;
    if ((status = keep_params(a, step, &round, old, &old_key)) ||
        (status = apply_need(a, KEY(&corrections_table, &step->round), &correction)))
        return status;
    if (row->correction != CORRECTION_OPEN)
        row->first_values = (int64_t)old_key;
    const bool stays_open = row->correction == CORRECTION_OPEN && step_status(row) != RUN_SUCCESS;
    row->correction = stays_open || lacks_own_work(row) ? CORRECTION_OPEN : CORRECTION_TAKEN;
    buffer_clear(new);
    values_merge(correction.after, buffer_bytes(old), new);
    if (new->failed)
        return apply_buffer_failed(a, new, "the parameters of a step");
    return step_put_params(a, &step->round, step->serial, buffer_bytes(new));
}

static bool has_old_values(struct bytes params, struct bytes after)
{
    struct value had;
    for (struct value at = {.name = NULL}; values_next(after, &at);)
        if (!values_find(params, at.name, &had) || strcmp(had.text, at.text) == 0)
            return false;
    return after.size > 0;
}

enum status correction_pass_on(struct apply *a, const struct id *round, const struct id *from, struct bytes params)
{
    struct correction correction;
    struct round_row row;
    enum status status = apply_get_or_zeros(a, KEY(&corrections_table, from), &correction);
    if (status || correction.approval_role == 0 || has_old_values(params, correction.after))
        return status;
    correction.before = correction.after = NO_BYTES;
    if ((status = apply_put(a, KEY(&corrections_table, round), &correction)) || (status = need_round(a, round, &row)))
        return status;
    row.is_kept = 1; /* for a replay of this replay */
    return save_round(a, round, &row);
}

enum status run_work_values(struct apply *a, const struct open_run *run, uint64_t *ret)
{
    struct step step = {.row.correction = CORRECTION_NONE};
    const bool is_repeated = (run->extras.round_flags & ROUND_IS_REPAIR) != 0;
    const enum status status = is_repeated ? load_step(a, run_round(run), run->serial, &step) : STATUS_OK;
    *ret = step_work_values(&step.row, run->extras.params);
    return or_absent(status);
}
