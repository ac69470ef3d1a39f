#include "node/runner/values.h"

#include <stdio.h>
#include <stdlib.h>

#include "exec/attempt/expectation.h"
#include "exec/attempt/params.h"
#include "exec/attempt/run_values.h"
#include "lib/base/cleanup.h"
#include "lib/base/codec.h"
#include "lib/base/jobs/file_pattern.h"
#include "lib/base/json_get.h"
#include "lib/base/map.h"
#include "lib/options/value_places.h"
#include "lib/shell/command_uses.h"
#include "model/lineage.h"
#include "node/runner/runner_internal.h"
#include "state/level.h"
#include "state/policy/old_rules.h"
#include "state/rounds/conditions.h"
#include "state/rounds/read.h"
#include "state/rounds/shared.h"
#include "state/rounds/values.h"
#include "state/runs/inputs.h"
#include "state/sets/items.h"
#include "state/values/list.h"
#include "state/values/outputs.h"
#include "state/values/params.h"
#include "state/tables.h"
#include "state/warnings/kinds.h"

/* --- the job --- */

static void add_declared(const cJSON *item, struct buffer *out)
{
    char name[OUTPUT_NAME_SIZE], source[sizeof "?" + OUTPUT_POINTER_MAX];
    const bool is_optional = output_split(item->string != NULL ? item->string : item->valuestring, name);
    (void)snprintf(source, sizeof source, "%s%s", is_optional ? "?" : "",
                   item->string != NULL ? item->valuestring : "");
    values_add(out, name, VALUE_TEXT, source);
}

/* Only these executors fail an attempt for a sign that a job can accept (plugins/accepted_warnings.h). */
static enum status read_accepted_warnings(struct job *job, struct error *err)
{
    buffer_init(&job->accepted_warnings, RUN_VALUES_MAX);
    if (!command_is_among(job->executor, " http sql container "))
        return STATUS_OK;

    const cJSON *item;
    cJSON_ArrayForEach(item, json_get(job->document, ACCEPTED_WARNINGS))
        if (cJSON_IsString(item) && warning_id_kind(item->valuestring) == WARNING_EXECUTOR)
            buffer_appendf(&job->accepted_warnings, "%s ", item->valuestring);
    return job->accepted_warnings.failed ? error_no_memory(err) : STATUS_OK;
}

enum status values_read_job(struct job *job, struct bytes document, struct error *err)
{
    const cJSON *params = json_get(job->document, "params"), *item;
    buffer_init(&job->outputs, RUN_VALUES_MAX);
    buffer_init(&job->skip_exit_codes, RUN_VALUES_MAX);
    cJSON_ArrayForEach(item, json_get(job->document, "outputs"))
        if (cJSON_IsString(item))
            add_declared(item, &job->outputs);
    cJSON_ArrayForEach(item, json_get(job->document, "skip_exit_codes"))
        put_u8(&job->skip_exit_codes, (uint8_t)item->valueint);
    buffer_init(&job->expect, RUN_VALUES_MAX);
    expectation_encode(json_get(job->document, "expect"), &job->expect);
    job->is_guarded = json_has_true(job->document, "guarded");
    job->observes_guards = json_has_true(job->document, "observe_guards");
    job->gathers = json_has_true(job->document, "gather");
    job->has_references = value_reference_is_in(document);
    if (job->outputs.failed != STATUS_OK || job->skip_exit_codes.failed != STATUS_OK || job->expect.failed != STATUS_OK)
        return error_no_memory(err);
    TRY(read_accepted_warnings(job, err));
    return params != NULL ? params_compile_stored(params, &job->params, err) : STATUS_OK;
}

/* --- whether a job above declares a value --- */

struct search {
    struct map seen;
    struct buffer serials; /* in the order in which they were found */
};

static void search_init(struct search *s)
{
    map_init(&s->seen);
    buffer_init(&s->serials, SIZE_MAX / 2); /* the number of jobs limits it */
}

static enum status search_end(struct search *s, enum status status, struct error *err)
{
    if (status == STATUS_OK && s->serials.failed != STATUS_OK)
        status = error_no_memory(err);
    uint32_t cursor = 0;
    for (void *key; (key = map_next(&s->seen, &cursor)) != NULL;)
        free(key);
    map_deinit(&s->seen);
    buffer_deinit(&s->serials);
    return status;
}

static enum status add_parents(struct search *s, struct state_view *view, uint64_t child, struct error *err)
{
    struct rows rows = rows_of(view, KEY(&parents_table, child), err);
    while (rows_next_key(&rows)) {
        const uint64_t serial = key_number(&rows.key, 1);
        if (map_get(&s->seen, &serial, sizeof serial) != NULL)
            continue;
        buffer_append(&s->serials, &serial, sizeof serial);
        uint64_t *key = malloc(sizeof *key); /* the map keeps the pointer */
        if (key != NULL)
            *key = serial;
        if (key == NULL || map_put(&s->seen, key, sizeof *key, key, NULL) != STATUS_OK) {
            free(key);
            s->serials.failed = STATUS_NO_MEMORY;
        }
    }
    return rows_end(&rows, STATUS_OK);
}

/* A saved reference does not become plain text when the job above removes its last declaration. */
static enum status inherits_values(struct state_view *view, uint64_t serial, bool *ret, struct error *err)
{
    struct search s;
    struct job_spec spec = {.serial = 0};
    enum status status = or_absent(state_get_spec(view, serial, &spec, err));
    *ret = spec.rules.value_uses.size > 0;
    search_init(&s);
    for (size_t at = 0; status == STATUS_OK && !*ret; at += sizeof serial) {
        status = add_parents(&s, view, serial, err);
        if (status != STATUS_OK || at == s.serials.size)
            break;
        memcpy(&serial, s.serials.data + at, sizeof serial);
        if ((status = state_get_spec(view, serial, &spec, err)) == STATUS_OK)
            *ret = spec.rules.param_names.size > 0 || spec.rules.outputs.size > 0;
    }
    return search_end(&s, status, err);
}

/* --- inherited parameters of a job with an option for administrators, such as `user` --- */

/* NOT_FOUND: the job does not declare it. */
static enum status check_against(struct state_view *view, uint64_t serial, const struct value *value, struct error *err)
{
    struct params *params = NULL;
    struct job_spec spec;
    struct job_row job;
    enum status status = state_get_spec(view, serial, &spec, err);
    if (status || !value_names_have(spec.rules.param_names, value->name))
        return status ? status : STATUS_NOT_FOUND;
    if (!(status = state_get_job(view, &spec.id, &job, err)) &&
        !(status = params_of_document(job.document, &params, err)))
        status = params_check(params, value, err);
    params_free(params);
    return status;
}

/* On each way up the nearest declaration counts, and one of these must accept the value. NOT_FOUND: no
 * job declares it. */
static enum status check_inherited_value(struct state_view *view, uint64_t serial, const struct value *value,
                                         struct error *err)
{
    struct search s;
    enum status verdict = STATUS_NOT_FOUND;
    search_init(&s);
    enum status status = add_parents(&s, view, serial, err);
    for (size_t at = 0; status == STATUS_OK && verdict != STATUS_OK && at < s.serials.size; at += sizeof serial) {
        memcpy(&serial, s.serials.data + at, sizeof serial);
        status = check_against(view, serial, value, err);
        if (status == STATUS_NOT_FOUND) {
            status = add_parents(&s, view, serial, err);
        } else if (status == STATUS_OK || status == STATUS_INVALID) {
            verdict = status;
            status = STATUS_OK;
        }
    }
    if (status == STATUS_OK && verdict == STATUS_INVALID) /* readers of this run may not see the rules of that job */
        status =
            error_set(err, verdict, "parameter \"%s\": the job above that declares it refuses its value", value->name);
    return search_end(&s, status ? status : verdict, err);
}

/* A value can pass the job that limits it: in a replay of its old version, past a mark, or with `on: any`. One
 * without a declaration has no limits, so it is left out, as in a new round. *values then borrows `kept`. */
static enum status check_inherited(struct state_view *view, const struct job *job, struct buffer *kept,
                                   struct bytes *values, struct error *err)
{
    enum status status = STATUS_OK;
    struct buffer checked;
    buffer_init(&checked, RUN_VALUES_MAX);
    for (struct value value = {.name = NULL}; status == STATUS_OK && values_next(*values, &value);) {
        const struct bytes one = value_as_list(&value);
        if (!params_declare(job->params, value.name))
            status = check_inherited_value(view, job->key.serial, &value, err);
        if (status == STATUS_OK)
            buffer_append(&checked, one.data, one.size);
        status = or_absent(status);
    }
    buffer_deinit(kept);
    *kept = checked;
    *values = buffer_bytes(kept);
    return status == STATUS_OK && kept->failed ? error_no_memory(err) : status;
}

/* --- outputs of the jobs above --- */

struct taking {
    struct state_view view;
    const struct open_run *run;
    struct buffer used;
    struct error *err;
};

static enum status say_missing(struct taking *t, const struct value_reference *reference, uint64_t serial)
{
    struct job_spec spec;
    const bool is_known = serial != 0 && state_get_spec(&t->view, serial, &spec, t->err) == STATUS_OK;
    const struct bytes job = is_known ? (struct bytes){spec.name, strlen(spec.name)} : reference->job;
    return error_set(t->err, STATUS_INVALID,
                     "the round has no output %.*s.%.*s; run that job first, or give the output with the trigger or "
                     "when you mark the job as done, or write a default with :- into the reference",
                     (int)job.size, (const char *)job.data, (int)reference->name.size,
                     (const char *)reference->name.data);
}

/* An approval binds the outputs: what the round has got since does not count. As state_find_referred_output. */
static enum status find_output(struct taking *t, const struct value_reference *reference, const char *key,
                               uint64_t *ret_serial, struct value *ret)
{
    const struct bytes record = t->run->extras.approval.inputs;
    const enum status status =
        state_find_referred_output(&t->view, run_round(t->run), t->run->serial, reference, ret_serial, ret, t->err);
    if (inputs_find_output(record, key, ret))
        return STATUS_OK;
    return status == STATUS_OK && record.size > 0 ? STATUS_NOT_FOUND : status;
}

/* Whether the job also runs after a failure of a parent. As for any other output, only such a job sees the values of
 * failed items. A step that a person has started without these items must not take their values for results. */
static enum status runs_after_failures(struct taking *t, bool *ret)
{
    struct link_walk walk;
    link_walk_init(&walk, &t->view, &parents_table, t->run->serial, t->err);
    while (!*ret && link_walk_next(&walk))
        *ret = walk.on != LINK_ON_SUCCESS;
    return link_walk_end(&walk, STATUS_OK);
}

/* Appends the whole text of an output of the job `serial`, and sets its kind. `value` borrows from the view. */
static enum status read_output(struct taking *t, uint64_t serial, struct value *value, struct buffer *out)
{
    struct long_value stored;
    if (!long_value_parse_stub(serial, value->text, &stored)) {
        buffer_append_string(out, value->text);
        return STATUS_OK;
    }

    value->kind = stored.is_json ? VALUE_JSON : VALUE_TEXT;
    buffer_expect(out, stored.size + 1);
    return state_read_long_value(&t->view, &stored, 0, stored.size, out, t->err);
}

/* Hides the values of failed items in the array that `entry` has from the offset `at` on. */
static void hide_failures(struct buffer *entry, size_t at)
{
    if (!list_has_failures(entry->data + at))
        return;

    struct buffer hidden = {.limit = entry->limit};
    buffer_expect(&hidden, entry->size + 1);
    buffer_append(&hidden, entry->data, at);
    list_hide_failures(entry->data + at, &hidden);
    buffer_deinit(entry);
    *entry = hidden;
}

/* Joins two lists of values in `list`. It copies the smaller one, because the other may have many megabytes. */
static void join_values(struct buffer *list, struct buffer *other)
{
    if (other->size > list->size) {
        const struct buffer larger = *other;
        *other = *list;
        *list = larger;
    }

    if (other->failed)
        list->failed = other->failed;
    for (struct value value = {.name = NULL}; !list->failed && values_next(buffer_bytes(other), &value);)
        values_add(list, value.name, value.kind, value.text);
}

/* Adds the output of the job `serial` under this key, with its whole text. `value` borrows from the view. */
static enum status use_output(struct taking *t, const char *key, uint64_t serial, struct value value)
{
    /* The text is read straight into a list of one value, in place of an empty text. */
    auto_buffer struct buffer entry = {.limit = RUN_VALUES_MAX};
    values_append(&entry, key, VALUE_TEXT, "");
    if (entry.failed)
        return error_no_memory(t->err);
    const size_t text_at = --entry.size;

    const enum status status = read_output(t, serial, &value, &entry);
    if (status == STATUS_NOT_FOUND)
        return error_set(t->err, STATUS_INVALID, "the output %s is no longer stored; repeat the job that gives it",
                         strrchr(key, '.') + 1);
    TRY(status);
    if (entry.failed)
        return error_no_memory(t->err);
    entry.data[text_at - 1] = (char)value.kind;

    bool is_as_stored = value.kind != VALUE_JSON;
    if (!is_as_stored)
        TRY(runs_after_failures(t, &is_as_stored));
    if (!is_as_stored)
        hide_failures(&entry, text_at);

    buffer_append_char(&entry, '\0');
    if (entry.failed)
        t->used.failed = entry.failed;
    else
        join_values(&t->used, &entry);
    return STATUS_OK;
}

static enum status take_output(struct taking *t, const struct value_reference *reference)
{
    char key[RUN_VALUE_KEY_SIZE], fallback[VALUE_REFERENCE_DEFAULT_MAX + 1];
    uint64_t serial = 0;
    struct value value;
    if (reference->fallback.data != NULL) {
        run_values_default_key(reference, key);
        (void)snprintf(fallback, sizeof fallback, "%.*s", (int)reference->fallback.size,
                       (const char *)reference->fallback.data);
        values_add(&t->used, key, VALUE_TEXT, fallback);
    }
    (void)snprintf(key, sizeof key, "%.*s", (int)reference->key.size, (const char *)reference->key.data); /* fits */
    if (values_find(buffer_bytes(&t->used), key, &value))
        return STATUS_OK;
    const enum status status = find_output(t, reference, key, &serial, &value);
    if (status == STATUS_OK)
        return use_output(t, key, serial, value);
    if (status != STATUS_NOT_FOUND)
        return status;
    return reference->fallback.data != NULL ? STATUS_OK : say_missing(t, reference, serial);
}

static enum status take_outputs(struct taking *t, const cJSON *json)
{
    const char *text = cJSON_GetStringValue(json);
    struct bytes rest = {text, text != NULL ? strlen(text) : 0};
    const cJSON *member;
    for (struct value_reference reference; value_reference_next(&rest, &reference);)
        if (reference.job.size > 0 && take_output(t, &reference) != STATUS_OK)
            return t->err->code;
    cJSON_ArrayForEach(member, json)
        if (take_outputs(t, member) != STATUS_OK)
            return t->err->code;
    return STATUS_OK;
}

/* Overrides can add references, and remove them. */
static enum status take_outputs_of_config(struct taking *t, const struct job *job)
{
    cJSON *patch = NULL;
    if (t->run->overrides.size == 0)
        return take_outputs(t, job->config);
    if (json_parse(t->run->overrides.data, t->run->overrides.size, &patch, t->err) != STATUS_OK)
        return error_wrap(t->err, "the overrides of this run");
    cJSON *config = config_merge(job->config, patch);
    const enum status status = config != NULL ? take_outputs(t, config) : error_no_memory(t->err);
    cJSON_Delete(config);
    cJSON_Delete(patch);
    return status;
}

static enum status follow_references(const struct state *state, const struct job *job, struct taking *t,
                                     struct run_values *values)
{
    enum status status = state_view_begin(state, &t->view, t->err);
    if (status != STATUS_OK)
        return status;
    values->are_references_live = values->params.size > 0 || values->declared.size > 0;
    if (!values->are_references_live)
        status = inherits_values(&t->view, job->key.serial, &values->are_references_live, t->err);
    if (status == STATUS_OK && values->are_references_live)
        status = take_outputs_of_config(t, job);
    state_view_end(&t->view);
    values->used = buffer_bytes(&t->used);
    return status;
}

/* --- outputs that are lists --- */

static enum status add_lists(struct state_view *view, const struct open_run *run, struct buffer *words,
                             bool *ret_repeats, struct error *err)
{
    char id[ID_TEXT_SIZE];
    id_format(JOB_ID_PREFIX, &run->job, id);
    const size_t size = strlen(id);

    __attribute__((cleanup(lineage_deinit))) struct lineage below;
    lineage_init(&below, view, &children_table);
    lineage_add_links(&below, run->serial);
    for (const struct relative *at = lineage_next(&below, NULL); at != NULL; at = lineage_next(&below, at)) {
        struct job_spec step;
        const char *use = lineage_read(&below, at->serial, &step) ? texts_next(step.rules.list_output, NULL) : NULL;
        if (use == NULL || strncmp(use, id, size) != 0)
            continue;
        buffer_appendf(words, "%s ", use + size + strlen("."));
        *ret_repeats |= step.rules.only_new != 0;
    }

    if (below.status && below.status != STATUS_TOO_MANY)
        return lineage_error(&below, err);
    return words->failed ? error_no_memory(err) : STATUS_OK;
}

static bool takes_long_lists(const struct runner *runner)
{
    return level_has_rule(cluster_feature_level(runner->cluster), RULE_LONG_LISTS);
}

/* Finds the outputs of the job from which a step below it takes its items. They may be long. Commands and webhooks also
 * check their form. */
static enum status find_lists(const struct runner *runner, const struct job *job, const struct open_run *run,
                              struct buffer *words, bool *ret_repeats, struct error *err)
{
    const bool needs_lists = takes_long_lists(runner) || command_is_among(job->executor, " shell kubernetes http ");
    if (job->outputs.size == 0 || !needs_lists)
        return STATUS_OK;

    if (strcmp(job->executor, FILES_EXECUTOR) == 0) /* it may have no step yet */
        buffer_append_string(words, FILES_OUTPUT " ");

    struct state_view view;
    TRY(state_view_begin(cluster_state(runner->cluster), &view, err));
    const enum status status = add_lists(&view, run, words, ret_repeats, err);
    state_view_end(&view);
    return status;
}

/* --- all values of a run --- */

static enum status encode(const struct run_values *values, enum status used, struct buffer *out, struct error *err)
{
    const bool has_flags = values->are_references_live || values->is_guarded || values->observes_guards;
    if (values->params.size + values->declared.size + values->skip_exit_codes.size + values->expect.size > 0 ||
        has_flags || values->accepted_warnings != NULL)
        run_values_encode(values, out);
    const bool is_too_large = out->failed == STATUS_TOO_LARGE || out->size + values->apart_size > RUN_VALUES_MAX;
    if (used == STATUS_TOO_LARGE || is_too_large)
        return error_set(err, STATUS_TOO_LARGE,
                         "the parameters and the outputs that the job refers to are larger than %d MiB",
                         RUN_INPUTS_BYTES_MAX >> 20);
    return used == STATUS_OK && out->failed == STATUS_OK ? STATUS_OK : error_no_memory(err);
}

/* A call has only values that its job declared. Without this check, it would run with the default of a renamed
 * parameter. */
static enum status check_declared(const struct params *params, struct bytes values, struct error *err)
{
    for (struct value value = {.name = NULL}; values_next(values, &value);)
        if (!params_declare(params, value.name))
            return error_set(err, STATUS_INVALID,
                             "the call has a value for parameter \"%s\", which the job does not declare", value.name);
    return STATUS_OK;
}

/* A job on hosts may have an executor that this node lacks, and any of its options may be one. */
static bool is_protected(const struct runner *runner, const struct job *job)
{
    const struct instance *instance = instance_find(runner, job->executor);
    return instance == NULL ||
           plugin_schema_find_restricted(instance_component(instance, job->executor)->schema, job->config) != NULL;
}

/* `run` may come from a change, which has no shared parameters. *ret may borrow from `kept`. */
static enum status read_params(const struct runner *runner, const struct job *job, const struct open_run *run,
                               struct buffer *kept, struct bytes *ret, struct error *err)
{
    struct state_view view;
    *ret = run->extras.params;
    const bool checks = (ret->size > 0 || run->extras.shared.number != 0) && is_protected(runner, job);
    if (run->extras.shared.number == 0 && !checks)
        return STATUS_OK;
    enum status status = state_view_begin(cluster_state(runner->cluster), &view, err);
    if (status != STATUS_OK)
        return status;
    if (ret->size == 0)
        status = state_get_shared_params(&view, run, kept, ret, err);
    if (status == STATUS_OK && checks)
        status = check_inherited(&view, job, kept, ret, err);
    state_view_end(&view);
    return status;
}

/* An edit can give `gather` to a job whose runs for single items are waiting. They would take one item for all. */
static enum status check_gather(const struct runner *runner, const struct job *job, const struct open_run *run,
                                struct error *err)
{
    if ((run->extras.round_flags & ROUND_OF_SET) == 0 || !job->gathers)
        return STATUS_OK;

    struct state_view view;
    struct round_row round;
    TRY(state_view_begin(cluster_state(runner->cluster), &view, err));
    const enum status status = row_get_or_zeros(&view, KEY(&rounds_table, run_round(run)), &round, err);
    state_view_end(&view);
    TRY(status);
    if (!round_is_item(&round))
        return STATUS_OK;

    char parent[ID_TEXT_SIZE];
    id_format(EXECUTION_ID_PREFIX, &round.parent, parent);
    return error_set(
        err, STATUS_INVALID,
        "this run is for one item, but an edit has given the job \"gather\" since; to run it once for all: "
        "chronosctl round retry %s",
        parent);
}

enum status values_take(const struct runner *runner, const struct job *job, const struct open_run *run,
                        struct buffer *out, struct buffer *inputs, struct error *err)
{
    struct taking t = {.run = run, .err = err};
    struct buffer shared, accepted;
    struct run_values values = {.declared = buffer_bytes(&job->outputs),
                                .skip_exit_codes = buffer_bytes(&job->skip_exit_codes),
                                .expect = buffer_bytes(&job->expect),
                                .is_guarded = job->is_guarded,
                                .observes_guards = job->observes_guards,
                                .accepted_warnings = values_words(&job->accepted_warnings)};
    auto_buffer struct buffer lists = {.limit = RUN_VALUES_MAX};
    buffer_init(out, RUN_VALUES_MAX);
    buffer_init(&t.used, RUN_VALUES_MAX);
    buffer_init(&shared, RUN_PARAMS_BYTES_MAX);
    buffer_init(&accepted, RUN_VALUES_MAX);
    enum status status = check_gather(runner, job, run, err);
    if (status == STATUS_OK)
        status = read_params(runner, job, run, &shared, &values.params, err);
    if (status == STATUS_OK && run->trigger == TRIGGER_CALL)
        status = check_declared(job->params, values.params, err);
    if (status == STATUS_OK && job->params != NULL &&
        (status = params_accept(job->params, values.params, &accepted, err)) == STATUS_OK)
        values.params = buffer_bytes(&accepted);
    if (status == STATUS_OK && run->trigger == TRIGGER_BACKFILL &&
        !run_values_digest(values.params, params_defaults(job->params), &values.params_digest))
        status = error_no_memory(err);
    if (status == STATUS_OK && (job->has_references || value_reference_is_in(run->overrides)))
        status = follow_references(cluster_state(runner->cluster), job, &t, &values);
    if (status == STATUS_OK)
        status = find_lists(runner, job, run, &lists, &values.repeats_lists, err);
    values.lists = values_words(&lists);
    values.takes_long_lists = takes_long_lists(runner);
    if (inputs != NULL) {
        values.apart_size = (uint32_t)values.used.size;
        values.used = (struct bytes){NULL, 0};
    }
    if (status == STATUS_OK)
        status = encode(&values, t.used.failed, out, err);
    buffer_deinit(&shared);
    buffer_deinit(&accepted);
    if (status == STATUS_OK && inputs != NULL)
        *inputs = t.used;
    else
        buffer_deinit(&t.used);
    return status;
}
