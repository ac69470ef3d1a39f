/* A pool of cgroups. While many runs start, the next one reuses the empty cgroup of an ended one: making and removing a
 * cgroup takes a tenth of the processor time of a short command. Such cgroups have a number in place of the run's id.
 */
#ifndef EXECUTOR_SHELL_CGROUP_SPARES_H
#define EXECUTOR_SHELL_CGROUP_SPARES_H

#include <stdbool.h>
#include <stdint.h>

#include "../../run_cgroups/cgroup.h"

/* Counts the start of a run. True: many start at present, so it may have a spare cgroup. */
bool cgroup_spares_count_start(int64_t now_ms);
/* Writes the name of a cgroup for a new run, and the CPU time that it has counted so far. True: it exists; false: make
 * it. */
bool cgroup_spare_take(char name[CGROUP_NAME_SIZE], uint64_t *ret_cpu_us);
/* For the cgroup of an ended run, which has counted `cpu_us`. False: it is not a spare one, it is not empty, or there
 * are enough. */
bool cgroup_spare_give(int parent, const char *name, uint64_t cpu_us);

bool cgroup_spares_exist(void);
/* Call it once a second: removes them after a second with few starts. */
void cgroup_spares_tidy(int parent, int64_t now_ms);

#endif
