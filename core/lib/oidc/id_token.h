/* The ID token of an identity provider (OpenID Connect Core 1.0, 3.1.3.7): a JWT that says who has signed in. Any
 * thread. */
#ifndef CHRONOS_LIB_OIDC_ID_TOKEN_H
#define CHRONOS_LIB_OIDC_ID_TOKEN_H

#include <stdint.h>

#include <cjson/cJSON.h>

#include "lib/base/buffer.h"
#include "lib/base/error.h"
#include "lib/base/limits.h"

enum { ID_TOKEN_LEEWAY_S = 60 };

struct id_token_expected {
    const char *issuer, *client_id, *nonce;
    int64_t now_s; /* Unix time; clocks may differ by ID_TOKEN_LEEWAY_S */
};

/* Checks signature, issuer, audience, times and nonce. `keys` is the provider's JWK set. UNAUTHENTICATED says what is
 * wrong. Free *ret with cJSON_Delete; it has a `sub`. */
must_use enum status id_token_read(struct bytes token, const cJSON *keys, const struct id_token_expected *expected,
                                   cJSON **ret, struct error *err);

#endif
