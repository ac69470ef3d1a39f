#include "node/job/effects/needs.h"

#include <stdio.h>
#include <string.h>

#include "exec/attempt/params.h"
#include "state/jobs/selection.h"
#include "state/rounds/conditions.h"
#include "state/rows/members.h"
#include "state/problems/identity.h"
#include "state/sets/items.h"

struct checking {
    struct state_view *view;
    const struct needy_trigger *trigger;
    const struct job_rules *rules;
    struct buffer config; /* as JSON, with the overrides; empty if there are none, and the job has no list */
    struct id round;      /* that the trigger repairs; zero: none */
};

/* `key`: "job_ID.NAME". False: it has another form. */
static bool split_key(const char *key, struct id *ret_job, const char **ret_name)
{
    const char *dot = strchr(key, '.');
    *ret_name = dot != NULL ? dot + 1 : NULL;
    return dot != NULL && id_parse(JOB_ID_PREFIX, key, (size_t)(dot - key), ret_job);
}

/* NOT_FOUND: the round lacks it. */
static enum status find_in_round(struct checking *c, const char *key, struct value *ret, struct error *err)
{
    const char *name;
    struct id job;
    if (id_is_zero(&c->round) || !split_key(key, &job, &name))
        return STATUS_NOT_FOUND;
    return state_find_output(c->view, &c->round, &job, name, ret, err);
}

/* A trigger with other values than those of the broken round begins a new round. */
static enum status find_repaired(struct checking *c, struct error *err)
{
    const struct given_values *given = c->trigger->given;
    const uint64_t serial = c->trigger->serial;
    struct buffer params;
    struct value known;
    enum status status =
        c->trigger->may_repair ? state_find_round_to_repair(c->view, serial, &c->round, err) : STATUS_NOT_FOUND;
    if (status == STATUS_NOT_FOUND && c->trigger->may_repair)
        status = state_find_broken_item(c->view, serial, buffer_bytes(&given->params), &c->round, err);
    buffer_init(&params, ENTRY_SIZE_MAX);
    if (status == STATUS_OK)
        status = state_get_passed_params(c->view, &c->round, serial, &params, err);
    bool fits = values_include(buffer_bytes(&params), buffer_bytes(&given->params));
    buffer_deinit(&params);
    if (status)
        return or_absent(status);
    for (struct value at = {.name = NULL}; fits && values_next(buffer_bytes(&given->outputs), &at);) {
        status = find_in_round(c, at.name, &known, err);
        if (status && status != STATUS_NOT_FOUND)
            return status;
        fits = status == STATUS_NOT_FOUND || strcmp(known.text, at.text) == 0;
    }
    if (!fits)
        c->round = (struct id){{0}};
    return STATUS_OK;
}

static enum status check_output(struct checking *c, const char *key, struct error *err)
{
    struct job_row row;
    struct value value;
    const char *name;
    struct id job;
    if (values_find(buffer_bytes(&c->trigger->given->outputs), key, &value) || !split_key(key, &job, &name))
        return STATUS_OK;
    enum status status = find_in_round(c, key, &value, err);
    bool is_missing = status == STATUS_NOT_FOUND;
    if (or_absent(status) || (status = state_get_job(c->view, &job, &row, err)))
        return or_absent(status);
    if (!is_missing)
        status = state_hides_outputs(c->view, &c->round, row.serial, c->trigger->serial, &is_missing, err);
    if (status || !is_missing)
        return status;
    const struct bytes parent = document_member_text(row.document, "name");
    return error_set_field(err, STATUS_INVALID, "/outputs",
                           "the job needs an output of an earlier job; trigger that job, or give the value in "
                           "\"outputs\" (--with-output %.*s.%s=VALUE)",
                           (int)parent.size, (const char *)parent.data, name);
}

/* A round passes its parameters on. */
static enum status check_param(const struct checking *c, const char *name, struct error *err)
{
    const struct given_values *given = c->trigger->given;
    struct value value;
    if (!id_is_zero(&c->round) || values_find(buffer_bytes(&given->params), name, &value) ||
        values_find(buffer_bytes(&given->defaults), name, &value) || values_find(c->rules->params, name, &value))
        return STATUS_OK;
    return error_set_field(err, STATUS_INVALID, "/params",
                           "the job needs a parameter of an earlier job; trigger that job, or give the value in "
                           "\"params\" (--param %s=VALUE)",
                           name);
}

/* Overrides may replace the text that has the reference. A triggered run reads no list of items. */
static bool is_still_used(const struct checking *c, const char *use)
{
    char reference[2 * JOB_NAME_TEXT_SIZE];
    (void)snprintf(reference, sizeof reference, ":%s}", use); /* an id and a name fit */
    const bool may_be_unused = cJSON_GetArraySize(c->trigger->overrides) > 0 || texts_have(c->rules->list_output, use);
    return !may_be_unused || strstr(c->config.data, reference) != NULL;
}

static enum status check_uses(struct checking *c, struct error *err)
{
    if (cJSON_GetArraySize(c->trigger->overrides) == 0 && c->rules->fans_out) {
        json_print(&c->config, c->trigger->config);
    } else if (cJSON_GetArraySize(c->trigger->overrides) > 0) {
        cJSON *merged = config_merge(c->trigger->config, c->trigger->overrides);
        if (merged == NULL)
            return error_no_memory(err);
        json_print(&c->config, merged);
        cJSON_Delete(merged);
    }
    if (c->config.failed)
        return error_no_memory(err);
    enum status status = find_repaired(c, err);
    for (const char *use = NULL; status == STATUS_OK && (use = texts_next(c->rules->value_uses, use)) != NULL;)
        if (!texts_have(c->rules->optional_uses, use) && is_still_used(c, use))
            status = strchr(use, '.') != NULL ? check_output(c, use, err) : check_param(c, use, err);
    return status;
}

enum status needs_check(struct state_view *view, const struct needy_trigger *trigger, struct error *err)
{
    struct job_spec spec;
    TRY(state_get_spec(view, trigger->serial, &spec, err));
    if (spec.rules.value_uses.size == 0 || spec.rules.depends_count == 0)
        return STATUS_OK;

    struct checking c = {.view = view, .trigger = trigger, .rules = &spec.rules};
    buffer_init(&c.config, 4 * JOB_DOCUMENT_MAX);
    const enum status status = check_uses(&c, err);
    buffer_deinit(&c.config);
    return status;
}
