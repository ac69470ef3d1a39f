/* Folders of cgroups (v2), for supervisors. Where there is none, the functions do nothing. */
#ifndef CHRONOS_AGENT_SUPERVISOR_CGROUP_H
#define CHRONOS_AGENT_SUPERVISOR_CGROUP_H

#include <stdint.h>

/* Both return a descriptor; -1: none. */
int cgroup_open_own(void);
/* Makes it if necessary. `runs`: as `cgroup` of struct supervisor_host. */
int cgroup_open_slot(const char *runs, uint32_t number);

void cgroup_enter(int cgroup);
/* Enters it if this process has left it, and closes it. Accepts -1. */
void cgroup_return(int cgroup);

#endif
