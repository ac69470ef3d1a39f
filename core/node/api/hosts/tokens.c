/* Host tokens, also for the replacement of a host, and the key that agents pin. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/agent_server/server.h"
#include "node/api/request/change_trust.h"
#include "node/api/hosts/hosts.h"
#include "node/api/hosts/query.h"
#include "node/api/request/answer.h"
#include "node/api/request/change.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "node/views/dropped_work.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/base/scalar.h"
#include "lib/base/clock.h"
#include "state/hosts/match.h"
#include "model/tags.h"
#include "lib/base/messages/warnings.h"
#include "state/copies/read.h"
#include "state/hosts/old_agent.h"
#include "state/hosts/read.h"
#include "state/rows/members.h"
#include "state/tables.h"
#include "lib/base/messages/cause.h"

#define EXPIRES_DEFAULT_MS INT64_C(3600000)
#define EXPIRES_MIN_MS INT64_C(1000)
#define EXPIRES_MAX_MS (3650 * 24 * EXPIRES_DEFAULT_MS)

enum { USES_MAX = 100000, TEXTS_MAX = 256 * 1024 };

static enum status token_missing(const char *name, struct error *err)
{
    return error_set_cause(err, STATUS_NOT_FOUND, "not_found", SUBJECT("host_token", name),
                           "there is no host token \"%s\"", name);
}

/* A unit test has no agent server. */
static enum status check_agent_server(const struct api *api, struct error *err)
{
    return api->config.agent_server != NULL ? STATUS_OK : error_set(err, STATUS_CONFLICT, "this node serves no agents");
}

static enum status find_token(struct state_view *view, const char *name, struct host_token *ret, struct error *err)
{
    const enum status status = state_find_host_token(view, name, ret, err);
    return status == STATUS_NOT_FOUND ? token_missing(name, err) : status;
}

static void write_settings(const struct host_token *token, struct json_writer *w)
{
    const char *names = texts_next(token->names, NULL);
    json_member_string(w, "name", token->name);
    json_member_string(w, "names", names != NULL ? names : "*");
    tag_texts_write(w, "tags", token->tags);
    tag_texts_write(w, "for", token->scopes);
    json_member_int(w, "uses_left", token->uses - token->used);
    json_member_bool(w, "ephemeral", token->is_ephemeral != 0);
    json_member_time(w, "expires_at", token->expires_ms);
}

static void write_members(const struct host_token *token, int64_t now_ms, uint32_t hosts, struct json_writer *w)
{
    write_settings(token, w);
    json_member_time(w, "created_at", token->created_ms);
    json_member_string(w, "created_by", token->created_by[0] != '\0' ? token->created_by : NULL);
    json_member_string(w, "state",
                       !host_token_has_ended(token, now_ms) ? "valid"
                       : token->used >= token->uses         ? "used"
                                                            : "expired");
    json_member_int(w, "hosts", hosts);
}

/* --- reading --- */

struct listed {
    char name[PRINCIPAL_TEXT_SIZE]; /* first, so that strcmp compares two of these */
    uint8_t digest[HOST_DIGEST_SIZE];
    uint32_t hosts;
};
struct listing {
    uint32_t count;
    struct listed items[HOST_TOKENS_MAX];
};

static int by_name(const void *a, const void *b)
{
    return strcmp(a, b);
}

static enum status list_tokens(struct state_view *view, struct listing *listing, struct error *err)
{
    struct rows rows = rows_of(view, KEY(&host_tokens_table), err);
    struct host_token token;
    while (listing->count < HOST_TOKENS_MAX && rows_next(&rows, &token)) {
        struct listed *item = &listing->items[listing->count];
        memcpy(item->name, token.name, sizeof item->name);
        memcpy(item->digest, token.digest, sizeof item->digest);
        listing->count += !token.is_revoked;
    }
    return rows_end(&rows, STATUS_OK);
}

static struct listed *find_listed(const struct listing *listing, const char *name)
{
    return bsearch(name, listing->items, listing->count, sizeof *listing->items, by_name);
}

static enum status count_hosts(struct state_view *view, struct listing *listing, struct error *err)
{
    struct rows rows = rows_of(view, KEY(&hosts_table), err);
    struct host_row host;
    while (rows_next(&rows, &host)) {
        struct listed *item = find_listed(listing, host.token);
        if (item != NULL)
            item->hosts++;
    }
    return rows_end(&rows, STATUS_OK);
}

static enum status write_listed(const struct host_query *query, struct state_view *view, const struct listed *item,
                                struct json_writer *w, struct error *err)
{
    struct host_token token;
    enum status status = item != NULL ? state_get_host_token(view, item->digest, &token, err) : STATUS_NOT_FOUND;
    if (status != STATUS_OK)
        return status == STATUS_NOT_FOUND ? token_missing(query->name, err) : status;
    json_object_begin(w);
    write_members(&token, query->now_ms, item->hosts, w);
    json_object_end(w);
    return STATUS_OK;
}

static enum status write_page(struct host_query *query, struct state_view *view, const struct listing *listing,
                              struct json_writer *w, struct error *err)
{
    char from[HOST_NAME_TEXT_SIZE];
    enum status status = STATUS_OK;
    uint32_t at = 0;
    host_name_copy((struct bytes){query->page.cursor, query->page.cursor_size}, from);
    while (at < listing->count && strcmp(listing->items[at].name, from) < 0)
        at++;
    json_object_begin(w);
    json_key(w, "host_tokens");
    json_array_begin(w);
    for (uint32_t end = at + query->page.limit; at < listing->count && at < end && status == STATUS_OK; at++)
        status = write_listed(query, view, &listing->items[at], w, err);
    json_array_end(w);
    const char *next = at < listing->count ? listing->items[at].name : "";
    host_query_write_next(query, (struct bytes){next, strlen(next)}, w);
    json_object_end(w);
    return status;
}

/* A page, or the token in the path. */
static enum status read_tokens(struct host_query *query, struct state_view *view, struct json_writer *w,
                               struct error *err)
{
    struct listing *listing = calloc(1, sizeof *listing);
    if (listing == NULL)
        return error_no_memory(err);
    enum status status = list_tokens(view, listing, err);
    qsort(listing->items, listing->count, sizeof *listing->items, by_name);
    if (status == STATUS_OK)
        status = count_hosts(view, listing, err);
    if (status == STATUS_OK)
        status = query->type->cursor != 0 ? write_page(query, view, listing, w, err)
                                          : write_listed(query, view, find_listed(listing, query->name), w, err);
    free(listing);
    return status;
}

/* --- new tokens --- */

struct token_change {
    struct change change;
    char name[HOST_NAME_TEXT_SIZE]; /* of the token */
    uint32_t kept, removed;         /* hosts of a revoked one */
};

static char *name_of(struct change *change)
{
    return ((struct token_change *)change)->name;
}

static int64_t read_end(struct change *change)
{
    const char *text = field_string(&change->body, "expires_in", NULL);
    struct error ignored;
    int64_t ms = EXPIRES_DEFAULT_MS;
    if (text != NULL && (duration_parse(text, strlen(text), &ms, &ignored) != STATUS_OK || ms < EXPIRES_MIN_MS ||
                         ms > EXPIRES_MAX_MS)) {
        field_refuse(&change->body, "expires_in", "must be a duration from 1s to 3650d, such as \"1h\"");
        return 0;
    }
    return change->now_ms + ms;
}

static int64_t read_uses(const struct fields *body)
{
    scalar_make_number(json_get(body->object, "uses"));
    const cJSON *uses = field_get(body, "uses");
    if (cJSON_IsNumber(uses) && uses->valuedouble >= 1 && uses->valuedouble <= USES_MAX &&
        uses->valuedouble == uses->valueint)
        return uses->valueint;
    if (uses != NULL)
        field_refuse(body, "uses", "must be a whole number from 1 to %d", USES_MAX);
    return 1;
}

static enum status make_secret(struct change *change, struct host_token *token, struct error *err)
{
    char secret[PROTOCOL_TOKEN_TEXT_SIZE];
    enum status status = check_agent_server(change->api, err);
    if (status == STATUS_OK)
        status = agent_server_token_new(change->api->config.agent_server, secret, token->digest, err);
    if (status == STATUS_OK)
        status = change_keep_secret(change, secret, err);
    explicit_bzero(secret, sizeof secret);
    if (status != STATUS_NOT_READY)
        return status;

    /* A new cluster makes its key within moments. If it does not, `err` says what the request has waited for. */
    struct error too_late;
    const enum status waited = change_wait(change, &too_late);
    return waited == STATUS_CONFLICT ? status : waited;
}

static enum status encode_token(struct change *change, struct host_token *token, const struct audit_target *target,
                                struct error *err)
{
    struct buffer after;
    struct json_writer w = json_writer_on(&after);
    token->expires_ms = read_end(change);
    const enum status status = make_secret(change, token, err);
    if (status)
        return status;
    host_token_add_encode(token, change->command);
    if (change->is_dry_run) {
        struct json_writer preview = json_writer_on(change->out);
        json_object_begin(&preview);
        write_members(token, change->now_ms, 0, &preview);
        json_object_end(&preview);
    }
    buffer_init(&after, TEXTS_MAX);
    json_object_begin(&w);
    write_settings(token, &w);
    json_object_end(&w);
    change_audit_texts(change, target, NULL, &after);
    buffer_deinit(&after);
    return STATUS_OK;
}

static enum status read_name(struct change *change, struct state_view *view, struct host_token *token,
                             struct error *err)
{
    const char *name = field_string(&change->body, "name", "");
    struct host_token other;
    if (!token_name_is_valid((struct bytes){name, strlen(name)}))
        return error_set_field(err, STATUS_INVALID, "/name", "must have 1 to %d letters, digits and \"-_.@+\"",
                               TOKEN_NAME_MAX);
    memcpy(token->name, name, strlen(name) + 1);
    const enum status status = state_find_host_token(view, name, &other, err);
    if (status == STATUS_OK)
        return error_set_field(err, STATUS_NAME_TAKEN, "/name",
                               "there is a host token \"%s\"; revoke it, or choose another name", name);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* For the answer; read_name checks it. */
static enum status keep_name(struct change *change, const struct http_request *request, struct error *err)
{
    const char *name = field_string(&change->body, "name", "");
    (void)request;
    (void)err;
    host_name_copy((struct bytes){name, strlen(name)}, name_of(change));
    return STATUS_OK;
}

static enum status build_token(struct change *change, struct state_view *view, struct error *err)
{
    const struct fields *body = &change->body;
    const char *names = field_string(body, "names", "*");
    struct host_token token = {
        .names = texts_one(names), .uses = read_uses(body), .is_ephemeral = field_bool(body, "ephemeral", false)};
    struct buffer tags, scopes;
    if (!host_pattern_is_valid(names) || host_pattern_excludes(names))
        field_refuse(body, "names", "must be one name or pattern, such as \"web-*\"");
    buffer_init(&tags, TEXTS_MAX);
    buffer_init(&scopes, TEXTS_MAX);
    tag_texts_read(body, "tags", HOST_TAGS_MAX, &tags);
    scope_texts_read(body, &scopes);
    token.tags = texts_of(&tags);
    token.scopes = texts_of(&scopes);
    enum status status = tags.failed == STATUS_OK && scopes.failed == STATUS_OK ? read_name(change, view, &token, err)
                                                                                : error_no_memory(err);
    if (status == STATUS_OK)
        status = encode_token(change, &token, &(struct audit_target){.type = "host_token", .name = token.name}, err);
    buffer_deinit(&tags);
    buffer_deinit(&scopes);
    return status;
}

/* With a key the number comes from it, so that a replay finds the token. */
static void name_replacement(struct change *change, const struct state_view *view)
{
    const uint64_t number = change->has_key ? load_le64(change->key.key) >> 16 : view->applied.index;
    (void)snprintf(name_of(change), PRINCIPAL_TEXT_SIZE, "replace-%.30s-%llu",
                   (const char *)change->match.params[0].data, (unsigned long long)number);
}

/* Adds it to the answer, which is complete. */
static enum status warn_of_lines(struct change *change, struct state_view *view, const struct host_row *host,
                                 struct error *err)
{
    char warning[LINES_WARNING_SIZE];
    struct warnings warnings;
    struct copy_row copy;
    int count = 0;
    enum status status = state_next_copy_of_host(view, host->serial, NULL, &copy, err);
    for (; status == STATUS_OK; status = state_next_copy_of_host(view, host->serial, &copy.job, &copy, err))
        count += copy.is_adopted && copy_is_live(&copy);
    if (status != STATUS_NOT_FOUND || count == 0)
        return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    agent_warn_of_lines(count, warning);
    warnings_init(&warnings);
    warnings_add(&warnings, "adopted_lines", "", "%s", warning);
    warnings_append(&warnings, change->out);
    warnings_deinit(&warnings);
    return STATUS_OK;
}

static enum status build_replacement(struct change *change, struct state_view *view, struct error *err)
{
    char name[HOST_NAME_TEXT_SIZE];
    struct host_row host;
    host_name_copy(change->match.params[0], name);
    const enum status status = host_find(view, name, &change->caller->scope, &host, err);
    if (status)
        return status;
    struct host_token token = {.names = texts_one(host.name), .uses = 1, .replaces = host.serial};
    name_replacement(change, view);
    memcpy(token.name, name_of(change), sizeof token.name);
    change_disrupts(change, DISRUPTION_HOST_LOSS, (struct bytes){&host.serial, sizeof host.serial});
    TRY(encode_token(change, &token, &(struct audit_target){.type = "host", .name = host.name}, err));
    return change->is_dry_run ? warn_of_lines(change, view, &host, err) : STATUS_OK;
}

static enum status answer_token(struct change *change, struct state_view *view, struct error *err)
{
    char command[PROTOCOL_TOKEN_TEXT_SIZE + 32];
    struct json_writer w = json_writer_on(change->out);
    struct host_token token;
    const enum status status = find_token(view, name_of(change), &token, err);
    if (status)
        return status;
    json_object_begin(&w);
    write_members(&token, cluster_wall_ms(change->api->config.cluster), 0, &w);
    if (change->secret != NULL) {
        (void)snprintf(command, sizeof command, "sudo chronos agent join %s", change->secret); /* fits */
        json_member_string(&w, "token", change->secret);
        json_member_string(&w, "command", command);
    }
    json_object_end(&w);
    return STATUS_OK;
}

static enum status answer_replacement(struct change *change, struct state_view *view, struct error *err)
{
    char name[HOST_NAME_TEXT_SIZE];
    struct host_row host;
    if (change->is_replay)
        name_replacement(change, view);
    enum status status = answer_token(change, view, err);
    if (status)
        return status;
    host_name_copy(change->match.params[0], name);
    status = host_find(view, name, &change->caller->scope, &host, err);
    if (status == STATUS_NOT_FOUND) /* removed meanwhile */
        return STATUS_OK;
    return status ? status : warn_of_lines(change, view, &host, err);
}

/* --- revoking --- */

static enum status answer_revocation(struct change *change, struct state_view *view, struct error *err)
{
    const struct token_change *revoking = (struct token_change *)change;
    (void)view;
    (void)err;
    buffer_appendf(change->out, "{\"removed_hosts\":%u,\"hosts\":%u}", revoking->removed, revoking->kept);
    if (!warnings_empty(&change->warnings))
        warnings_append(&change->warnings, change->out);
    return STATUS_OK;
}

/* Counts the hosts that joined with the token, and warns of the work that their removal drops. */
static enum status look_at_joined(struct token_change *revoking, struct state_view *view, const char *token,
                                  bool removes, struct error *err)
{
    struct change *change = &revoking->change;
    const struct host_entry *host;
    auto_buffer struct buffer serials = {.limit = HOSTS_MAX * sizeof host->serial};
    for (uint32_t cursor = 0; (host = map_next(&change->api->indexes.hosts.entries, &cursor)) != NULL;)
        if (strcmp(host->token, token) == 0)
            buffer_append(&serials, &host->serial, sizeof host->serial);
    if (serials.failed)
        return error_no_memory(err);

    const uint32_t count = (uint32_t)(serials.size / sizeof host->serial);
    revoking->removed = removes ? count : 0;
    revoking->kept = count - revoking->removed;
    if (revoking->removed > 0)
        change_disrupts(change, DISRUPTION_HOST_LOSS, buffer_bytes(&serials));
    const struct dropping dropping = {view, &change->caller->scope, &change->warnings, err};
    return dropped_with_hosts(&dropping, (const void *)serials.data, revoking->removed);
}

static enum status build_revocation(struct change *change, struct state_view *view, struct error *err)
{
    struct token_change *revoking = (struct token_change *)change;
    struct host_token token;
    struct buffer after;
    bool removes = false;
    enum status status;
    host_name_copy(change->match.params[0], revoking->name);
    (void)query_bool(&change->request, "remove_hosts", &removes, &status, err);
    if (status == STATUS_OK)
        status = find_token(view, revoking->name, &token, err);
    if (status)
        return status;
    TRY(look_at_joined(revoking, view, token.name, removes, err));
    host_token_revoke_encode(token.name, removes, change->command);
    buffer_init(&after, TEXTS_MAX);
    buffer_appendf(&after, "{\"removed_hosts\":%u}", revoking->removed);
    change_audit_texts(change, &(struct audit_target){.type = "host_token", .name = token.name}, NULL, &after);
    buffer_deinit(&after);
    return change->is_dry_run ? answer_revocation(change, view, err) : STATUS_OK;
}

/* --- the key --- */

static enum status write_addresses(struct state_view *view, struct json_writer *w, struct error *err)
{
    struct rows rows = rows_of(view, KEY(&node_addresses_table), err);
    struct bytes addresses;
    while (rows_next(&rows, &addresses))
        for (const char *address = NULL; (address = texts_next(addresses, address)) != NULL;)
            json_string(w, address);
    return rows_end(&rows, STATUS_OK);
}

static enum status read_key(struct host_query *query, struct state_view *view, struct json_writer *w, struct error *err)
{
    char text[HOST_KEY_TEXT_SIZE];
    struct cluster_key_row key = {.version = 0};
    (void)query;
    enum status status = state_get_cluster_key(view, &key, err);
    if (status != STATUS_OK && status != STATUS_NOT_FOUND)
        return status;
    json_object_begin(w);
    json_member_string(w, "digest", host_key_text(key.current.public_key, text));
    json_member_time(w, "created_at", key.current.created_ms);
    json_member_string(w, "previous", host_key_text(key.previous.public_key, text));
    json_key(w, "addresses");
    json_array_begin(w);
    status = write_addresses(view, w, err);
    json_array_end(w);
    json_object_end(w);
    return status;
}

static enum status build_rotation(struct change *change, struct state_view *view, struct error *err)
{
    change_audit(change, &(struct audit_target){.type = "host_key"}, NULL, NULL);
    TRY(check_agent_server(change->api, err));
    const bool seals = field_bool(&change->body, "seal", false);
    if (seals)
        TRY(change_need_secrets_key(change, view, err));
    return agent_server_key_command(change->api->config.agent_server, true, seals, change->command, err);
}

static enum status answer_key(struct change *change, struct state_view *view, struct error *err)
{
    struct json_writer w = json_writer_on(change->out);
    return read_key(NULL, view, &w, err);
}

static const struct host_query_type one = {.read = read_tokens}, key = {.read = read_key};
static const struct host_query_type list = {
    .known = (const char *const[]){"limit", "cursor", NULL}, .cursor = 'J', .read = read_tokens};
static const struct change_type creation = {
    .action = "host_token.create",
    .query = CHANGE_NAMES("dry_run"),
    .fields = CHANGE_NAMES("name", "names", "tags", "for", "uses", "expires_in", "ephemeral"),
    .http_status = 201,
    .read = keep_name,
    .build = build_token,
    .refusal = "the name is taken, or there are too many valid host tokens",
    .answer = answer_token,
    .size = sizeof(struct token_change),
};
static const struct change_type replacement = {
    .action = "host.replace",
    .query = CHANGE_NAMES("dry_run"),
    .fields = CHANGE_NAMES("expires_in"),
    .http_status = 201,
    .build = build_replacement,
    .refusal = "the host is removed, or there are too many valid host tokens",
    .answer = answer_replacement,
    .size = sizeof(struct token_change),
};
static const struct change_type revocation = {
    .action = "host_token.delete",
    .query = CHANGE_NAMES("remove_hosts", "dry_run"),
    .http_status = 200,
    .build = build_revocation,
    .refusal = "the host token is revoked already",
    .answer = answer_revocation,
    .size = sizeof(struct token_change),
};
static const struct change_type rotation = {
    .action = "host_key.rotate",
    .fields = CHANGE_NAMES("seal"),
    .http_status = 200,
    .build = build_rotation,
    .refusal = "the key has changed meanwhile",
    .answer = answer_key,
};

const struct route host_token_routes[] = {
    {METHOD_GET, "/api/v1/host-tokens", host_query_handle, ROLE_ADMINISTRATOR, &list},
    {METHOD_POST, "/api/v1/host-tokens", change_handle, ROLE_ADMINISTRATOR, &creation},
    {METHOD_GET, "/api/v1/host-tokens/:host_token", host_query_handle, ROLE_ADMINISTRATOR, &one},
    {METHOD_DELETE, "/api/v1/host-tokens/:host_token", change_handle, ROLE_ADMINISTRATOR, &revocation},
    {METHOD_POST, "/api/v1/hosts/:host/replace", change_handle, ROLE_ADMINISTRATOR, &replacement},
    {METHOD_GET, "/api/v1/host-key", host_query_handle, ROLE_ADMINISTRATOR, &key},
    {METHOD_POST, "/api/v1/host-key/rotate", change_handle, ROLE_ADMINISTRATOR, &rotation},
    {.pattern = NULL},
};
