/* A trial gets the values that a trigger of the saved definition would get, under the same rules. A parameter takes
 * the given value, or else that of the first set, or else the default of its nearest declaration. */
#include "node/api/preflight/trial_values.h"

#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/base/loop/budget.h"
#include "model/lineage.h"
#include "model/references.h"
#include "model/scope.h"
#include "model/trial/outputs.h"
#include "node/api/request/job_rights.h"
#include "state/rounds/inheritance.h"
#include "state/rounds/values.h"
#include "state/sets/sets.h"
#include "state/sets/items.h"
#include "state/values/params.h"

enum { QUERY_NAME_SIZE = 256 };

/* --- the request --- */

static enum status take_if_prefixed(const char *prefix, const char *name, const char *value, cJSON *object,
                                    struct error *err)
{
    if (strncmp(name, prefix, strlen(prefix)) != 0)
        return STATUS_OK;
    if (!utf8_valid(name, strlen(name), NULL) || !utf8_valid(value, strlen(value), NULL))
        return error_set(err, STATUS_MALFORMED, "a parameter or output in the query is not UTF-8");
    if (cJSON_GetObjectItem(object, name + strlen(prefix)) != NULL)
        return error_set(err, STATUS_MALFORMED, "the query has %s twice", name);

    if (cJSON_AddStringToObject(object, name + strlen(prefix), value) == NULL)
        return error_no_memory(err);
    return STATUS_OK;
}

enum status trial_values_read(const struct http_request *request, struct trial_values *ret, struct error *err)
{
    char name[QUERY_NAME_SIZE], value[HTTP_TARGET_MAX];
    enum status status = STATUS_OK;
    *ret = (struct trial_values){cJSON_CreateObject(), cJSON_CreateObject()};
    for (size_t cursor = 0; http_query_next(request, &cursor, name, sizeof name, value, sizeof value, &status);) {
        if (status != STATUS_OK)
            return error_set(err, STATUS_MALFORMED, "a query parameter is too long, or has a bad escape");
        TRY(take_if_prefixed(TRIAL_PARAM_PREFIX, name, value, ret->params, err));
        TRY(take_if_prefixed(TRIAL_OUTPUT_PREFIX, name, value, ret->outputs, err));
    }
    return STATUS_OK;
}

void trial_values_deinit(struct trial_values *given)
{
    cJSON_Delete(given->params);
    cJSON_Delete(given->outputs);
}

/* --- parameters --- */

struct gathering {
    const struct edit *edit;
    const struct trial_values *given;
    const struct job_document *definition;
    cJSON *declared; /* "params" of the temporary job */
    struct buffer *missing;
};

/* The definition, or a job above it. */
struct source {
    struct params *params;
    struct bytes first_set;
    bool is_inherited; /* otherwise only the parameters count that the definition refers to */
    bool is_visible;   /* to the caller */
};

static void source_deinit(struct source *source)
{
    params_free(source->params);
}

/* Leaves `out` empty if the request does not give the parameter. */
static enum status read_given(const struct gathering *g, const struct source *source, const char *name,
                              struct buffer *out, struct error *err)
{
    const cJSON *text = cJSON_GetObjectItem(g->given->params, name);
    if (text == NULL)
        return STATUS_OK;

    auto_json cJSON *alone = cJSON_CreateObject();
    if (cJSON_AddStringToObject(alone, name, text->valuestring) == NULL)
        return error_no_memory(err);
    const enum status status = params_read(source->params, alone, false, out, err);
    if (status == STATUS_INVALID && !source->is_visible) /* the message quotes its rules */
        return error_set(err, status,
                         "a job outside of your scope declares the parameter \"%s\", and refuses this value", name);
    return status;
}

static enum status declare(const struct gathering *g, const char *name, const struct value *value, struct error *err)
{
    cJSON *declaration = cJSON_AddObjectToObject(g->declared, name), *standard = NULL;
    if (cJSON_AddStringToObject(declaration, "type", value->kind == VALUE_JSON ? "json" : "text") == NULL)
        return error_no_memory(err);

    if (value->kind == VALUE_JSON)
        TRY(json_parse(value->text, strlen(value->text), &standard, err));
    else
        standard = cJSON_CreateString(value->text);
    if (!cJSON_AddItemToObjectCS(declaration, "default", standard))
        return error_no_memory(err);
    return STATUS_OK;
}

static enum status take_param(const struct gathering *g, const struct source *source, const char *name,
                              struct error *err)
{
    auto_buffer struct buffer given = {.limit = RUN_PARAMS_BYTES_MAX};
    TRY(read_given(g, source, name, &given, err));

    const struct bytes lists[] = {buffer_bytes(&given), source->first_set, params_defaults(source->params)};
    struct value value;
    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++)
        if (values_find(lists[i], name, &value))
            return declare(g, name, &value, err);

    buffer_append_string(g->missing, TRIAL_PARAM_PREFIX);
    texts_add(g->missing, name);
    return declare(g, name, &(struct value){.kind = VALUE_TEXT, .text = ""}, err);
}

static enum status take_params(const struct gathering *g, struct source *source, const struct job_rules *rules,
                               struct bytes document, struct error *err)
{
    struct value_set set = {.key = 0};
    if (sets_next(rules->sets, &set))
        source->first_set = set.values;
    TRY(params_of_document(document, &source->params, err));

    for (uint32_t i = 0; params_name(source->params, i) != NULL; i++) {
        const char *name = params_name(source->params, i);
        const bool is_taken = source->is_inherited || rules_name_param(&g->definition->spec.rules, name);
        if (is_taken && cJSON_GetObjectItem(g->declared, name) == NULL)
            TRY(take_param(g, source, name, err));
    }
    if (cJSON_GetArraySize(g->declared) > JOB_PARAMS_MAX)
        return error_set(err, STATUS_INVALID, "a trial can have %d parameters, with those of earlier steps",
                         JOB_PARAMS_MAX);
    return STATUS_OK;
}

static enum status inherit_from(const struct gathering *g, struct state_view *view, const struct scope *inherited,
                                uint64_t serial, struct error *err)
{
    struct job_spec spec;
    TRY(state_get_spec(view, serial, &spec, err));
    if (spec.rules.param_names.size == 0)
        return STATUS_OK;
    if (budget_is_spent())
        return budget_refusal(err);

    __attribute__((cleanup(source_deinit))) struct source source = {.params = NULL};
    struct job_row row;
    source.is_visible = scope_has_job(view, serial, &g->edit->change.caller->scope);
    TRY(state_is_inherited(view, inherited, serial, &source.is_inherited, err));
    TRY(state_get_job(view, &spec.id, &row, err));
    return take_params(g, &source, &spec.rules, row.document, err);
}

static enum status gather_params(const struct gathering *g, struct state_view *view, const cJSON *tags,
                                 struct error *err)
{
    __attribute__((cleanup(source_deinit))) struct source own = {.is_inherited = true, .is_visible = true};
    TRY(take_params(g, &own, &g->definition->spec.rules, buffer_bytes(&g->definition->text), err));

    struct scope inherited;
    __attribute__((cleanup(lineage_deinit))) struct lineage above;
    lineage_init(&above, view, &parents_table);
    lineage_add_depends(&above, buffer_bytes(&g->definition->depends));
    inheritance_scope(&g->edit->change.api->indexes.teams, g->definition->spec.name, tags, &inherited);

    /* The values of items end at the step that gathers them. */
    uint64_t own_fan_out = 0;
    if (above.first != NULL && !job_ends_items(&g->definition->spec.rules))
        TRY(state_find_fan_out(view, above.first->serial, &own_fan_out, err));
    for (const struct relative *at = lineage_next(&above, NULL); at != NULL; at = lineage_next(&above, at)) {
        uint64_t fan_out = 0;
        TRY(state_find_fan_out(view, at->serial, &fan_out, err));
        if (fan_out == 0 || fan_out == own_fan_out)
            TRY(inherit_from(g, view, &inherited, at->serial, err));
    }
    if (above.status != STATUS_OK)
        return lineage_error(&above, err);

    const cJSON *given;
    cJSON_ArrayForEach(given, g->given->params)
        if (cJSON_GetObjectItem(g->declared, given->string) == NULL)
            return error_set(err, STATUS_INVALID, "the job has no parameter \"%s\"", given->string);
    return STATUS_OK;
}

/* --- outputs --- */

/* The definition refers to jobs by their ids, and people by their names. */
static enum status show_names(struct state_view *view, cJSON *input, struct error *err)
{
    auto_buffer struct buffer text = {.limit = ENTRY_SIZE_MAX};
    json_print(&text, json_get(input, "config"));
    references_show_names(view, &text, 0);
    if (text.failed)
        return error_no_memory(err);

    cJSON *config = NULL;
    TRY(json_parse(text.data, text.size, &config, err));
    cJSON_DeleteItemFromObjectCaseSensitive(input, "config");
    (void)cJSON_AddItemToObjectCS(input, "config", config); /* it allocates nothing */
    return STATUS_OK;
}

static enum status gather_outputs(const struct gathering *g, struct state_view *view, cJSON *input, struct error *err)
{
    const struct change *change = &g->edit->change;
    const bool needs_right = cJSON_GetArraySize(g->given->outputs) > 0 && change->caller->role != ROLE_ADMINISTRATOR;
    const char *restricted = job_restricted_option(change->api, input);
    if (needs_right && restricted != NULL)
        return error_set(err, STATUS_FORBIDDEN, "only an administrator may give outputs to a job with the option %s",
                         restricted);

    cJSON *config = NULL; /* without uses, its references are plain text */
    if (g->definition->spec.rules.value_uses.size > 0) {
        TRY(show_names(view, input, err));
        config = json_get(input, "config");
    }
    return trial_replace_outputs(config, g->given->outputs, g->declared, g->missing, err);
}

enum status trial_values_apply(const struct edit *edit, const struct trial_values *given,
                               const struct job_document *definition, cJSON *input, struct buffer *missing,
                               struct error *err)
{
    const struct gathering g = {edit, given, definition, cJSON_AddObjectToObject(input, "params"), missing};
    if (g.declared == NULL)
        return error_no_memory(err);

    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    TRY(state_view_begin(edit_state(edit), &view, err));
    TRY(gather_params(&g, &view, json_get(input, "tags"), err));
    return gather_outputs(&g, &view, input, err);
}
