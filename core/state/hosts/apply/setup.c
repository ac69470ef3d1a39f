/* HOST_TOKEN, HOST_REVOKE, HOST_KEY, HOST_ADDRESS: what agents need to join and to connect. */
#include "state/hosts/apply/hosts_internal.h"

static struct bytes take_rest(struct reader *r)
{
    const struct bytes rest = {r->at, (size_t)(r->end - r->at)};
    r->at = r->end;
    return rest;
}

struct token_census {
    const struct host_token *wanted;
    int64_t now_ms, ended_ms;
    uint32_t count;
    bool is_taken;
    struct row_key ended, replaced; /* the oldest token that has ended; one for the same host; size 0: none */
};

static void count_token(struct token_census *c, const struct row_key *key, const struct host_token *token)
{
    if (token->replaces != 0 && token->replaces == c->wanted->replaces) {
        c->replaced = *key;
        return;
    }
    c->count++;
    c->is_taken |=
        strcmp(token->name, c->wanted->name) == 0 || memcmp(token->digest, c->wanted->digest, HOST_DIGEST_SIZE) == 0;
    if (host_token_has_ended(token, c->now_ms) && !token->is_revoked &&
        (c->ended.size == 0 || token->created_ms < c->ended_ms)) {
        c->ended = *key;
        c->ended_ms = token->created_ms;
    }
}

static enum status count_tokens(struct apply *a, struct token_census *c)
{
    struct rows rows = apply_rows(a, KEY(&host_tokens_table));
    struct host_token token;
    while (rows_next(&rows, &token))
        count_token(c, &rows.key, &token);
    return rows_end(&rows, STATUS_OK);
}

static enum status await_replacement(struct apply *a, uint32_t serial)
{
    struct host_row before;
    enum status status = load_host(a, serial, &before);
    if (status)
        return status == STATUS_NOT_FOUND ? apply_refuse(a, status) : status;
    struct host_row host = before;
    if (!host.awaits_replacement && has_rule(a, RULE_LEFT_TIMES)) {
        host.cut_off_ms = a->wall_ms;
        host.cut_off_link = host.link;
    }
    host.awaits_replacement = 1;
    host.version++;
    return write_host(a, &before, &host);
}

enum status apply_host_token(struct apply *a)
{
    struct host_token token;
    struct token_census c = {.wanted = &token, .now_ms = a->wall_ms};
    if (row_decode(&host_tokens_table, take_rest(&a->body), &token, a->err))
        return apply_malformed(a);
    if (!host_lists_fit(token.tags, token.scopes) || texts_count(token.names) > HOST_PATTERNS_MAX)
        return apply_refuse(a, STATUS_TOO_LARGE);
    enum status status = count_tokens(a, &c);
    const bool is_full = c.count >= HOST_TOKENS_MAX;
    if (!status && (c.is_taken || (is_full && c.ended.size == 0)))
        return apply_refuse(a, c.is_taken ? STATUS_EXISTS : STATUS_TOO_MANY);
    if (!status && token.replaces != 0)
        status = await_replacement(a, (uint32_t)token.replaces);
    if (!status && !a->result->status && (is_full || c.replaced.size > 0))
        status = apply_drop(a, is_full ? &c.ended : &c.replaced);
    if (status || a->result->status)
        return status;
    token.used = token.is_revoked = 0;
    token.created_ms = a->wall_ms;
    memcpy(token.created_by, a->origin.principal, sizeof token.created_by);
    return apply_put(a, KEY(&host_tokens_table, token.digest), &token);
}

enum status apply_host_revoke(struct apply *a)
{
    struct host_token token;
    char name[PRINCIPAL_TEXT_SIZE];
    take_string(&a->body, name, sizeof name);
    const bool removes_hosts = take_bool(&a->body);
    if (!reader_done(&a->body))
        return apply_malformed(a);
    enum status status = state_find_host_token(&a->view, name, &token, a->err);
    if (status)
        return status == STATUS_NOT_FOUND ? apply_refuse(a, status) : status;
    if (!removes_hosts && !token.is_revoked)
        return apply_drop(a, KEY(&host_tokens_table, token.digest));
    token.is_revoked = 1;
    status = apply_put(a, KEY(&host_tokens_table, token.digest), &token);
    return status ? status : survey_by(a, a->now_ms);
}

static enum status publish_setup(struct apply *a)
{
    return apply_add_change(a, CHANGE_HOST_SETUP, 0, NO_BYTES) ? STATUS_OK : STATUS_NO_MEMORY;
}

enum status apply_host_key(struct apply *a)
{
    struct cluster_key_row row, stored = {.version = 0};
    if (row_decode(&cluster_key_table, take_rest(&a->body), &row, a->err))
        return apply_malformed(a);
    enum status status = or_absent(state_get_cluster_key(&a->view, &stored, a->err));
    if (status || stored.version != row.version)
        return status ? status : apply_refuse(a, STATUS_STALE);
    if (row.current.secret.size > CLUSTER_KEY_SECRET_MAX || row.previous.secret.size > CLUSTER_KEY_SECRET_MAX ||
        row.next.secret.size > CLUSTER_KEY_SECRET_MAX)
        return apply_refuse(a, STATUS_TOO_LARGE);
    a->result->version = (uint32_t)++row.version;
    status = apply_put(a, KEY(&cluster_key_table), &row);
    return status ? status : publish_setup(a);
}

enum status forget_node_addresses(struct apply *a, struct bytes node)
{
    const struct row_key *key = KEY(&node_addresses_table, node);
    enum status status = apply_find(a, key);
    if (status)
        return or_absent(status);
    status = apply_drop(a, key);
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
    enum status status = apply_put(a, KEY(&node_addresses_table, node), &addresses);
    return status ? status : publish_setup(a);
}
