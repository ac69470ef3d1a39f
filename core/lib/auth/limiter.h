/* Rate limiter for the requests and the wrong tokens of each client. The table has a fixed size: a new client
 * replaces the least recently used one among LIMITER_WAYS. Times are monotonic, in ns. One thread. */
#ifndef CHRONOS_LIB_AUTH_LIMITER_H
#define CHRONOS_LIB_AUTH_LIMITER_H

#include <stdint.h>

#include "lib/base/limits.h"

enum { LIMITER_WAYS = 8 };

/* The name of a token, or an address. */
struct limiter_key {
    uint8_t bytes[TOKEN_NAME_MAX + 1];
};
struct limiter_key limiter_key_name(const char *name);
/* 16 bytes, as in struct http_request; NULL: a Unix socket. IPv6 addresses count by their first 64 bits, because one
 * client can have any number of them. */
struct limiter_key limiter_key_address(const uint8_t *address);

struct limiter;
struct limiter *limiter_new(void); /* NULL: out of memory */
void limiter_free(struct limiter *limiter);

/* Returns the key that counts the wrong passwords for `name` from this address. An address has 16 counters, so that its
 * guesses are limited whatever names it sends. Names share a counter only after all 16 were in use at once. */
struct limiter_key limiter_assign_sign_in(struct limiter *limiter, const uint8_t *address, const char *name,
                                          uint64_t now_ns);

/* A request: 0 if it may proceed, otherwise the time to wait. After an idle second, a burst of `per_second` requests is
 * allowed. */
uint64_t limiter_take(struct limiter *limiter, const struct limiter_key *key, uint32_t per_second, uint64_t now_ns);
/* A wrong token: 0, or the time to wait. After WRONG_TOKENS_MAX in a minute the client waits for a second, and twice as
 * long after each further one, up to 5 minutes. 10 minutes without a wrong token end that. */
uint64_t limiter_take_wrong(struct limiter *limiter, const struct limiter_key *key, uint64_t now_ns);
/* The newest one was right after all. A wait that has begun continues. */
void limiter_forgive(struct limiter *limiter, const struct limiter_key *key, uint64_t now_ns);

#endif
