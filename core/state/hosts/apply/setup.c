/* HOST_TOKEN, HOST_REVOKE, HOST_KEY, HOST_ADDRESS: what agents need to join and to connect. */
#include "state/hosts/apply/hosts_internal.h"

static struct bytes take_rest(struct reader *r)
{
    const struct bytes rest = {r->at, (size_t)(r->end - r->at)};
    r->at = r->end;
    return rest;
}

static struct fleet_key token_key(const uint8_t digest[HOST_DIGEST_SIZE])
{
    return fleet_key(FLEET_TOKEN, digest, HOST_DIGEST_SIZE);
}

struct token_census {
    const struct host_token *wanted;
    int64_t now_ms, ended_ms;
    uint32_t count;
    bool is_taken;
    struct fleet_key ended, replaced; /* the oldest token that has ended; one for the same host; size 0: none */
};

static bool count_token(void *arg, const struct host_token *token)
{
    struct token_census *c = arg;
    if (token->replaces != 0 && token->replaces == c->wanted->replaces) {
        c->replaced = token_key(token->digest);
        return true;
    }
    c->count++;
    c->is_taken |=
        strcmp(token->name, c->wanted->name) == 0 || memcmp(token->digest, c->wanted->digest, HOST_DIGEST_SIZE) == 0;
    if (host_token_has_ended(token, c->now_ms) && !token->is_revoked &&
        (c->ended.size == 0 || token->created_ms < c->ended_ms)) {
        c->ended = token_key(token->digest);
        c->ended_ms = token->created_ms;
    }
    return true;
}

static enum status await_replacement(struct apply *a, uint32_t serial)
{
    struct host_row before;
    enum status status = load_host(a, serial, &before);
    if (status)
        return status == STATUS_NOT_FOUND ? apply_refuse(a, status) : status;
    struct host_row host = before;
    host.awaits_replacement = 1;
    host.version++;
    return write_host(a, &before, &host);
}

enum status apply_host_token(struct apply *a)
{
    struct state_view view = apply_view(a);
    struct host_token token;
    struct token_census c = {.wanted = &token, .now_ms = a->wall_ms};
    if (host_token_decode(take_rest(&a->body), &token, a->err))
        return apply_malformed(a);
    if (!host_lists_fit(token.tags, token.scopes) || texts_count(token.names) > HOST_PATTERNS_MAX)
        return apply_refuse(a, STATUS_TOO_LARGE);
    enum status status = state_walk_host_tokens(&view, count_token, &c, a->err);
    const bool is_full = c.count >= HOST_TOKENS_MAX;
    if (!status && (c.is_taken || (is_full && c.ended.size == 0)))
        return apply_refuse(a, c.is_taken ? STATUS_EXISTS : STATUS_TOO_MANY);
    if (!status && token.replaces != 0)
        status = await_replacement(a, (uint32_t)token.replaces);
    if (!status && !a->result->status && (is_full || c.replaced.size > 0))
        status = drop_row(a, STATE_FLEET, is_full ? c.ended : c.replaced);
    if (status || a->result->status)
        return status;
    token.used = token.is_revoked = 0;
    token.created_ms = a->wall_ms;
    memcpy(token.created_by, a->origin.principal, sizeof token.created_by);
    host_token_encode(&token, apply_new_row(a));
    return put_new_row(a, STATE_FLEET, token_key(token.digest));
}

enum status apply_host_revoke(struct apply *a)
{
    struct state_view view = apply_view(a);
    struct host_token token;
    char name[PRINCIPAL_TEXT_SIZE];
    take_string(&a->body, name, sizeof name);
    const bool removes_hosts = take_bool(&a->body);
    if (!reader_done(&a->body))
        return apply_malformed(a);
    enum status status = state_find_host_token(&view, name, &token, a->err);
    if (status)
        return status == STATUS_NOT_FOUND ? apply_refuse(a, status) : status;
    if (!removes_hosts && !token.is_revoked)
        return drop_row(a, STATE_FLEET, token_key(token.digest));
    token.is_revoked = 1;
    host_token_encode(&token, apply_new_row(a));
    status = put_new_row(a, STATE_FLEET, token_key(token.digest));
    return status ? status : survey_by(a, a->now_ms);
}

static enum status publish_setup(struct apply *a)
{
    (void)apply_new_row(a); /* the change has no row */
    return publish_row(a, CHANGE_HOST_SETUP, 0) ? STATUS_OK : STATUS_NO_MEMORY;
}

enum status apply_host_key(struct apply *a)
{
    struct state_view view = apply_view(a);
    struct cluster_key_row row, stored = {.version = 0};
    if (cluster_key_row_decode(take_rest(&a->body), &row, a->err))
        return apply_malformed(a);
    enum status status = or_absent(state_get_cluster_key(&view, &stored, a->err));
    if (status || stored.version != row.version)
        return status ? status : apply_refuse(a, STATUS_STALE);
    if (row.current.secret.size > CLUSTER_KEY_SECRET_MAX || row.previous.secret.size > CLUSTER_KEY_SECRET_MAX ||
        row.next.secret.size > CLUSTER_KEY_SECRET_MAX)
        return apply_refuse(a, STATUS_TOO_LARGE);
    a->result->version = (uint32_t)++row.version;
    cluster_key_row_encode(&row, apply_new_row(a));
    status = put_new_row(a, STATE_FLEET, fleet_key(FLEET_CLUSTER_KEY, NULL, 0));
    return status ? status : publish_setup(a);
}

enum status forget_node_addresses(struct apply *a, struct bytes node)
{
    const struct fleet_key key = fleet_key(FLEET_ADDRESSES, node.data, node.size);
    struct bytes row;
    enum status status = apply_get(a, STATE_FLEET, FLEET_BYTES(key), &row);
    if (status)
        return or_absent(status);
    status = drop_row(a, STATE_FLEET, key);
    return status ? status : publish_setup(a);
}

enum status apply_host_address(struct apply *a)
{
    char node[NODE_TEXT_SIZE];
    take_string(&a->body, node, sizeof node);
    const struct bytes addresses = take_blob(&a->body);
    if (!reader_done(&a->body))
        return apply_malformed(a);
    if (addresses.size == 0)
        return forget_node_addresses(a, (struct bytes){node, strlen(node)});
    if (addresses.size > HOST_ADDRESSES_MAX || ((const char *)addresses.data)[addresses.size - 1] != '\0')
        return apply_refuse(a, STATUS_INVALID);
    put_u8(apply_new_row(a), ROW_FORMAT);
    buffer_append(&a->state->row, addresses.data, addresses.size);
    enum status status = put_new_row(a, STATE_FLEET, fleet_key(FLEET_ADDRESSES, node, strlen(node)));
    return status ? status : publish_setup(a);
}
