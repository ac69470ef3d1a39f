/* The keys of secrets.key_file, which encrypt secret variables before they enter the replicated state (AES-256-GCM).
 * The first key encrypts and each of them decrypts, so that a key can be rotated. */
#ifndef CHRONOS_LIB_SECRETS_KEYRING_H
#define CHRONOS_LIB_SECRETS_KEYRING_H

#include <stdbool.h>

#include "lib/base/buffer.h"
#include "lib/base/error.h"
#include "lib/base/limits.h"

enum {
    SECRET_KEY_SIZE = 32,
    SECRET_KEY_NAME_SIZE = 17, /* the first 8 bytes of the key's SHA-256 in hexadecimal digits, and a NUL */
};

struct keyring;
struct keyring *keyring_new(void);          /* without keys; NULL: out of memory */
void keyring_free(struct keyring *keyring); /* accepts NULL */

/* Takes the keys of a file in place of the present ones, which stay after an error. Each line has 64 hexadecimal
 * digits; empty lines and those that begin with "#" are left out. Blocks. */
must_use enum status keyring_load(struct keyring *keyring, const char *path, struct error *err);
/* The same from a text; `label` names it in messages. */
must_use enum status keyring_parse(struct keyring *keyring, const char *label, struct bytes text, struct error *err);
/* The same from a ring that no other thread changes. */
void keyring_copy(struct keyring *keyring, const struct keyring *from);

/* The keys as plain bytes. Only the thread that loads the keys may call these three functions. */
struct key_list {
    uint32_t count;
    uint8_t keys[SECRET_KEYS_MAX][SECRET_KEY_SIZE];
};
void keyring_export(const struct keyring *keyring, struct key_list *ret);
must_use enum status keyring_import(struct keyring *keyring, const struct key_list *list, bool is_automatic,
                                    struct error *err);
/* True if the cluster has supplied the first key, so that perhaps nobody has a copy of it. */
bool keyring_is_automatic(const struct keyring *keyring);

/* The functions below run on any thread, also while keys are loaded. `keyring` NULL: there are no keys. */

/* Writes the name of the key that encrypts. False: there is none. */
bool keyring_current(const struct keyring *keyring, char out[SECRET_KEY_NAME_SIZE]);
/* Writes the names of all keys, each followed by a space. */
void keyring_names(const struct keyring *keyring, char out[SECRET_KEYS_MAX * SECRET_KEY_NAME_SIZE + 1]);
bool keyring_has(const struct keyring *keyring, const char *key);
/* Appends the encrypted text in base64, which can be decrypted only with the same `context`. NOT_FOUND: there is no
 * key. */
must_use enum status keyring_seal(const struct keyring *keyring, const char *context, struct bytes plain,
                                  char ret_key[SECRET_KEY_NAME_SIZE], struct buffer *out, struct error *err);
/* Appends the text. NOT_FOUND: the key is not there; CORRUPT: the text or its context was changed. */
must_use enum status keyring_open(const struct keyring *keyring, const char *key, const char *context,
                                  struct bytes sealed, struct buffer *out, struct error *err);

#endif
