/* Reads details that improve a row for people. A long list must not send a request for each row, so the responses are
 * cached, and their number is limited. */
#ifndef CHRONOS_CTL_CLIENT_DETAILS_H
#define CHRONOS_CTL_CLIENT_DETAILS_H

#include "ctl/client/invocation.h"

/* As rest_peek, but the result is borrowed until invocation->now_ms changes, as it does for each screen of --watch.
 * NULL: `name` is NULL, the request has failed, or the limit is reached. */
const cJSON *details_get(const struct invocation *invocation, const char *collection, const char *name,
                         const char *query);

#endif
