/* Name, groups and address of a user who has signed in. */
#ifndef CHRONOS_LIB_OIDC_CLAIMS_H
#define CHRONOS_LIB_OIDC_CLAIMS_H

#include <cjson/cJSON.h>

#include "lib/base/limits.h"

#include <stdbool.h>

struct identity {
    char name[TOKEN_NAME_MAX + 1]; /* "oidc:ana": no token and no person with a password has such a name */
    /* {"subject": "...", "groups": [...], "email": "..."}, with `email` only if the provider has verified it; free it
     * with cJSON_Delete */
    cJSON *account;
    bool omits_groups; /* the provider says that there are groups, and does not list them */
};

/* The claim with exactly this name, otherwise the one to which the dots in the name lead, as in "realm_access.roles".
 * NULL: there is none. */
const cJSON *claim_find(const cJSON *claims, const char *name);
/* The e-mail address if `email_verified` is true; otherwise NULL. */
const char *claim_verified_email(const cJSON *claims);

/* `more`: the claims of the userinfo endpoint, which count where the ID token lacks one; NULL: none. False: out of
 * memory. */
bool identity_of(const cJSON *claims, const cJSON *more, const char *groups_claim, struct identity *ret);

#endif
