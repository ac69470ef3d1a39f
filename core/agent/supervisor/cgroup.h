/* Folders of cgroups (v2), for supervisors. Where there is none, the functions do nothing. */
#ifndef CHRONOS_AGENT_SUPERVISOR_CGROUP_H
#define CHRONOS_AGENT_SUPERVISOR_CGROUP_H

#include <stdint.h>

/* Returns a descriptor, or -1. Makes it if necessary. `runs`: as `cgroup` of struct supervisor_host. */
int cgroup_open_slot(const char *runs, uint32_t number);

/* Kills the command of a slot whose supervisor and guardian are dead, and waits for its end, at most for a second.
 * Background programs of ended runs continue. */
void cgroup_end_dead_runs(const char *runs, uint32_t number);

#endif
