/* The values of the variables of an attempt. Its rows are texts that end with NUL: a name and a value in turn. A value
 * is the document that the state has, or begins with its enum assigned_variable. Any thread. */
#ifndef CHRONOS_EXEC_ATTEMPT_VARIABLE_VALUES_H
#define CHRONOS_EXEC_ATTEMPT_VARIABLE_VALUES_H

#include "exec/attempt/assignment.h"
#include "lib/options/schema.h"
#include "lib/secrets/keyring.h"

/* Resolves ${var:NAME} from these rows, and other references as plugin_secret_resolver_jobs does. `keys` may be
 * NULL. */
struct variables {
    struct bytes rows;
    const struct keyring *keys;
    bool has_outputs; /* the job declares outputs; only variables_assign needs it */
};
struct plugin_secret_resolver variables_resolver(struct variables *variables); /* borrows it */

enum secrecy {
    SECRECY_NONE,
    SECRECY_BY_NAME, /* masked, but it fails nothing */
    SECRECY_FULL,    /* also if the variable cannot be read */
};
enum secrecy variables_secrecy(const struct variables *variables, const char *name);
/* Appends the rows as an assignment has them, decrypted. Check out->failed. */
void variables_assign(const struct variables *variables, struct buffer *out);

#endif
