/* The state of one sign-in with an identity provider. It is stored encrypted in a cookie of the browser, because the
 * provider can send the browser back to another node. Any thread. */
#ifndef CHRONOS_LIB_OIDC_FLOW_H
#define CHRONOS_LIB_OIDC_FLOW_H

#include <stdbool.h>
#include <stdint.h>

#include "lib/base/buffer.h"

enum {
    FLOW_KEY_SIZE = 32,
    FLOW_SECRET_SIZE = 32,
    FLOW_TEXT_SIZE = 44,   /* 32 bytes in base64url, and NUL */
    FLOW_COOKIE_SIZE = 92, /* the nonce of the cipher, time, secret and tag in base64url, and NUL */
};

struct flow {
    int64_t end_ms;
    uint8_t secret[FLOW_SECRET_SIZE];
};
struct flow flow_new(int64_t end_ms);

/* Digests of the secret, except the verifier, which is the secret itself (RFC 7636). */
struct flow_texts {
    char verifier[FLOW_TEXT_SIZE], challenge[FLOW_TEXT_SIZE], state[FLOW_TEXT_SIZE], nonce[FLOW_TEXT_SIZE];
};
/* False: OpenSSL refuses. */
must_use bool flow_write(const struct flow *flow, struct flow_texts *ret);

/* AES-256-GCM. False: OpenSSL refuses. */
must_use bool flow_seal(const struct flow *flow, const uint8_t key[FLOW_KEY_SIZE], char out[FLOW_COOKIE_SIZE]);
/* False: it was not made with this key. */
must_use bool flow_open(struct bytes cookie, const uint8_t key[FLOW_KEY_SIZE], struct flow *ret);

#endif
