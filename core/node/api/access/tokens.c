/* Tokens over the API. The replicated state has their digests, with role, end, author and last use. A revoked or
 * expired token keeps its row for a while (node/index/token_expiry.h). */
#include <stdio.h>
#include <string.h>

#include "lib/base/clock.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/base/logging.h"
#include "node/api/access/access.h"
#include "node/api/access/access_internal.h"
#include "node/api/access/token_renewal.h"
#include "node/api/request/bearer.h"
#include "node/api/request/route.h"
#include "node/api/request/users.h"
#include "node/api/resources/resource.h"
#include "node/index/token_expiry.h"
#include "node/trust/trust.h"
#include "lib/base/messages/field_errors.h"
#include "model/resource_document.h"
#include "model/tags.h"
#include "state/rows/members.h"

#define HOUR_MS INT64_C(3600000)
#define EXPIRES_MIN_MS INT64_C(60000)
#define EXPIRES_MAX_MS (3650 * 24 * HOUR_MS)
#define NS_PER_MS UINT64_C(1000000)

enum {
    NOTE_AGAIN_MS = 60000, /* if the use could not be written */
    FORGET_EVERY_MS = 60000,
    FORGOTTEN_AT_ONCE = 100,
};

/* --- a new token --- */

/* INT64_MAX: it has no end. */
static int64_t read_end(const struct fields *fields, int64_t now_ms)
{
    const char *text = field_string(fields, "expires_in", NULL);
    struct error ignored;
    int64_t ms = 0;
    if (text == NULL)
        return INT64_MAX;
    if (duration_parse(text, strlen(text), &ms, &ignored) == STATUS_OK && ms >= EXPIRES_MIN_MS && ms <= EXPIRES_MAX_MS)
        return now_ms + ms;
    field_refuse(fields, "expires_in", "must be a duration from 1m to 3650d, such as \"90d\"");
    return INT64_MAX;
}

static const char *read_name(const struct fields *fields)
{
    const char *name = field_string(fields, "name", NULL);
    if (name == NULL && field_get(fields, "name") == NULL)
        field_refuse(fields, "name", "is required");
    else if (name != NULL && !token_name_is_valid((struct bytes){name, strlen(name)}))
        field_refuse(fields, "name",
                     "must have only letters, digits and \"-_.@+\", a letter or digit first and last, and at most %d "
                     "bytes",
                     TOKEN_NAME_MAX);
    else if (name != NULL && bearer_is_local_name(name))
        field_refuse(fields, "name", "belongs to an administrator without a token (auth.local_administrator)");
    return name;
}

static enum role read_role(const struct fields *fields)
{
    const char *text = field_string(fields, "role", "");
    if (strcmp(text, "readonly") == 0 || strcmp(text, "read-only") == 0)
        return ROLE_VIEWER;

    enum role role = ROLE_NONE;
    if (!role_parse(text, &role))
        field_refuse(fields, "role", "must be viewer, operator, editor or administrator");
    return role;
}

/* Whether teams use the key of the tag "key=value", and none has this value. */
static bool misses_teams(const struct teams *teams, const char *tag)
{
    bool has_key = false;
    for (uint32_t i = 0; i < teams->count; i++) {
        const struct bytes tags = {teams->items[i].scope.tags, teams->items[i].scope.tags_size};
        if (texts_have(tags, tag))
            return false;
        for (const char *other = NULL; (other = texts_next(tags, other)) != NULL;)
            has_key = has_key || strncmp(other, tag, strcspn(tag, "=") + 1) == 0;
    }
    return has_key;
}

static void warn_of_tags(struct resource_edit *edit, const struct scope *scope)
{
    for (const char *tag = NULL; (tag = texts_next((struct bytes){scope->tags, scope->tags_size}, tag)) != NULL;)
        if (misses_teams(&edit->change.api->indexes.teams, tag))
            warnings_add(&edit->warnings, "unknown_team_tag", "/tags",
                         "no team has the tag %s; compare it with chronosctl team list", tag);
}

static void warn_of_local_socket(struct resource_edit *edit)
{
    const struct config *config = edit->change.api->config.config;
    if (config->jobs.has_socket && config->auth.local_administrator)
        warnings_add(&edit->warnings, "editor_can_administer", "/role",
                     "an editor's command that runs as the node's user is an administrator on the local socket, even "
                     "with a scope; give this token only to people who may open a shell there");
}

/* Only the answer shows the token; the state gets its digest. */
static enum status make_secret(struct change *change, char ret_digest[TOKEN_DIGEST_TEXT_SIZE], struct error *err)
{
    uint8_t digest[TOKEN_DIGEST_SIZE];
    char secret[TOKEN_TEXT_SIZE];
    token_generate(secret);
    enum status status = token_digest((struct bytes){secret, strlen(secret)}, digest, err);
    if (status == STATUS_OK)
        status = change_keep_secret(change, secret, err);
    explicit_bzero(secret, sizeof secret);
    if (status == STATUS_OK)
        token_digest_format(digest, ret_digest);
    return status;
}

static enum status write_document(struct resource_edit *edit, struct error *err)
{
    static const char *const known[] = {"name", "role", "tags", "name_prefix", "expires_in", NULL};
    static const char *const nothing[] = {NULL};
    const struct fields fields = edit->change.body;
    char text[TOKEN_DIGEST_TEXT_SIZE];
    struct scope scope;
    fields_check_known(&fields, known, nothing);
    const char *name = read_name(&fields);
    enum role role = read_role(&fields);
    int64_t end_ms = read_end(&fields, edit->change.now_ms);
    struct json_writer w = json_writer_on(&edit->written);
    json_object_begin(&w);
    json_member_string(&w, "name", name);
    json_member_string(&w, "role", role_name(role));
    if (scope_fields_read(&fields, &scope, &w) && role == ROLE_ADMINISTRATOR && !scope_is_all(&scope))
        field_refuse(&fields, "role", "an administrator has no scope; leave out tags and name_prefix");
    if (fields.errors->count > 0)
        return resource_reject_body(edit);
    warn_of_tags(edit, &scope);
    if (role == ROLE_EDITOR)
        warn_of_local_socket(edit);
    const enum status status = make_secret(&edit->change, text, err);
    if (status)
        return status;
    json_member_string(&w, "created_by", edit->change.caller->name[0] != '\0' ? edit->change.caller->name : NULL);
    json_member_time(&w, "expires_at", end_ms == INT64_MAX ? 0 : end_ms);
    json_member_null(&w, "last_used_at");
    json_member_null(&w, "withdrawn_at");
    json_member_string(&w, "digest", text);
    json_object_end(&w);
    return STATUS_OK;
}

static enum status get_token(struct state_view *view, const char *name, struct resource *ret, struct error *err)
{
    return state_get_resource(view, RESOURCE_TOKEN, name, &ret->row, err);
}

static void put_token(const char *name, int64_t expected_version, struct bytes document, struct buffer *command)
{
    struct resource_put put = {.kind = RESOURCE_TOKEN, .expected_version = expected_version, .document = document};
    memcpy(put.name, name, strlen(name) + 1);
    resource_put_encode(&put, command);
}

static void on_name_freed(struct operation *operation, const struct outcome *outcome)
{
    (void)outcome; /* the next `build` sees whether the row is gone */
    change_confirm(operation->data);
}

/* Deletes the ended token, and builds again. A put alone would give the new token the old `created_at`. */
static void free_name(struct change *change)
{
    const struct resource_edit *edit = (const struct resource_edit *)change;
    auto_buffer struct buffer command = {.limit = ENTRY_SIZE_MAX};
    struct error err;
    put_token(edit->name, edit->present_version, (struct bytes){NULL, 0}, &command);
    enum status status = error_no_memory(&err);
    if (command.failed == STATUS_OK)
        status = cluster_propose(change->api->config.cluster, PROPOSE_CLIENT, buffer_bytes(&command),
                                 change_waiter(change, on_name_freed), &err);
    if (status != STATUS_OK)
        change_refuse(change, &err, NULL);
}

/* Refuses a new token whose name has a row, unless that row only waits for a renewal. */
static enum status claim_name(struct resource_edit *edit, const struct resource_row *present, struct error *err)
{
    struct issued_token token;
    TRY(token_read(edit->name, present, &token, err));

    /* A row of version 1 is left to the leader, because a late deletion could hit the new token of that version. */
    const bool is_free = token.file.pin == 0 && token.version > 1 && token_name_is_free(&token, edit->change.now_ms);
    if (is_free && edit->change.is_dry_run)
        return STATUS_OK;
    if (is_free) {
        TRY(change_count_try(&edit->change, err));
        edit->present_version = token.version;
        return change_defer(&edit->change, free_name);
    }

    if (token.is_withdrawn || token.file.pin != 0)
        return error_set_field(err, STATUS_NAME_TAKEN, "/name",
                               "there is a token \"%s\"; the name of one that has ended is free after %d hours",
                               edit->name, IDEMPOTENCY_KEPT_HOURS);
    return error_set_field(err, STATUS_NAME_TAKEN, "/name",
                           "there is a token \"%s\"; `chronosctl token renew %s` replaces its secret", edit->name,
                           edit->name);
}

static enum status build_new(struct resource_edit *edit, struct state_view *view, struct error *err)
{
    const struct tokens *of_file = edit->change.api->tokens;
    struct resource present;
    enum status status = write_document(edit, err);
    if (status)
        return status;
    if (of_file != NULL && tokens_have_name(of_file, edit->name))
        return error_set_field(err, STATUS_NAME_TAKEN, "/name", "auth.tokens_file has a token \"%s\"", edit->name);
    if (users_find(edit->change.api, edit->name) != NULL)
        return error_set_field(err, STATUS_NAME_TAKEN, "/name", "auth.users has \"%s\"", edit->name);
    status = get_token(view, edit->name, &present, err);
    if (status == STATUS_OK)
        return claim_name(edit, &present.row, err);
    if (status != STATUS_NOT_FOUND)
        return status;
    put_token(edit->name, RESOURCE_VERSION_NONE, buffer_bytes(&edit->written), edit->change.command);
    return STATUS_OK;
}

/* --- changes of its document --- */

/* Writes the document with the time in the member `key`; `keeps_digest` false: the token is not valid any more. EXISTS:
 * it is revoked already. */
static enum status write_time(struct bytes document, const char *key, int64_t ms, bool keeps_digest, struct buffer *out,
                              struct error *err)
{
    cJSON *json = NULL;
    char text[TIME_TEXT_SIZE];
    enum status status = json_parse(document.data, document.size, &json, err);
    if (status != STATUS_OK)
        return error_wrap(err, "a stored token");
    if (!cJSON_IsString(json_get(json, "digest"))) {
        cJSON_Delete(json);
        return error_set(err, STATUS_EXISTS, "the token is withdrawn");
    }
    time_format(ms, text);
    cJSON *time = cJSON_CreateString(text);
    if (time == NULL || !cJSON_ReplaceItemInObjectCaseSensitive(json, key, time)) {
        cJSON_Delete(time);
        status = error_no_memory(err);
    } else {
        if (!keeps_digest)
            cJSON_DeleteItemFromObjectCaseSensitive(json, "digest");
        json_print(out, json);
    }
    cJSON_Delete(json);
    return status;
}

/* The version in the command keeps a renewal from overwriting a revocation. */
static enum status build_renewal(struct resource_edit *edit, const struct resource *present, struct error *err)
{
    const struct tokens *of_file = edit->change.api->tokens;
    const bool is_of_file = of_file != NULL && tokens_have_name(of_file, edit->name);
    if (present == NULL && is_of_file)
        return error_set(err, STATUS_CONFLICT, "the token \"%s\" is in auth.tokens_file; replace its line there",
                         edit->name);
    if (present == NULL)
        return resource_missing(edit->type, edit->name, err);

    char digest[TOKEN_DIGEST_TEXT_SIZE];
    TRY(make_secret(&edit->change, digest, err));
    TRY(token_write_renewed(edit, &present->row, digest, err));
    put_token(edit->name, present->row.version, buffer_bytes(&edit->written), edit->change.command);
    return STATUS_OK;
}

static enum status build_token(struct resource_edit *edit, struct state_view *view, const struct resource *present,
                               struct error *err)
{
    const struct change *change = &edit->change;
    if (edit->action == RESOURCE_CREATE)
        return build_new(edit, view, err);
    if (edit->action == RESOURCE_REPLACE)
        return build_renewal(edit, present, err);
    const enum status status =
        write_time(present->row.document, "withdrawn_at", change->now_ms, false, &edit->written, err);
    if (status == STATUS_EXISTS) /* it is revoked already */
        return STATUS_OK;
    if (status)
        return status;
    put_token(edit->name, change->if_match[0] != '\0' ? present->row.version : 0, buffer_bytes(&edit->written),
              change->command);
    return STATUS_OK;
}

/* --- answers --- */

static enum status show_token(const struct api *api, struct bytes document, enum plugin_reader reader,
                              struct buffer *out, struct error *err)
{
    cJSON *json = NULL;
    (void)api;
    (void)reader; /* only administrators read tokens */
    enum status status = json_parse(document.data, document.size, &json, err);
    if (status != STATUS_OK)
        return error_wrap(err, "a stored token");
    cJSON_DeleteItemFromObjectCaseSensitive(json, "digest");
    cJSON_DeleteItemFromObjectCaseSensitive(json, "overlap_digest");
    cJSON_DeleteItemFromObjectCaseSensitive(json, "replaced_digest");
    cJSON_DeleteItemFromObjectCaseSensitive(json, "file");
    json_print(out, json);
    cJSON_Delete(json);
    return STATUS_OK;
}

/* Adds "needs_renewal" if the token has its warning. */
static enum status add_warning(struct json_writer *w, struct state_view *view, const char *name, int64_t now_ms,
                               struct error *err)
{
    struct resource stored;
    const enum status status = get_token(view, name, &stored, err);
    if (status != STATUS_OK)
        return or_absent(status);

    struct issued_token token;
    TRY(token_read(name, &stored.row, &token, err));
    if (token_needs_renewal(&token, now_ms))
        json_member_bool(w, "needs_renewal", true);
    return STATUS_OK;
}

static enum status add_state(struct json_writer *w, struct state_view *view, const char *name, struct bytes document,
                             const struct resource_reader *reader, struct error *err)
{
    cJSON *json = NULL;
    struct error ignored; /* build_new wrote the time */
    int64_t end_ms = INT64_MAX;
    enum status status = json_parse(document.data, document.size, &json, err);
    if (status != STATUS_OK)
        return error_wrap(err, "a stored token");
    const cJSON *end = json_get(json, "expires_at");
    const cJSON *withdrawn = json_get(json, "withdrawn_at");
    if (cJSON_IsString(end) && time_parse(end->valuestring, strlen(end->valuestring), &end_ms, &ignored) != STATUS_OK)
        end_ms = INT64_MAX;
    json_member_string(w, "state",
                       cJSON_IsString(withdrawn)  ? "withdrawn"
                       : end_ms <= reader->now_ms ? "expired"
                                                  : "valid");
    cJSON_Delete(json);
    return add_warning(w, view, name, reader->now_ms, err);
}

/* "There is no token" would read as "it is revoked already". */
static enum status check_not_of_file(struct api *api, const char *name, struct error *err)
{
    if (api->tokens == NULL || !tokens_have_name(api->tokens, name) ||
        token_table_get(&api->indexes.issued, name) != NULL)
        return STATUS_OK;
    return error_set(err, STATUS_NOT_FOUND,
                     "the token \"%s\" is still valid, because it is in auth.tokens_file; on every node, delete its "
                     "line",
                     name);
}

static const struct resource_type tokens = {.noun = "token",
                                            .list = "tokens",
                                            .cursor = 't',
                                            .kind = RESOURCE_TOKEN,
                                            .most = ISSUED_TOKENS_MAX,
                                            .get = get_token,
                                            .build = build_token,
                                            .check_removal = check_not_of_file,
                                            .show = show_token,
                                            .add = add_state};

/* --- commands without a request --- */

static void on_outcome(void *arg, uint64_t token, const struct outcome *outcome)
{
    (void)arg;
    (void)token;
    (void)outcome; /* if it was refused, the next use or the next minute proposes it again */
}

/* True for a copy whose line a node may still have. Forgetting it after a revocation would make that line valid. */
static bool token_has_line(const struct api *api, const struct issued_token *token)
{
    const struct roster *roster = trust_roster(api->config.trust);
    if (token->file.pin == 0)
        return false;
    for (uint32_t i = 0; roster != NULL && i < roster->pin_count; i++)
        if (roster->pins[i].id == token->file.pin)
            return true;
    return api->tokens != NULL && tokens_find(api->tokens, token->file.digest) != NULL;
}

void token_propose(struct api *api, const char *name, int64_t expected_version, struct bytes document)
{
    auto_buffer struct buffer command = {.limit = ENTRY_SIZE_MAX};
    struct error err;
    put_token(name, expected_version, document, &command);
    if (command.failed == STATUS_OK && cluster_propose(api->config.cluster, PROPOSE_CLIENT, buffer_bytes(&command),
                                                       (struct waiter){on_outcome, api, 0}, &err) != STATUS_OK)
        LOG_DEBUG("a token's row is not written now", LOG_ERROR_FIELD(&err));
}

static uint64_t monotonic_ms(const struct api *api)
{
    return api_monotonic_ns(api) / NS_PER_MS;
}

/* The version in the command keeps a use from overwriting a revocation. */
void token_note_use(struct api *api)
{
    struct issued_token *token = token_table_get(&api->indexes.issued, api->caller.name);
    int64_t now_ms = cluster_wall_ms(api->config.cluster);
    uint64_t clock_ms = monotonic_ms(api);
    struct buffer document;
    struct state_view view;
    struct resource present;
    struct error err;
    if (token == NULL || now_ms - token->used_ms < HOUR_MS ||
        (token->noted_ms != 0 && clock_ms - token->noted_ms < NOTE_AGAIN_MS) ||
        state_view_begin(cluster_state(api->config.cluster), &view, &err) != STATUS_OK)
        return;
    token->noted_ms = clock_ms;
    buffer_init(&document, ENTRY_SIZE_MAX);
    if (get_token(&view, api->caller.name, &present, &err) == STATUS_OK &&
        write_time(present.row.document, "last_used_at", now_ms, true, &document, &err) == STATUS_OK)
        token_propose(api, api->caller.name, token->version, buffer_bytes(&document));
    buffer_deinit(&document);
    state_view_end(&view);
}

const struct token_table *api_issued_tokens(const struct api *api)
{
    return &api->indexes.issued;
}

void api_forget_tokens(struct api *api)
{
    int64_t now_ms = cluster_wall_ms(api->config.cluster);
    uint64_t clock_ms = monotonic_ms(api);
    const struct issued_token *token;
    uint32_t cursor = 0, count = 0;
    if (api->access->tokens_forgotten_ms != 0 && clock_ms - api->access->tokens_forgotten_ms < FORGET_EVERY_MS)
        return;
    api->access->tokens_forgotten_ms = clock_ms;
    while (count < FORGOTTEN_AT_ONCE && (token = map_next(&api->indexes.issued.by_name, &cursor)) != NULL) {
        if (token_is_kept(token, now_ms) || token_has_line(api, token))
            continue;
        token_propose(api, token->caller.name, token->version, (struct bytes){NULL, 0});
        count++;
    }
}

static const struct change_type creation = {RESOURCE_POST(&tokens, "token")};
static const struct change_type renewal = {
    RESOURCE_STEPS(&tokens, "token", RESOURCE_REPLACE),
    .action = "token.renew",
    .fields = CHANGE_NAMES("overlap"),
    .answer = resource_answer,
    .http_status = 200,
};

const struct route token_routes[] = {
    {METHOD_GET, "/api/v1/tokens", resource_list, ROLE_ADMINISTRATOR, &tokens},
    {METHOD_POST, "/api/v1/tokens", change_handle, ROLE_ADMINISTRATOR, &creation},
    {METHOD_GET, "/api/v1/tokens/:token", resource_get, ROLE_ADMINISTRATOR, &tokens},
    {METHOD_POST, "/api/v1/tokens/:token/renew", change_handle, ROLE_ADMINISTRATOR, &renewal},
    {METHOD_DELETE, "/api/v1/tokens/:token", change_handle, ROLE_ADMINISTRATOR, RESOURCE_DELETE_TYPE(&tokens, "token")},
    {.pattern = NULL},
};
