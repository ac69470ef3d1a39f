/* The sender of a request, and its permissions (docs/operation/access.md). */
#ifndef CHRONOS_LIB_AUTH_CALLER_H
#define CHRONOS_LIB_AUTH_CALLER_H

#include <stdbool.h>
#include <stdint.h>

#include "lib/auth/token.h"
#include "lib/base/limits.h"
#include "lib/base/scope.h"

/* Each role includes the weaker ones before it. */
enum role { ROLE_NONE, ROLE_VIEWER, ROLE_OPERATOR, ROLE_EDITOR, ROLE_ADMINISTRATOR, ROLE_COUNT };
const char *role_name(enum role role);             /* "viewer"; ROLE_NONE: "none" */
bool role_parse(const char *text, enum role *ret); /* false: no role has this name */

enum { CALLER_MACHINE_SIZE = 65 };

struct caller {
    char name[TOKEN_NAME_MAX + 1]; /* of the token or person; "": the caller sent none, or none is needed */
    enum role role;
    bool is_wrong;                     /* the caller sent an unknown token, and has no identity */
    bool is_issued;                    /* the token was made over the API */
    bool is_session;                   /* the caller signed in; neither: the token is one of auth.tokens_file */
    uint8_t digest[TOKEN_DIGEST_SIZE]; /* of the token, if the state has it; otherwise zero */
    char machine[CALLER_MACHINE_SIZE]; /* the host name in X-Chronos-Machine, which grants nothing; "": none */
    struct scope scope;                /* the jobs that the role is for */
};

#endif
