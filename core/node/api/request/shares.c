/* The accounts of scopes, what requests hold of them, and the limits of the node. */
#include "node/api/request/shares.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/clock.h"
#include "node/api/request/context.h"
#include "node/api/request/shares_internal.h"

enum { KIB = 1024 };
enum { ACCOUNTS_KEPT = 1024 }; /* beyond it a new account deletes the idle ones */

/* --- accounts --- */

static void free_account(struct share_account *account)
{
    for (int kind = 0; kind < SHARE_COUNT; kind++)
        free(account->of[kind].failure);
    free(account->principals);
    free(account);
}

static void free_idle_accounts(struct shares *shares)
{
    uint32_t cursor = 0;
    for (struct share_account *account; (account = map_next(&shares->accounts, &cursor)) != NULL;)
        if (account->users == 0)
            free_account(map_remove(&shares->accounts, &account->scope, sizeof account->scope));
}

/* The lowest tag above `after`; NULL: none. */
static const char *next_tag(const struct scope *scope, const char *after)
{
    const char *next = NULL;
    for (const char *tag = scope->tags; tag < scope->tags + scope->tags_size; tag += strlen(tag) + 1)
        if (strcmp(tag, after) > 0 && (next == NULL || strcmp(tag, next) < 0))
            next = tag;
    return next;
}

static void write_key(const struct scope *scope, struct scope *ret)
{
    memset(ret, 0, sizeof *ret);
    strcpy(ret->name_prefix, scope->name_prefix);
    for (const char *tag = ""; (tag = next_tag(scope, tag)) != NULL; ret->tags_size += (uint32_t)strlen(tag) + 1)
        strcpy(ret->tags + ret->tags_size, tag);
}

/* NULL: out of memory. */
static struct share_account *find_account(struct shares *shares, const struct scope *scope)
{
    struct scope key;
    write_key(scope, &key);
    struct share_account *account = map_get(&shares->accounts, &key, sizeof key);
    if (account != NULL)
        return account;
    if (shares->accounts.count >= ACCOUNTS_KEPT)
        free_idle_accounts(shares);
    if ((account = calloc(1, sizeof *account)) == NULL)
        return NULL;
    memcpy(&account->scope, &key, sizeof key);
    account->shares = shares;
    if (map_put(&shares->accounts, &account->scope, sizeof key, account, NULL) == STATUS_OK)
        return account;
    free(account);
    return NULL;
}

struct shares *shares_new(struct api *api)
{
    struct shares *shares = calloc(1, sizeof *shares);
    if (shares == NULL)
        return NULL;
    shares->api = api;
    shares->unscoped.shares = shares;
    map_init(&shares->accounts);
    return shares;
}

void shares_free(struct shares *shares)
{
    uint32_t cursor = 0;
    if (shares == NULL)
        return;
    for (struct share_account *account; (account = map_next(&shares->accounts, &cursor)) != NULL;)
        free_account(account);
    map_deinit(&shares->accounts);
    free(shares);
}

/* --- holds --- */

enum status share_grant(struct share_account *account, enum share_kind kind, int64_t amount, struct share_hold *ret)
{
    account->users++;
    account->of[kind].held += amount;
    account->shares->held[kind] += amount;
    *ret = (struct share_hold){account, kind, amount};
    return STATUS_OK;
}

void share_release(struct share_hold *hold)
{
    struct share_account *account = hold->account;
    if (account == NULL)
        return;
    account->users--;
    account->of[hold->kind].held -= hold->amount;
    account->shares->held[hold->kind] -= hold->amount;
    hold->account = NULL;
}

void share_spend(struct share_hold *hold)
{
    if (hold->account == NULL)
        return;
    hold->account->of[hold->kind].spent += hold->amount;
    hold->account->shares->spent[hold->kind] += hold->amount;
    share_release(hold);
}

/* --- a request of a caller with a scope --- */

static int64_t free_bytes_of(const struct api *api)
{
    struct cluster_status status;
    cluster_status_get(api->config.cluster, &status);
    return status.disk_free_bytes < 0 ? SHARE_MOST
                                      : status.disk_free_bytes - api->config.config->storage.min_free_bytes;
}

bool claim_init(struct api *api, const struct caller *caller, enum share_kind kind, int64_t amount, struct claim *ret)
{
    const struct team *team = teams_of_scope(&api->indexes.teams, &caller->scope);
    struct share_account *account = find_account(api->shares, team != NULL ? &team->scope : &caller->scope);
    if (account == NULL)
        return false;
    const int64_t free_bytes = share_has(kind, SHARE_OF_DISK) ? free_bytes_of(api) : 0;
    const struct share share = share_of(kind, team != NULL ? team->shares[kind] : 0, free_bytes);
    *ret = (struct claim){account, &account->of[kind], team, share, amount};
    if (kind == SHARE_JOBS && team != NULL && !share.is_given && team->max_jobs > share.most)
        ret->share.most = team->max_jobs;
    return true;
}

static const char *amount_text(enum share_kind kind, int64_t amount, char out[DURATION_TEXT_SIZE])
{
    const bool is_in_bytes = share_has(kind, SHARE_IN_BYTES);
    if (is_in_bytes && amount >= KIB)
        size_round(amount, out);
    else
        (void)snprintf(out, DURATION_TEXT_SIZE, "%lld%s", (long long)amount, is_in_bytes ? " B" : ""); /* fits */
    return out;
}

static const char *advice_for(const struct claim *claim)
{
    const enum share_kind kind = claim->share.kind;
    if (claim->amount > claim->share.most)
        return "Send less";
    if (share_has(kind, SHARE_OF_LOG))
        return "Wait until old entries expire";
    if (kind == SHARE_OPEN_RUNS || kind == SHARE_RUN_BYTES)
        return "Wait until some runs end, cancel some";
    return share_has(kind, SHARE_OF_NODE) || share_has(kind, SHARE_IS_URGENT) ? "Try again later" : "Delete some";
}

enum status claim_refuse(const struct claim *claim, struct share_use use, struct error *err)
{
    const struct share *share = &claim->share;
    const enum share_kind kind = share->kind;
    const bool is_of_node = share_has(kind, SHARE_OF_NODE);
    const bool is_full = use.own >= share->most;
    const enum status code = is_of_node ? STATUS_OVERLOADED : STATUS_TOO_MANY;
    const char *place = is_of_node ? " on this node" : "";
    char owner[JOB_NAME_TEXT_SIZE + 16] = "your scope", most[DURATION_TEXT_SIZE], used[DURATION_TEXT_SIZE],
                                    other[DURATION_TEXT_SIZE];
    if (share_judge(share, use, claim->amount) == SHARE_IS_RESERVED)
        return error_set(err, code,
                         "only a token for all jobs may use the last %s of the %s %s%s, and %s are in use; %s",
                         amount_text(kind, share->reserve, other), amount_text(kind, share->limit, most),
                         share_types[kind].words, place, amount_text(kind, use.all, used),
                         is_of_node ? "try again later, or ask another node" : "ask an administrator");
    if (claim->team != NULL)
        (void)snprintf(owner, sizeof owner, "the team \"%s\"", claim->team->name); /* fits */
    return error_set(err, code,
                     "%s has %s %s %s%s%s: it uses %s, and this request needs %s. %s, or ask an administrator "
                     "to %sraise shares.%s of the team",
                     owner, is_full ? "its" : "a share of", amount_text(kind, share->most, most),
                     share_types[kind].words, place, is_full ? " already" : "", amount_text(kind, use.own, used),
                     amount_text(kind, claim->amount, other), advice_for(claim),
                     claim->team != NULL ? "" : "make the scope a team and ", share_types[kind].name);
}

enum status share_take(struct api *api, const struct caller *caller, enum share_kind kind, int64_t amount,
                       struct share_hold *ret, struct error *err)
{
    struct shares *shares = api->shares;
    struct claim claim = {.account = &shares->unscoped};
    char limit[DURATION_TEXT_SIZE];
    assert(share_has(kind, SHARE_OF_NODE));
    if (!scope_is_all(&caller->scope)) {
        if (!claim_init(api, caller, kind, amount, &claim))
            return error_no_memory(err);
        const struct share_use use = {claim.balance->held, shares->held[kind]};
        if (share_judge(&claim.share, use, amount) != SHARE_FITS)
            return claim_refuse(&claim, use, err);
    }
    if (shares->held[kind] + amount > share_types[kind].limit)
        return error_set(err, STATUS_OVERLOADED,
                         "this node has its %s %s already; try again later, or ask another node",
                         amount_text(kind, share_types[kind].limit, limit), share_types[kind].words);
    return share_grant(claim.account, kind, amount, ret);
}
