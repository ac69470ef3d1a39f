/* The fields of a document that a plan would change. For a stored job, the plan compares the two normalised texts, and
 * so it also notices a new secret. It has no such texts for a resource, a new job, a job that another node has checked,
 * or a caller who may not see secrets. Then it compares the two documents as the API shows them. */
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/jobs/job_file.h"
#include "lib/base/json_get.h"
#include "model/dependencies.h"
#include "model/references.h"
#include "node/api/jobs/jobs.h"
#include "node/api/plans/plan.h"
#include "node/api/request/answer.h"
#include "node/views/versions.h"

/* Sets `fields`. `view` has the names of the jobs that references name by id; NULL: there are no such references.
 * True: the sides differ. */
static bool list_fields(const struct plan_step *step, struct state_view *view, const struct version *before,
                        const struct version *after)
{
    auto_buffer struct buffer fields = {.limit = API_ANSWER_MAX};
    struct json_writer w = json_writer_on(&fields);
    json_array_begin(&w);
    version_write_changes(&w, before, after);
    json_array_end(&w);

    const bool differs = fields.size > strlen("[]");
    if (view != NULL)
        references_show_names(view, &fields, 0);
    step->item->fields = differs && !fields.failed ? plan_copy_detail(step->plan, buffer_bytes(&fields)) : NULL;
    return differs;
}

/* --- the texts of a stored job --- */

/* Completes a side of the step's differences. *ret borrows from it. */
static enum status make_side(const struct plan *plan, struct state_view *view, struct job_side *side, bool enabled,
                             struct bytes depends, struct version *ret, struct error *err)
{
    if (!job_side_complete(side, plan->api->config.registry, enabled, view, depends))
        return error_no_memory(err);
    if (!job_file_sort_depends(side->members) || !job_file_sort_depends(side->masked))
        return error_no_memory(err);

    ret->document = side->members;
    ret->shown = side->masked;
    return STATUS_OK;
}

static enum status compare_texts(struct plan_step *step, struct state_view *view, bool *ret_differs, struct error *err)
{
    struct plan_item *item = step->item;
    struct job_differences *differences = &step->differences;
    struct job_row row;
    struct job_spec spec;
    auto_buffer struct buffer depends = {.limit = DEPENDS_BYTES_MAX};
    TRY(state_get_job(view, &item->job, &row, err));
    TRY(job_spec_decode(0, buffer_bytes(&step->part.spec), &spec, err));
    if (!item->stored.is_plain)
        TRY(depends_load(view, row.serial, &depends, err));

    TRY(job_differences_find(row.document, buffer_bytes(&step->part.document), differences, err));
    TRY(job_differences_are_masked(differences, step->plan->api->config.registry, &item->has_other_secret, err));

    struct version before = {.document = NULL}, after = {.document = NULL};
    TRY(make_side(step->plan, view, &differences->before, row.enabled, buffer_bytes(&depends), &before, err));
    TRY(make_side(step->plan, view, &differences->after, spec.enabled, buffer_bytes(&step->part.depends), &after, err));

    const bool has_parents = depends.size > 0 || step->part.depends.size > 0;
    *ret_differs = list_fields(step, has_parents ? view : NULL, &before, &after);
    return STATUS_OK;
}

/* --- documents as the API shows them --- */

static bool copy_member(cJSON *to, const cJSON *from, const char *name)
{
    const cJSON *value = json_get(from, name);
    cJSON_DeleteItemFromObjectCaseSensitive(to, name);
    cJSON *copy = cJSON_Duplicate(value, true);
    if (value == NULL || cJSON_AddItemToObject(to, name, copy))
        return true;
    cJSON_Delete(copy);
    return false;
}

static void strip(cJSON *shown, enum plan_kind kind)
{
    for (const char *const *name = job_field_names(JOB_NAMES_READ_ONLY); kind == PLAN_JOB && *name != NULL; name++)
        cJSON_DeleteItemFromObjectCaseSensitive(shown, *name);
    cJSON_DeleteItemFromObjectCaseSensitive(shown, "warnings");
    cJSON_DeleteItemFromObjectCaseSensitive(shown, "warning_details");
    cJSON_DeleteItemFromObjectCaseSensitive(shown, "secrets_differ");
}

static enum status write_stored(const struct plan *plan, const struct plan_item *item, struct state_view *view,
                                struct buffer *shown, struct error *err)
{
    if (item->kind == PLAN_JOB) {
        struct job_row row;
        TRY(state_get_job(view, &item->job, &row, err));
        TRY(job_write_stored(plan->api, view, &item->job, &row, PLUGIN_READER_KNOWN, shown, err));
        buffer_append_char(shown, '}');
        return STATUS_OK;
    }

    const struct resource_type *type = plan->types[item->kind];
    struct resource resource;
    TRY(type->get(view, item->name, &resource, err));
    if (type->show != NULL)
        return type->show(plan->api, resource.row.document, PLUGIN_READER_KNOWN, shown, err);
    buffer_append(shown, resource.row.document.data, resource.row.document.size);
    return STATUS_OK;
}

/* A new document has a default for each field; only those that it sets are of interest. It may write the options of its
 * executor in several ways. */
static void keep_given(cJSON *shown, const cJSON *given)
{
    for (cJSON *member = shown->child, *next; member != NULL; member = next) {
        next = member->next;
        if (strcmp(member->string, "name") == 0 ||
            (json_get(given, member->string) == NULL && strcmp(member->string, "config") != 0))
            cJSON_Delete(cJSON_DetachItemViaPointer(shown, member));
    }
}

/* Another node has checked the job without its references to new documents. */
static bool restore_references(cJSON *shown, const cJSON *given)
{
    static const char *const names[] = {"depends_on", "exclude", "only", "notify"};
    bool done = true;
    for (size_t i = 0; done && i < sizeof names / sizeof *names; i++) {
        const cJSON *written = json_get_given(given, names[i]);
        if (written != NULL &&
            cJSON_GetArraySize(json_get(shown, names[i])) < (cJSON_IsArray(written) ? cJSON_GetArraySize(written) : 1))
            done = copy_member(shown, given, names[i]);
    }
    return done;
}

/* Turns `wanted`, a copy of the dry run's response, into the new side, and writes the old side to `stored`. */
static enum status read_shown(const struct plan_step *step, struct state_view *view, cJSON *wanted,
                              struct buffer *stored, struct error *err)
{
    const struct plan_item *item = step->item;
    const bool is_new = item->stored.version == 0;
    auto_json cJSON *given = NULL;
    if (is_new || step->is_passed)
        TRY(json_parse(item->text.data, item->text.size, &given, err));
    if (step->is_passed && !restore_references(wanted, given))
        return error_no_memory(err);
    if (!is_new)
        return write_stored(step->plan, item, view, stored, err);

    keep_given(wanted, given);
    buffer_append_string(stored, json_get(wanted, "config") != NULL ? "{\"config\":{}}" : "{}");
    return STATUS_OK;
}

static bool has_mask(const cJSON *value)
{
    const cJSON *member;
    cJSON_ArrayForEach(member, value)
        if (has_mask(member))
            return true;
    return cJSON_IsString(value) && strstr(value->valuestring, PLUGIN_SECRET_MASK) != NULL;
}

static enum status compare_shown(struct plan_step *step, struct state_view *view, const cJSON *answer,
                                 bool *ret_differs, struct error *err)
{
    struct plan_item *item = step->item;
    auto_buffer struct buffer stored = {.limit = API_ANSWER_MAX};
    auto_json cJSON *before = NULL;
    auto_json cJSON *after = cJSON_Duplicate(answer, true);
    if (after == NULL)
        return error_no_memory(err);
    TRY(read_shown(step, view, after, &stored, err));
    if (stored.failed)
        return error_no_memory(err);
    TRY(json_parse(stored.data, stored.size, &before, err));

    strip(before, item->kind);
    strip(after, item->kind);
    if (!job_file_sort_depends(before) || !job_file_sort_depends(after))
        return error_no_memory(err);
    *ret_differs = list_fields(step, NULL, &(struct version){.document = before, .shown = before},
                               &(struct version){.document = after, .shown = after});

    const bool is_blind = step->plan->set.is_blind;
    item->has_other_secret = !is_blind && json_has_true(answer, "secrets_differ");
    item->has_uncompared_secret = is_blind && item->stored.version > 0 && has_mask(after);
    return STATUS_OK;
}

/* --- both --- */

bool plan_compares_texts(const struct plan_step *step)
{
    const struct plan_item *item = step->item;
    const bool updates_job = item->kind == PLAN_JOB && item->stored.version > 0 && item->text.size > 0;
    return updates_job && !step->is_passed && !step->plan->set.is_blind;
}

bool plan_compare(struct plan_step *step, struct state_view *view, const cJSON *answer)
{
    struct error ignored; /* the plan stops */
    bool differs = false;
    enum status status;
    if (plan_compares_texts(step))
        status = compare_texts(step, view, &differs, &ignored);
    else
        status = compare_shown(step, view, answer, &differs, &ignored);

    if (status)
        plan_stop(step->plan, STATUS_NOT_READY, "the %s \"%s\" cannot be compared now; try again",
                  plan_kinds[step->item->kind].noun, step->item->name);
    return differs;
}
