/* Reads hosts, tokens, the key and the addresses. read_runs.c has the rest of read.h. */
#include "state/hosts/read.h"

#include <string.h>

#include "state/hosts/keys_internal.h"
#include "state/hosts/match.h"

enum status fleet_get(struct state_view *view, enum state_table table, const struct fleet_key *key, struct bytes *ret,
                      struct error *err)
{
    enum status status = store_get(&view->txn, view->state->tables[table], FLEET_BYTES(*key), ret, err);
    return status == STATUS_OK || status == STATUS_NOT_FOUND ? status : state_wrap_row(err, table, FLEET_BYTES(*key));
}

enum status fleet_get_number(struct state_view *view, enum state_table table, const struct fleet_key *key,
                             uint32_t *ret, struct error *err)
{
    struct bytes row;
    enum status status = fleet_get(view, table, key, &row, err);
    return !status && number_row_decode(row, ret, err) ? state_wrap_row(err, table, FLEET_BYTES(*key)) : status;
}

static bool copy_row(void *arg, struct bytes key, struct bytes row)
{
    struct found_row *found = arg;
    key_add_bytes(&found->key, key.data, key.size < sizeof found->key.bytes ? key.size : sizeof found->key.bytes);
    memcpy(found->row, row.data, row.size < sizeof found->row ? row.size : sizeof found->row);
    return false;
}

enum status fleet_seek(struct state_view *view, enum state_table table, const struct fleet_key *from, size_t front,
                       bool descending, struct found_row *ret, struct error *err)
{
    *ret = (struct found_row){.key.size = 0};
    enum status status = state_walk_table(view, table, FLEET_BYTES(*from), descending, copy_row, ret, err);
    const bool is_found =
        ret->key.size > 0 && ret->key.size >= front && memcmp(ret->key.bytes, from->bytes, front) == 0;
    return status || is_found ? status : STATUS_NOT_FOUND;
}

/* --- hosts --- */

enum status state_get_census(struct state_view *view, struct host_census *ret, struct error *err)
{
    const struct fleet_key key = fleet_key(FLEET_CENSUS, NULL, 0);
    struct bytes row;
    *ret = (struct host_census){.hosts = 0};
    enum status status = fleet_get(view, STATE_FLEET, &key, &row, err);
    if (status)
        return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    return host_census_decode(row, ret, err) ? state_wrap_row(err, STATE_FLEET, FLEET_BYTES(key)) : STATUS_OK;
}

enum status state_get_host(struct state_view *view, uint32_t serial, struct host_row *ret, struct error *err)
{
    const struct fleet_key key = host_key(serial);
    struct bytes row;
    enum status status = fleet_get(view, STATE_HOSTS, &key, &row, err);
    return !status && host_row_decode(serial, row, ret, err) ? state_wrap_row(err, STATE_HOSTS, FLEET_BYTES(key))
                                                             : status;
}

static enum status get_indexed(struct state_view *view, struct fleet_key key, struct host_row *ret, struct error *err)
{
    uint32_t serial = 0;
    enum status status = fleet_get_number(view, STATE_FLEET, &key, &serial, err);
    return status ? status : state_get_host(view, serial, ret, err);
}

enum status state_find_host(struct state_view *view, const char *name, struct host_row *ret, struct error *err)
{
    const size_t size = strlen(name);
    return size > HOST_NAME_BYTES_MAX ? STATUS_NOT_FOUND
                                      : get_indexed(view, fleet_key(FLEET_NAME, name, size), ret, err);
}

enum status state_find_host_by_key(struct state_view *view, const uint8_t key[HOST_KEY_SIZE], struct host_row *ret,
                                   struct error *err)
{
    return get_indexed(view, fleet_key(FLEET_KEY, key, HOST_KEY_SIZE), ret, err);
}

struct walking {
    union {
        host_walk hosts;
        host_token_walk tokens;
        node_addresses_walk addresses;
    } walk;
    void *arg;
    enum status status;
    struct error *err;
};

static enum status walk_from(struct state_view *view, enum state_table table, struct fleet_key from, state_walk visit,
                             struct walking *w)
{
    enum status status = state_walk_table(view, table, FLEET_BYTES(from), false, visit, w, w->err);
    return status ? status : w->status;
}

static bool visit_host(void *arg, struct bytes key, struct bytes row)
{
    struct walking *w = arg;
    struct host_row host;
    if (host_row_decode((uint32_t)key_number(key.data, key.size), row, &host, w->err))
        w->status = state_wrap_row(w->err, STATE_HOSTS, key);
    return !w->status && w->walk.hosts(w->arg, &host);
}

enum status state_walk_hosts(struct state_view *view, uint32_t after, host_walk walk, void *arg, struct error *err)
{
    struct fleet_key from = host_key(after);
    key_add_number(&from, 0, 1);
    return walk_from(view, STATE_HOSTS, from, visit_host,
                     &(struct walking){.walk.hosts = walk, .arg = arg, .err = err});
}

/* --- tokens --- */

enum status state_get_host_token(struct state_view *view, const uint8_t digest[HOST_DIGEST_SIZE],
                                 struct host_token *ret, struct error *err)
{
    const struct fleet_key key = fleet_key(FLEET_TOKEN, digest, HOST_DIGEST_SIZE);
    struct bytes row;
    enum status status = fleet_get(view, STATE_FLEET, &key, &row, err);
    return !status && host_token_decode(row, ret, err) ? error_wrap(err, "a host token") : status;
}

static bool visit_token(void *arg, struct bytes key, struct bytes row)
{
    struct walking *w = arg;
    struct host_token token;
    if (*(const uint8_t *)key.data != FLEET_TOKEN)
        return false;
    w->status = host_token_decode(row, &token, w->err);
    return !w->status && w->walk.tokens(w->arg, &token);
}

enum status state_walk_host_tokens(struct state_view *view, host_token_walk walk, void *arg, struct error *err)
{
    return walk_from(view, STATE_FLEET, fleet_key(FLEET_TOKEN, NULL, 0), visit_token,
                     &(struct walking){.walk.tokens = walk, .arg = arg, .err = err});
}

struct token_search {
    const char *name;
    uint8_t digest[HOST_DIGEST_SIZE];
    bool is_found;
};

static bool compare_token(void *arg, const struct host_token *token)
{
    struct token_search *search = arg;
    search->is_found = strcmp(token->name, search->name) == 0;
    memcpy(search->digest, token->digest, sizeof search->digest);
    return !search->is_found;
}

enum status state_find_host_token(struct state_view *view, const char *name, struct host_token *ret, struct error *err)
{
    struct token_search search = {.name = name};
    enum status status = state_walk_host_tokens(view, compare_token, &search, err);
    if (status || !search.is_found)
        return status ? status : STATUS_NOT_FOUND;
    return state_get_host_token(view, search.digest, ret, err);
}

/* --- joining --- */

/* *ret_replaced: the host that the token is for; 0: a new one. */
static enum status judge_token(struct state_view *view, const struct host_join *join, int64_t now_ms,
                               enum join_verdict *ret, int64_t *ret_replaced, struct error *err)
{
    struct host_token token;
    enum status status = state_get_host_token(view, join->token, &token, err);
    if (status || token.is_revoked)
        *ret = JOIN_TOKEN_UNKNOWN;
    else if (host_token_has_ended(&token, now_ms))
        *ret = token.uses != 0 && token.used >= token.uses ? JOIN_TOKEN_USED_UP : JOIN_TOKEN_EXPIRED;
    else if (token.names.size > 0 && !host_patterns_match(token.names, join->name))
        *ret = JOIN_NAME_REFUSED;
    else
        *ret_replaced = token.replaces;
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static enum status judge_name(struct state_view *view, const char *name, int64_t replaced, enum join_verdict *ret,
                              struct error *err)
{
    struct host_row host = {.serial = 0};
    struct host_census census;
    enum status status = state_find_host(view, name, &host, err);
    if (!status || status == STATUS_NOT_FOUND)
        status = state_get_census(view, &census, err);
    if (status)
        return status;
    if (!host_name_is_valid(name))
        *ret = JOIN_NAME_INVALID;
    else if (host.serial != replaced)
        *ret = replaced != 0 ? JOIN_NAME_REFUSED : JOIN_NAME_TAKEN;
    else if (replaced == 0 && (census.hosts >= HOSTS_MAX || census.newest >= UINT32_MAX - 1))
        *ret = JOIN_TOO_MANY;
    return STATUS_OK;
}

/* The token comes before the name, so that nobody without one learns which names exist. */
enum status state_judge_join(struct state_view *view, const struct host_join *join, int64_t now_ms,
                             enum join_verdict *ret, struct error *err)
{
    struct host_row owner = {.serial = 0};
    int64_t replaced = 0;
    enum status status = state_find_host_by_key(view, join->public_key, &owner, err);
    if (status && status != STATUS_NOT_FOUND)
        return status;
    const bool is_done = !status && !owner.awaits_replacement && strcmp(owner.name, join->name) == 0 &&
                         memcmp(owner.machine, join->machine, sizeof owner.machine) == 0;
    *ret = is_done ? JOIN_DONE : JOIN_POSSIBLE;
    status = is_done || join->is_local ? STATUS_OK : judge_token(view, join, now_ms, ret, &replaced, err);
    if (!status && *ret == JOIN_POSSIBLE && owner.serial != 0 && owner.serial != replaced)
        *ret = JOIN_KEY_TAKEN;
    return status || *ret != JOIN_POSSIBLE ? status : judge_name(view, join->name, replaced, ret, err);
}

/* --- the nodes' side --- */

enum status state_get_cluster_key(struct state_view *view, struct cluster_key_row *ret, struct error *err)
{
    const struct fleet_key key = fleet_key(FLEET_CLUSTER_KEY, NULL, 0);
    struct bytes row;
    enum status status = fleet_get(view, STATE_FLEET, &key, &row, err);
    return !status && cluster_key_row_decode(row, ret, err) ? error_wrap(err, "the key for hosts") : status;
}

static bool visit_addresses(void *arg, struct bytes key, struct bytes row)
{
    struct walking *w = arg;
    char node[NODE_TEXT_SIZE] = "";
    if (*(const uint8_t *)key.data != FLEET_ADDRESSES)
        return false;
    w->status = hosts_check_row(STATE_FLEET, key, row, w->err);
    if (w->status)
        return false;
    memcpy(node, (const char *)key.data + 1, key.size - 1);
    return w->walk.addresses(w->arg, node, (struct bytes){(const char *)row.data + 1, row.size - 1});
}

enum status state_walk_node_addresses(struct state_view *view, node_addresses_walk walk, void *arg, struct error *err)
{
    return walk_from(view, STATE_FLEET, fleet_key(FLEET_ADDRESSES, NULL, 0), visit_addresses,
                     &(struct walking){.walk.addresses = walk, .arg = arg, .err = err});
}
