/* Copies the request of a change, and checks it against what its type declares. */
#include "node/api/request/change_internal.h"

#include <stdlib.h>
#include <string.h>

#include "node/api/request/etag.h"
#include "node/api/request/idempotency.h"
#include "node/api/request/plan_part.h"
#include "node/api/request/query.h"
#include "state/draft.h"

enum { IF_MATCH_MAX = 255, PEER_SIZE = 16 };

static const char *const nothing[] = {NULL};

/* --- memory --- */

/* Copies the bytes and a NUL to *at, and moves it behind them. */
static struct bytes keep(char **at, struct bytes from)
{
    char *copy = *at;
    if (from.size > 0)
        memcpy(copy, from.data, from.size);
    copy[from.size] = '\0';
    *at += from.size + 1;
    return (struct bytes){copy, from.size};
}

/* One allocation has the route's struct and all texts. */
struct change *change_new(struct api *api, const struct http_request *request, const struct route_match *match)
{
    const struct change_type *type = match->route->data;
    const size_t struct_size = type->size > 0 ? type->size : sizeof(struct change);
    struct bytes if_match = {NULL, 0};
    if (type->takes_if_match)
        if_match = http_header_get(request, "If-Match");
    size_t size = struct_size + (request->query.size + 1) + (request->body.size + 1) + (if_match.size + 1);
    size += PEER_SIZE + 1;
    for (size_t i = 0; i < match->param_count; i++)
        size += match->params[i].size + 1;
    struct change *change = malloc(size);
    if (change == NULL)
        return NULL;
    memset(change, 0, struct_size);
    change->type = type;
    change->api = api;
    change->caller = &api->caller;
    change->is_confirmed = api->is_confirmed;
    change->part = subrequest_part(&api->subrequests, request->token);
    change->is_dry_run = change_is_drafted(change);
    change->action = type->action;
    change->http_status = type->http_status;
    change->body.prefix = "";

    char *at = (char *)change + struct_size;
    change->request.method = request->method;
    change->request.query = keep(&at, request->query);
    change->request.body = keep(&at, request->body);
    if (request->peer != NULL)
        change->request.peer = keep(&at, (struct bytes){request->peer, PEER_SIZE}).data;
    change->if_match = keep(&at, if_match).data;
    change->match = *match;
    for (size_t i = 0; i < match->param_count; i++)
        change->match.params[i] = keep(&at, match->params[i]);
    return change;
}

void change_free(void *data)
{
    struct change *change = data;
    if (change->type->deinit != NULL)
        change->type->deinit(change);
    share_release(&change->body_hold);
    change_end_uses(change, share_release);
    change_drop_body(change);
    change_drop_secret(change);
    budget_deinit(&change->budget);
    warnings_deinit(&change->warnings);
    buffer_deinit(&change->disrupted);
    buffer_deinit(&change->preview);
    free(change);
}

enum status change_parse_body(struct change *change, struct error *err)
{
    const struct bytes text = change->request.body;
    if (change->json != NULL || text.size == 0 || change->is_body_taken)
        return STATUS_OK;
    const enum status status = json_parse_request(text.data, text.size, &change->json, err);
    change->body.object = change->json;
    return status;
}

void change_drop_body(struct change *change)
{
    cJSON_Delete(change->json);
    change->json = NULL;
    change->body.object = NULL;
}

cJSON *change_take_body(struct change *change)
{
    cJSON *json = change->json;
    change->json = NULL;
    change->body.object = NULL;
    change->is_body_taken = true;
    return json;
}

void change_drop_secret(struct change *change)
{
    if (change->secret == NULL)
        return;
    explicit_bzero(change->secret, strlen(change->secret));
    free(change->secret);
    change->secret = NULL;
}

enum status change_keep_secret(struct change *change, const char *secret, struct error *err)
{
    change_drop_secret(change);
    change->secret = strdup(secret);
    if (change->secret == NULL)
        return error_no_memory(err);
    return STATUS_OK;
}

/* --- as a part of a plan --- */

void plan_part_keep(struct plan_part *part, struct bytes document, const struct job_spec *spec, struct bytes depends)
{
    buffer_clear(&part->document);
    buffer_append(&part->document, document.data, document.size);
    if (spec == NULL)
        return;
    buffer_clear(&part->spec);
    job_spec_encode(spec, &part->spec);
    buffer_clear(&part->depends);
    buffer_append(&part->depends, depends.data, depends.size);
}

bool change_is_blind(const struct change *change)
{
    return change->part != NULL && change->part->set->is_blind;
}

bool change_is_by_hand(const struct change *change)
{
    return change->part == NULL || change->part->is_by_hand;
}

const struct state *change_state(const struct change *change)
{
    const struct state *state = cluster_state(change->api->config.cluster);
    return change_is_drafted(change) ? draft_over(change->part->draft, state) : state;
}

const struct teams *change_teams(const struct change *change)
{
    return change->part != NULL && change->part->teams != NULL ? change->part->teams : &change->api->indexes.teams;
}

/* --- If-Match --- */

static enum status read_if_match(const struct http_request *request, struct error *err)
{
    const struct bytes value = http_header_get(request, "If-Match");
    bool ignored;
    if (value.data == NULL)
        return STATUS_OK;
    if (value.size > IF_MATCH_MAX)
        return error_set(err, STATUS_MALFORMED, "If-Match is longer than %d bytes", IF_MATCH_MAX);
    return etag_matches(value, false, 0, &ignored, err); /* checks only the form */
}

static enum status read_if_none_match(struct change *change, const struct http_request *request, struct error *err)
{
    const struct bytes value = http_header_get(request, "If-None-Match");
    if (value.data == NULL)
        return STATUS_OK;
    if (value.size != 1 || *(const char *)value.data != '*')
        return error_set(err, STATUS_MALFORMED,
                         "a PUT takes If-None-Match: * alone, which creates the %s; If-Match names a version",
                         change->type->noun);
    if (change->if_match[0] != '\0')
        return error_set(err, STATUS_MALFORMED, "If-Match and If-None-Match exclude each other");
    change->only_creates = true;
    return STATUS_OK;
}

static enum status read_conditions(struct change *change, const struct http_request *request, struct error *err)
{
    if (!change->type->takes_if_match)
        return STATUS_OK;
    const enum status status = read_if_match(request, err);
    if (status || request->method != METHOD_PUT)
        return status;
    return read_if_none_match(change, request, err);
}

enum status change_check_version(const struct change *change, int64_t version, struct error *err)
{
    const struct bytes wanted = {change->if_match, strlen(change->if_match)};
    bool matches = true;
    if (wanted.size == 0)
        return STATUS_OK;
    const enum status status = etag_matches(wanted, false, (uint32_t)version, &matches, err);
    if (status || matches)
        return status;
    return error_set(err, STATUS_VERSION_MISMATCH, "the %s is at version %lld, If-Match asks for %s",
                     change->type->noun, (long long)version, change->if_match);
}

bool change_names_version(const struct change *change)
{
    return strchr(change->if_match, '"') != NULL;
}

/* --- the rest --- */

static enum status read_query(struct change *change, const struct http_request *request, struct error *err)
{
    const struct change_type *type = change->type;
    enum status status = query_check(request, type->query != NULL ? type->query : nothing, err);
    if (status)
        return status;
    (void)query_bool(request, "dry_run", &change->is_dry_run, &status, err);
    return status;
}

static enum status read_body(struct change *change, struct error *err)
{
    const struct change_type *type = change->type;
    const int64_t size = (int64_t)change->request.body.size, most = CHANGE_BYTES_MAX / SCOPE_SHARES_OF_NODE;
    if (size == 0 && type->needs_body)
        return error_set(err, STATUS_MALFORMED, "send the %s as a JSON object", type->noun);
    if (size == 0)
        return STATUS_OK;
    enum status status = share_take(change->api, change->caller, SHARE_REQUEST_BYTES, size < most ? size : most,
                                    &change->body_hold, err);
    if (status == STATUS_OK)
        status = change_parse_body(change, err);
    if (status)
        return status;
    if (!cJSON_IsObject(change->json))
        return error_set(err, STATUS_MALFORMED, "the body must be a JSON object");
    if (!type->has_document)
        fields_check_known(&change->body, type->fields != NULL ? type->fields : nothing, nothing);
    return STATUS_OK;
}

static enum status read_key(struct change *change, const struct http_request *request, struct error *err)
{
    const struct change_type *type = change->type;
    if (change->is_dry_run || type->perform != NULL || type->has_no_key)
        return STATUS_OK;
    return idempotency_read(change->api, request, &change->key, &change->has_key, err);
}

/* RFC 7240. The header may have further preferences. */
static bool prefers_representation(const struct http_request *request)
{
    static const char wanted[] = "return=representation";
    const struct bytes value = http_header_get(request, "Prefer");
    return value.size > 0 && memmem(value.data, value.size, wanted, strlen(wanted)) != NULL;
}

enum status change_read(struct change *change, const struct http_request *request, struct error *err)
{
    enum status status = read_query(change, request, err);
    const bool is_own_dry_run = change->is_dry_run && change->part == NULL;
    change->lists_dropped = change->type->may_list_dropped && (is_own_dry_run || prefers_representation(request));
    if (status == STATUS_OK)
        status = read_conditions(change, request, err);
    if (status == STATUS_OK)
        status = read_body(change, err);
    if (status == STATUS_OK)
        status = read_key(change, request, err);
    if (status || change->type->read == NULL)
        return status;
    return change->type->read(change, request, err);
}
