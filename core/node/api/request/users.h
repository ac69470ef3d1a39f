/* The users who may sign in and their roles, from the newest configuration that the node has read. */
#ifndef CHRONOS_NODE_API_REQUEST_USERS_H
#define CHRONOS_NODE_API_REQUEST_USERS_H

#include "lib/auth/grants.h"
#include "node/api/request/context.h"

/* The configuration whose auth.users, auth.oidc and auth.proxy count. */
const struct config *users_config(const struct api *api);
const struct user *users_find(const struct api *api, const char *name); /* NULL: not in auth.users */
/* A short digest of a password's hash, or of the proxy's secret; "" if OpenSSL refuses. */
void users_mark(const char *secret, char out[SESSION_MARK_SIZE]);
/* The entries for this kind of session. The table is empty unless a configured provider or proxy begins such sessions.
 */
struct grant_table users_grant_table(const struct api *api, enum session_kind kind);
void users_grants(const struct api *api, const struct session *session, struct grants *ret);
/* False: the session has ended, or its person may not sign in any more. */
bool users_caller(const struct api *api, const struct session *session, struct caller *ret);
/* Writes the member "sign_in", such as ["token", "password"]; [] where everybody may do everything. */
void users_write_ways(const struct api *api, struct json_writer *w);

#endif
