/* The users who may sign in and their roles, from the newest configuration that the node has read. */
#ifndef CHRONOS_NODE_API_REQUEST_USERS_H
#define CHRONOS_NODE_API_REQUEST_USERS_H

#include "node/api/request/context.h"

/* The configuration whose auth.users and auth.oidc count. */
const struct config *users_config(const struct api *api);
const struct user *users_find(const struct api *api, const char *name); /* NULL: not in auth.users */
/* A short digest of a person's password hash; "" if OpenSSL refuses. */
void users_mark(const struct user *user, char out[SESSION_MARK_SIZE]);
/* The role that auth.oidc.people gives to a verified address. ROLE_NONE: none, or the address is NULL. */
enum role users_role_of_email(const struct api *api, const char *email);
/* The highest role of the groups and the address of an account of the identity provider. ROLE_NONE: it has none. */
enum role users_role(const struct api *api, const cJSON *account);
/* False: the session has ended, or its person may not sign in any more. */
bool users_caller(const struct api *api, const struct session *session, struct caller *ret);
/* Writes the member "sign_in", such as ["token", "password"]; [] where everybody may do everything. */
void users_write_ways(const struct api *api, struct json_writer *w);

#endif
