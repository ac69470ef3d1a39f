/* The directory below a service's own cgroup that contains the cgroups of one guardian's runs. The plugin makes it for
 * its guardian, and a root guardian makes its own. */
#ifndef EXECUTOR_SHELL_CGROUP_HOME_H
#define EXECUTOR_SHELL_CGROUP_HOME_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>

struct cgroup_home {
    int fd; /* -1: not available; locked, see cgroup.h */
    char path[PATH_MAX];
    char no_limits[96]; /* why cgroups cannot limit memory and processes; "": they can */
};

/* Creates the directory. Before that it ends the runs of dead instances and removes their empty cgroups. If cgroup v2
 * is missing or not permitted, home->fd is -1 and `reason` says why. */
void cgroup_home_open(struct cgroup_home *home, char *reason, size_t reason_size);
/* Call it after the guardian's end: ends the remaining runs and removes empty cgroups. Background programs of ended
 * runs continue. */
void cgroup_home_close(struct cgroup_home *home);
/* The same from another process of the service, after the end of all its guardians. False: a run has not ended within
 * 30 seconds. */
bool cgroup_homes_end_runs(void);

/* Kills the open runs of dead instances in the cgroup of this process, and does not wait. False: a process of those
 * runs has not ended yet. */
bool cgroup_homes_kill_dead(void);
/* The same in the cgroup `parent`, or with -1 in that of this process. It waits at most `wait_ms` for the processes,
 * and for instances that still have their lock. */
void cgroup_homes_await_end(int parent, int wait_ms);

#endif
