/* The grants of a person whom an identity provider or a proxy has named (docs/operation/access.md, "Groups and teams").
 *
 * A grant is one entry of `roles` or `people`: a role with a scope. A caller has one grant at a time, so the role of
 * one grant never joins the scope of another. An account is the JSON object {"subject", "groups", "email"}. Pure. */
#ifndef CHRONOS_LIB_AUTH_GRANTS_H
#define CHRONOS_LIB_AUTH_GRANTS_H

#include "lib/auth/user.h"

/* The entries of auth.oidc or auth.proxy. */
struct grant_table {
    const struct group_role *groups, *people;
    uint32_t group_count, people_count;
    bool has_emails;     /* `people` has e-mail addresses, which ignore case; otherwise exact subjects */
    bool ignores_scoped; /* entries with a scope count as absent */
};

enum { GRANTS_MAX = 2 * USERS_MAX, GRANT_NAME_SIZE = SCOPE_TEXT_SIZE + 32 };

/* The strongest role comes first, then the first name in the alphabet. No grant covers another one, so each has another
 * scope. The items are borrowed from the table. */
struct grants {
    uint32_t count;
    const struct group_role *items[GRANTS_MAX];
};
void grants_find(const struct grant_table *table, const cJSON *account, struct grants *ret);
/* Returns the grant with the scope `chosen`. If there is none, or `chosen` is NULL, it returns the first grant, or
 * NULL.
 */
const struct group_role *grants_choose(const struct grants *grants, const struct scope *chosen);

/* Removes the groups and the address that have no entry, so that a session does not store them. False: no memory. */
must_use bool grants_trim_account(const struct grant_table *table, cJSON *account);

/* Writes "editor of team=web" or "viewer of all jobs", and returns `out`. */
const char *grant_name(enum role role, const struct scope *scope, char out[GRANT_NAME_SIZE]);
/* Writes the member "tags", as scope_read reads it. */
void grant_write_tags(const struct scope *scope, struct json_writer *w);
/* Whether an identity provider or a proxy has named the caller. */
bool caller_has_grant(const struct caller *caller);

#endif
