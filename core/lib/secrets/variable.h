/* A variable that jobs share, as the replicated state has it: a JSON object with name, value and secret. The value of a
 * secret one is encrypted, and `key` names the key. Any thread.
 *
 * A variable can also be secret only by its name. That is a guess, so it is masked, but must never fail a run. If it is
 * encrypted, its document has "secret_by_name". If not, the document is that of a plain variable, as older releases
 * have stored it. So a variable with such a name that is no secret has "secret_by_name": false, which
 * older releases ignore. */
#ifndef CHRONOS_LIB_SECRETS_VARIABLE_H
#define CHRONOS_LIB_SECRETS_VARIABLE_H

#include "lib/base/json.h"
#include "lib/secrets/keyring.h"

/* From this feature level on, a value is encrypted because of its name. */
enum { LEVEL_SECRET_NAMES = 10 };
#define VARIABLE_BY_NAME "secret_by_name"

/* Appends the document; encrypts the value if `is_secret`. NOT_FOUND: there is no key. */
must_use enum status variable_write(const struct keyring *keyring, const char *name, const char *value, bool is_secret,
                                    struct buffer *out, struct error *err);

/* Appends the document of a secret that has no value yet. */
void variable_write_unset(const char *name, struct buffer *out);

struct variable {
    bool is_secret;                 /* encrypted, or unset */
    bool is_by_name;                /* secret only by its name; without `is_secret` it is not encrypted */
    bool is_unset;                  /* a secret without a value and a key, which variable_read refuses as NOT_FOUND */
    char key[SECRET_KEY_NAME_SIZE]; /* "": it is not secret */
};
static inline bool variable_is_masked(const struct variable *variable)
{
    return variable->is_secret || variable->is_by_name;
}
bool variable_name_is_secret(const char *name);
bool variable_document_is_by_name(const char *name, const cJSON *document); /* of a stored document */
/* Adds to a written document what variable_look needs to find `is_by_name`. */
void variable_append_mark(const char *name, const struct variable *variable, struct buffer *document);

/* Appends the value. Other errors than those of keyring_open: CORRUPT. Errors name the variable. */
must_use enum status variable_read(const struct keyring *keyring, const char *name, struct bytes document,
                                   struct variable *ret, struct buffer *value, struct error *err);
/* The same without the value. */
must_use enum status variable_look(const char *name, struct bytes document, struct variable *ret, struct error *err);

#endif
