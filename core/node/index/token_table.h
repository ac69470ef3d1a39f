/* The tokens of the replicated state (node/api/access/tokens.c makes them), found by the digest of what a client sends.
 * Each node keeps them in memory and follows the changes of the state. Loop thread. */
#ifndef CHRONOS_NODE_INDEX_TOKEN_TABLE_H
#define CHRONOS_NODE_INDEX_TOKEN_TABLE_H

#include "lib/auth/caller.h"
#include "lib/auth/token.h"
#include "lib/base/map.h"
#include "state/state.h"

/* The line of auth.tokens_file that a token is a copy of. It stays when the token is revoked. */
struct token_file {
    uint64_t pin; /* the id of the node's pin; 0: the token is no copy */
    uint8_t digest[TOKEN_DIGEST_SIZE];
};

struct issued_token {
    struct token_file file;
    struct caller caller;
    uint8_t digest[TOKEN_DIGEST_SIZE];
    bool is_withdrawn; /* it has no digest, only a name that stays taken */
    int64_t version;
    int64_t end_ms;    /* not valid from then on; INT64_MAX: without end */
    int64_t used_ms;   /* last use that the state knows; 0: none */
    uint64_t noted_ms; /* monotonic: when this node last proposed to write the use; 0: never */
};

struct token_table {
    struct map by_name, by_digest;
};
void token_table_init(struct token_table *table);
void token_table_deinit(struct token_table *table);
/* Reads all tokens of the state, in place of those that are there. After an error only the damaged ones are missing. */
must_use enum status token_table_load(struct token_table *table, struct state_view *view, struct error *err);
/* Takes the row of a CHANGE_RESOURCE of any kind. After an error the token is not valid on this node. */
must_use enum status token_table_change(struct token_table *table, struct bytes change, struct error *err);
/* NULL: no token has this digest. The caller compares the end. */
struct issued_token *token_table_find(const struct token_table *table, const uint8_t digest[TOKEN_DIGEST_SIZE]);
struct issued_token *token_table_get(const struct token_table *table, const char *name);

#endif
