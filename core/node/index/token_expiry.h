/* The rules for the end of an API token: which tokens get a warning, and how long the cluster keeps them. */
#ifndef CHRONOS_NODE_INDEX_TOKEN_EXPIRY_H
#define CHRONOS_NODE_INDEX_TOKEN_EXPIRY_H

#include "node/index/token_table.h"

/* Whether the token needs its warning: it is long-lived, was used, and expires within 14 days or has expired. */
bool token_needs_renewal(const struct issued_token *token, int64_t now_ms);
/* Whether a new token may take the name. Until then, idempotency keys belong to the ended token. */
bool token_name_is_free(const struct issued_token *token, int64_t now_ms);
/* Whether the cluster still keeps the token, so that an expired token can be renewed. */
bool token_is_kept(const struct issued_token *token, int64_t now_ms);

/* Writes up to `most` tokens that have an end and are not revoked, and returns their number. Tokens that get a warning
 * come first, and then the earlier end decides. */
uint32_t token_table_list_expiring(const struct token_table *table, const struct issued_token **ret, uint32_t most);

#endif
