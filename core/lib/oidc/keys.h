/* Signatures with the public keys of an identity provider (RFC 7517, RFC 7518): RS256 and ES256. Any thread. */
#ifndef CHRONOS_LIB_OIDC_KEYS_H
#define CHRONOS_LIB_OIDC_KEYS_H

#include <stdbool.h>

#include <cjson/cJSON.h>

#include "lib/base/buffer.h"
#include "lib/base/limits.h"

/* Whether one of the first PROVIDER_KEYS_MAX keys of the set has made the signature. `kid` NULL: any key. RSA keys have
 * 2048 to 8192 bits. Keys for other purposes do not count. */
bool keys_verify(const cJSON *set, const char *algorithm, const char *kid, struct bytes text, struct bytes signature);

#endif
