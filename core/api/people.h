/* Who may sign in, and with which role, by the newest configuration that the node has read. */
#ifndef CHRONOS_API_PEOPLE_H
#define CHRONOS_API_PEOPLE_H

#include "api/api_internal.h"

/* The configuration whose auth.users and auth.oidc count. */
const struct config *people_config(const struct api *api);
const struct user *people_find(const struct api *api, const char *name); /* NULL: auth.users lacks him */
/* A short digest of a person's password hash; "" if OpenSSL refuses. */
void people_mark(const struct user *user, char out[SESSION_MARK_SIZE]);
/* The highest role of these groups (an array of texts). ROLE_NONE: none has one. */
enum role people_role(const struct api *api, const cJSON *groups);
/* False: the session has ended, or its person may not sign in any more. */
bool people_caller(const struct api *api, const struct session *session, struct caller *ret);
/* Writes the member "sign_in", such as ["token", "password"]; [] where everybody may do everything. */
void people_write_ways(const struct api *api, struct json_writer *w);

#endif
