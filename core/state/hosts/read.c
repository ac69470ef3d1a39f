/* Reads hosts, tokens, the key and the addresses. read_runs.c has the rest of read.h. */
#include "state/hosts/read.h"

#include <string.h>

#include "state/hosts/local.h"
#include "state/policy/old_rules.h"
#include "state/hosts/match.h"

/* --- hosts --- */

enum status state_get_census(struct state_view *view, struct host_census *ret, struct error *err)
{
    return row_get_or_zeros(view, KEY(&host_census_table), ret, err);
}

enum status state_get_host(struct state_view *view, uint32_t serial, struct host_row *ret, struct error *err)
{
    return row_get(view, KEY(&hosts_table, serial), ret, err);
}

static enum status get_indexed(struct state_view *view, const struct row_key *key, struct host_row *ret,
                               struct error *err)
{
    uint32_t serial;
    enum status status = row_get(view, key, &serial, err);
    if (status)
        return status;
    return state_get_host(view, serial, ret, err);
}

enum status state_find_host(struct state_view *view, const char *name, struct host_row *ret, struct error *err)
{
    if (strlen(name) > HOST_NAME_BYTES_MAX)
        return STATUS_NOT_FOUND;
    return get_indexed(view, KEY(&host_names_table, name), ret, err);
}

enum status state_find_host_by_key(struct state_view *view, const uint8_t key[HOST_KEY_SIZE], struct host_row *ret,
                                   struct error *err)
{
    return get_indexed(view, KEY(&host_keys_table, key), ret, err);
}

/* --- tokens --- */

enum status state_get_host_token(struct state_view *view, const uint8_t digest[HOST_DIGEST_SIZE],
                                 struct host_token *ret, struct error *err)
{
    return row_get(view, KEY(&host_tokens_table, digest), ret, err);
}

enum status state_find_host_token(struct state_view *view, const char *name, struct host_token *ret, struct error *err)
{
    struct rows rows = rows_of(view, KEY(&host_tokens_table), err);
    struct host_token token;
    while (rows_next(&rows, &token) && strcmp(token.name, name) != 0)
        continue;
    enum status status = rows_end(&rows, rows.status);
    if (status)
        return status;
    return row_get(view, &rows.key, ret, err); /* the texts of `token` end with this function */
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

static enum status judge_name(struct state_view *view, const char *name, int64_t replaced, uint32_t level,
                              enum join_verdict *ret, struct error *err)
{
    const int64_t most = level_has_rule(level, RULE_MORE_HOSTS) ? HOSTS_MAX : OLD_HOSTS_MAX;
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
    else if (replaced == 0 && (census.hosts >= most || census.newest >= UINT32_MAX - 1))
        *ret = JOIN_TOO_MANY;
    return STATUS_OK;
}

/* The token comes before the name, so that nobody without one learns which names exist. */
enum status state_judge_join(struct state_view *view, const struct host_join *join, int64_t now_ms, uint32_t level,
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
    if (!is_done && join->is_local)
        TRY(state_find_replaced_agent(view, join, level, &replaced, err));
    status = is_done || join->is_local ? STATUS_OK : judge_token(view, join, now_ms, ret, &replaced, err);
    if (!status && *ret == JOIN_POSSIBLE && owner.serial != 0 && owner.serial != replaced)
        *ret = JOIN_KEY_TAKEN;
    return status || *ret != JOIN_POSSIBLE ? status : judge_name(view, join->name, replaced, level, ret, err);
}

/* --- the nodes' side --- */

enum status state_get_cluster_key(struct state_view *view, struct cluster_key_row *ret, struct error *err)
{
    return row_get(view, KEY(&cluster_key_table), ret, err);
}
