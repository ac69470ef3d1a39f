#include "authorities.h"

#include <limits.h>
#include <pwd.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "../system_authorities.h"

static bool has_root_file(const char *home)
{
    char path[PATH_MAX];

    return home != NULL && snprintf(path, sizeof(path), "%s/.postgresql/root.crt", home) < (int)sizeof(path) &&
           access(path, F_OK) == 0;
}

/* libpq 15 and later ask HOME first, earlier ones only the user database. */
static bool has_own_authorities(void)
{
    struct passwd entry, *user = NULL;
    char texts[4096];

    (void)getpwuid_r(geteuid(), &entry, texts, sizeof(texts), &user);
    return getenv("PGSSLROOTCERT") != NULL || has_root_file(getenv("HOME")) ||
           (user != NULL && has_root_file(user->pw_dir));
}

/* Never for verify-ca, which would accept the certificate of any public web site. */
const char *authorities_choose(const char *mode, const char *root)
{
    bool checks_name = mode != NULL && strcmp(mode, "verify-full") == 0;
    bool is_wanted = root != NULL ? strcmp(root, "system") == 0 && (checks_name || mode == NULL)
                                  : checks_name && !has_own_authorities();

    return is_wanted ? system_authorities_file() : NULL;
}
