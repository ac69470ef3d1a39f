/* The fields of a document that a plan would change. */
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/jobs/job_file.h"
#include "lib/base/json_get.h"
#include "lib/base/json_members.h"
#include "node/api/jobs/jobs.h"
#include "node/api/plans/plan.h"
#include "node/api/request/answer.h"
#include "node/views/versions.h"

/* NULL: out of memory, or the text has failed. */
static cJSON *parse(const struct buffer *text)
{
    struct error ignored;
    cJSON *json = NULL;
    return !text->failed && json_parse(text->data, text->size, &json, &ignored) == STATUS_OK ? json : NULL;
}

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

/* --- the two sides --- */

/* `real` gets the document with its secrets, of a job. */
static enum status write_stored(const struct plan *plan, const struct plan_item *item, struct state_view *view,
                                struct buffer *shown, struct buffer *real, struct error *err)
{
    struct resource resource;
    struct job_row row;
    if (item->kind == PLAN_JOB) {
        enum status status = state_get_job(view, &item->job, &row, err);
        if (status)
            return status;
        buffer_append(real, row.document.data, row.document.size);
        status = job_write_stored(plan->api, view, &item->job, &row, PLUGIN_READER_KNOWN, shown, err);
        buffer_append_char(shown, '}');
        return status;
    }
    const struct resource_type *type = plan->types[item->kind];
    const enum status status = type->get(view, item->name, &resource, err);
    if (status == STATUS_OK && type->show != NULL)
        return type->show(plan->api, resource.row.document, PLUGIN_READER_KNOWN, shown, err);
    if (status == STATUS_OK)
        buffer_append(shown, resource.row.document.data, resource.row.document.size);
    return status;
}

/* Takes `shown`. `real` empty: the sides are compared as they are shown. */
static bool make_side(cJSON *shown, const struct buffer *real, enum plan_kind kind, struct version *ret)
{
    strip(shown, kind);
    ret->shown = shown;
    if (shown == NULL || !job_file_sort_depends(shown))
        return false;
    ret->document = real->size > 0 ? parse(real) : cJSON_Duplicate(shown, true);
    return ret->document != NULL && copy_member(ret->document, shown, "enabled") &&
           copy_member(ret->document, shown, "depends_on");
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

static bool make_sides(const struct plan_step *step, struct state_view *view, const cJSON *answer,
                       struct version *before, struct version *after)
{
    const struct plan_item *item = step->item;
    const bool is_new = item->stored.version == 0;
    const bool sees_secrets = item->kind == PLAN_JOB && !is_new && !step->is_passed && !step->plan->set.is_blind;
    const struct buffer none = {.size = 0};
    struct buffer shown, real;
    struct error ignored; /* the caller stops the plan */
    cJSON *given = NULL, *wanted = cJSON_Duplicate(answer, true);
    buffer_init(&shown, API_ANSWER_MAX);
    buffer_init(&real, ENTRY_SIZE_MAX);
    bool done = wanted != NULL && (!(is_new || step->is_passed) ||
                                   json_parse(item->text.data, item->text.size, &given, &ignored) == STATUS_OK);
    if (done && step->is_passed)
        done = restore_references(wanted, given);
    if (done && is_new) {
        keep_given(wanted, given);
        buffer_append_string(&shown, json_get(wanted, "config") != NULL ? "{\"config\":{}}" : "{}");
    } else if (done) {
        done = write_stored(step->plan, item, view, &shown, &real, &ignored) == STATUS_OK;
    }
    done = make_side(wanted, sees_secrets ? &step->part.document : &none, item->kind, after) && done &&
           make_side(parse(&shown), sees_secrets ? &real : &none, item->kind, before);
    cJSON_Delete(given);
    buffer_deinit(&shown);
    buffer_deinit(&real);
    return done;
}

static bool has_mask(const cJSON *value)
{
    const cJSON *member;
    cJSON_ArrayForEach(member, value)
        if (has_mask(member))
            return true;
    return cJSON_IsString(value) && strstr(value->valuestring, PLUGIN_SECRET_MASK) != NULL;
}

/* Sets `fields`. True: the sides differ. */
static bool list_fields(const struct plan_step *step, const struct version *before, const struct version *after)
{
    auto_buffer struct buffer fields = {.limit = API_ANSWER_MAX};
    struct json_writer w = json_writer_on(&fields);
    json_array_begin(&w);
    version_write_changes(&w, before, after);
    json_array_end(&w);

    const bool differs = fields.size > strlen("[]");
    step->item->fields = differs && !fields.failed ? plan_copy_detail(step->plan, buffer_bytes(&fields)) : NULL;
    return differs;
}

static void stop_comparing(const struct plan_step *step)
{
    plan_stop(step->plan, STATUS_NOT_READY, "the %s \"%s\" cannot be compared now; try again",
              plan_kinds[step->item->kind].noun, step->item->name);
}

/* For a brief update, whose job has no parents. The sides have only the members that differ, and borrow them from the
 * step. */
static enum status make_brief_sides(struct plan_step *step, struct state_view *view, struct version *before,
                                    struct version *after, struct error *err)
{
    struct job_differences *differences = &step->differences;
    struct job_row row;
    struct job_spec spec;
    TRY(state_get_job(view, &step->item->job, &row, err));
    TRY(job_spec_decode(0, buffer_bytes(&step->part.spec), &spec, err));
    TRY(job_differences_find(row.document, buffer_bytes(&step->part.document), differences, err));

    const struct plugin_registry *registry = step->plan->api->config.registry;
    before->document = differences->before.members;
    after->document = differences->after.members;
    before->shown = job_side_mask(&differences->before, registry);
    after->shown = job_side_mask(&differences->after, registry);
    if (before->shown == NULL || after->shown == NULL)
        return error_no_memory(err);
    step->item->has_other_secret = !differences->are_equal && json_equal(before->shown, after->shown);
    if (row.enabled == spec.enabled)
        return STATUS_OK;

    if (!job_side_add(&differences->before, "enabled", cJSON_CreateBool(row.enabled)))
        return error_no_memory(err);
    if (!job_side_add(&differences->after, "enabled", cJSON_CreateBool(spec.enabled)))
        return error_no_memory(err);
    return STATUS_OK;
}

bool plan_compare(struct plan_step *step, struct state_view *view, const cJSON *answer)
{
    struct plan *plan = step->plan;
    struct plan_item *item = step->item;
    struct version before = {.document = NULL}, after = {.document = NULL};
    if (step->is_brief) {
        struct error ignored; /* the plan stops */
        if (make_brief_sides(step, view, &before, &after, &ignored) == STATUS_OK)
            return list_fields(step, &before, &after);
        stop_comparing(step);
        return false;
    }

    bool differs = false;
    if (make_sides(step, view, answer, &before, &after)) {
        differs = list_fields(step, &before, &after);
        item->has_other_secret = !plan->set.is_blind && json_has_true(answer, "secrets_differ");
        item->has_uncompared_secret = plan->set.is_blind && item->stored.version > 0 && has_mask(after.shown);
    } else {
        stop_comparing(step);
    }
    version_deinit(&before);
    version_deinit(&after);
    return differs;
}
