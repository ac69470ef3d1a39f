/* The users whose commands root lets run outside the sandbox: /etc/chronos/users, which chronos-setup writes.
 *
 *   postgres              jobs that name this user
 *   reports inherited     also jobs that get it from their team or from the defaults
 *
 * "#" begins a comment. A line of another form allows nothing. Names are compared as text, so no function here looks a
 * user up or waits for a directory service. Any thread. */
#ifndef PLUGINS_AS_CRON_CONSENT_LIST_H
#define PLUGINS_AS_CRON_CONSENT_LIST_H

#include <stdbool.h>

enum { CONSENT_LIST_MAX = 256 * 1024 }; /* bytes */

/* Returns 0 and the text, which the caller frees, or an errno and NULL. ENOENT: there is no list. EPERM: others than
 * root and this process's user can change the file or its directory, or it is no regular file. EFBIG: it is too long.
 * `path` is absolute. */
int consent_list_read(const char *path, char **ret_text);

/* `text` NULL allows nobody. No job inherits root; the guardian also refuses other names of uid 0. */
bool consent_list_allows(const char *text, const char *user, bool is_inherited);

#endif
