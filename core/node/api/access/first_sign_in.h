/* A node without peers, tokens and data logs a link, whose code becomes a session once. That is for auth.first_sign_in,
 * and for the owner of a node that requires no tokens, whose browser may be behind a forwarded port.
 * Only this process knows the code, so a restart ends it. Loop thread. */
#ifndef CHRONOS_NODE_API_ACCESS_FIRST_SIGN_IN_H
#define CHRONOS_NODE_API_ACCESS_FIRST_SIGN_IN_H

#include "node/api/request/context.h"

#define FIRST_SIGN_IN_NAME "first-sign-in" /* of the session */
enum { FIRST_SIGN_IN_MINUTES = 15 };

struct first_sign_in {
    bool is_decided, is_made;
    uint8_t digest[TOKEN_DIGEST_SIZE]; /* of the code */
    uint64_t end_ns;                   /* monotonic; 0: it was used */
};

/* Uses the code up. NOT_FOUND: this is not the digest of the code. UNAUTHENTICATED: it has ended; see `err`. */
must_use enum status first_sign_in_take(struct api *api, const uint8_t digest[TOKEN_DIGEST_SIZE], struct error *err);

#endif
