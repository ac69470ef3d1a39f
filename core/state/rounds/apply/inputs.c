/* Notes who gave the values of a new run, and writes the record of one that needs approval (state/runs/inputs.h). */
#include "state/runs/inputs.h"

#include <stdio.h>

#include "lib/base/json_get.h"
#include "state/jobs/selection.h"
#include "state/rounds/apply/rounds_internal.h"
#include "state/rounds/conditions.h"
#include "state/rounds/inheritance.h"

enum { MASKED_OPTION_MAX = 1024 }; /* more than a message shows */

struct recording {
    struct apply *a;
    const struct job_spec *spec;
    struct open_run *run;
    bool has_step;
    struct buffer givers;
};

static struct bytes text_of(const struct value *value)
{
    return (struct bytes){value->text, strlen(value->text)};
}

/* --- givers --- */

static void add_params(struct recording *r, struct bytes params, bool only_distinct, const char *by)
{
    for (struct value value = {.name = NULL}; values_next(params, &value);)
        if (value.is_distinct || !only_distinct)
            givers_add(&r->givers, GIVEN_PARAM, value.name, text_of(&value), by);
}

/* The first run of the work. Each retry of a run without a step names the one before it. NOT_FOUND: it is deleted. */
static enum status find_first_run(struct recording *r, struct execution_row *ret)
{
    struct id at = *run_round(r->run);
    enum status status = state_get_execution(&r->a->view, &at, ret, r->a->err);
    for (int left = RETRIES_FOLLOWED_MAX;
         !status && left > 0 && !id_is_zero(&ret->round) && id_compare(&ret->round, &at) != 0; left--) {
        at = ret->round;
        status = state_get_execution(&r->a->view, &at, ret, r->a->err);
    }
    return status;
}

/* A run without a step says only which of its values differ from their defaults. */
static enum status add_givers_of_replay(struct recording *r)
{
    char by[PRINCIPAL_TEXT_SIZE];
    struct execution_row first;
    const enum status status = find_first_run(r, &first);
    if (status || first.serial != r->spec->serial)
        return or_absent(status);
    principal_copy(first.triggered_by, by);
    if (r->spec->rules.set_count == 0)
        add_params(r, first.params, true, by);
    if (first.overrides.size > 0)
        givers_add(&r->givers, GIVEN_CONFIG, "", first.overrides, by);
    return STATUS_OK;
}

/* The run has only the values that it was given. Those of a set come from the job. */
static enum status add_givers_of_run(struct recording *r)
{
    const struct open_run *run = r->run;
    char by[PRINCIPAL_TEXT_SIZE];
    principal_copy(run->extras.triggered_by, by);
    if (run->trigger == TRIGGER_REPLAY)
        return add_givers_of_replay(r);
    if (run->trigger == TRIGGER_MANUAL)
        add_params(r, r->a->own.values[COMMAND_FIELD_PARAMS - COMMAND_FIELD_OWN], false, by);
    else if (r->spec->rules.set_count == 0 || run->trigger == TRIGGER_CALL)
        add_params(r, run->extras.params, false, by);
    if (run->overrides.size > 0)
        givers_add(&r->givers, GIVEN_CONFIG, "", run->overrides, by);
    return STATUS_OK;
}

static enum status find_givers(struct recording *r)
{
    const struct id *round = run_round(r->run);
    enum status status = r->has_step ? round_load_givers(r->a, round, &r->givers) : STATUS_OK;
    if (status || (status = add_givers_of_run(r)))
        return status;
    if (r->has_step)
        return round_save_givers(r->a, round, &r->givers);
    return r->givers.failed ? apply_buffer_failed(r->a, &r->givers, "a list of names") : STATUS_OK;
}

/* --- the record --- */

/* The list of a round's people is limited, so it may lack a giver. */
static void add_input(struct recording *r, const struct input *input)
{
    inputs_add(&r->a->state->inputs, input);
    record_bar(r->a, input->given_by);
}

static enum status record_option(struct recording *r, const char *name, const cJSON *masked)
{
    struct buffer *text = &r->a->state->scratch;
    buffer_clear(text);
    if (masked == NULL || cJSON_IsString(masked))
        buffer_append_string(text, masked != NULL ? masked->valuestring : "...");
    else
        json_print(text, masked);
    buffer_append_char(text, '\0');
    if (text->failed)
        return apply_buffer_failed(r->a, text, "an option");
    text->data[utf8_cut(text->data, text->size - 1, MASKED_OPTION_MAX)] = '\0';
    add_input(r, &(struct input){.kind = INPUT_CONFIG,
                                 .name = name,
                                 .job = r->spec->name,
                                 .given_by = givers_find(buffer_bytes(&r->givers), GIVEN_CONFIG, "", r->run->overrides),
                                 .value = text->data});
    return STATUS_OK;
}

static enum status record_config(struct recording *r)
{
    cJSON *overrides = NULL, *masked = NULL;
    const cJSON *option;
    enum status status = record_parse(r->a, r->run->overrides, &overrides);
    if (!status && overrides != NULL)
        status = record_parse(r->a, r->a->own.values[COMMAND_FIELD_MASKED - COMMAND_FIELD_OWN], &masked);
    cJSON_ArrayForEach(option, overrides)
        if (!status && option->string != NULL)
            status = record_option(r, option->string, json_get(masked, option->string));
    cJSON_Delete(overrides);
    cJSON_Delete(masked);
    return status;
}

/* The nearest job above that declares the parameter. `ret` "": none, or it is not in `scope`. */
static enum status find_declarer(struct recording *r, const struct scope *scope, const char *name,
                                 char ret[JOB_NAME_TEXT_SIZE])
{
    struct apply *a = r->a;
    struct link_walk walk;
    struct job_spec spec;
    bool is_found = false, is_shown = false;
    enum status status = STATUS_OK;
    link_walk_init(&walk, &a->view, &parents_table, r->spec->serial, a->err);
    for (uint32_t links = 0; !status && !is_found && links < ANCESTORS_READ_MAX && link_walk_next(&walk); links++)
        is_found = !(status = load_spec(a, walk.to, &spec)) && value_names_have(spec.rules.param_names, name);
    if (is_found)
        status = state_is_inherited(&a->view, scope, walk.to, &is_shown, a->err);
    (void)snprintf(ret, JOB_NAME_TEXT_SIZE, "%s", is_shown ? spec.name : "");
    return link_walk_end(&walk, or_absent(status));
}

static enum status record_params(struct recording *r)
{
    const struct bytes params = r->run->extras.params;
    char above[JOB_NAME_TEXT_SIZE];
    struct scope scope;
    enum status status =
        params.size > 0 ? state_get_inheritance(&r->a->view, r->spec->serial, &scope, r->a->err) : STATUS_OK;
    if (!status && params.size > 0)
        status = settings_add_givers(r->a, r->spec->serial, &r->givers);
    for (struct value value = {.name = NULL}; !status && values_next(params, &value);) {
        const bool is_own = value_names_have(r->spec->rules.param_names, value.name);
        const char *by = givers_find(buffer_bytes(&r->givers), GIVEN_PARAM, value.name, text_of(&value));
        if (is_own || !(status = find_declarer(r, &scope, value.name, above)))
            add_input(
                r, &(struct input){
                       .kind = INPUT_PARAM, .name = value.name, .job = is_own ? r->spec->name : above, .given_by = by});
    }
    return status;
}

/* Who replaces the config of a run chooses its outputs. `ret` stays if the step had no such run. */
static enum status find_overrider(struct recording *r, uint64_t serial, char ret[PRINCIPAL_TEXT_SIZE])
{
    struct execution_row run;
    struct step step;
    enum status status = load_step(r->a, run_round(r->run), serial, &step);
    if (!status && !(status = state_get_execution(&r->a->view, &step.row.execution, &run, r->a->err)) &&
        run.overrides.size > 0)
        principal_copy(run.triggered_by, ret);
    return or_absent(status);
}

static enum status record_output(struct recording *r, const struct value_reference *reference)
{
    char key[JOB_NAME_TEXT_SIZE + 1 + VALUE_REFERENCE_NAME_MAX], by[PRINCIPAL_TEXT_SIZE];
    struct apply *a = r->a;
    struct buffer *kept = &a->state->scratch;
    struct value value;
    struct job_spec job;
    uint64_t serial;
    (void)snprintf(key, sizeof key, "%.*s", (int)reference->key.size, (const char *)reference->key.data); /* fits */
    if (inputs_find_output(buffer_bytes(&a->state->inputs), key, &value))
        return STATUS_OK;
    enum status status =
        state_find_referred_output(&a->view, run_round(r->run), r->spec->serial, reference, &serial, &value, a->err);
    if (status == STATUS_TOO_LARGE)
        return STATUS_OK; /* the run fails when it starts */
    if (status || (status = apply_keep(a, kept, value_as_list(&value))))
        return or_absent(status);
    value.name = NULL;
    (void)values_next(buffer_bytes(kept), &value); /* it has this one */
    (void)snprintf(by, sizeof by, "%s", givers_find(buffer_bytes(&r->givers), serial, value.name, text_of(&value)));
    if ((by[0] == '\0' && (status = find_overrider(r, serial, by))) || (status = load_spec(a, serial, &job)))
        return or_absent(status);
    add_input(r, &(struct input){INPUT_OUTPUT, value.name, job.name, by, key, value.kind, value.text});
    return STATUS_OK;
}

static enum status record_outputs_in(struct recording *r, struct bytes text)
{
    enum status status = STATUS_OK;
    for (struct value_reference reference; !status && text.size > 0 && value_reference_next(&text, &reference);)
        status = reference.job.size > 0 ? record_output(r, &reference) : STATUS_OK;
    return status;
}

/* A replay has the references of its version, and overrides can add some. */
static enum status record_config_and_references(struct recording *r)
{
    struct buffer text;
    struct job_row job;
    buffer_init(&text, 2 * ENTRY_SIZE_MAX);
    enum status status = state_get_version(&r->a->view, r->spec->serial, r->run->job_version, &job, r->a->err);
    status = status ? or_absent(status) : apply_keep(r->a, &text, document_member(job.document, "config"));
    buffer_append(&text, r->run->overrides.data, r->run->overrides.size);
    if (!status && text.failed)
        status = apply_buffer_failed(r->a, &text, "a config");
    if (!status && !(status = record_outputs_in(r, buffer_bytes(&text))))
        status = record_config(r);
    if (!status && text.size > 0)
        status = settings_record_variables(r->a, r->spec->serial, text.data);
    buffer_deinit(&text);
    return status;
}

static enum status record_inputs(struct recording *r)
{
    inputs_begin(&r->a->state->inputs);
    enum status status = settings_record_placement(r->a, r->spec, r->run);
    if (status || (status = record_params(r)) || (status = record_config_and_references(r)))
        return status;
    return record_finish(r->a, &r->run->extras.approval);
}

enum status run_take_inputs(struct apply *a, const struct job_spec *spec, const struct step *step, struct open_run *run)
{
    struct recording r = {.a = a, .spec = spec, .run = run, .has_step = step != NULL};
    const bool asks = spec->rules.approval_role != 0, records = asks && has_rule(a, RULE_INPUTS);
    const bool may_give = run->extras.triggered_by.size > 0 || run->trigger == TRIGGER_REPLAY;
    const bool notes = step != NULL && may_give && has_rule(a, RULE_INPUTS);
    buffer_init(&r.givers, ENTRY_SIZE_MAX);
    enum status status = records || notes ? find_givers(&r) : STATUS_OK;
    if (!status)
        status = run_fill_params(a, spec, step, run);
    if (!status && asks)
        status = run_fill_askers(a, run);
    if (!status && records)
        status = record_inputs(&r);
    buffer_deinit(&r.givers);
    return status;
}
