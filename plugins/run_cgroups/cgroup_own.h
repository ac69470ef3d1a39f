/* The cgroup in which the daemon was started. */
#ifndef EXECUTOR_SHELL_CGROUP_OWN_H
#define EXECUTOR_SHELL_CGROUP_OWN_H

#include <stddef.h>

/* Opens its directory and writes its path; -1 if no cgroup2 file system shows it. */
int cgroup_own_open(char *path, size_t size);

/* Moves this process into a new group below that cgroup, because the kernel allows either processes or groups with
 * controllers in a cgroup. Does nothing if other processes are in the cgroup, if it has no controllers, or if that is
 * not permitted. Processes that start later join the new group. */
void cgroup_own_make_room(void);

#endif
