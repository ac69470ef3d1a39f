/* The tokens of the replicated state (node/api/access/tokens.c makes them), found by the digest of what a client sends.
 * Each node keeps them in memory and follows the changes of the state. Loop thread. */
#ifndef CHRONOS_NODE_INDEX_TOKEN_TABLE_H
#define CHRONOS_NODE_INDEX_TOKEN_TABLE_H

#include "lib/auth/caller.h"
#include "lib/auth/token.h"
#include "lib/base/map.h"
#include "state/state.h"

struct resource_row;

/* The line of auth.tokens_file that a token is a copy of. It stays when the token is revoked. */
struct token_file {
    uint64_t pin; /* the id of the node's pin; 0: the token is no copy */
    uint8_t digest[TOKEN_DIGEST_SIZE];
};

struct issued_token {
    struct token_file file;
    struct caller caller;
    uint8_t digest[TOKEN_DIGEST_SIZE];
    /* The secret that the newest renewal has replaced. The table keeps it after its end, to name the token. */
    struct {
        bool exists;
        uint8_t digest[TOKEN_DIGEST_SIZE];
        int64_t end_ms; /* 0: the renewal had no overlap */
    } old;
    bool is_withdrawn; /* it has no digest, only a name that stays taken */
    int64_t version;
    int64_t end_ms;      /* not valid from then on; INT64_MAX: without end */
    int64_t lifetime_ms; /* 0: without end */
    int64_t used_ms;     /* last use that the state knows; 0: none */
    uint64_t noted_ms;   /* monotonic: when this node last proposed to write the use; 0: never */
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
/* NULL: no token has this digest. The caller compares token_secret_end_ms. */
struct issued_token *token_table_find(const struct token_table *table, const uint8_t digest[TOKEN_DIGEST_SIZE]);
struct issued_token *token_table_get(const struct token_table *table, const char *name);

/* Reads a stored token. CORRUPT: it is damaged. */
must_use enum status token_read(const char *name, const struct resource_row *row, struct issued_token *ret,
                                struct error *err);
/* Returns the end of the token's current or old secret, whichever has this digest. */
int64_t token_secret_end_ms(const struct issued_token *token, const uint8_t digest[TOKEN_DIGEST_SIZE]);

#endif
