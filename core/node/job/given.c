#include "node/job/given.h"

#include <stdio.h>

#include "lib/base/cleanup.h"
#include "lib/base/loop/budget.h"
#include "lib/base/value_reference.h"
#include "model/each/sets.h"
#include "model/each/shapes.h"
#include "model/lineage.h"
#include "model/read_member.h"
#include "model/scope.h"
#include "state/jobs/selection.h"
#include "state/rounds/inheritance.h"
#include "state/rows/members.h"
#include "state/sets/items.h"
#include "state/values/outputs.h"
#include "state/values/params.h"
#include "state/tables.h"
#include "state/problems/identity.h"

enum { TAKEN_MAX = 4 * JOB_PARAMS_MAX }; /* own and inherited parameters that a trigger knows; the nearest count */
enum { KEY_SIZE = ID_TEXT_SIZE + 1 + VALUE_REFERENCE_NAME_MAX };

void given_init(struct given_values *given)
{
    buffer_init(&given->params, RUN_PARAMS_BYTES_MAX);
    buffer_init(&given->defaults, RUN_PARAMS_BYTES_MAX);
    buffer_init(&given->outputs, RUN_OUTPUTS_BYTES_MAX);
}

void given_deinit(struct given_values *given)
{
    buffer_deinit(&given->params);
    buffer_deinit(&given->defaults);
    buffer_deinit(&given->outputs);
}

/* --- the declarations --- */

struct taken {
    struct job_spec own;
    struct lineage above;
    cJSON *declarations; /* the job's own come first */
    int count, own_count;
    uint64_t fan_out;          /* the job with `each` for whose items it runs; 0: it runs once */
    struct job_spec with_each; /* that job, if it is above this one; otherwise zeros */
    struct buffer set_names;   /* texts: the parameters that tell the sets of a job above it apart */
    const struct scope *scope; /* of the caller; NULL: all jobs */
    bool names_jobs;           /* an inherited one gets "job", which is null outside of the caller's scope */
    /* The caller learns nothing about a parameter of a job outside of its scope, unless this job gets it. */
    struct scope inherited;
    struct buffer hidden_defaults;
    struct buffer private_names; /* texts: it takes them, but the caller may not learn their rules and defaults */
};

/* Of a declaration outside of the caller's scope only the type remains. */
static bool name_source(cJSON *declaration, const char *job, bool is_visible)
{
    if (is_visible)
        return cJSON_AddStringToObject(declaration, "job", job) != NULL;
    for (cJSON *item = declaration->child, *next; item != NULL; item = next) {
        next = item->next;
        if (strcmp(item->string, "type") != 0)
            cJSON_Delete(cJSON_DetachItemViaPointer(declaration, item));
    }
    return cJSON_AddNullToObject(declaration, "job") != NULL;
}

/* The jobs below may need them. */
static enum status take_hidden_defaults(struct taken *t, uint64_t serial, struct error *err)
{
    struct job_spec spec;
    struct value known;
    const enum status status = state_get_spec(t->above.view, serial, &spec, err);
    for (struct value value = {.name = NULL}; status == STATUS_OK && values_next(spec.rules.params, &value);)
        if (!values_find(buffer_bytes(&t->hidden_defaults), value.name, &known))
            values_add(&t->hidden_defaults, value.name, value.kind, value.text);
    return status;
}

static enum status take_from(struct taken *t, const struct job_spec *spec, bool is_own, struct error *err)
{
    struct job_row row;
    if (spec->rules.param_names.size == 0)
        return STATUS_OK;
    if (budget_is_spent())
        return budget_refusal(err);
    if (!is_own)
        buffer_append(&t->set_names, spec->rules.set_names.data, spec->rules.set_names.size);
    const bool is_visible = is_own || t->scope == NULL || scope_has_job(t->above.view, spec->serial, t->scope);
    bool is_shown = is_visible;
    enum status status =
        is_shown ? STATUS_OK : state_is_inherited(t->above.view, &t->inherited, spec->serial, &is_shown, err);
    if (status == STATUS_OK && !is_shown)
        status = take_hidden_defaults(t, spec->serial, err);
    if (status != STATUS_OK || (status = state_get_job(t->above.view, &spec->id, &row, err)) != STATUS_OK)
        return status;
    cJSON *declared = document_member_parse(row.document, "params");
    bool done = declared != NULL;
    for (cJSON *item = done ? declared->child : NULL; done && item != NULL && t->count < TAKEN_MAX; item = item->next) {
        if (cJSON_GetObjectItem(t->declarations, item->string) != NULL || /* in any case */
            (!is_shown && !value_names_have(t->own.rules.value_uses, item->string)))
            continue;
        cJSON *copy = cJSON_Duplicate(item, true);
        if (!(done = cJSON_AddItemToObject(t->declarations, item->string, copy)))
            cJSON_Delete(copy);
        done = done && (is_own || !t->names_jobs || name_source(copy, spec->name, is_visible));
        if (!is_visible)
            texts_add(&t->private_names, item->string);
        t->count++;
    }
    cJSON_Delete(declared);
    return done && !t->private_names.failed ? STATUS_OK : error_no_memory(err);
}

/* A job gets no parameters from the jobs of items that were gathered before it. */
static enum status take_from_above(struct taken *t, const struct job_spec *spec, struct error *err)
{
    uint64_t fan_out = 0;
    if (spec->rules.param_names.size > 0)
        TRY(state_find_fan_out(t->above.view, spec->serial, &fan_out, err));
    if (fan_out != 0 && fan_out != t->fan_out)
        return STATUS_OK;

    if (spec->serial == t->fan_out)
        TRY(state_get_spec(t->above.view, spec->serial, &t->with_each, err));
    return take_from(t, spec, false, err);
}

/* Call taken_deinit also after an error. */
static enum status taken_init(struct taken *t, struct state_view *view, uint64_t serial, const struct scope *scope,
                              bool names_jobs, struct error *err)
{
    struct job_spec spec;
    *t = (struct taken){.declarations = cJSON_CreateObject(), .scope = scope, .names_jobs = names_jobs};
    buffer_init(&t->private_names, JOB_DOCUMENT_MAX);
    buffer_init(&t->hidden_defaults, RUN_PARAMS_BYTES_MAX);
    buffer_init(&t->set_names, JOB_DOCUMENT_MAX);
    lineage_init(&t->above, view, &parents_table);
    enum status status = t->declarations != NULL ? state_get_spec(view, serial, &t->own, err) : error_no_memory(err);
    if (status == STATUS_OK)
        status = take_from(t, &t->own, true, err);
    if (status == STATUS_OK && t->own.rules.depends_count > 0 && scope != NULL && !scope_is_all(scope))
        status = state_get_inheritance(view, serial, &t->inherited, err);
    t->own_count = t->count;
    if (status == STATUS_OK && t->own.rules.depends_count > 0)
        status = state_find_fan_out(view, serial, &t->fan_out, err);
    if (status == STATUS_OK && t->own.rules.depends_count > 0)
        lineage_add_links(&t->above, serial);
    for (const struct relative *at = NULL; status == STATUS_OK && (at = lineage_next(&t->above, at)) != NULL;)
        if (lineage_read(&t->above, at->serial, &spec))
            status = take_from_above(t, &spec, err);
    const bool is_read = t->above.status == STATUS_OK || t->above.status == STATUS_TOO_MANY; /* the nearest count */
    return status != STATUS_OK || is_read ? status : lineage_error(&t->above, err);
}

static void taken_deinit(struct taken *t)
{
    lineage_deinit(&t->above);
    cJSON_Delete(t->declarations);
    buffer_deinit(&t->set_names);
    buffer_deinit(&t->private_names);
    buffer_deinit(&t->hidden_defaults);
}

/* --- a request --- */

/* As params_read, whose messages quote the rules. */
static enum status read_values(const struct taken *t, const struct params *params, const cJSON *given,
                               struct buffer *out, struct error *err)
{
    static const char prefix[] = "/params/";
    const enum status status = params_read(params, given, false, out, err);
    if (status == STATUS_INVALID && strncmp(err->field, prefix, sizeof prefix - 1) == 0 &&
        value_names_have(texts_of(&t->private_names), err->field + sizeof prefix - 1))
        (void)snprintf(err->message, sizeof err->message,
                       "is refused by the job that declares it, which is outside of your scope");
    return status;
}

/* Counts the sets that the values pick. Each of those needs the parameters that have no default. */
static enum status pick_sets(const struct job_rules *rules, const struct params *params, struct given_values *given,
                             struct error *err)
{
    const char *missing = NULL;
    struct buffer values;
    buffer_init(&values, 2 * RUN_PARAMS_BYTES_MAX);
    size_t total = 0;
    given->set_count = 0;
    for (struct value_set set = {.key = 0}; missing == NULL && !budget_is_spent() && sets_next(rules->sets, &set);) {
        if (!set_is_picked(rules, &set, buffer_bytes(&given->params), &values))
            continue;
        given->set_count++;
        if (values.failed || values.size + rules->params.size > RUN_PARAMS_BYTES_MAX) {
            buffer_deinit(&values);
            return error_set_field(err, STATUS_INVALID, "/params", "are larger than %d KiB, together with a set",
                                   RUN_PARAMS_BYTES_MAX / 1024);
        }
        total += values.size + rules->params.size;
        missing = params_missing(params, buffer_bytes(&values));
    }
    buffer_deinit(&values);
    if (total > SETS_VALUES_BYTES_MAX)
        return error_set_field(
            err, STATUS_INVALID, "/params",
            "are larger than %d MiB for all %u sets together; pick fewer sets, or give shorter values",
            SETS_VALUES_BYTES_MAX >> 20, (unsigned)given->set_count);
    if (given->set_count == 0)
        missing = params_missing(params, buffer_bytes(&given->params));
    if (missing == NULL)
        return STATUS_OK;
    char field[ERROR_FIELD_SIZE] = "/params";
    pointer_append(field, sizeof field, missing);
    return error_set_field(err, STATUS_INVALID, field, "is required, because it has no default%s",
                           given->set_count == 0 ? ", and no set in \"each\" has the other values" : "");
}

static enum status read_sets(const struct taken *t, const struct params *params, struct given_values *given,
                             bool *ret_has_sets, struct error *err)
{
    const struct bytes names = t->set_names.failed ? (struct bytes){NULL, 0} : texts_of(&t->set_names);
    for (struct value value = {.name = NULL}; values_next(buffer_bytes(&given->params), &value);)
        if (value_names_have(names, value.name))
            values_set_distinct(&given->params, &value, true); /* as in the rounds of that set */
    *ret_has_sets = t->own.rules.set_count > 0;
    return *ret_has_sets ? pick_sets(&t->own.rules, params, given, err) : STATUS_OK;
}

static enum status read_params(const struct taken *t, const cJSON *given, bool may_lack, struct given_values *ret,
                               struct error *err)
{
    struct params *params = NULL;
    struct value value;
    enum status status = params_compile(t->declarations, &params, err);
    if (status == STATUS_OK)
        status = read_values(t, params, given, &ret->params, err);
    if (status == STATUS_OK && ret->params.size > 0)
        params_mark_distinct(params, &ret->params);
    bool has_sets = false;
    if (status == STATUS_OK && t->count > 0)
        status = read_sets(t, params, ret, &has_sets, err);
    buffer_clear(&ret->defaults);
    for (int i = 0; status == STATUS_OK && i < t->count; i++) {
        const char *name = params_name(params, (uint32_t)i);
        char field[ERROR_FIELD_SIZE] = "/params";
        if (values_find(buffer_bytes(&ret->params), name, &value))
            continue;
        const bool has_default = values_find(params_defaults(params), name, &value);
        const bool is_needed = i < t->own_count || value_names_have(t->with_each.rules.param_names, name);
        pointer_append(field, sizeof field, name);
        if (has_default && i >= t->own_count)
            values_add(&ret->defaults, name, value.kind, value.text);
        else if (!has_default && is_needed && !may_lack && !has_sets)
            status = error_set_field(err, STATUS_INVALID, field, "is required, because it has no default");
    }
    for (struct value at = {.name = NULL}; values_next(buffer_bytes(&t->hidden_defaults), &at);)
        if (!params_declare(params, at.name))
            values_add(&ret->defaults, at.name, at.kind, at.text);
    params_free(params);
    return status == STATUS_OK && ret->defaults.failed != STATUS_OK ? error_no_memory(err) : status;
}

static enum status read_output(struct taken *t, const struct scope *scope, const cJSON *member, struct buffer *out,
                               struct error *err)
{
    const char *dot = strrchr(member->string, '.');
    const struct bytes job = {member->string, dot != NULL ? (size_t)(dot - member->string) : 0};
    char key[KEY_SIZE];
    struct job_spec spec;
    if (job.size == 0)
        return error_set(err, STATUS_INVALID, "write JOB.NAME");
    if (!lineage_find(&t->above, job, &spec) || !scope_has_job(t->above.view, spec.serial, scope) ||
        !lineage_read(&t->above, spec.serial, &spec))
        return error_set(err, STATUS_INVALID, "no job of this name runs before this one");
    id_format(JOB_ID_PREFIX, &spec.id, key);
    (void)snprintf(key + strlen(key), sizeof key - strlen(key), ".%.64s", dot + 1); /* a longer one is not declared */
    return outputs_add(spec.rules.outputs, dot + 1, key, member, out, err);
}

static enum status read_outputs(struct taken *t, const struct scope *scope, const cJSON *given, struct buffer *out,
                                struct error *err)
{
    const cJSON *member;
    buffer_clear(out);
    if (given != NULL && !cJSON_IsObject(given))
        return error_set_field(err, STATUS_INVALID, "/outputs", "must be an object: {\"JOB.NAME\": VALUE}");
    cJSON_ArrayForEach(member, given) {
        if (budget_is_spent())
            return budget_refusal(err);
        if (read_output(t, scope, member, out, err) == STATUS_OK)
            continue;
        (void)stpcpy(err->field, "/outputs");
        pointer_append(err->field, sizeof err->field, member->string);
        return err->code;
    }
    return STATUS_OK;
}

/* Some of its values are enough to name a failed item. NOT_FOUND: they name none. */
static enum status read_params_of_item(struct taken *t, const cJSON *params, struct given_values *ret,
                                       struct error *err)
{
    auto_buffer struct buffer whole = {.limit = RUN_PARAMS_BYTES_MAX};
    TRY(read_params(t, params, true, ret, err));
    TRY(state_complete_broken_item(t->above.view, t->own.serial, buffer_bytes(&ret->params), &whole, err));

    buffer_clear(&ret->params);
    buffer_append(&ret->params, whole.data, whole.size);
    return ret->params.failed ? error_no_memory(err) : STATUS_OK;
}

enum status given_read(struct state_view *view, uint64_t serial, const struct scope *scope, const cJSON *request,
                       bool may_repair, struct given_values *ret, struct error *err)
{
    const struct fields fields = {.object = request};
    const cJSON *params = field_get(&fields, "params"), *outputs = field_get(&fields, "outputs");
    struct taken taken;
    struct id broken;
    enum status status = taken_init(&taken, view, serial, scope, false, err);
    if (status == STATUS_OK && may_repair && taken.count > 0)
        ret->may_inherit = taken.own.rules.depends_count > 0; /* A trigger of a first job has the defaults. */
    const bool may_need_values = taken.own_count > 0 || taken.fan_out != 0;
    const bool repairs = status == STATUS_OK && ret->may_inherit && may_need_values &&
                         cJSON_GetArraySize(params) + cJSON_GetArraySize(outputs) == 0 &&
                         state_find_round_to_repair(view, serial, &broken, err) == STATUS_OK;
    if (status == STATUS_OK)
        status = read_params(&taken, params, repairs, ret, err);

    const bool may_name_item = ret->may_inherit && taken.fan_out != 0 && cJSON_GetArraySize(params) > 0;
    struct error ignored; /* the first error stands */
    if (status == STATUS_INVALID && may_name_item && read_params_of_item(&taken, params, ret, &ignored) == STATUS_OK)
        status = STATUS_OK;
    if (status == STATUS_OK)
        status = read_outputs(&taken, scope, outputs, &ret->outputs, err);
    taken_deinit(&taken);
    return status;
}

static enum status read_taken(const struct taken *t, cJSON *given, struct buffer *ret, struct error *err)
{
    struct params *params = NULL;
    for (cJSON *item = given->child, *next; item != NULL; item = next) {
        next = item->next;
        if (cJSON_GetObjectItem(t->declarations, item->string) == NULL) /* in any case */
            cJSON_Delete(cJSON_DetachItemViaPointer(given, item));
    }
    enum status status = params_compile(t->declarations, &params, err);
    if (status == STATUS_OK)
        status = read_values(t, params, given, ret, err);
    if (status == STATUS_OK)
        params_mark_distinct(params, ret);
    params_free(params);
    return status;
}

enum status given_read_taken(struct state_view *view, uint64_t serial, const struct scope *scope, const cJSON *params,
                             struct buffer *ret, struct error *err)
{
    cJSON *given = cJSON_Duplicate(params, true);
    struct taken taken;
    enum status status = taken_init(&taken, view, serial, scope, false, err);
    if (status == STATUS_OK)
        status = given != NULL ? read_taken(&taken, given, ret, err) : error_no_memory(err);
    taken_deinit(&taken);
    cJSON_Delete(given);
    return status;
}

/* --- for forms --- */

/* A trigger runs one item, so it needs the list of the items only if the config refers to it, too. */
static bool is_only_list(const struct taken *t, const char *use)
{
    struct job_row row;
    struct error ignored; /* the form then offers the output */
    if (!texts_have(t->own.rules.list_output, use))
        return false;
    if (state_get_job(t->above.view, &t->own.id, &row, &ignored) != STATUS_OK)
        return false;

    const struct bytes config = document_member(row.document, "config");
    return config.size == 0 || memmem(config.data, config.size, use, strlen(use)) == NULL;
}

static void write_outputs(struct taken *t, struct json_writer *w)
{
    char text[JOB_NAME_TEXT_SIZE + KEY_SIZE];
    struct job_spec spec;
    json_key(w, "outputs");
    json_array_begin(w);
    for (const char *use = NULL; (use = texts_next(t->own.rules.value_uses, use)) != NULL;) {
        if (is_only_list(t, use))
            continue;

        const char *dot = strrchr(use, '.');
        if (dot == NULL || !lineage_find(&t->above, (struct bytes){use, (size_t)(dot - use)}, &spec))
            continue;
        (void)snprintf(text, sizeof text, "%s%.65s", spec.name, dot);
        json_string(w, text);
    }
    json_array_end(w);
}

/* Names the job whose list has the items of this step, unless it is outside of the caller's scope. */
static enum status write_list_job(const struct taken *t, struct json_writer *w, struct error *err)
{
    struct state_view *view = t->above.view;
    const struct job_spec *step = t->fan_out == t->own.serial ? &t->own : &t->with_each;
    if (t->fan_out == 0 || step->rules.list_output.size == 0)
        return STATUS_OK;

    struct job_row row;
    const char *output = NULL;
    const enum status status = fan_out_find_source(view, step, &row, &output, err);
    if (status != STATUS_OK)
        return or_absent(status);

    struct job_spec source;
    TRY(state_get_spec(view, row.serial, &source, err));
    if (t->scope == NULL || scope_has_job(view, source.serial, t->scope))
        json_member_string(w, "list_job", source.name);
    return STATUS_OK;
}

enum status given_describe(struct state_view *view, uint64_t serial, const struct scope *scope, struct buffer *out,
                           struct error *err)
{
    struct json_writer w = json_writer_on(out);
    struct taken taken;
    enum status status = taken_init(&taken, view, serial, scope, true, err);
    if (status == STATUS_OK) {
        json_object_begin(&w);
        if (taken.own.rules.set_count > 0)
            sets_write(taken.own.rules.sets, &w);
        json_key(&w, "params");
        json_tree(&w, taken.declarations);
        write_outputs(&taken, &w);
        status = write_list_job(&taken, &w, err);
        json_object_end(&w);
    }
    if (status == STATUS_OK && out->failed != STATUS_OK)
        status = error_no_memory(err);
    taken_deinit(&taken);
    return status;
}
