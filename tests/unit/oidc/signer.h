/* Plays an identity provider for tests: makes keys, and signs tokens with them. */
#ifndef CHRONOS_TESTS_OIDC_SIGNER_H
#define CHRONOS_TESTS_OIDC_SIGNER_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <cjson/cJSON.h>
#include <openssl/evp.h>

#include "lib/base/buffer.h"

struct signer {
    EVP_PKEY *key;
    bool is_rsa;
};
struct signer signer_new(unsigned rsa_bits); /* 0: P-256 */
void signer_free(struct signer *signer);
/* Appends the public key as a JWK with these further members, such as ",\"kid\":\"a\"". */
void signer_write_key(const struct signer *signer, const char *more, struct buffer *out);
/* {"keys": [...]} with this key alone. */
cJSON *signer_key_set(const struct signer *signer, const char *more);
/* Appends a JWT with this header and these claims. */
void signer_write_token(const struct signer *signer, const char *header, const char *claims, struct buffer *out);

#endif
