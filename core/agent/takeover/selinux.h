/* Cron starts a line in the SELinux domain of its user, and the agent cannot. */
#ifndef CHRONOS_AGENT_TAKEOVER_SELINUX_H
#define CHRONOS_AGENT_TAKEOVER_SELINUX_H

#include <stdbool.h>

/* False only if SELinux is off, or its targeted policy leaves this user unconfined. `user` NULL: the lines in /etc.
 * `root` is as in struct cron_system. Blocks. */
bool selinux_confines(const char *root, const char *user);

#endif
