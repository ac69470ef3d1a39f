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
};
struct plugin_secret_resolver variables_resolver(struct variables *variables); /* borrows it */
bool variables_is_secret(const struct variables *variables, const char *name); /* also true if it cannot be read */
/* Appends the rows as an assignment has them, decrypted. Check out->failed. */
void variables_assign(const struct variables *variables, struct buffer *out);

#endif
