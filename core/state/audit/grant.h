/* The grant with which a person has made a change, such as "editor of team=web". The command carries its name, because
 * each node computes grants from its configuration, which apply cannot read. */
#ifndef CHRONOS_STATE_AUDIT_GRANT_H
#define CHRONOS_STATE_AUDIT_GRANT_H

#include "lib/base/buffer.h"

/* From this feature level on, a group can have a scope, a proxy can sign people in, and a command can name its grant.
 */
enum { LEVEL_GRANTS = 10 };

/* Returns the name in a command of format 2; empty if it has none. */
struct bytes audit_grant_of(struct bytes command);

#endif
