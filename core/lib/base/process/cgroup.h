/* A cgroup (version 2) of its own for a process and everything that it starts. */
#ifndef CHRONOS_LIB_BASE_PROCESS_CGROUP_H
#define CHRONOS_LIB_BASE_PROCESS_CGROUP_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

struct process_cgroup {
    int parent, folder; /* open directories; -1: none. The lock on `folder` shows others that the group is in use */
    char name[48];
};

/* Moves the process to a new cgroup beside this process. False: there is no cgroup v2, or it is not permitted. Ends the
 * groups that a killed process has left. Blocks for some small files. */
bool process_cgroup_new(struct process_cgroup *ret, pid_t pid);
/* Makes a group below that of this process, for a process that starts in it. False as above. [any] */
bool process_cgroup_make(struct process_cgroup *ret);
/* True if the group can limit memory and processes. The first call moves this process to a group of its own, because
 * the kernel allows either processes or groups with limits in a group. [any] */
bool process_cgroup_has_limits(const struct process_cgroup *group);
/* Writes a number to a file such as memory.max. False: it is not possible. */
bool process_cgroup_write(const struct process_cgroup *group, const char *file, uint64_t number);
/* Reads the line "KEY NUMBER" of a file such as memory.events. 0: the file has no such line. */
uint64_t process_cgroup_count(const struct process_cgroup *group, const char *file, const char *key);
/* Kills everything in the group, which ends a moment later. Both accept a group that was not made. */
void process_cgroup_kill(const struct process_cgroup *group);
/* Waits for the end of everything in the group, and removes it. */
void process_cgroup_end(struct process_cgroup *group);

#endif
