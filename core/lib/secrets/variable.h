/* A variable that jobs share, as the replicated state has it: a JSON object with name, value and secret. The value of a
 * secret one is encrypted, and `key` names the key. Any thread. */
#ifndef CHRONOS_LIB_SECRETS_VARIABLE_H
#define CHRONOS_LIB_SECRETS_VARIABLE_H

#include "lib/secrets/keyring.h"

/* Appends the document; encrypts the value if `is_secret`. NOT_FOUND: there is no key. */
must_use enum status variable_write(const struct keyring *keyring, const char *name, const char *value, bool is_secret,
                                    struct buffer *out, struct error *err);

/* Appends the document of a secret that has no value yet. */
void variable_write_unset(const char *name, struct buffer *out);

struct variable {
    bool is_secret;
    bool is_unset;                  /* a secret without a value and a key, which variable_read refuses as NOT_FOUND */
    char key[SECRET_KEY_NAME_SIZE]; /* "": it is not secret */
};
/* Appends the value. Other errors than those of keyring_open: CORRUPT. Errors name the variable. */
must_use enum status variable_read(const struct keyring *keyring, const char *name, struct bytes document,
                                   struct variable *ret, struct buffer *value, struct error *err);
/* The same without the value. */
must_use enum status variable_look(const char *name, struct bytes document, struct variable *ret, struct error *err);

#endif
