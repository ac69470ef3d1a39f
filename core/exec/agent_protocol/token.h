/* The text of a host token: "chronos1_" and base64url of pin, secret, addresses and a CRC-32C. Pure functions. */
#ifndef CHRONOS_EXEC_AGENT_PROTOCOL_TOKEN_H
#define CHRONOS_EXEC_AGENT_PROTOCOL_TOKEN_H

#include "exec/agent_protocol/keys.h"

enum {
    PROTOCOL_SECRET_SIZE = 24,
    PROTOCOL_ADDRESSES_SIZE = 2048, /* "host:port" with commas between, and a NUL */
    PROTOCOL_TOKEN_TEXT_SIZE = 2880,
};

struct protocol_token {
    uint8_t pin[PROTOCOL_DIGEST_SIZE];
    uint8_t secret[PROTOCOL_SECRET_SIZE]; /* the state has its protocol_digest */
    char addresses[PROTOCOL_ADDRESSES_SIZE];
};

void protocol_token_format(const struct protocol_token *token, char out[PROTOCOL_TOKEN_TEXT_SIZE]);
/* Ignores white space around the word. MALFORMED says whether it is cut, changed or no host token, and never quotes
 * it. After OK there is at least one address, and protocol_addresses_valid holds. */
must_use enum status protocol_token_parse(struct bytes text, struct protocol_token *ret, struct error *err);

/* Lists of words with commas between: addresses, names of nodes, executors, users. */
/* Copies the next word and advances *cursor. False: the end. Skips words that are empty or do not fit. */
bool protocol_list_next(const char **cursor, char *out, size_t out_size);
bool protocol_list_has(const char *list, const char *word);
/* Adds a word unless it is there. False: it does not fit. */
bool protocol_list_add(char *list, size_t list_size, const char *word);
bool protocol_addresses_valid(const char *list); /* each is a host and a port that a client can call; true for "" */

#endif
