/* The steps of PUT, POST and DELETE of calendars, locks, pauses, notifiers, tokens, variables, teams and sessions. */
#include "node/api/jobs/delegate.h"
#include "node/api/resources/resource.h"

#include <string.h>

#include "lib/base/json_get.h"
#include "node/api/request/answer.h"
#include "node/api/request/file_rights.h"
#include "node/job/masks.h"
#include "model/resource_scope.h"
#include "node/views/managed.h"

static struct resource_edit *edit_of(struct change *change)
{
    return (struct resource_edit *)change;
}

/* --- the request --- */

/* Only a node with the executor can check the config of a notifier. True: another member does that, and responds. A
 * plan needs the notifier in its draft, so its check uses the description, and only its write is passed on. */
static bool pass_on_notifier(struct change *change, const struct http_request *request)
{
    const char *executor = json_get_string(change->json, "executor");
    const bool may_pass = executor != NULL && !change->api->is_passed && !change_is_blind(change);
    if (!may_pass || !delegate_is_described(change->api, executor))
        return false;

    if (!change_is_drafted(change))
        return delegate_to_member(change->api, request, executor);
    change->part->takes_described = true;
    return false;
}

enum status resource_read(struct change *change, const struct http_request *request, struct error *err)
{
    struct resource_edit *edit = edit_of(change);
    edit->type = change->type->data;
    edit->action = (enum resource_action)change->type->variant;
    buffer_init(&edit->written, ENTRY_SIZE_MAX);
    if (edit->action == RESOURCE_CREATE) {
        const char *name = json_get_string(change->json, "name"); /* for a replay; `build` checks it */
        if (name != NULL)
            (void)resource_name_read((struct bytes){name, strlen(name)}, edit->name);
        return STATUS_OK;
    }
    if (!resource_name_read(change->match.params[0], edit->name))
        return error_set(err, edit->action == RESOURCE_REMOVE ? STATUS_NOT_FOUND : STATUS_INVALID,
                         "a name has 1 to %d bytes", JOB_NAME_MAX);
    if (edit->action == RESOURCE_REMOVE && edit->type->check_removal != NULL)
        return edit->type->check_removal(change->api, edit->name, err);
    if (edit->type->kind == RESOURCE_NOTIFIER && pass_on_notifier(change, request))
        return change_defer(change, NULL);
    return STATUS_OK;
}

void resource_deinit(struct change *change)
{
    buffer_deinit(&edit_of(change)->written);
    warnings_deinit(&edit_of(change)->warnings);
}

/* --- answers --- */

static void append_warnings(const struct resource_edit *edit, struct buffer *body)
{
    if (!warnings_empty(&edit->warnings) && !edit->is_read_only)
        warnings_append(&edit->warnings, body);
}

/* The resource as this change left it. The state may be newer, or older on a node that cannot catch up. */
static enum status read_written(const struct resource_edit *edit, struct state_view *view, struct resource *ret,
                                struct error *err)
{
    const char *principal = edit->change.caller->name;
    enum status status = edit->type->get(view, edit->name, ret, err);
    if (status == STATUS_OK && ret->row.version == edit->version)
        return status;
    if (status != STATUS_OK && status != STATUS_NOT_FOUND)
        return status;
    ret->row =
        (struct resource_row){.version = edit->version,
                              .created_ms = edit->created_ms,
                              .updated_ms = edit->change.now_ms, /* an estimate: only the state has the leader's time */
                              .updated_by = {principal, principal[0] != '\0' ? strlen(principal) + 1 : 0},
                              .document = buffer_bytes(&edit->written)};
    return STATUS_OK;
}

static void append_secret(const char *secret, struct buffer *body)
{
    if (secret == NULL || body->failed)
        return;
    body->size--; /* removes the closing brace */
    buffer_appendf(body, ",\"token\":\"%s\"}", secret);
}

static void write_id(const char *name, struct buffer *out)
{
    struct json_writer w = json_writer_on(out);
    json_object_begin(&w);
    json_member_string(&w, "id", name);
    json_object_end(&w);
}

/* Since the first answer, the resource may have been deleted, or its name may belong to another scope. */
static enum status read_replayed(struct resource_edit *edit, struct state_view *view, struct resource *ret,
                                 struct error *err)
{
    if (edit->type->id_prefix != NULL)
        id_format(edit->type->id_prefix, &edit->change.result.id, edit->name);
    return resource_find(edit->type, view, edit->name, &edit->change.caller->scope, ret, err);
}

enum status resource_answer(struct change *change, struct state_view *view, struct error *err)
{
    struct resource_edit *edit = edit_of(change);
    struct resource resource = {.row = {.version = 0}};
    const struct resource_reader reader = {
        .plugin = PLUGIN_READER_KNOWN, .scope = change->caller->scope, .now_ms = change->now_ms};
    enum status status =
        change->is_replay ? read_replayed(edit, view, &resource, err) : read_written(edit, view, &resource, err);
    if (change->http_status == 201)
        change_set_location(change, edit->type->list, edit->name);
    if (status == STATUS_NOT_FOUND && edit->type->id_prefix != NULL) {
        write_id(edit->name, change->out);
        return STATUS_OK;
    }
    if (status == STATUS_OK)
        status = resource_write(change->api, view, edit->type, edit->name, &resource, &reader, change->out, err);
    if (status)
        return status;
    change_set_etag(change, (uint32_t)resource.row.version);
    append_secret(change->secret, change->out);
    append_warnings(edit, change->out);
    return STATUS_OK;
}

static bool is_unchanged(const struct resource_edit *edit, const struct resource *present)
{
    return present != NULL && edit->written.size > 0 && present->row.document.size == edit->written.size &&
           memcmp(present->row.document.data, edit->written.data, edit->written.size) == 0;
}

/* A dry run shows the document, and the ETag if nothing would change. */
static enum status preview(struct resource_edit *edit, const struct resource *present, struct error *err)
{
    struct change *change = &edit->change;
    const struct bytes document = buffer_bytes(&edit->written);
    enum status status = STATUS_OK;
    if (change->part != NULL) {
        plan_part_keep(change->part, document, NULL, document);
        change->part->is_read_only = edit->is_read_only;
    }
    if (edit->action == RESOURCE_REMOVE) {
        change_disrupts(change, edit->type->deletion, (struct bytes){edit->name, strlen(edit->name) + 1});
        return STATUS_OK;
    }
    if (edit->type->show != NULL)
        status = edit->type->show(change->api, document, PLUGIN_READER_KNOWN, change->out, err);
    else
        buffer_append(change->out, document.data, document.size);
    if (status)
        return status;
    if (is_unchanged(edit, present))
        change_set_etag(change, (uint32_t)present->row.version);
    append_warnings(edit, change->out);
    return STATUS_OK;
}

/* --- the audit entry --- */

static struct audit_side side_of(const struct resource_edit *edit, struct bytes document)
{
    struct buffer shown;
    struct error ignored; /* a lack of memory or a damaged document, which shows no members */
    if (edit->type->show == NULL)
        return audit_side_of_text(document, (struct bytes){NULL, 0});
    buffer_init(&shown, API_ANSWER_MAX);
    struct audit_side side = {NULL, NULL};
    if (edit->type->show(edit->change.api, document, PLUGIN_READER_KNOWN, &shown, &ignored) == STATUS_OK)
        side = audit_side_of_text(document, buffer_bytes(&shown));
    buffer_deinit(&shown);
    return side;
}

/* A pause that ends has a document afterwards. */
static void describe(struct resource_edit *edit, const struct resource *present)
{
    struct audit_side old = {NULL, NULL}, new = {NULL, NULL};
    const bool is_there = edit->written.size > 0;
    if (present != NULL)
        old = side_of(edit, present->row.document);
    if (is_there)
        new = side_of(edit, buffer_bytes(&edit->written));
    change_audit(&edit->change, &(struct audit_target){.type = edit->type->noun, .name = edit->name},
                 present != NULL ? &old : NULL, is_there ? &new : NULL);
    audit_side_deinit(&old);
    audit_side_deinit(&new);
}

/* --- the review --- */

static enum status review_on_pool(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    struct resource_edit *edit = data;
    const enum status status = resource_review(edit, view, out, err);
    if (status == STATUS_OK)
        edit->passed |= edit->reviews;
    return status;
}

/* Apply does not repeat the review, so it needs a state with everything that was committed before. */
static enum status review(struct resource_edit *edit)
{
    if (!edit->change.is_confirmed)
        return change_defer(&edit->change, change_confirm);
    return change_scan(&edit->change, review_on_pool);
}

/* --- the command --- */

/* GET shows a lock that was never stored with version 0, and a client may send that ETag back. */
static bool replaces_implied(const struct resource_edit *edit)
{
    return edit->type->get_implied != NULL && edit->action == RESOURCE_REPLACE &&
           strcmp(edit->change.if_match, "\"0\"") == 0;
}

/* `present` NULL: there is none. */
static enum status check_present(const struct resource_edit *edit, const struct resource *present, struct error *err)
{
    if (present != NULL && edit->change.only_creates)
        return error_set(err, STATUS_VERSION_MISMATCH, "there is a %s \"%s\" already, If-None-Match: * asks for none",
                         edit->type->noun, edit->name);
    if (present != NULL)
        return change_check_version(&edit->change, present->row.version, err);
    const bool must_exist = edit->action == RESOURCE_REMOVE || edit->change.if_match[0] != '\0';
    if (must_exist && !replaces_implied(edit))
        return resource_missing(edit->type, edit->name, err);
    return STATUS_OK;
}

/* A file that `job export` wrote for a token with a scope has the shared resources, so a request may repeat them. */
static enum status build_read_only(struct resource_edit *edit, struct state_view *view, const struct resource *present,
                                   struct error *err)
{
    edit->is_agreed = true; /* the executor has accepted the stored config */
    edit->agreed_version = edit->version = present->row.version;
    const enum status status = edit->type->build(edit, view, present, err);
    edit->is_agreed = false;
    buffer_clear(edit->change.command);
    edit->change.body.errors->count = 0;
    if (status || !is_unchanged(edit, present))
        return resource_set_shared(edit, err);
    return STATUS_OK;
}

static enum status build_with_tags(struct resource_edit *edit, struct state_view *view, const struct resource *present,
                                   struct error *err)
{
    const int64_t version = present != NULL ? present->row.version : 0;
    if (version != edit->present_version)
        edit->passed = 0;
    edit->present_version = version;
    edit->reviews = 0;
    const enum status status = resource_check_rights(edit, view, present, err);
    if (status)
        return status;
    if (edit->is_read_only && !change_is_blind(&edit->change))
        return build_read_only(edit, view, present, err);
    const bool gets_tags = edit->changes_tags && resource_tags(edit->change.json) != NULL;
    if (edit->change.part != NULL)
        edit->change.part->gets_tags = gets_tags;
    else if (gets_tags)
        edit->reviews |= REVIEW_TAGS;
    if (present == NULL)
        change_use(&edit->change, edit->type->share, 1);
    return edit->type->build(edit, view, present, err);
}

static enum status warn_of_source(struct resource_edit *edit, struct state_view *view, const struct resource *present,
                                  struct error *err)
{
    struct managed managed;
    TRY(managed_read(view, resource_managed_kind(edit->type), edit->name, &managed, err));
    if (source_allows_edit(&managed.source, present->row.document, buffer_bytes(&edit->written)))
        return STATUS_OK;
    TRY(file_rights_check(view, edit->change.caller, resource_managed_kind(edit->type), edit->name, err));
    return managed_warn(view, resource_managed_kind(edit->type), edit->name, &edit->warnings, err);
}

static enum status build_from(struct resource_edit *edit, struct state_view *view, const struct resource *present,
                              struct error *err)
{
    struct change *change = &edit->change;
    enum status status = check_present(edit, present, err);
    if (status)
        return status;
    if (edit->action == RESOURCE_REMOVE && present != NULL)
        TRY(file_rights_check(view, change->caller, resource_managed_kind(edit->type), edit->name, err));
    if (edit->action == RESOURCE_REPLACE) {
        change->action = present != NULL ? change->type->action : change->type->new_action;
        change->http_status = present != NULL ? 200 : 201;
    }
    edit->created_ms = present != NULL ? present->row.created_ms : change->now_ms;
    buffer_clear(&edit->written);
    warnings_deinit(&edit->warnings);
    warnings_init(&edit->warnings);
    status =
        edit->type->has_tags ? build_with_tags(edit, view, present, err) : edit->type->build(edit, view, present, err);
    if (status)
        return status;
    if (edit->written.failed)
        return error_set(err, edit->written.failed, "the change does not fit into memory");
    if (change_is_drafted(change))
        edit->reviews &= ~(unsigned)REVIEW_UNUSED; /* the plan looks at its draft */
    if (change->command->size > 0 && (edit->reviews & ~edit->passed) != 0)
        return review(edit);
    if (edit->type->has_tags && change->command->size > 0)
        change_use(change, SHARE_DOCUMENT_BYTES,
                   (int64_t)edit->written.size - (present != NULL ? (int64_t)present->row.document.size : 0));
    const bool is_same = is_unchanged(edit, present);
    if (present != NULL && !is_same && edit->action == RESOURCE_REPLACE && change_is_by_hand(change) &&
        (status = warn_of_source(edit, view, present, err)))
        return status;
    if (change->is_dry_run)
        return preview(edit, present, err);
    if (is_same && edit->action == RESOURCE_REPLACE && !edit->needs_version) {
        edit->version = present->row.version;
        return change_skip(change, (uint32_t)edit->version);
    }
    describe(edit, present);
    return STATUS_OK;
}

/* A notifier is the only resource whose secrets are in its document as they are. */
static enum status copy_present(const struct resource_edit *edit, struct bytes stored, struct buffer *out,
                                struct error *err)
{
    cJSON *json = NULL;
    if (!change_is_blind(&edit->change) || edit->type->kind != RESOURCE_NOTIFIER)
        buffer_append(out, stored.data, stored.size);
    else if (masks_parse(edit->change.api->config.registry, stored, true, &json, err) == STATUS_OK)
        json_print(out, json);
    cJSON_Delete(json);
    return out->size > 0 && !out->failed ? STATUS_OK : error_no_memory(err);
}

enum status resource_build(struct change *change, struct state_view *view, struct error *err)
{
    struct resource_edit *edit = edit_of(change);
    struct resource present;
    struct buffer document;
    /* Another team may have the name by now, with the same version. */
    if (edit->type->has_tags && !scope_is_all(&change->caller->scope) && !change->is_confirmed)
        return change_defer(change, change_confirm);
    enum status status = STATUS_NOT_FOUND;
    if (edit->action != RESOURCE_CREATE)
        status = resource_find(edit->type, view, edit->name, &change->caller->scope, &present, err);
    if (status == STATUS_NOT_FOUND)
        return build_from(edit, view, NULL, err);
    if (status)
        return status;
    buffer_init(&document, ENTRY_SIZE_MAX); /* a copy, because the type's `build` may read the view */
    status = copy_present(edit, present.row.document, &document, err);
    present.row.document = buffer_bytes(&document);
    present.row.updated_by = (struct bytes){NULL, 0};
    if (status == STATUS_OK)
        status = build_from(edit, view, &present, err);
    buffer_deinit(&document);
    return status;
}

void resource_put_written(const struct resource_edit *edit, enum resource_kind kind, const struct resource *present)
{
    const struct change *change = &edit->change;
    /* Rights and tags come from the present version, which this node may know late. */
    struct resource_put put = {.kind = kind, .document = buffer_bytes(&edit->written)};
    if (edit->type->has_tags || change->only_creates || change->if_match[0] != '\0')
        put.expected_version = present != NULL ? present->row.version : RESOURCE_VERSION_NONE;
    memcpy(put.name, edit->name, sizeof put.name);
    resource_put_encode(&put, change->command);
}

/* --- the result --- */

/* Another change came first: the next attempt refuses from the state, if there is a reason. */
static bool is_raced(enum status status)
{
    return status == STATUS_VERSION_MISMATCH || status == STATUS_NOT_FOUND || status == STATUS_EXISTS ||
           status == STATUS_STALE || status == STATUS_NAME_TAKEN || status == STATUS_CONFLICT;
}

enum status resource_judge(struct change *change, struct state_view *view, struct error *err)
{
    struct resource_edit *edit = edit_of(change);
    const enum status status = change->result.status;
    (void)view;
    if (is_raced(status))
        return change_retry(change, err);
    if (status == STATUS_TOO_MANY)
        return error_set(err, status, "there are %u %s already, which is the limit", edit->type->most,
                         edit->type->list);
    if (status)
        return error_set(err, status, "the change was refused");
    edit->version = change->result.version;
    if (edit->action == RESOURCE_REPLACE)
        change->http_status = edit->version == 1 ? 201 : 200;
    return STATUS_OK;
}
