/* PUT, POST and DELETE of calendars, locks, pauses, notifiers, tokens and variables: reads the request, builds the
 * command from the current state, proposes it, tries again after a conflict, and answers. node/api/jobs/edit_driver.c
 * does the same for jobs. */
#include "node/api/resources/resource.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/api/jobs/jobs.h"
#include "node/api/request/answer.h"
#include "node/api/request/audit_entry.h"
#include "node/api/request/executor_check.h"
#include "node/api/request/idempotency.h"
#include "node/api/request/operation.h"
#include "node/api/request/query.h"
#include "node/api/request/scan.h"
#include "node/job/field_errors.h"
#include "node/job/resource_scope.h"
#include "state/level.h"

enum { BODIES_MAX = 64 << 20, HEADERS_SIZE = 320 };

#define RETRIES_NS UINT64_C(5000000000) /* of many changes of one resource, only one wins each round */

static void attempt(struct operation *operation);

static void discard(void *data)
{
    struct resource_edit *edit = data;
    edit->api->edits_bytes -= edit->text.size;
    cJSON_Delete(edit->body);
    buffer_deinit(&edit->text);
    buffer_deinit(&edit->written);
    job_warnings_deinit(&edit->warnings);
    explicit_bzero(edit->secret, sizeof edit->secret);
    free(edit);
}

/* --- answers: each ends the operation --- */

/* The resource as this change left it. The state may be newer, or older on a node that cannot catch up. */
static enum status read_written(const struct operation *operation, struct state_view *view, struct resource *ret,
                                struct error *err)
{
    const struct resource_edit *edit = operation->data;
    const char *principal = operation->origin.principal;
    enum status status = edit->type->get(view, edit->name, ret, err);
    if (edit->is_replay || (status == STATUS_OK && ret->row.version == edit->version))
        return status;
    if (status != STATUS_OK && status != STATUS_NOT_FOUND)
        return status;
    ret->row = (struct resource_row){.version = edit->version,
                                     .created_ms = edit->created_ms,
                                     .updated_ms = edit->now_ms, /* an estimate: only the state has the leader's time */
                                     .updated_by = {principal, principal[0] != '\0' ? strlen(principal) + 1 : 0},
                                     .document = buffer_bytes(&edit->written)};
    return STATUS_OK;
}

/* Appends the secret of a new token. Only its creator sees it, once. */
static void append_secret(const struct resource_edit *edit, struct buffer *body)
{
    if (edit->secret[0] == '\0' || body->failed != STATUS_OK)
        return;
    body->size--; /* removes the closing brace */
    buffer_appendf(body, ",\"token\":\"%s\"}", edit->secret);
}

static void append_warnings(const struct resource_edit *edit, struct buffer *body)
{
    if (!job_warnings_empty(&edit->warnings) && !edit->is_read_only && !edit->caller->is_old_chronosctl)
        job_warnings_append(&edit->warnings, body);
}

static enum status write_answer(const struct operation *operation, struct buffer *body, char headers[HEADERS_SIZE],
                                struct error *err)
{
    const struct resource_edit *edit = operation->data;
    struct api *api = edit->api;
    struct state_view view;
    struct resource resource = {.row = {.version = 0}};
    const struct resource_reader reader = {.plugin = PLUGIN_READER_KNOWN,
                                           .scope = edit->caller->scope,
                                           .now_ms = edit->now_ms,
                                           .is_old_chronosctl = edit->caller->is_old_chronosctl};
    char etag[ETAG_HEADER_SIZE] = "";
    bool is_new = edit->http_status == 201;
    enum status status = state_view_begin(cluster_state(api->config.cluster), &view, err);
    if (status != STATUS_OK)
        return status;
    status = read_written(operation, &view, &resource, err);
    if (status == STATUS_OK) {
        etag_header((uint32_t)resource.row.version, etag);
        status = resource_write(api, &view, edit->type, edit->name, &resource, &reader, body, err);
        append_secret(edit, body);
        if (status == STATUS_OK)
            append_warnings(edit, body);
    } else if (status == STATUS_NOT_FOUND) { /* a replay, and the resource is deleted */
        struct json_writer w = json_writer_on(body);
        json_object_begin(&w);
        json_member_string(&w, "id", edit->name);
        json_object_end(&w);
        status = STATUS_OK;
    }
    state_view_end(&view);
    (void)snprintf(headers, HEADERS_SIZE, "%s%s%s%s%s%s%s%s", etag,
                   edit->secret[0] != '\0' ? "Cache-Control: no-store\r\n" : "", is_new ? "Location: /api/v1/" : "",
                   is_new ? edit->type->list : "", is_new ? "/" : "", is_new ? edit->name : "", is_new ? "\r\n" : "",
                   edit->is_replay ? idempotency_replayed : "");
    return status;
}

static void answer(struct operation *operation)
{
    const struct resource_edit *edit = operation->data;
    char headers[HEADERS_SIZE];
    struct buffer body;
    struct error err;
    if (edit->action == RESOURCE_REMOVE) {
        answer_empty(operation->api, operation->token, 204, NULL);
        operation_end(operation);
        return;
    }
    buffer_init(&body, API_ANSWER_MAX);
    if (write_answer(operation, &body, headers, &err) != STATUS_OK) {
        buffer_deinit(&body);
        err.code = STATUS_INTERNAL; /* a 503 or 404 would wrongly say that the change was not made */
        (void)error_wrap(&err, "the change was made, but cannot be shown"); /* sent below */
        operation_refuse(operation, &err);
        return;
    }
    answer_json(operation->api, operation->token, edit->http_status, &body, headers);
    operation_end(operation);
}

/* A dry run shows the document, and the ETag if nothing would change. */
static void answer_preview(struct operation *operation, int64_t same_version)
{
    const struct resource_edit *edit = operation->data;
    char etag[ETAG_HEADER_SIZE] = "";
    struct buffer body;
    struct error err;
    struct bytes document = buffer_bytes(&edit->written);
    buffer_init(&body, API_ANSWER_MAX);
    enum status status = STATUS_OK;
    if (same_version != 0)
        etag_header((uint32_t)same_version, etag);
    if (edit->type->show != NULL)
        status = edit->type->show(edit->api, document, PLUGIN_READER_KNOWN, &body, &err);
    else
        buffer_append(&body, document.data, document.size);
    if (status == STATUS_OK) {
        append_warnings(edit, &body);
        answer_json(operation->api, operation->token, 200, &body, etag);
        operation_end(operation);
    } else {
        buffer_deinit(&body);
        operation_refuse(operation, &err);
    }
}

static void confirm(struct operation *operation)
{
    struct api *api = operation->api;
    struct resource_edit *edit = operation->data;
    struct error err;
    edit->is_confirming = true;
    if (cluster_read_index(api->config.cluster, (struct waiter){operation_outcome, api, operation_token(operation)},
                           &err) != STATUS_OK)
        operation_refuse(operation, &err);
}

/* A refusal that depends on the state is sent only when the state holds everything that was committed before. */
static void refuse(struct operation *operation, const struct resource_next *next)
{
    const struct resource_edit *edit = operation->data;
    if (!next->is_final && !edit->is_confirmed && status_http(next->err.code) < 500) {
        confirm(operation);
    } else if (next->errors.count == 0) {
        operation_refuse(operation, &next->err);
    } else {
        operation_refuse_fields(operation, next->err.code, &next->errors);
    }
}

static bool begin_retry(struct operation *operation)
{
    struct resource_edit *edit = operation->data;
    struct error err;
    const uint64_t now_ns = api_monotonic_ns(edit->api);
    if (edit->tries++ == 0)
        edit->tries_until_ns = now_ns + RETRIES_NS;
    if (edit->tries <= API_RETRIES_MAX || now_ns < edit->tries_until_ns)
        return true;
    (void)error_set(&err, STATUS_CONFLICT, "the %s was changed by others each of the %u times that this was tried",
                    edit->type->noun, edit->tries); /* the next line sends it */
    operation_refuse(operation, &err);
    return false;
}

/* --- the steps --- */

static bool refuse_with(struct resource_next *next, enum status ignored)
{
    (void)ignored; /* next->err has it */
    next->step = RESOURCE_REFUSE;
    return false;
}

/* GET shows a lock that was never stored with version 0, and a client may send that ETag back. */
static bool replaces_implied(const struct resource_edit *edit)
{
    return edit->type->get_implied != NULL && edit->action == RESOURCE_REPLACE && strcmp(edit->if_match, "\"0\"") == 0;
}

/* `present` NULL: there is none. */
static bool check_present(const struct resource_edit *edit, const struct resource *present, struct resource_next *next)
{
    bool matches = true;
    struct error *err = &next->err;
    if (present != NULL && edit->if_none)
        return refuse_with(next, error_set(err, STATUS_VERSION_MISMATCH,
                                           "there is a %s \"%s\" already, If-None-Match: * asks for none",
                                           edit->type->noun, edit->name));
    if (present == NULL && replaces_implied(edit))
        return true;
    if (present == NULL && (edit->action == RESOURCE_REMOVE || edit->if_match[0] != '\0'))
        return refuse_with(next, resource_missing(edit->type, edit->name, err));
    if (edit->if_match[0] == '\0')
        return true;
    enum status status = etag_matches((struct bytes){edit->if_match, strlen(edit->if_match)}, false,
                                      (uint32_t)present->row.version, &matches, err);
    if (status == STATUS_OK && !matches)
        status = error_set(err, STATUS_VERSION_MISMATCH, "the %s is at version %lld, If-Match asks for %s",
                           edit->type->noun, (long long)present->row.version, edit->if_match);
    return status == STATUS_OK || refuse_with(next, status);
}

static struct audit_side side_of(const struct resource_edit *edit, struct bytes document)
{
    struct buffer shown;
    struct error ignored; /* a lack of memory or a damaged document, which shows no members */
    if (edit->type->show == NULL)
        return audit_side_of_text(document, (struct bytes){NULL, 0});
    buffer_init(&shown, API_ANSWER_MAX);
    struct audit_side side = {NULL, NULL};
    if (edit->type->show(edit->api, document, PLUGIN_READER_KNOWN, &shown, &ignored) == STATUS_OK)
        side = audit_side_of_text(document, buffer_bytes(&shown));
    buffer_deinit(&shown);
    return side;
}

/* A pause that ends has a document afterwards. */
static struct audit_entry describe(const struct resource_edit *edit, const struct resource *present)
{
    char action[64];
    struct audit_side old = {NULL, NULL}, new = {NULL, NULL};
    bool is_there = edit->written.size > 0;
    const char *verb = edit->action == RESOURCE_REMOVE ? "delete" : present != NULL ? "update" : "create";
    if (present != NULL)
        old = side_of(edit, present->row.document);
    if (is_there)
        new = side_of(edit, buffer_bytes(&edit->written));
    (void)snprintf(action, sizeof action, "%s.%s", edit->type->noun, verb); /* fits */
    struct audit_entry entry =
        audit_describe(edit->api, action, &(struct audit_target){edit->type->noun, NULL, NULL, edit->name},
                       present != NULL ? &old : NULL, is_there ? &new : NULL);
    audit_side_deinit(&old);
    audit_side_deinit(&new);
    return entry;
}

static bool is_unchanged(const struct resource_edit *edit, const struct resource *present)
{
    return present != NULL && edit->written.size > 0 && present->row.document.size == edit->written.size &&
           memcmp(present->row.document.data, edit->written.data, edit->written.size) == 0;
}

/* A file that `job export` wrote for a token with a scope has the shared resources, so a request may repeat them. */
static void build_read_only(struct resource_edit *edit, struct state_view *view, const struct resource *present,
                            struct buffer *command, struct resource_next *next)
{
    edit->is_agreed = true; /* the executor has accepted the stored config */
    edit->agreed_version = edit->version = present->row.version;
    edit->type->build(edit, view, present, command, next);
    edit->is_agreed = false;
    if (next->step == RESOURCE_PROPOSE && is_unchanged(edit, present))
        next->step = RESOURCE_DONE;
    else
        (void)resource_refuse_shared(edit, next); /* always false */
}

static void build_with_tags(struct resource_edit *edit, struct state_view *view, const struct resource *present,
                            struct buffer *command, struct resource_next *next)
{
    const int64_t version = present != NULL ? present->row.version : 0;
    if (version != edit->present_version)
        edit->passed = 0;
    edit->present_version = version;
    edit->reviews = 0;
    if (!resource_check_rights(edit, view, present, next))
        return;
    if (edit->is_read_only) {
        build_read_only(edit, view, present, command, next);
        return;
    }
    if (edit->changes_tags && resource_tags(edit->body) != NULL)
        edit->reviews |= REVIEW_TAGS;
    if (present == NULL && !scope_is_all(&edit->caller->scope))
        edit->reviews |= REVIEW_SHARE;
    edit->type->build(edit, view, present, command, next);
}

/* *ret_same_version: the version that already has this document; 0: none. */
static void build(struct resource_edit *edit, struct buffer *command, int64_t *ret_same_version,
                  struct resource_next *next)
{
    struct state_view view;
    struct resource resource;
    const struct resource *present = NULL;
    struct buffer before;
    enum status status = state_view_begin(cluster_state(edit->api->config.cluster), &view, &next->err);
    if (status != STATUS_OK) {
        (void)refuse_with(next, status); /* always false */
        return;
    }
    buffer_init(&before, ENTRY_SIZE_MAX);
    if (edit->action != RESOURCE_CREATE) {
        status = resource_find(edit->type, &view, edit->name, &edit->caller->scope, &resource, &next->err);
        present = status == STATUS_OK ? &resource : NULL;
    }
    if (status != STATUS_OK && status != STATUS_NOT_FOUND) {
        (void)refuse_with(next, status); /* always false */
    } else if (check_present(edit, present, next)) {
        edit->created_ms = present != NULL ? present->row.created_ms : edit->now_ms;
        if (present != NULL) { /* `build` may read the view */
            buffer_append(&before, present->row.document.data, present->row.document.size);
            resource.row.document = buffer_bytes(&before);
            resource.row.updated_by = (struct bytes){NULL, 0};
        }
        buffer_clear(&edit->written);
        job_warnings_deinit(&edit->warnings);
        job_warnings_init(&edit->warnings);
        (edit->type->has_tags ? build_with_tags : edit->type->build)(edit, &view, present, command, next);
        if (next->step == RESOURCE_PROPOSE && !edit->dry_run)
            next->audit = describe(edit, present);
        if (is_unchanged(edit, present))
            *ret_same_version = present->row.version;
    }
    buffer_deinit(&before);
    state_view_end(&view);
}

void resource_refuse_config(const struct error *err, struct field_errors *errors)
{
    char pointer[ERROR_FIELD_SIZE + sizeof "/config/"];
    (void)snprintf(pointer, sizeof pointer, "/config%s%s", err->field[0] == '\0' || err->field[0] == '/' ? "" : "/",
                   err->field);
    field_errors_add(errors, pointer, "%s", err->message);
}

static void on_checked(struct operation *operation, enum status status, const struct error *err)
{
    struct resource_edit *edit = operation->data;
    struct resource_next next = {.err = {.code = status == STATUS_NO_MEMORY ? status : STATUS_INVALID}};
    edit->is_agreed = status == STATUS_OK;
    if (status == STATUS_OK) {
        attempt(operation);
        return;
    }
    resource_refuse_config(err, &next.errors);
    refuse(operation, &next);
}

static void propose(struct operation *operation, struct buffer *command, const struct audit_entry *audit)
{
    const struct resource_edit *edit = operation->data;
    struct error err;
    operation->origin.audit = *audit;
    if (edit->has_key)
        command_add_idempotency(command, &edit->key);
    enum status status = command->failed != STATUS_OK ? command->failed : edit->written.failed;
    if (status != STATUS_OK)
        (void)error_set(&err, status, "the change does not fit into memory"); /* sent below */
    else
        status = operation_propose(operation, PROPOSE_CLIENT, buffer_bytes(command), &err);
    if (status != STATUS_OK)
        operation_refuse(operation, &err);
}

/* Requests that arrive together must not all find the same free place. */
static uint32_t count_other_creations(const struct resource_edit *edit)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < API_OPERATIONS_MAX; i++) {
        const struct operation *other = operation_at(edit->api, i);
        const struct resource_edit *its = other->used && other->discard == discard ? other->data : NULL;
        count += its != NULL && its != edit && its->is_creating && its->type == edit->type &&
                 scopes_are_nested(&its->caller->scope, &edit->caller->scope);
    }
    return count;
}

static void on_reviewed(struct operation *operation, enum status status, const struct error *err)
{
    struct resource_edit *edit = operation->data;
    if (status != STATUS_OK) {
        operation_refuse(operation, err);
        return;
    }
    edit->passed |= edit->reviews;
    attempt(operation);
}

/* Apply does not repeat the review, so it needs a state with everything that was committed before. */
static void review(struct operation *operation)
{
    struct resource_edit *edit = operation->data;
    if (!edit->is_confirmed) {
        confirm(operation);
        return;
    }
    edit->is_creating = (edit->reviews & REVIEW_SHARE) != 0 && !edit->dry_run;
    edit->other_creations = edit->is_creating ? count_other_creations(edit) : 0;
    scan_for(operation, resource_review, on_reviewed);
}

static void take_step(struct operation *operation, struct buffer *command, int64_t same_version,
                      struct resource_next *next)
{
    const struct resource_edit *edit = operation->data;
    struct error err;
    if (next->step == RESOURCE_REFUSE) {
        refuse(operation, next);
    } else if (next->step == RESOURCE_ASK_EXECUTOR) {
        if (check_start(operation, next->executor, &next->params, edit->job_name, on_checked, &err) != STATUS_OK)
            operation_refuse(operation, &err);
        plugin_params_deinit(&next->params); /* frees parameters that were not taken */
    } else if (next->step == RESOURCE_PROPOSE && (edit->reviews & ~edit->passed) != 0) {
        review(operation);
    } else if (edit->dry_run) {
        answer_preview(operation, same_version);
    } else if (next->step == RESOURCE_DONE) {
        answer(operation);
    } else {
        propose(operation, command, &next->audit);
    }
}

/* NOT_FOUND: no earlier request with this key. */
static enum status find_done(struct resource_edit *edit, struct error *err)
{
    struct idempotency_row row;
    struct state_view view;
    if (!edit->has_key)
        return STATUS_NOT_FOUND;
    enum status status = state_view_begin(cluster_state(edit->api->config.cluster), &view, err);
    if (status != STATUS_OK)
        return status;
    status = idempotency_find(&view, &edit->key, &row, err);
    state_view_end(&view);
    if (status != STATUS_OK)
        return status;
    edit->is_replay = true;
    edit->http_status = row.http_status;
    id_format(edit->type->id_prefix, &row.resource, edit->name);
    return STATUS_OK;
}

/* The body's text is kept for further attempts, and its tree only while the command is built. */
static void build_and_go(struct operation *operation)
{
    struct resource_edit *edit = operation->data;
    struct resource_next next = {.step = RESOURCE_REFUSE, .is_final = false};
    struct buffer *command = api_scratch(edit->api, ENTRY_SIZE_MAX);
    int64_t same_version = 0;
    edit->now_ms = cluster_wall_ms(edit->api->config.cluster);
    if (edit->text.size > 0 && json_parse(edit->text.data, edit->text.size, &edit->body, &next.err) != STATUS_OK)
        next.is_final = true;
    else
        build(edit, command, &same_version, &next);
    cJSON_Delete(edit->body);
    edit->body = NULL;
    take_step(operation, command, same_version, &next);
}

static void attempt(struct operation *operation)
{
    struct resource_edit *edit = operation->data;
    const struct cluster *cluster = edit->api->config.cluster;
    struct error err;
    enum status status = find_done(edit, &err);
    if (status == STATUS_OK) {
        answer(operation);
    } else if (status != STATUS_NOT_FOUND) {
        operation_refuse(operation, &err);
    } else if (cluster_feature_level_agreed(cluster) < COMMAND_FORMAT_TAGGED) {
        (void)error_set(&err, STATUS_INVALID, "a %s needs feature level 2; upgrade all nodes",
                        edit->type->noun); /* the next line sends it */
        operation_refuse(operation, &err);
    } else if (cluster_feature_level(cluster) < COMMAND_FORMAT_TAGGED) { /* it is about to be in force */
        if (begin_retry(operation))
            operation_retry_later(operation, attempt);
    } else {
        build_and_go(operation);
    }
}

/* --- outcomes --- */

static void explain(const struct resource_edit *edit, enum status refused, struct error *ret)
{
    const struct resource_type *type = edit->type;
    if (refused == STATUS_IDEMPOTENCY_KEY_REUSED || refused == STATUS_IDEMPOTENCY_KEYS_FULL)
        (void)idempotency_refused(refused, ret); /* the caller sends the error, here and below */
    else if (refused == STATUS_TOO_MANY)
        (void)error_set(ret, refused, "there are %u %s already, which is the limit", type->most, type->list);
    else
        (void)error_set(ret, refused, "the change was refused");
}

static void on_applied(struct operation *operation, const struct apply_result *result)
{
    struct resource_edit *edit = operation->data;
    struct error err;
    enum status status = result->status;
    /* Another change came first: look again, and refuse from the state if there is a reason. */
    bool is_raced = status == STATUS_VERSION_MISMATCH || status == STATUS_NOT_FOUND || status == STATUS_EXISTS ||
                    status == STATUS_STALE || status == STATUS_NAME_TAKEN || status == STATUS_CONFLICT;
    if (status == STATUS_OK) {
        edit->version = result->version;
        if (edit->action == RESOURCE_REPLACE && result->version == 1)
            edit->http_status = 201;
        if (result->replayed_status != 0) {
            edit->is_replay = true;
            edit->http_status = result->replayed_status;
            id_format(edit->type->id_prefix, &result->id, edit->name);
        }
        answer(operation);
    } else if (!is_raced) {
        explain(edit, status, &err);
        operation_refuse(operation, &err);
    } else if (begin_retry(operation)) {
        if (result->index > operation->api->applied_index)
            confirm(operation);
        else
            attempt(operation);
    }
}

static void on_outcome(struct operation *operation, const struct outcome *outcome)
{
    struct resource_edit *edit = operation->data;
    struct error err;
    bool was_confirming = edit->is_confirming;
    edit->is_confirming = false;
    if (outcome->status != STATUS_OK || was_confirming) {
        if (operation_check(outcome, "", &err) != STATUS_OK) {
            operation_refuse(operation, &err);
            return;
        }
        edit->is_confirmed = true;
        attempt(operation);
    } else {
        on_applied(operation, &outcome->result);
    }
}

void resource_put_written(const struct resource_edit *edit, enum resource_kind kind, const struct resource *present,
                          struct buffer *command, struct resource_next *next)
{
    int64_t version = present != NULL ? present->row.version : 0;
    /* Rights and tags come from the present version, which this node may know late. */
    const bool has_tags =
        edit->type->has_tags && cluster_feature_level_agreed(edit->api->config.cluster) >= LEVEL_ROUNDS;
    const bool is_exact = has_tags || edit->if_none || edit->if_match[0] != '\0';
    struct resource_put put = {.kind = kind,
                               .expected_version = !is_exact         ? 0
                                                   : present != NULL ? version
                                                                     : RESOURCE_VERSION_NONE,
                               .document = buffer_bytes(&edit->written)};
    memcpy(put.name, edit->name, sizeof put.name);
    resource_put_encode(&put, command);
    next->step = RESOURCE_PROPOSE;
}

/* --- the request --- */

static enum status read_matches(const struct http_request *request, struct resource_edit *edit, struct error *err)
{
    struct bytes match = http_header_get(request, "If-Match"), none = http_header_get(request, "If-None-Match");
    bool ignored;
    if (none.data != NULL && edit->action == RESOURCE_REPLACE) {
        if (none.size != 1 || *(const char *)none.data != '*')
            return error_set(err, STATUS_MALFORMED,
                             "a PUT takes If-None-Match: * alone, which creates; If-Match names a version");
        if (match.data != NULL)
            return error_set(err, STATUS_MALFORMED, "If-Match and If-None-Match exclude each other");
        edit->if_none = true;
    }
    if (match.data == NULL || edit->action == RESOURCE_CREATE)
        return STATUS_OK;
    if (match.size >= sizeof edit->if_match)
        return error_set(err, STATUS_MALFORMED, "If-Match is longer than %zu bytes", sizeof edit->if_match - 1);
    memcpy(edit->if_match, match.data, match.size);
    edit->if_match[match.size] = '\0';
    return etag_matches(match, false, 0, &ignored, err); /* checks only the form; the version does not matter here */
}

static enum status read_body(const struct http_request *request, struct resource_edit *edit, struct error *err)
{
    struct api *api = edit->api;
    cJSON *body = NULL;
    if (edit->action == RESOURCE_REMOVE)
        return body_check_empty(request, err);
    if (request->body.size == 0)
        return error_set(err, STATUS_MALFORMED, "send the %s as a JSON object", edit->type->noun);
    if (api->edits_bytes > 0 && api->edits_bytes + request->body.size > BODIES_MAX)
        return error_set(err, STATUS_OVERLOADED, "changes of %d MiB are under way already; try again in a second",
                         BODIES_MAX >> 20);
    enum status status = json_parse_request(request->body.data, request->body.size, &body, err);
    if (status == STATUS_OK && !cJSON_IsObject(body))
        status = error_set(err, STATUS_MALFORMED, "the body must be a JSON object");
    cJSON_Delete(body);
    if (status != STATUS_OK)
        return status;
    buffer_append(&edit->text, request->body.data, request->body.size);
    api->edits_bytes += edit->text.size;
    return edit->text.failed == STATUS_OK ? STATUS_OK : error_set(err, edit->text.failed, "out of memory");
}

static enum status read_request(const struct http_request *request, struct bytes name, struct resource_edit *edit,
                                struct error *err)
{
    static const char *const with_document[] = {"dry_run", NULL}, *const others[] = {NULL};
    enum status status = query_check(request, edit->action == RESOURCE_REMOVE ? others : with_document, err);
    if (status == STATUS_OK)
        (void)query_bool(request, "dry_run", &edit->dry_run, &status, err);
    if (status == STATUS_OK && edit->action != RESOURCE_CREATE && !resource_name_read(name, edit->name))
        status = error_set(err, edit->action == RESOURCE_REMOVE ? STATUS_NOT_FOUND : STATUS_INVALID,
                           "a name has 1 to %d bytes", JOB_NAME_MAX);
    if (status == STATUS_OK)
        status = read_matches(request, edit, err);
    if (status == STATUS_OK)
        status = read_body(request, edit, err);
    if (status == STATUS_OK && edit->action == RESOURCE_CREATE && edit->type->id_prefix != NULL && !edit->dry_run)
        status = idempotency_read(edit->api, request, edit->http_status, &edit->key, &edit->has_key, err);
    return status;
}

static void change(struct api *api, const struct http_request *request, const struct resource_type *type,
                   enum resource_action action, struct bytes name)
{
    struct error err;
    struct resource_edit *edit = calloc(1, sizeof *edit);
    if (edit == NULL) {
        answer_problem(api, request->token, request->request_id, STATUS_NO_MEMORY, "", NULL);
        return;
    }
    edit->api = api;
    edit->type = type;
    edit->action = action;
    edit->http_status = action == RESOURCE_CREATE ? 201 : 200;
    buffer_init(&edit->text, (size_t)api->config.config->server.max_body_bytes);
    buffer_init(&edit->written, ENTRY_SIZE_MAX);
    if (read_request(request, name, edit, &err) != STATUS_OK) {
        answer_error(api, request->token, request->request_id, &err);
        discard(edit);
        return;
    }
    struct operation *operation = operation_begin(api, request, on_outcome, edit, discard);
    if (operation == NULL)
        return;
    edit->caller = &operation->caller;
    if (edit->has_key && idempotency_hold(operation, &edit->key, &err) != STATUS_OK)
        operation_refuse(operation, &err);
    else if (type->has_tags && !scope_is_all(&edit->caller->scope))
        confirm(operation); /* another team may have the name by now, with the same version */
    else
        attempt(operation);
}

void resource_create(void *arg, const struct http_request *request, const struct route_match *match)
{
    change(arg, request, match->route->data, RESOURCE_CREATE, (struct bytes){NULL, 0});
}

void resource_put(void *arg, const struct http_request *request, const struct route_match *match)
{
    change(arg, request, match->route->data, RESOURCE_REPLACE, match->params[0]);
}

void resource_delete(void *arg, const struct http_request *request, const struct route_match *match)
{
    change(arg, request, match->route->data, RESOURCE_REMOVE, match->params[0]);
}
