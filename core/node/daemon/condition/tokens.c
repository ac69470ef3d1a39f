#include "node/daemon/condition/tokens.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/clock.h"
#include "node/index/token_expiry.h"

static void describe_token(const struct issued_token *token, int64_t now_ms, struct finding *ret)
{
    const bool has_expired = token->end_ms <= now_ms;
    char end[TIME_TEXT_SIZE];
    time_format(token->end_ms, end);
    (void)snprintf(ret->subject, sizeof ret->subject, "token %s", token->caller.name);
    (void)snprintf(ret->cause, sizeof ret->cause,
                   "it %s on %.10s %.5s UTC; renew it and give its users the new secret, or delete it",
                   has_expired ? "expired" : "expires", end, end + strlen("2000-01-01T"));

    /* With this overlap, the advice stops no program earlier than the expiry would. */
    (void)snprintf(ret->command, sizeof ret->command, "chronosctl token renew %s%s", token->caller.name,
                   has_expired ? "" : " --overlap 14d");
}

void condition_check_tokens(const struct condition_facts *facts, const struct token_table *tokens,
                            struct findings *findings)
{
    if (!facts->cluster->is_leader)
        return;

    const struct issued_token *expiring[SYSTEM_PROBLEMS_MAX];
    const uint32_t count = token_table_list_expiring(tokens, expiring, SYSTEM_PROBLEMS_MAX);
    for (uint32_t i = 0; i < count && token_needs_renewal(expiring[i], facts->now_ms); i++) {
        assert(findings->count < FINDINGS_MAX);
        struct finding *finding = &findings->items[findings->count++];

        /* The last problem that the state can store stands for all further tokens. */
        *finding = (struct finding){.kind = SYSTEM_TOKEN,
                                    .subject = "at least one more token",
                                    .cause = "too many tokens expire to report each of them",
                                    .command = "chronosctl token list",
                                    .patience = LOOKS_BRIEFLY};
        if (i + 1 < SYSTEM_PROBLEMS_MAX)
            describe_token(expiring[i], facts->now_ms, finding);
    }
}
