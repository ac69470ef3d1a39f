/* Decides by a value's name whether the value is secret; docs/reference/api.md "Secrets" has the rule. Pure;
 * any thread. From feature level 10 on, the result of a log entry depends on it (lib/secrets/variable.h). */
#ifndef CHRONOS_LIB_OPTIONS_SECRET_NAME_H
#define CHRONOS_LIB_OPTIONS_SECRET_NAME_H

#include <stdbool.h>
#include <stddef.h>

/* True for DB_PASSWORD, X-Api-Key, apiKey and PGPASSWORD; false for monkey, KEYBOARD and PASSWORD_FILE. */
bool secret_name(const char *name, size_t size);

#endif
