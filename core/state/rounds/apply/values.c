/* How parameters and outputs get into a round, and from one step to the next. */
#include "state/jobs/apply/jobs_internal.h"
#include "state/rounds/apply/rounds_internal.h"
#include "state/rounds/inheritance.h"
#include "state/sets/apply/items_internal.h"

static bool has_params(const struct row_table *table, uint64_t serial)
{
    return (table == &round_params_table || table == &withheld_params_table) && serial != 0;
}

/* *ret_size: of the list that the row stores. */
static enum status store_values(struct apply *a, const struct row_key *key, const struct values_row *row,
                                size_t *ret_size)
{
    const struct id round = key_id(key, 0);
    struct values_row stored = *row;
    struct buffer own;
    enum status status = STATUS_OK;
    *ret_size = 0;
    if (row->list.size == 0)
        return apply_delete(a, key);
    buffer_init(&own, ENTRY_SIZE_MAX);
    if (has_params(key->table, key_number(key, 1)))
        status = round_share_params(a, &round, row->list, &own, &stored.shared);
    stored.list = stored.shared.number != 0 ? stored.shared.own : row->list;
    *ret_size = stored.list.size;
    if (!status)
        status = apply_put(a, key, &stored);
    buffer_deinit(&own);
    return status;
}

enum status round_put_values(struct apply *a, const struct row_table *table, const struct id *round, uint64_t serial,
                             const struct values_row *row)
{
    const struct row_key *key = KEY(table, round, serial);
    struct values_row old;
    struct round_row head;
    size_t size = 0;
    enum status status = row_get_or_zeros(&a->view, key, &old, a->err);
    const size_t old_size = old.shared.number != 0 ? old.shared.own.size : old.list.size;
    if (status || (texts_equal(old.list, row->list) && id_compare(&old.from, &row->from) == 0 &&
                   old.is_of_failure == row->is_of_failure))
        return status;
    if (table == &round_outputs_table && serial != 0) {
        TRY(long_values_count_outputs(a, serial, row->list, 1));
        TRY(long_values_count_outputs(a, serial, old.list, -1));
    }
    if ((status = store_values(a, key, row, &size)) || (status = need_round(a, round, &head)))
        return status;
    head.value_bytes += (int64_t)size - (int64_t)old_size;
    head.has_params |= has_params(table, serial);
    head.has_people |= table == &round_params_table && serial == 0;
    head.is_kept |= table == &shared_params_table || (table == &round_outputs_table && (int64_t)serial != head.first);
    return save_round(a, round, &head);
}

/* --- parameters --- */

static enum status put_split(struct apply *a, const struct id *round, uint64_t serial, const struct params_split *split)
{
    const enum status status = round_put_values(a, &round_params_table, round, serial,
                                                &(struct values_row){.list = buffer_bytes(&split->kept)});
    return status ? status
                  : round_put_values(a, &withheld_params_table, round, serial,
                                     &(struct values_row){.list = buffer_bytes(&split->withheld)});
}

enum status step_put_params(struct apply *a, const struct id *round, uint64_t serial, struct bytes params)
{
    struct params_split split;
    struct round_row head;
    if (!has_rule(a, RULE_INPUTS))
        return round_put_values(a, &round_params_table, round, serial, &(struct values_row){.list = params});
    enum status status = need_round(a, round, &head);
    if (status)
        return status;
    status = params_split_init(&split, &a->view, serial, (uint64_t)head.first, params, a->err);
    if (!status)
        status = put_split(a, round, serial, &split);
    params_split_deinit(&split);
    return status;
}

/* Adds the values whose names `list` lacks. If they do not fit it adds none, and a run that needs one fails by name. */
static enum status add_params(struct apply *a, struct buffer *list, struct bytes more)
{
    struct buffer *merged = &a->state->scratch;
    if (more.size == 0 || texts_equal(buffer_bytes(list), more))
        return STATUS_OK;
    buffer_clear(merged);
    values_merge(buffer_bytes(list), more, merged);
    if (merged->failed)
        return apply_buffer_failed(a, merged, "the parameters of a run");
    return merged->size > RUN_PARAMS_BYTES_MAX ? STATUS_OK : apply_keep(a, list, buffer_bytes(merged));
}

static enum status add_row(struct apply *a, struct buffer *list, const struct row_key *key)
{
    struct values_row row;
    enum status status = row_get_or_zeros(&a->view, key, &row, a->err);
    return status ? status : add_params(a, list, row.list);
}

static enum status add_withheld_of(struct apply *a, struct buffer *list, const struct id *round, uint64_t serial)
{
    return has_rule(a, RULE_INPUTS) ? add_row(a, list, KEY(&withheld_params_table, round, serial)) : STATUS_OK;
}

static enum status add_params_of(struct apply *a, struct buffer *list, const struct id *round, uint64_t serial)
{
    const enum status status = add_row(a, list, KEY(&round_params_table, round, serial));
    return status ? status : add_withheld_of(a, list, round, serial);
}

/* A job with `any` starts once for each parent, so it looks only at the parent that starts it, and at a few others. */
static enum status add_params_above(struct apply *a, const struct job_spec *spec, const struct step *step,
                                    const struct open_run *run, struct buffer *list)
{
    uint32_t left = spec->rules.depends_any ? EVENTS_LISTED_MAX : DEPENDS_ON_MAX;
    enum status status = STATUS_OK;
    if (spec->rules.depends_any && run->extras.parents.size >= ID_SIZE) {
        struct execution_row parent;
        status = state_get_execution(&a->view, run->extras.parents.data, &parent, a->err);
        if (!status && !(status = add_params(a, list, parent.params)))
            status = add_withheld_of(a, list, &step->round, parent.serial);
        status = or_absent(status);
    }
    for (uint64_t parent = 0;
         !status && left-- > 0 && !(status = next_link(a, &parents_table, step->serial, parent, &parent));)
        status = add_params_of(a, list, &step->round, parent);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* A correction or the pairing of a join has written the step's row. */
static bool has_own_params(const struct apply *a, const struct step_row *step)
{
    return step->correction != 0 || ((step->flags & STEP_IS_COLLECTED) != 0 && has_rule(a, RULE_JOIN_PAIRS_VALUES));
}

/* Otherwise the parents come before the step's own row: a run that was skipped early has not seen them all. The first
 * step is above all others, also if the steps between had no run. */
static enum status add_params_of_round(struct apply *a, const struct job_spec *spec, const struct step *step,
                                       const struct open_run *run, struct buffer *list)
{
    struct round_row round;
    enum status status = need_round(a, &step->round, &round);
    if (status || !round.has_params)
        return status;
    if (has_own_params(a, &step->row))
        status = add_params_of(a, list, &step->round, step->serial);
    if (!status)
        status = add_params_above(a, spec, step, run, list);
    if (!status)
        status = add_params_of(a, list, &step->round, (uint64_t)round.first);
    return status ? status : add_params_of(a, list, &step->round, step->serial);
}

static enum status add_parents(struct apply *a, uint64_t serial, struct ancestors *above)
{
    enum status status = STATUS_OK;
    uint64_t parent = 0;
    while (above->count < ANCESTORS_READ_MAX && !(status = next_link(a, &parents_table, serial, parent, &parent))) {
        uint32_t i = 0;
        while (i < above->count && above->serials[i] != parent)
            i++;
        if (i == above->count)
            above->serials[above->count++] = parent;
    }
    return or_absent(status);
}

enum status find_ancestors(struct apply *a, uint64_t serial, struct ancestors *ret)
{
    ret->count = 0;
    enum status status = add_parents(a, serial, ret);
    for (uint32_t i = 0; i < ret->count && !status; i++)
        status = add_parents(a, ret->serials[i], ret);
    return status;
}

/* The jobs above a repeated step keep their results, and may have got parameters since. */
static enum status add_defaults_above(struct apply *a, uint64_t serial, struct buffer *list)
{
    struct ancestors above;
    enum status status = find_ancestors(a, serial, &above);
    for (uint32_t i = 0; i < above.count && !status; i++) {
        struct job_spec spec;
        status = load_spec(a, above.serials[i], &spec);
        status = status ? or_absent(status) : add_params(a, list, spec.rules.params);
    }
    return status;
}

/* A step whose job was edited during its round may use a parameter that the round lacks. */
static enum status add_new_defaults(struct apply *a, const struct job_spec *spec, const struct step *step,
                                    struct buffer *list)
{
    if (spec->rules.depends_count == 0 || !has_rule(a, RULE_WORK_IDENTITY))
        return STATUS_OK;

    struct job_row job;
    TRY(apply_need(a, KEY(&jobs_table, &spec->id), &job));
    const int64_t begun_ms = id_time_ms(&step->round);
    const bool is_newer = job.version > 1 ? job.updated_ms >= begun_ms : job.updated_ms > begun_ms;
    return is_newer ? add_defaults_above(a, step->serial, list) : STATUS_OK;
}

/* Leaves in `list` what the job gets. Its step keeps the rest for the jobs below. */
static enum status withhold(struct apply *a, uint64_t serial, const struct open_run *run, struct buffer *list)
{
    const struct id *round = run_round(run);
    struct params_split split;
    struct values_row row;
    if ((run->extras.round_flags & STEP_HAS_ROW) != 0) {
        enum status status = step_put_params(a, round, serial, buffer_bytes(list));
        if (status || (status = apply_get_or_zeros(a, KEY(&round_params_table, round, serial), &row)))
            return status;
        return apply_keep(a, list, row.list);
    }
    enum status status = params_split_init(&split, &a->view, serial, 0, buffer_bytes(list), a->err);
    if (!status)
        status = apply_keep(a, list, buffer_bytes(&split.kept));
    params_split_deinit(&split);
    return status;
}

enum status run_fill_params(struct apply *a, const struct job_spec *spec, const struct step *step, struct open_run *run)
{
    static const struct bytes none;
    const bool is_asked_for = run->trigger == TRIGGER_MANUAL || run->trigger == TRIGGER_REPLAY;
    const bool has_row = (run->extras.round_flags & STEP_HAS_ROW) != 0;
    const struct bytes inherited = is_asked_for ? a->own.values[COMMAND_FIELD_DEFAULTS - COMMAND_FIELD_OWN] : none;
    struct buffer *list = &a->state->params;
    const bool may_inherit = has_rule(a, RULE_INPUTS) && spec->rules.depends_count > 0;
    if (step == NULL && spec->rules.params.size + inherited.size == 0 && !may_inherit)
        return STATUS_OK;
    enum status status = apply_keep(a, list, run->extras.params);
    if (!status && step != NULL)
        status = add_params_of_round(a, spec, step, run, list);
    else if (!status && has_row) /* it follows an edit */
        status = add_withheld_of(a, list, run_round(run), spec->serial);
    if (!status && step != NULL && (step->row.flags & ROUND_IS_REPAIR) != 0 && has_rule(a, RULE_RETRY))
        status = add_defaults_above(a, step->serial, list);
    if (!status)
        status = add_params(a, list, spec->rules.params);
    if (!status)
        status = add_params(a, list, inherited);
    if (!status && step != NULL)
        status = add_new_defaults(a, spec, step, list);
    if (!status && has_rule(a, RULE_INPUTS) && list->size > 0)
        status = withhold(a, spec->serial, run, list);
    run->extras.params = buffer_bytes(list);
    if (status || !has_row)
        return status;
    status = round_share_params(a, run_round(run), run->extras.params, &a->state->own_params, &run->extras.shared);
    run->extras.shared.key = run->extras.shared.number != 0 ? (int64_t)values_key(run->extras.params) : 0;
    return status;
}

/* --- outputs of a failure --- */

enum status round_take_report(struct apply *a, const struct id *execution, struct run_report *report)
{
    struct open_run run;
    struct step step;
    if (report->outputs.size == 0 || report->outcome == RUN_SUCCESS)
        return STATUS_OK;
    if (!has_rule(a, RULE_OUTPUTS_OF_FAILURE) || report->kind != REPORT_FINISHED) {
        report->outputs = (struct bytes){NULL, 0};
        return STATUS_OK;
    }
    enum status status = load_open(a, execution, &run);
    if (status || (run.extras.round_flags & STEP_HAS_ROW) == 0)
        return or_absent(status); /* a host may report after the end of the run */
    const struct id round = id_is_zero(&run.extras.round) ? *execution : run.extras.round;
    if ((status = need_step(a, &round, run.serial, &step)))
        return status;
    step.row.flags |= STEP_KEEPS_OUTPUTS;
    status = save_step(a, &step);
    return status ? status
                  : round_put_values(a, &round_outputs_table, &round, step.serial,
                                     &(struct values_row){.list = report->outputs, .is_of_failure = 1});
}

/* --- outputs that a trigger gives --- */

/* Takes "job_ID." from the name, and finds the outputs that the job has in the round. NOT_FOUND: it is deleted. */
static enum status find_given(struct apply *a, const struct id *round, struct value *given, uint64_t *ret_serial,
                              struct bytes *ret_outputs)
{
    const char *dot = strchr(given->name, '.');
    struct job_row job;
    struct id id;
    if (dot == NULL || dot[1] == '\0' || !id_parse(JOB_ID_PREFIX, given->name, (size_t)(dot - given->name), &id))
        return STATUS_NOT_FOUND;
    enum status status = state_get_job(&a->view, &id, &job, a->err);
    if (status)
        return status;
    given->name = dot + 1;
    *ret_serial = job.serial;
    return state_get_outputs(&a->view, round, job.serial, ret_outputs, a->err);
}

/* A parameter that is newer than the step gets its default in any case. */
static bool has_defaults(struct bytes params, struct bytes defaults, struct bytes given)
{
    struct value had;
    for (struct value at = {.name = NULL}; values_next(defaults, &at);)
        if (!values_find(given, at.name, &had) && values_find(params, at.name, &had) && strcmp(had.text, at.text) != 0)
            return false;
    return true;
}

enum status step_fits_trigger(struct apply *a, const struct job_spec *spec, const struct step *step,
                              const struct trigger_cause *cause, bool *ret)
{
    const bool gives_defaults = has_rule(a, RULE_RETRY) && spec->rules.depends_count == 0;
    struct buffer *params = &a->state->scratch;
    enum status status = state_get_passed_params(&a->view, &step->round, step->serial, params, a->err);
    *ret = !status && values_include(buffer_bytes(params), cause->params) &&
           (!gives_defaults || has_defaults(buffer_bytes(params), spec->rules.params, cause->params));
    for (struct value at = {.name = NULL}; *ret && values_next(cause->outputs, &at);) {
        struct value given = at, known;
        struct bytes outputs;
        uint64_t serial;
        status = find_given(a, &step->round, &given, &serial, &outputs);
        *ret = !status && (!values_find(outputs, given.name, &known) || strcmp(known.text, given.text) == 0);
    }
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

enum status round_give_outputs(struct apply *a, const struct id *round, struct bytes outputs, const char *by)
{
    struct buffer *list = &a->state->scratch;
    enum status status = STATUS_OK;
    for (struct value at = {.name = NULL}; (!status || status == STATUS_NOT_FOUND) && values_next(outputs, &at);) {
        struct value given = at;
        struct bytes known;
        uint64_t serial;
        if ((status = find_given(a, round, &given, &serial, &known)) || (status = apply_keep(a, list, known)))
            continue;
        values_add(list, given.name, given.kind, given.text);
        if (list->failed)
            return apply_buffer_failed(a, list, "the outputs of a step");
        if (list->size <= RUN_PARAMS_BYTES_MAX) /* repeated triggers add to the row */
            status = round_put_values(a, &round_outputs_table, round, serial,
                                      &(struct values_row){.list = buffer_bytes(list)});
        if (!status)
            status = round_add_givers(a, round, serial, value_as_list(&given), by);
    }
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* --- values of other rounds --- */

enum { READ_BYTES = 64 }; /* what a look at a row takes from the budget */
struct taking {
    struct apply *a;
    const struct id *round;
    int64_t budget;
};

/* The round's own outputs stay. Among copies the higher `rank` wins: a collected parent, then the newer round. */
static enum status take_outputs(struct taking *t, const struct id *from, uint64_t serial, const struct id *rank)
{
    struct apply *a = t->a;
    struct buffer *list = &a->state->scratch;
    struct values_row known, original;
    struct bytes outputs;
    t->budget -= READ_BYTES;
    enum status status = row_get_or_zeros(&t->a->view, KEY(&round_outputs_table, t->round, serial), &known, a->err);
    if (status || (known.list.size > 0 && (id_is_zero(&known.from) || id_compare(&known.from, rank) > 0)))
        return status;
    status = state_get_outputs(&t->a->view, from, serial, &outputs, a->err);
    if (status || outputs.size == 0 || (t->budget -= (int64_t)outputs.size) < 0 ||
        (status = apply_keep(a, list, outputs)) ||
        (status = apply_need(a, KEY(&round_outputs_table, from, serial), &original)))
        return status;
    return round_put_values(
        a, &round_outputs_table, t->round, serial,
        &(struct values_row){.list = buffer_bytes(list), .from = *rank, .is_of_failure = original.is_of_failure});
}

static enum status take_all_outputs(struct taking *t, const struct id *from)
{
    enum status status = STATUS_OK;
    for (uint64_t serial = 0;
         !status && t->budget > 0 &&
         !(status = round_next_serial(&t->a->view, &round_outputs_table, from, serial, &serial, t->a->err));)
        status = take_outputs(t, from, serial, from);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

enum status step_take_values(struct apply *a, const struct step *step, struct bytes sources)
{
    const struct source *items = sources.data;
    const size_t count = sources.size / sizeof *items;
    struct taking t = {.a = a, .round = &step->round, .budget = COLLECTED_BYTES_MAX};
    struct buffer *params = &a->state->params;
    enum status status = STATUS_OK;
    struct id highest;
    memset(highest.bytes, 0xff, sizeof highest.bytes);
    buffer_clear(params);
    if (has_own_params(a, &step->row))
        status = add_params_of(a, params, &step->round, step->serial);
    for (size_t i = 0; i < count && !status && items[i].parent != 0; i++)
        if (!(status = take_outputs(&t, &items[i].round, items[i].parent, &highest)))
            status = add_params_of(a, params, &items[i].round, items[i].parent);
    if (!status && count > 0 && items[0].parent == 0)
        status = add_withheld_of(a, params, &items[0].round, step->serial);
    for (size_t i = 0; i < count && !status; i++) {
        if (i > 0 && id_compare(&items[i].round, &items[i - 1].round) == 0)
            continue;
        status = take_all_outputs(&t, &items[i].round);
        if (!status && has_rule(a, RULE_INPUTS) && id_compare(&items[i].round, &step->round) != 0)
            status = round_copy_people(a, &step->round, &items[i].round);
    }
    return status || params->size == 0 ? status : step_put_params(a, &step->round, step->serial, buffer_bytes(params));
}
