#include "state/rounds/apply/rounds_internal.h"

#include <inttypes.h>
#include <stdio.h>

#include "lib/base/json_get.h"
#include "lib/base/scope.h"
#include "lib/base/secret_reference.h"
#include "lib/secrets/variable.h"
#include "state/hosts/match.h"
#include "state/jobs/selection.h"
#include "state/runs/inputs.h"

enum { VARIABLE_KEPT_MAX = 4096 }; /* each waiting run has a copy; a larger one is bound by its version */
enum { VERSION_TEXT_SIZE = 20 + 1 };

void record_bar(struct apply *a, const char *person)
{
    if (person[0] != '\0' && !texts_have(texts_of(&a->state->people), person))
        texts_add(&a->state->people, person);
}

void principal_copy(struct bytes text, char ret[PRINCIPAL_TEXT_SIZE])
{
    (void)snprintf(ret, PRINCIPAL_TEXT_SIZE, "%s", text.size > 0 ? (const char *)text.data : "");
}

enum status record_parse(struct apply *a, struct bytes text, cJSON **ret)
{
    struct error err;
    *ret = NULL;
    if (text.size == 0 || json_parse(text.data, text.size, ret, &err) != STATUS_NO_MEMORY)
        return STATUS_OK;
    return error_no_memory(a->err);
}

enum status record_finish(struct apply *a, struct run_approval *approval)
{
    const struct buffer *inputs = &a->state->inputs, *people = &a->state->people;
    if (inputs->failed || people->failed)
        return apply_buffer_failed(a, inputs->failed ? inputs : people, "the inputs of a run");
    approval->inputs = buffer_bytes(inputs);
    approval->askers = texts_of(people);
    return STATUS_OK;
}

/* --- the edits of one member of a job, from the newest to the oldest --- */

struct edits {
    struct apply *a;
    const char *member;
    uint64_t serial;
    uint32_t version;
    struct buffer before, after; /* the member as JSON; empty: absent */
    char by[PRINCIPAL_TEXT_SIZE], earlier_by[PRINCIPAL_TEXT_SIZE];
};

static enum status edits_read(struct edits *e, const struct row_key *key)
{
    struct job_row job;
    const enum status status = apply_get(e->a, key, &job);
    if (status)
        return status;
    e->version = job.version;
    principal_copy(job.updated_by, e->earlier_by);
    return apply_keep(e->a, &e->before, document_member(job.document, e->member));
}

/* `before` gets the present text. Call edits_deinit also after an error. */
static enum status edits_init(struct edits *ret, struct apply *a, const struct job_spec *spec, const char *member)
{
    const struct id job = spec->id;
    *ret = (struct edits){.a = a, .member = member, .serial = spec->serial};
    buffer_init(&ret->before, ENTRY_SIZE_MAX);
    buffer_init(&ret->after, ENTRY_SIZE_MAX);
    return edits_read(ret, KEY(&jobs_table, &job));
}

static void edits_deinit(struct edits *e)
{
    buffer_deinit(&e->before);
    buffer_deinit(&e->after);
}

/* NOT_FOUND: the kept versions from `oldest` on show no further one. */
static enum status edits_next(struct edits *e, uint32_t oldest)
{
    enum status status = apply_keep(e->a, &e->after, buffer_bytes(&e->before));
    while (!status && texts_equal(buffer_bytes(&e->before), buffer_bytes(&e->after))) {
        memcpy(e->by, e->earlier_by, sizeof e->by);
        status =
            e->version > oldest ? edits_read(e, KEY(&versions_table, e->serial, e->version - 1)) : STATUS_NOT_FOUND;
    }
    return status;
}

/* --- defaults --- */

static const cJSON *default_of(const cJSON *declaration)
{
    return cJSON_IsObject(declaration) ? json_get_given(declaration, "default") : declaration;
}

static enum status add_changed_defaults(const struct edits *e, struct buffer *givers)
{
    struct buffer *text = &e->a->state->scratch;
    cJSON *before = NULL, *after = NULL;
    const cJSON *param;
    enum status status = record_parse(e->a, buffer_bytes(&e->before), &before);
    if (!status)
        status = record_parse(e->a, buffer_bytes(&e->after), &after);
    cJSON_ArrayForEach(param, after) {
        const cJSON *value = default_of(param);
        if (status || value == NULL || param->string == NULL ||
            cJSON_Compare(value, default_of(json_get(before, param->string)), true))
            continue;
        buffer_clear(text);
        if (cJSON_IsString(value))
            buffer_append_string(text, value->valuestring);
        else
            json_print(text, value);
        if (text->failed)
            status = apply_buffer_failed(e->a, text, "a default");
        else
            givers_add(givers, GIVEN_PARAM, param->string, buffer_bytes(text), e->by);
    }
    cJSON_Delete(before);
    cJSON_Delete(after);
    return status;
}

/* Earlier defaults count too: the round may have begun with one. */
static enum status add_givers_of_job(struct apply *a, uint64_t serial, struct buffer *givers)
{
    struct job_spec spec;
    struct edits edits;
    enum status status = load_spec(a, serial, &spec);
    if (status || spec.version <= 1)
        return or_absent(status);
    status = edits_init(&edits, a, &spec, "params");
    while (!status && !(status = edits_next(&edits, 1)))
        status = add_changed_defaults(&edits, givers);
    edits_deinit(&edits);
    return or_absent(status);
}

enum status settings_add_givers(struct apply *a, uint64_t serial, struct buffer *givers)
{
    struct ancestors above;
    enum status status = find_ancestors(a, serial, &above);
    for (uint32_t left = above.count; left > 0 && !status; left--) /* a value from above wins over a default below */
        status = add_givers_of_job(a, above.serials[left - 1], givers);
    if (!status)
        status = add_givers_of_job(a, serial, givers);
    return status || !givers->failed ? status : apply_buffer_failed(a, givers, "a list of names");
}

/* --- the placement --- */

static void add_placement(struct apply *a, const struct job_spec *spec, const struct buffer *placement, const char *by,
                          const char *revision)
{
    inputs_add(&a->state->inputs,
               &(struct input){INPUT_PLACEMENT, "placement", spec->name, by, revision, VALUE_JSON, placement->data});
    record_bar(a, by);
}

/* A replay has an older version, and the present placement. */
enum status settings_record_placement(struct apply *a, const struct job_spec *spec, const struct open_run *run)
{
    struct edits edits;
    if (!job_runs_on_hosts(&spec->rules) && spec->node_tag_count == 0 && spec->placement != PLACEMENT_LEADER)
        return STATUS_OK;
    enum status status = edits_init(&edits, a, spec, "placement");
    if (!status)
        status = edits_next(&edits, run->job_version);
    if (!or_absent(status) && edits.after.size > 0)
        add_placement(a, spec, &edits.after, status ? "" : edits.by, "");
    edits_deinit(&edits);
    return or_absent(status);
}

static enum status replace_placement(struct apply *a, const struct job_spec *spec, const struct edits *present,
                                     struct run_approval *approval)
{
    struct buffer *inputs = &a->state->inputs, *people = &a->state->people;
    char revision[VERSION_TEXT_SIZE];
    const enum status status = apply_keep(a, people, approval->askers);
    if (status)
        return status;
    (void)snprintf(revision, sizeof revision, "%" PRIu32, spec->version);
    inputs_begin(inputs);
    add_placement(a, spec, &present->before, present->earlier_by, revision);
    for (struct input input = {.value = NULL}; inputs_next(approval->inputs, &input);)
        if (input.kind != INPUT_PLACEMENT)
            inputs_add(inputs, &input);
    return record_finish(a, approval);
}

enum status settings_record_move(struct apply *a, const struct job_spec *spec, struct open_run *run, bool *ret_differs)
{
    struct input known = {.value = ""};
    struct edits edits;
    (void)inputs_find(run->extras.approval.inputs, INPUT_PLACEMENT, "placement", &known);
    enum status status = edits_init(&edits, a, spec, "placement");
    *ret_differs = !status && run->extras.approval.inputs.size > 0 && edits.before.size > 0 &&
                   strcmp(known.value, edits.before.data) != 0;
    if (*ret_differs)
        status = replace_placement(a, spec, &edits, &run->extras.approval);
    edits_deinit(&edits);
    return or_absent(status);
}

/* --- variables --- */

/* NOT_FOUND: the variable does not serve the job. */
static enum status check_served(struct apply *a, const cJSON *variable, uint64_t serial)
{
    struct scope scope;
    if (json_get_given(variable, "tags") == NULL)
        return STATUS_OK;
    if (!scope_read(variable, &scope))
        return STATUS_NOT_FOUND;
    return state_find_selected(&a->view, serial, NO_BYTES, (struct bytes){scope.tags, scope.tags_size}, a->err);
}

/* As with a default, only a change bars its author. A secret bars nobody: whoever rotates it would never approve again.
 * The record has no copy of it, which would outlive the secret and its key. A secret by name is copied as it is stored,
 * because its change must not fail the run. */
static enum status record_variable(struct apply *a, uint64_t serial, const char *name)
{
    struct buffer *document = &a->state->scratch, *inputs = &a->state->inputs;
    char by[PRINCIPAL_TEXT_SIZE], key[VARIABLE_KEY_SIZE];
    struct resource_row row;
    struct input known;
    cJSON *variable = NULL;
    if (inputs_find(buffer_bytes(inputs), INPUT_VARIABLE, name, &known))
        return STATUS_OK;
    enum status status = state_get_resource(&a->view, RESOURCE_VARIABLE, name, &row, a->err);
    if (status)
        return or_absent(status);
    principal_copy(row.updated_by, by);
    variable_value_key(&row, key);
    if ((status = apply_keep(a, document, row.document)) ||
        (status = record_parse(a, buffer_bytes(document), &variable)))
        return status;
    if (variable != NULL && !(status = check_served(a, variable, serial))) {
        const bool is_secret = json_has_true(variable, "secret");
        const bool is_by_name = a->level >= LEVEL_SECRET_NAMES && variable_document_is_by_name(name, variable);
        const bool is_kept = (!is_secret || is_by_name) && document->size <= VARIABLE_KEPT_MAX;
        const enum value_kind kind = is_secret || is_by_name ? VALUE_TEXT : VALUE_JSON;
        inputs_add(inputs, &(struct input){INPUT_VARIABLE, name, "", by, key, kind, is_kept ? document->data : ""});
        record_bar(a, !is_secret && row.version > 1 ? by : "");
    }
    cJSON_Delete(variable);
    return or_absent(status);
}

enum status settings_record_variables(struct apply *a, uint64_t serial, const char *text)
{
    char name[JOB_NAME_TEXT_SIZE];
    enum status status = STATUS_OK;
    for (struct secret_piece piece; !status && (piece = secret_next(&text)).kind != SECRET_END;) {
        if (piece.kind != SECRET_REFERENCE || strcmp(piece.reference, "var") != 0 || piece.size >= sizeof name)
            continue;
        (void)snprintf(name, sizeof name, "%.*s", (int)piece.size, piece.text);
        status = record_variable(a, serial, name);
    }
    return status;
}
