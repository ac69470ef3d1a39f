#include "lib/auth/caller.h"

#include <assert.h>
#include <string.h>

static const char *const role_names[ROLE_COUNT] = {"none", "viewer", "operator", "editor", "administrator"};

const char *role_name(enum role role)
{
    assert(role < ROLE_COUNT);
    return role_names[role];
}

bool role_parse(const char *text, enum role *ret)
{
    for (int role = ROLE_VIEWER; role < ROLE_COUNT; role++)
        if (strcmp(text, role_names[role]) == 0) {
            *ret = (enum role)role;
            return true;
        }
    return false;
}
