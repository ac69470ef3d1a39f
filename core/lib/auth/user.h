/* The configured users: people with a password, and groups of an identity provider or a proxy. */
#ifndef CHRONOS_LIB_AUTH_USER_H
#define CHRONOS_LIB_AUTH_USER_H

#include "lib/auth/caller.h"
#include "lib/auth/password.h"

struct user {
    char name[TOKEN_NAME_MAX + 1];
    char password_hash[PASSWORD_HASH_SIZE];
    enum role role;
    struct scope scope;
};

struct group_role {
    char *group;
    enum role role;
    struct scope scope;
};

/* The header in which an authenticating proxy sends auth.proxy.secret. */
#define PROXY_SECRET_HEADER "X-Chronos-Proxy-Secret"

#endif
