/* Passwords: hashes of bcrypt or yescrypt, as crypt(5) describes them. Only libxcrypt computes them. */
#ifndef CHRONOS_LIB_AUTH_PASSWORD_H
#define CHRONOS_LIB_AUTH_PASSWORD_H

#include <stdbool.h>

#include "lib/base/error.h"

enum {
    PASSWORD_MIN = 8,           /* characters of a new password */
    PASSWORD_HASH_SIZE = 160,   /* the longest yescrypt hash has 137 characters */
    BCRYPT_ROUNDS_MAX = 14,     /* about a second of one processor */
    PASSWORD_BCRYPT_BYTES = 72, /* bcrypt ignores the rest of a password */
};

/* NULL, or what is wrong with the hash, without quoting it. The cost is limited to a second and 64 MiB. */
const char *password_hash_check(const char *hash);
/* Computes for 10 ms or more; any thread. NO_MEMORY: it could not be computed. `hash` passed password_hash_check. */
must_use enum status password_matches(const char *password, const char *hash, bool *ret, struct error *err);
/* Makes a yescrypt hash with a random salt and libxcrypt's default cost. */
must_use enum status password_hash(const char *password, char out[PASSWORD_HASH_SIZE], struct error *err);

#endif
