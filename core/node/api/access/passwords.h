/* Checks passwords on libuv's thread pool, PASSWORDS_AT_ONCE_MAX at a time. */
#ifndef CHRONOS_NODE_API_ACCESS_PASSWORDS_H
#define CHRONOS_NODE_API_ACCESS_PASSWORDS_H

#include "node/api/request/operation.h"

/* Called on the loop, exactly once, unless the API was closed in the meantime. `err` is set if status is not OK. */
typedef void (*password_checked)(struct operation *operation, enum status status, bool matches,
                                 const struct error *err);
/* Copies the texts. OVERLOADED, NO_MEMORY: no callback follows. */
must_use enum status password_start(struct operation *operation, const char *text, const char *hash,
                                    password_checked checked, struct error *err);

#endif
