/* The tokens that a node accepts: auth.tokens_file (docs/operation/access.md, "Tokens in a file").
 * Each line is "name:<SHA-256 in hexadecimal digits>"; blank lines and lines that begin with "#" are ignored. */
#ifndef CHRONOS_LIB_AUTH_TOKENS_H
#define CHRONOS_LIB_AUTH_TOKENS_H

#include "lib/auth/token.h"

struct tokens;

/* Reads `path`, a regular file. Fails only if it cannot be read. Blocks. Free the result with tokens_free. */
must_use enum status tokens_load(const char *path, struct tokens **ret, struct error *err);
/* The same for a text in memory; messages call it `label`. It skips a line that is invalid, repeats a name or a digest,
 * or exceeds TOKENS_MAX, so that such a line cannot keep a deleted token alive. */
must_use enum status tokens_parse(const char *label, struct bytes text, struct tokens **ret, struct error *err);
/* Returns what is wrong with the file: its mode, the first skipped line, or that it has no token. NULL: nothing. The
 * message names file, line and what to do, but never quotes the line: it could contain a token. */
const struct error *tokens_flaw(const struct tokens *tokens);
/* False if others than its owner can write the file. Such a file may end tokens, but must not add any. */
bool tokens_are_trusted(const struct tokens *tokens);
/* Removes each token that `before` lacks, or has under another name. */
void tokens_keep_known(struct tokens *tokens, const struct tokens *before);
struct tokens *tokens_none(void);        /* without a token, for nodes where people sign in; NULL: out of memory */
void tokens_free(struct tokens *tokens); /* accepts NULL */
uint32_t tokens_count(const struct tokens *tokens);
/* Returns the name. `index` is below tokens_count. */
const char *tokens_at(const struct tokens *tokens, uint32_t index, uint8_t out_digest[TOKEN_DIGEST_SIZE]);
bool tokens_have_name(const struct tokens *tokens, const char *name);
/* The name of the token with this digest, or NULL; lives as long as `tokens`. Takes constant time, so that a caller
 * learns nothing about the stored digests. */
const char *tokens_find(const struct tokens *tokens, const uint8_t digest[TOKEN_DIGEST_SIZE]);

#endif
