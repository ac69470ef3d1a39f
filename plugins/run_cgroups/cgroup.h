/* Cgroups (version 2) of runs. The functions identify a cgroup by the open directory that contains it, and its name.
 *
 * Each instance of the executor has a directory for its runs and holds a flock on it: if the lock is free, the instance
 * is dead. CGROUP_ENDED marks the cgroup of a run that ended by itself; its remaining programs continue. */
#ifndef EXECUTOR_SHELL_CGROUP_H
#define EXECUTOR_SHELL_CGROUP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>
#include <sys/types.h>

enum { CGROUP_NAME_SIZE = 128, CGROUP_DEPTH_MAX = 32 };

#define CGROUP_HOME_PREFIX "chronos-runs-"
#define CGROUP_OF_GUARDIAN "guardian"

/* A bit of the directory's mode, because a cgroup cannot be renamed, and has extended attributes only since Linux
 * 5.7. */
#define CGROUP_ENDED S_ISVTX

/* True if the descriptor is a directory of a cgroup2 file system. */
bool cgroup_is_folder(int fd);

/* Writes a file of the cgroup. 0, or an errno. */
int cgroup_write(int parent, const char *name, const char *file, const char *text);
/* Reads the beginning of a file, NUL-terminated. Returns its size; 0 with errno if it cannot be read. */
size_t cgroup_read(int parent, const char *name, const char *file, char *out, size_t size);
/* The number in the line "KEY NUMBER" of a file such as memory.events; 0 if there is none. */
uint64_t cgroup_count(int parent, const char *name, const char *file, const char *key);

/* True if a process lives in the cgroup or below it. */
bool cgroup_is_populated(int parent, const char *name);

typedef void cgroup_visitor(int parent, const char *name, void *arg);
/* Calls `visit` for each cgroup directly below `parent`; `visit` may remove that cgroup. */
void cgroup_visit(int parent, cgroup_visitor *visit, void *arg);

/* Sends `number` to all processes in the cgroup and below it that are not in the process group `except`, and continues
 * stopped ones. */
void cgroup_signal(int parent, const char *name, int number, pid_t except);
/* Sends SIGKILL to all processes in the cgroup and below it, whatever their user. They may end a little later. */
void cgroup_kill(int parent, const char *name);
/* Removes the cgroup and those below it. 0, or an errno. EBUSY: a process lives in one of them, and nothing was
 * removed. */
int cgroup_remove(int parent, const char *name);

#endif
