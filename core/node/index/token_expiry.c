#include "node/index/token_expiry.h"

#include <string.h>

#define HOUR_MS INT64_C(3600000)
#define NAME_KEPT_MS (HOUR_MS * IDEMPOTENCY_KEPT_HOURS)
#define WARNING_MS (HOUR_MS * 24 * 14)
#define LONG_LIFETIME_MS (HOUR_MS * 24 * 30)
#define KEPT_AFTER_WARNING_MS (HOUR_MS * 24 * 30)

/* A short-lived token is meant to expire, and nobody misses an unused token. */
static bool gets_warning(const struct issued_token *token)
{
    return !token->is_withdrawn && token->lifetime_ms >= LONG_LIFETIME_MS && token->used_ms != 0;
}

bool token_needs_renewal(const struct issued_token *token, int64_t now_ms)
{
    return gets_warning(token) && token->end_ms <= now_ms + WARNING_MS;
}

bool token_name_is_free(const struct issued_token *token, int64_t now_ms)
{
    return token->end_ms <= now_ms - NAME_KEPT_MS;
}

bool token_is_kept(const struct issued_token *token, int64_t now_ms)
{
    if (gets_warning(token))
        return token->end_ms > now_ms - KEPT_AFTER_WARNING_MS;
    return !token_name_is_free(token, now_ms);
}

static bool is_more_urgent(const struct issued_token *a, const struct issued_token *b)
{
    if (gets_warning(a) != gets_warning(b))
        return gets_warning(a);
    if (a->end_ms != b->end_ms)
        return a->end_ms < b->end_ms;
    return strcmp(a->caller.name, b->caller.name) < 0;
}

uint32_t token_table_list_expiring(const struct token_table *table, const struct issued_token **ret, uint32_t most)
{
    uint32_t cursor = 0, count = 0;
    for (const struct issued_token *token; (token = map_next(&table->by_name, &cursor)) != NULL;) {
        if (token->is_withdrawn || token->end_ms == INT64_MAX)
            continue;
        if (count < most)
            count++;
        else if (!is_more_urgent(token, ret[count - 1]))
            continue;

        /* An insertion sort, which drops the last token of a full list. */
        uint32_t at = count - 1;
        for (; at > 0 && is_more_urgent(token, ret[at - 1]); at--)
            ret[at] = ret[at - 1];
        ret[at] = token;
    }
    return count;
}
