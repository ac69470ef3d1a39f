/* Lists that show a default number of rows unless the user gives --limit. */
#ifndef CHRONOS_CTL_CLIENT_DEFAULT_LIMIT_H
#define CHRONOS_CTL_CLIENT_DEFAULT_LIMIT_H

#include "ctl/client/invocation.h"

/* Returns whether the default limit has left rows out. `path` and `member` are those of rest_list. `cursor` follows the
 * last row that was read, and is NULL or "" at the end of the list. It may send requests. */
bool default_limit_has_cut(struct invocation *invocation, const char *path, const char *member, const char *cursor);
/* Prints the pending output, and then says on standard error that the list is cut. Returns an exit code. */
int default_limit_report(struct invocation *invocation, int limit);

#endif
