/* Finds secrets in a shell command, for warnings. */
#ifndef CHRONOS_LIB_CRONTAB_SECRET_HINTS_H
#define CHRONOS_LIB_CRONTAB_SECRET_HINTS_H

#include <stdbool.h>

#include "lib/base/buffer.h"

/* True if a variable with this name and value contains a password or another secret. */
bool command_is_secret(const char *name, const char *value);
/* Finds a password in the command; returns the word that indicates it, or NULL. */
const char *command_find_secret(const char *command, size_t *ret_size);

#endif
