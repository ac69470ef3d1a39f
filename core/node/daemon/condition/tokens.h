/* Finds the API tokens that need renewal. */
#ifndef CHRONOS_NODE_DAEMON_CONDITION_TOKENS_H
#define CHRONOS_NODE_DAEMON_CONDITION_TOKENS_H

#include "node/daemon/condition/checks.h"
#include "node/index/token_table.h"

/* Adds to the findings of the leader: one for each token, so that a dismissal hides no other token. */
void condition_check_tokens(const struct condition_facts *facts, const struct token_table *tokens,
                            struct findings *findings);

#endif
