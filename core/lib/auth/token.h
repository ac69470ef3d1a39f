/* Bearer tokens: "chr_" and 256 random bits in hexadecimal digits. A node stores only their SHA-256.
 *
 * A fast digest without salt is enough, because 256 random bits cannot be guessed (ADR 0016). */
#ifndef CHRONOS_LIB_AUTH_TOKEN_H
#define CHRONOS_LIB_AUTH_TOKEN_H

#include <stdbool.h>
#include <stdint.h>

#include "lib/base/buffer.h"
#include "lib/base/error.h"

enum {
    TOKEN_RANDOM_SIZE = 32,
    TOKEN_TEXT_SIZE = 4 + 2 * TOKEN_RANDOM_SIZE + 1, /* "chr_", digits, NUL */
    TOKEN_DIGEST_SIZE = 32,
    TOKEN_DIGEST_TEXT_SIZE = 2 * TOKEN_DIGEST_SIZE + 1,
};

void token_generate(char out[TOKEN_TEXT_SIZE]);
/* TOKEN_MIN to TOKEN_MAX characters that RFC 6750 allows in a token: letters, digits, "-._~+/", and "=" at its end. So
 * it fits in an HTTP header. Tokens from other tools (`openssl rand -hex 32`) are valid. */
bool token_is_sound(struct bytes token);
/* IO: the system's cryptography library fails. */
must_use enum status token_digest(struct bytes token, uint8_t out[TOKEN_DIGEST_SIZE], struct error *err);
void token_digest_format(const uint8_t digest[TOKEN_DIGEST_SIZE], char out[TOKEN_DIGEST_TEXT_SIZE]);
/* Accepts exactly 64 hexadecimal digits, upper or lower case. */
bool token_digest_parse(struct bytes text, uint8_t out[TOKEN_DIGEST_SIZE]);
/* Names of tokens and people can be e-mail addresses: letters, digits and "-_.@+"; a letter or digit first and last; at
 * most TOKEN_NAME_MAX bytes. */
bool token_name_is_valid(struct bytes name);

#endif
