/* Reads the name and the groups that an authenticating proxy has put into headers. Pure. */
#ifndef CHRONOS_LIB_AUTH_PROXY_ACCOUNT_H
#define CHRONOS_LIB_AUTH_PROXY_ACCOUNT_H

#include <cjson/cJSON.h>

#include "lib/base/buffer.h"
#include "lib/base/limits.h"

#define PROXY_NAME_PREFIX "proxy:"
enum { PROXY_NAME_MAX = TOKEN_NAME_MAX - (sizeof PROXY_NAME_PREFIX - 1) };

/* Returns what is wrong with a person's name, such as "is empty"; NULL: nothing. A name is never cut or repaired,
 * because it could become the name of somebody else. */
const char *proxy_name_check(struct bytes name);

/* Returns the size of the first group in the list. A separator after a backslash belongs to the group, as in the names
 * of LDAP; otherwise the owner of the group "cn=x\;cn=ops,..." would be a member of "cn=ops,...". */
size_t proxy_group_size(struct bytes list, const char *separator);

/* Returns {"subject": name, "groups": [...]}, without blanks around the groups; NULL: out of memory. The name has
 * passed proxy_name_check, and the separator is not empty. */
cJSON *proxy_account_new(struct bytes name, struct bytes groups, const char *separator);

#endif
