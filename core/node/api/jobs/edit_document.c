/* The routes that write a job's document: create, put, patch and rollback. They read the request and parse the
 * document; edit_store.c checks and stores it. */
#include <stdio.h>
#include <string.h>

#include "lib/options/schema.h"
#include "lib/base/json_get.h"
#include "lib/base/scalar.h"
#include "node/api/jobs/delegate.h"
#include "node/api/jobs/edit_store.h"
#include "node/api/jobs/finished.h"
#include "node/api/request/file_rights.h"
#include "node/api/request/job_rights.h"
#include "node/api/request/job_scope.h"
#include "node/api/request/query.h"
#include "node/job/masks.h"
#include "node/job/patch.h"
#include "node/job/version.h"
#include "state/scheduler/calls.h"
#include "lib/base/messages/cause.h"

/* --- the request --- */

static enum status read_copy(struct edit *edit, const struct http_request *request, struct error *err)
{
    char text[ID_TEXT_SIZE];
    const enum status status = query_text(request, "copy", text, sizeof text, err);
    if (status || text[0] == '\0')
        return status;
    if (edit->change.caller->role != ROLE_ADMINISTRATOR)
        return error_set(err, STATUS_FORBIDDEN, "only an administrator may take over a copy");
    if (!id_parse(JOB_ID_PREFIX, text, strlen(text), &edit->copy))
        return error_set_cause(err, STATUS_MALFORMED, "invalid_query", SUBJECT("parameter", "copy"),
                               "query parameter copy is a job_id from GET /api/v1/host-jobs");
    return STATUS_OK;
}

static enum status read_upsert(struct edit *edit, const struct http_request *request, struct error *err)
{
    enum status status;
    (void)query_bool(request, "upsert", &edit->upserts, &status, err);
    if (status || !edit->upserts)
        return status;

    struct id id;
    if (id_parse(JOB_ID_PREFIX, edit->reference.data, edit->reference.size, &id))
        return error_set(err, STATUS_MALFORMED, "upsert=true needs the job's name in the path, not its id");
    if (edit->change.only_creates || edit->change.if_match[0] != '\0')
        return error_set(err, STATUS_MALFORMED, "upsert=true cannot be combined with If-Match or If-None-Match");
    return STATUS_OK;
}

/* The executor of the job after this change, as far as the request or this node's state tells it. */
static void find_executor(const struct edit *edit, char out[EXECUTOR_TEXT_SIZE])
{
    struct state_view view;
    struct job_row row;
    struct error ignored; /* the edit will tell it */
    struct id id;
    job_document_executor(edit->change.json, edit->change.api->config.registry, out);
    if (out[0] != '\0' || (edit->kind != EDIT_PATCH && edit->kind != EDIT_ROLLBACK) ||
        state_view_begin(edit_state(edit), &view, &ignored) != STATUS_OK)
        return;
    if (job_lookup(&view, edit->reference, &id, &ignored) == STATUS_OK &&
        state_get_job(&view, &id, &row, &ignored) == STATUS_OK) {
        struct bytes name = document_executor(row.document);
        (void)snprintf(out, EXECUTOR_TEXT_SIZE, "%.*s", (int)name.size, (const char *)name.data); /* fits */
    }
    state_view_end(&view);
}

/* Only a node with the executor can check the config. True: another member does it, and answers. */
static bool is_passed_on(const struct edit *edit, const struct http_request *request)
{
    struct api *api = edit->change.api;
    char executor[EXECUTOR_TEXT_SIZE];
    if (api->is_passed || api->config.runner == NULL || change_is_blind(&edit->change)) /* NULL: a unit test */
        return false;
    if (edit->change.part != NULL && edit->change.part->takes_described)
        return false;
    find_executor(edit, executor);
    return executor[0] != '\0' && !runner_offers(api->config.runner, executor) &&
           delegate_to_member(api, request, executor);
}

static enum status read_request(struct change *change, const struct http_request *request, struct error *err)
{
    struct edit *edit = edit_of(change);
    enum status status = edit_read(change, request, err);
    if (status == STATUS_OK && edit->kind == EDIT_ROLLBACK)
        status = job_version_parse(change->match.params[1], &edit->old_version, err);
    if (status == STATUS_OK)
        (void)query_bool(request, "allow_past", &edit->allows_past, &status, err);
    if (status == STATUS_OK)
        status = read_copy(edit, request, err);
    if (status == STATUS_OK)
        status = read_upsert(edit, request, err);
    if (status || change->body.errors->count > 0)
        return status;
    if (change->only_creates) {
        edit->kind = EDIT_CREATE;
        change->action = change->type->new_action;
        change->http_status = 201;
    }
    return !change_is_prepared(change) && is_passed_on(edit, request) ? change_defer(change, NULL) : STATUS_OK;
}

/* --- the document --- */

static void keep_warnings(struct edit *edit, struct job_document *job)
{
    warnings_deinit(&edit->warnings);
    edit->warnings = job->warnings;
    warnings_init(&job->warnings);
}

static enum status read_long_depends(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    struct edit *edit = data;
    (void)out;
    edit->keeps_long_depends = true;
    return long_depends_read(&edit->long_depends, view, &edit->change.caller->scope, err);
}

static void forget_outdated_depends(struct edit *edit)
{
    if (!edit->keeps_long_depends && edit->long_depends.list != NULL)
        long_depends_forget(&edit->long_depends);
    edit->keeps_long_depends = false;
}

/* A patch keeps the stored options, also those that a new version of the executor has dropped. Says how to remove
 * them. */
static void explain_dropped_options(const struct edit *edit, const cJSON *stored, struct field_errors *errors)
{
    static const char prefix[] = "/config/";
    const struct plugin_component *executor =
        plugin_find(edit->change.api->config.registry, CHRONOS_KIND_EXECUTOR, json_get_text(stored, "executor"));
    if (executor == NULL)
        return;

    for (uint32_t i = 0; i < errors->count && i < API_FIELD_ERRORS_MAX; i++) {
        if (strncmp(errors->items[i].field, prefix, strlen(prefix)) != 0)
            continue;
        const char *key = errors->items[i].field + strlen(prefix);
        const bool is_stored = json_get(json_get(stored, "config"), key) != NULL;
        if (is_stored && !plugin_schema_has_job_key(executor->schema, key)) {
            char message[sizeof errors->items[i].message];
            (void)snprintf(message, sizeof message, "%.150s; to remove it from the job, set \"%.60s\": null",
                           errors->items[i].message, key);
            memcpy(errors->items[i].message, message, strlen(message) + 1);
        }
    }
}

/* `stored` NULL: a new job. The document borrows from it and from `input`. */
static enum status parse_document(struct edit *edit, cJSON *input, const cJSON *stored, struct job_document *ret,
                                  struct error *err)
{
    struct job_defaults defaults = edit_defaults(edit);
    struct field_errors *errors = edit->change.body.errors;
    enum status code = STATUS_NO_MEMORY;
    defaults.is_edited = edit->kind == EDIT_PATCH;
    defaults.keeps_mistakes = edit->kind == EDIT_ROLLBACK;
    defaults.long_depends = change_is_drafted(&edit->change) ? NULL : &edit->long_depends; /* a scan has no draft */
    const bool is_valid = edit->allows_past ? job_finished_parse(input, stored, &defaults, ret, &code, errors)
                                            : job_document_parse(input, stored, &defaults, ret, &code, errors);
    if (!is_valid && edit->long_depends.is_wanted)
        return change_scan(&edit->change, read_long_depends);
    if (!is_valid && edit->kind == EDIT_PATCH)
        explain_dropped_options(edit, stored, errors);
    if (!is_valid)
        return edit_reject_fields(edit, stored == NULL, code, err);
    memcpy(edit->name, ret->spec.name, sizeof edit->name);
    edit->is_autonomous = ret->spec.rules.is_autonomous != 0;
    keep_warnings(edit, ret);
    buffer_clear(&edit->depends);
    const struct bytes links = job_document_links(ret);
    buffer_append(&edit->depends, links.data, links.size);
    return STATUS_OK;
}

/* In place of parse_document. The job only borrows its parts, so it is not freed. */
static enum status take_prepared(struct edit *edit, struct job_document *ret, struct error *err)
{
    struct prepared_job *prepared = edit->change.part->prepared;
    *ret = (struct job_document){.text = {.data = prepared->document, .size = prepared->document_size}};
    TRY(job_spec_decode(0, prepared->spec, &ret->spec, err));

    memcpy(edit->name, ret->spec.name, sizeof edit->name);
    keep_warnings(edit, ret);
    return STATUS_OK;
}

/* --- a new job --- */

/* The id stays, because runs and H depend on it. */
static enum status take_id_of_copy(struct edit *edit, struct error *err)
{
    struct state_view view;
    struct job_copies copies;
    enum status status = state_view_begin(edit_state(edit), &view, err);
    if (status)
        return status;
    status = state_get_job_copies(&view, &edit->copy, &copies, err);
    state_view_end(&view);
    if (status)
        return status;
    if (copies.serial != 0 || copies.counts[COPY_UNKNOWN] == 0)
        return error_set(err, STATUS_CONFLICT, "no host has an unknown job with this id");
    edit->job = edit->copy;
    return STATUS_OK;
}

/* The document of a PUT that may create a job has the name in the path, and gets it if it has no name. */
static enum status use_name_of_path(const struct edit *edit, struct error *err)
{
    const char *wanted = edit->reference.data;
    cJSON *name = json_get(edit->change.json, "name");
    if (name == NULL)
        name = cJSON_AddStringToObject(edit->change.json, "name", wanted);
    if (name == NULL || !scalar_make_text(name)) /* a name such as 2024, which is a number in JSON */
        return error_no_memory(err);

    if (cJSON_IsString(name) && strcmp(name->valuestring, wanted) != 0)
        return error_set_field(err, STATUS_INVALID, "/name", "must be the one in the path, \"%s\"", wanted);
    return STATUS_OK;
}

/* Checks the path of a PUT that creates a job: the job must not exist, and its document must have this name. */
static enum status check_path(const struct edit *edit, struct error *err)
{
    struct state_view view;
    struct id ignored;
    enum status status = state_view_begin(edit_state(edit), &view, err);
    if (status)
        return status;
    status = job_lookup(&view, edit->reference, &ignored, err);
    state_view_end(&view);
    if (status == STATUS_OK)
        return edit_set_exists(edit, err);
    if (status != STATUS_NOT_FOUND)
        return status;
    return use_name_of_path(edit, err);
}

static enum status create_prepared(struct edit *edit, struct error *err)
{
    struct job_document job;
    TRY(take_prepared(edit, &job, err));
    return edit_store_prepared(edit, &job, err);
}

static enum status build_create(struct change *change, struct state_view *view, struct error *err)
{
    struct edit *edit = edit_of(change);
    struct job_document job;
    enum status status = STATUS_OK;
    (void)view;
    forget_outdated_depends(edit);
    edit->job = scheduler_new_id(change->api->config.scheduler, change->now_ms); /* H picks its values for it */
    edit->written.created_ms = change->now_ms;
    if (change_is_prepared(change))
        return create_prepared(edit, err);
    if (!id_is_zero(&edit->copy))
        status = take_id_of_copy(edit, err);
    if (status == STATUS_OK && change->only_creates)
        status = check_path(edit, err);
    if (status == STATUS_OK)
        status = parse_document(edit, change->json, NULL, &job, err);
    if (status)
        return status;
    status = job_rights_check(change->api, change->caller, buffer_bytes(&job.text), NULL, err);
    if (status == STATUS_OK)
        status = file_rights_check_job(edit_state(edit), change->caller, NULL, buffer_bytes(&job.text), err);
    status = status ? change_final(change, status) : edit_store(edit, NULL, &job, err);
    job_document_deinit(&job);
    return status;
}

/* Repeats the warnings of the first answer. */
static void warn_again(struct edit *edit)
{
    const struct bytes text = edit->change.request.body;
    struct job_defaults defaults = edit_defaults(edit);
    struct field_errors errors;
    struct job_document job;
    struct error ignored; /* the answer has no warnings */
    enum status code;
    cJSON *body = NULL;
    defaults.now_ms = 0; /* an @at time may have passed since then */
    if (json_parse(text.data, text.size, &body, &ignored) == STATUS_OK &&
        job_document_parse(body, NULL, &defaults, &job, &code, &errors)) {
        keep_warnings(edit, &job);
        job_document_deinit(&job);
    }
    cJSON_Delete(body);
}

/* Writes all that a plan reads of a job without runs. */
static void answer_prepared(struct edit *edit, uint64_t serial, uint32_t version)
{
    char id[ID_TEXT_SIZE];
    id_format(JOB_ID_PREFIX, &edit->job, id);
    buffer_appendf(edit->change.out, "{\"id\":\"%s\",\"version\":%u", id, version);
    job_write_next(edit->change.api, serial, edit->change.out);
}

static enum status answer_created(struct change *change, struct state_view *view, struct error *err)
{
    if (change_is_prepared(change) && change->result.plain_serial != 0) {
        answer_prepared(edit_of(change), change->result.plain_serial, 1);
        return STATUS_OK;
    }
    if (change->is_replay && warnings_empty(&edit_of(change)->warnings))
        warn_again(edit_of(change));
    return edit_answer_job(change, view, err);
}

/* --- a new version --- */

/* A rollback leaves what no version has in its document. */
static bool keep_present(cJSON *input, const struct patched_job *present)
{
    if (cJSON_AddBoolToObject(input, "enabled", present->enabled) == NULL)
        return false;
    return present->depends == NULL ||
           cJSON_AddItemToObject(input, "depends_on", cJSON_Duplicate(present->depends, true));
}

/* `input`: the whole new document. */
static enum status replace(struct edit *edit, const struct job_current *present, cJSON *input, struct error *err)
{
    struct job_document job;
    if (change_is_prepared(&edit->change)) {
        edit->serial = present->row.serial;
        TRY(take_prepared(edit, &job, err));
        return edit_store_version(edit, present, input, &job, err);
    }

    if (edit_tries_job_of_file(edit, present))
        TRY(jobs_file_place(input, err));
    TRY(parse_document(edit, input, present->document, &job, err));
    const enum status status = edit_store_version(edit, present, input, &job, err);
    job_document_deinit(&job);
    return status;
}

/* `given`: the body, or the old version of a rollback. The parser may change it. */
static enum status build_version(struct edit *edit, cJSON *given, struct error *err)
{
    struct job_current present;
    enum status status = edit_read_present(edit, &present, err);
    if (status == STATUS_NOT_FOUND && edit->upserts) /* deleted a moment ago */
        return change_wait(&edit->change, err);
    const struct change *change = &edit->change;
    const bool is_plain_put =
        change->request.method == METHOD_PUT && change->if_match[0] == '\0' && change->part == NULL;
    if (status == STATUS_NOT_FOUND && is_plain_put)
        return job_missing_for_put(edit->reference, err);
    if (status)
        return status;
    cJSON *depends = present.depends.size > 0 ? depends_list(NULL, buffer_bytes(&present.depends)) : NULL;
    const struct patched_job patched = {present.document, depends, present.spec.executor, present.row.enabled};
    cJSON *input =
        edit->kind == EDIT_PATCH ? job_patch_apply(edit->change.api->config.registry, &patched, given) : given;
    bool is_complete = input != NULL;
    if (is_complete && edit->kind == EDIT_ROLLBACK)
        is_complete = keep_present(input, &patched);
    const bool omits_name = edit->change.request.method == METHOD_PUT && json_get(input, "name") == NULL;
    if (is_complete && omits_name)
        is_complete = cJSON_AddStringToObject(input, "name", present.spec.name) != NULL;
    if (!is_complete)
        status = error_no_memory(err);
    else
        status = replace(edit, &present, input, err);
    cJSON_Delete(depends);
    if (input != given)
        cJSON_Delete(input);
    job_current_deinit(&present);
    return status;
}

static enum status build_update(struct change *change, struct state_view *view, struct error *err)
{
    if (change->only_creates)
        return build_create(change, view, err);
    forget_outdated_depends(edit_of(change));
    return build_version(edit_of(change), change->json, err);
}

/* Finds out whether an upsert creates or replaces. A job outside the scope takes the name, as it does for a POST. */
static enum status choose_upsert_kind(struct edit *edit, enum edit_kind *ret, struct error *err)
{
    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    TRY(state_view_begin(edit_state(edit), &view, err));

    struct id id;
    enum status status = state_find_job(&view, edit->reference.data, edit->reference.size, &id, err);
    if (status == STATUS_OK)
        status = job_lookup(&view, edit->reference, &id, err); /* refuses the hidden job of a notifier */
    *ret = status == STATUS_OK ? EDIT_PUT : EDIT_CREATE;
    if (status)
        return or_absent(status);

    status = scope_lookup(&view, edit->reference, &edit->change.caller->scope, &id, err);
    if (status != STATUS_NOT_FOUND)
        return status;
    (void)snprintf(edit->name, sizeof edit->name, "%s", (const char *)edit->reference.data);
    return edit_set_name_taken(edit, err);
}

static enum status build_put(struct change *change, struct state_view *view, struct error *err)
{
    struct edit *edit = edit_of(change);
    if (!edit->upserts)
        return build_update(change, view, err);
    if (!change->is_confirmed) /* The refusal of a new job is final, so the state must not lag. */
        return change_defer(change, change_confirm);

    enum edit_kind kind;
    TRY(use_name_of_path(edit, err));
    TRY(choose_upsert_kind(edit, &kind, err));
    if (kind != edit->kind) { /* Drops what an earlier build has found out. */
        edit->kind = kind;
        edit->check.agreed = false;
        edit->is_same = false;
    }

    const bool creates = kind == EDIT_CREATE;
    change->action = creates ? change->type->new_action : change->type->action;
    change->http_status = creates ? 201 : 200;
    if (creates)
        return build_create(change, view, err);
    return build_update(change, view, err);
}

static enum status answer_put(struct change *change, struct state_view *unused, struct error *err)
{
    if (!change_is_prepared(change))
        return edit_answer_job(change, unused, err);

    struct edit *edit = edit_of(change);
    struct state_view view;
    TRY(state_view_begin(edit_state(edit), &view, err));
    struct job_marks marks;
    const enum status status = state_get_marks(&view, edit->serial, &marks, err);
    state_view_end(&view);

    const bool has_calls = scheduler_job_calls(change->api->config.scheduler, edit->serial) != NULL;
    const bool is_idle = status == STATUS_OK && marks.active == 0 && !has_calls;
    if (!is_idle)
        return edit_answer_job(change, unused, err);

    answer_prepared(edit, edit->serial, change->result.version);
    return STATUS_OK;
}

static enum status read_old_version(const struct edit *edit, cJSON **ret, struct error *err)
{
    struct state_view view;
    struct job_row row;
    struct id job;
    enum status status = state_view_begin(edit_state(edit), &view, err);
    if (status)
        return status;
    status = job_lookup(&view, edit->reference, &job, err);
    if (status == STATUS_OK)
        status = job_version_get(&view, &job, edit->old_version, &row, err);
    if (status == STATUS_OK)
        status = json_parse(row.document.data, row.document.size, ret, err);
    state_view_end(&view);
    return status;
}

static enum status build_rollback(struct change *change, struct state_view *view, struct error *err)
{
    struct edit *edit = edit_of(change);
    cJSON *old = NULL;
    (void)view;
    forget_outdated_depends(edit);
    enum status status = edit_queue_enter(edit, err); /* an earlier edit may write that version */
    if (status == STATUS_OK)
        status = read_old_version(edit, &old, err);
    if (status == STATUS_OK)
        status = build_version(edit, old, err);
    cJSON_Delete(old);
    return status;
}

/* --- a document that is not saved --- */

enum status edit_read_unsaved(struct change *change, const struct http_request *request, struct error *err)
{
    struct edit *edit = edit_of(change);
    TRY(query_text(request, "job", edit->saved_name, sizeof edit->saved_name, err));
    edit->allows_past = true;
    return read_request(change, request, err);
}

/* Fills in `saved_name` if a job has the name in this field. */
static enum status find_saved(struct edit *edit, const char *field, struct error *err)
{
    cJSON *name = json_get(edit->change.json, field);
    if (name != NULL && !scalar_make_text(name))
        return error_no_memory(err);
    const char *text = json_get_text(edit->change.json, field);
    if (edit->saved_name[0] != '\0' || text[0] == '\0' || strlen(text) > JOB_NAME_MAX)
        return STATUS_OK;

    struct state_view view;
    struct id job;
    TRY(state_view_begin(edit_state(edit), &view, err));
    const enum status status = state_find_job(&view, text, strlen(text), &job, err);
    state_view_end(&view);
    if (status == STATUS_OK)
        memcpy(edit->saved_name, text, strlen(text) + 1);
    return or_absent(status);
}

enum status edit_build_unsaved(struct change *change, struct state_view *unused, struct error *err)
{
    struct edit *edit = edit_of(change);
    TRY(find_saved(edit, "name", err));
    TRY(find_saved(edit, "previous_name", err));
    if (edit->saved_name[0] == '\0')
        return build_create(change, unused, err);

    edit->kind = EDIT_PUT;
    edit->reference = (struct bytes){edit->saved_name, strlen(edit->saved_name)};
    return build_update(change, unused, err);
}

/* --- routes --- */

#define WITH_DOCUMENT .read = read_request, .needs_body = true, .has_document = true

static const struct change_type create = {
    EDIT_TYPE(EDIT_CREATE),   WITH_DOCUMENT,
    .action = "job.create",   .query = CHANGE_NAMES("dry_run", "allow_past", "copy"),
    .http_status = 201,       .build = build_create,
    .answer = answer_created,
};
static const struct change_type replacement = {
    EDIT_TYPE(EDIT_PUT),
    WITH_DOCUMENT,
    .action = "job.update",
    .new_action = "job.create",
    .query = CHANGE_NAMES("dry_run", "allow_past", "copy", "upsert"),
    .http_status = 200,
    .build = build_put,
    .answer = answer_put,
    .takes_if_match = true,
};
static const struct change_type patch = {
    EDIT_TYPE(EDIT_PATCH), WITH_DOCUMENT,         .action = "job.update",    .query = CHANGE_NAMES("dry_run"),
    .http_status = 200,    .build = build_update, .answer = edit_answer_job, .takes_if_match = true,
};
static const struct change_type rollback = {
    EDIT_TYPE(EDIT_ROLLBACK), .action = "job.rollback", .query = CHANGE_NAMES("dry_run"), .http_status = 200,
    .read = read_request,     .build = build_rollback,  .answer = edit_answer_job,        .takes_if_match = true,
};

const struct route edit_document_routes[] = {
    {METHOD_POST, "/api/v1/jobs", change_handle, ROLE_EDITOR, &create},
    {METHOD_PUT, "/api/v1/jobs/:job", change_handle, ROLE_EDITOR, &replacement},
    {METHOD_PATCH, "/api/v1/jobs/:job", change_handle, ROLE_EDITOR, &patch},
    {METHOD_POST, "/api/v1/jobs/:job/rollback/:version", change_handle, ROLE_EDITOR, &rollback},
    {.pattern = NULL},
};
