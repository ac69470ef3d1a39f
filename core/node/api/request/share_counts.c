/* Judges a share of the state by a count on the thread pool, and by what this node has granted since. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/array.h"
#include "lib/base/logging.h"
#include "node/api/request/scan.h"
#include "node/api/request/shares_internal.h"

enum {
    PRINCIPALS_MAX = 256, /* of one account */
    /* A count of so many rows is slow: it is repeated less often, and at most once in a millisecond for each
     * ROWS_PER_MS. */
    SLOW_ROWS = 20000,
    ROWS_PER_MS = 100,
    /* The node counts again when it has granted this part of a share. Each further node can exceed a share by it. */
    PARTS_PER_COUNT = 100,
    PARTS_PER_SLOW_COUNT = 10,
    ENTRY_MARGIN_BYTES = 64 * 1024, /* and a tenth of the share; see share_takes_entry */
    EXCESS_STANDS_MS = 10 * 60 * 1000,
    UNRECORDED_LOG_MS = 60000,
    NS_PER_MS = 1000000,
};

/* Audit entries and idempotency keys name a token or a person, and no scope. */
static void note_principal(struct share_account *account, const char *name)
{
    for (uint32_t i = 0; i < account->principal_count; i++)
        if (strcmp(account->principals[i], name) == 0)
            return;
    if (account->principal_count < PRINCIPALS_MAX && ARRAY_RESIZE(&account->principals, account->principal_count + 1))
        strcpy(account->principals[account->principal_count++], name);
}

void shares_forget_counts(struct shares *shares)
{
    uint32_t cursor = 0;
    for (struct share_account *account; (account = map_next(&shares->accounts, &cursor)) != NULL;)
        for (int kind = 0; kind < SHARE_COUNT; kind++)
            account->of[kind].count.is_there = false;
}

struct counting {
    struct share_account *account;
    struct share_query query;
    struct count count;
    enum status status;
    struct error err;
    share_principal principals[];
};

static struct growth growth_of(const struct claim *claim)
{
    const struct shares *shares = claim->account->shares;
    const enum share_kind kind = claim->share.kind;
    return (struct growth){claim->balance->spent, shares->unscoped.of[kind].spent, shares->spent[kind]};
}

static enum status count_on_pool(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    struct counting *counting = data;
    (void)out;
    (void)err;
    counting->count.index = view->applied.index;
    counting->status = share_use_count(view, &counting->query, &counting->count.tally, &counting->err);
    return counting->status;
}

static void on_counted(void *data)
{
    struct counting *counting = data;
    struct api *api = counting->account->shares->api;
    struct balance *balance = &counting->account->of[counting->query.kind];
    counting->account->users--;
    counting->count.is_there = counting->status == STATUS_OK;
    counting->count.at_ns = api_monotonic_ns(api);
    balance->is_counting = false;
    balance->count = counting->count;
    free(balance->failure);
    balance->failure = counting->status != STATUS_OK ? malloc(sizeof *balance->failure) : NULL;
    if (balance->failure != NULL)
        *balance->failure = counting->err;
    free(counting);
    if (api->server != NULL)
        operations_wake(api);
}

/* Without memory or a place on the pool it does nothing; the next request tries again. */
static void start_count(const struct claim *claim, bool is_exact)
{
    struct share_account *account = claim->account;
    const size_t names_size = account->principal_count * sizeof *account->principals;
    struct counting *counting = claim->balance->is_counting ? NULL : malloc(sizeof *counting + names_size);
    if (counting == NULL)
        return;
    const int64_t harmless = share_binds_late(&claim->share) ? claim->share.limit / 2 : claim->share.most / 2;
    *counting = (struct counting){.account = account,
                                  .query = {.kind = claim->share.kind,
                                            .scope = &account->scope,
                                            .principals = counting->principals,
                                            .principal_count = account->principal_count,
                                            .exact_from = is_exact ? 0 : harmless},
                                  .count.growth = growth_of(claim)};
    counting->status = error_set(&counting->err, STATUS_BUSY, "the state cannot be read now; try again");
    if (names_size > 0)
        memcpy(counting->principals, account->principals, names_size);
    if (!scan_quietly(account->shares->api, count_on_pool, counting, on_counted)) {
        free(counting);
        return;
    }
    account->users++;
    claim->balance->is_counting = true;
}

/* Returns BUSY, or the error of the count before. */
static enum status await_count(const struct claim *claim, bool is_exact, struct error *err)
{
    struct balance *balance = claim->balance;
    if (balance->failure == NULL) {
        start_count(claim, is_exact);
        return STATUS_BUSY;
    }
    (void)error_set(err, STATUS_NOT_READY, "the use of shares.%s cannot be counted: %s", /* returned below */
                    share_types[claim->share.kind].name, balance->failure->message);
    free(balance->failure);
    balance->failure = NULL;
    return err->code;
}

/* OK: the amount fits, but the count is missing or old. */
static enum status refresh_count(const struct claim *claim, struct error *err)
{
    if (!share_has(claim->share.kind, SHARE_IS_URGENT))
        return await_count(claim, false, err);
    start_count(claim, false);
    return STATUS_OK;
}

static uint64_t count_age_ms(const struct claim *claim)
{
    return (api_monotonic_ns(claim->account->shares->api) - claim->balance->count.at_ns) / NS_PER_MS;
}

/* The count says that the amount does not fit. A slow count stands for a while, so that refused requests cannot keep
 * the pool busy. */
static enum status judge_excess(const struct claim *claim, bool is_current, struct error *err)
{
    const struct count *count = &claim->balance->count;
    const uint64_t age_ms = count_age_ms(claim);
    const uint64_t rest_ms = count->tally.rows >= SLOW_ROWS ? count->tally.rows / ROWS_PER_MS : 0;
    if (!count->tally.is_exact || (!is_current && age_ms >= 2 * rest_ms))
        return await_count(claim, true, err);
    if (!is_current && age_ms >= rest_ms)
        start_count(claim, true);
    return claim_refuse(claim, count->tally.use, err);
}

/* Only a count refuses. Holds and growth may be in the count already, or be gone again, so they only make a request
 * wait. */
static enum status judge_stored(const struct claim *claim, uint64_t index, struct error *err)
{
    const struct count *count = &claim->balance->count;
    if (!count->is_there)
        return share_judge(&claim->share, (struct share_use){0, 0}, claim->amount) == SHARE_FITS
                   ? refresh_count(claim, err)
                   : await_count(claim, true, err);
    const bool is_current = count->index >= index;
    if (share_judge(&claim->share, count->tally.use, claim->amount) != SHARE_FITS)
        return judge_excess(claim, is_current, err);
    const struct growth now = growth_of(claim);
    const int64_t grown = now.own - count->growth.own + (is_current ? 0 : now.unscoped - count->growth.unscoped);
    const struct share_use stored = {count->tally.use.own + grown, count->tally.use.all + now.all - count->growth.all};
    const struct share_use with_holds = {stored.own + claim->balance->held,
                                         stored.all + claim->account->shares->held[claim->share.kind]};
    if (share_judge(&claim->share, with_holds, claim->amount) != SHARE_FITS) {
        if (share_binds_late(&claim->share)) /* half of the limit is free, and its count is slow */
            return refresh_count(claim, err);
        const bool awaits_holds =
            count->tally.is_exact && share_judge(&claim->share, stored, claim->amount) == SHARE_FITS;
        return awaits_holds ? STATUS_BUSY : await_count(claim, true, err);
    }
    const int64_t step = claim->share.most / (count->tally.rows >= SLOW_ROWS ? PARTS_PER_SLOW_COUNT : PARTS_PER_COUNT);
    return is_current || grown + claim->amount <= step ? STATUS_OK : refresh_count(claim, err);
}

enum status share_take_stored(struct api *api, const struct caller *caller, enum share_kind kind, int64_t amount,
                              uint64_t index, struct share_hold *ret, struct error *err)
{
    struct claim claim;
    assert(!share_has(kind, SHARE_OF_NODE));
    if (scope_is_all(&caller->scope))
        return share_grant(&api->shares->unscoped, kind, amount, ret);
    if (!claim_init(api, caller, kind, amount, &claim))
        return error_no_memory(err);
    note_principal(claim.account, caller->name);
    const enum status status = judge_stored(&claim, index, err);
    return status ? status : share_grant(claim.account, kind, amount, ret);
}

/* While a new count runs, the one before it decides. */
bool share_takes_entry(struct api *api, const struct caller *caller, enum share_kind kind, int64_t amount)
{
    struct share_hold hold;
    struct claim claim;
    struct error ignored; /* a count that fails costs no entry */
    assert(share_has(kind, SHARE_OF_LOG));
    if (scope_is_all(&caller->scope) || !claim_init(api, caller, kind, amount, &claim))
        return true;
    note_principal(claim.account, caller->name);
    claim.share.most += claim.share.most / SCOPE_SHARES + ENTRY_MARGIN_BYTES;
    const struct count *count = &claim.balance->count;
    if (judge_stored(&claim, api->applied_index, &ignored) != STATUS_OK && count->is_there && count->tally.is_exact &&
        count_age_ms(&claim) < EXCESS_STANDS_MS && share_judge(&claim.share, count->tally.use, amount) != SHARE_FITS) {
        share_note_unrecorded(api, caller, kind);
        return false;
    }
    (void)share_grant(claim.account, kind, amount, &hold); /* it does not fail */
    share_spend(&hold);
    return true;
}

void share_note_unrecorded(struct api *api, const struct caller *caller, enum share_kind kind)
{
    const uint64_t now_ns = api_monotonic_ns(api);
    if (now_ns < api->shares->unrecorded_log_ns)
        return;
    api->shares->unrecorded_log_ns = now_ns + (uint64_t)UNRECORDED_LOG_MS * NS_PER_MS;
    LOG_WARN("requests of a scope get no audit entries, because its share is used up",
             LOG_STRING("principal", caller->name), LOG_STRING("share", share_types[kind].name));
}
