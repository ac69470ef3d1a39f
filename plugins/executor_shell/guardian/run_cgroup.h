/* The guardian's side of cgroups: one for each run, in the directory that the plugin passes to it. */
#ifndef EXECUTOR_SHELL_RUN_CGROUP_H
#define EXECUTOR_SHELL_RUN_CGROUP_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "../../run_cgroups/cgroup.h"
#include "run_limits.h"

struct run_cgroup {
    char name[CGROUP_NAME_SIZE]; /* "": the run has no cgroup */
    int fd;                      /* its directory, from run_cgroup_make until run_cgroup_close */
    uint64_t counted_cpu_us; /* at the start of the run, or at run_cgroup_take_cpu_us; a spare one has had other runs */
    unsigned held;           /* the limits (enum run_limit) that the cgroup applies to all processes together */
    uint64_t memory_bytes, processes, cpu_ms; /* the limits */
    int64_t cpu_look_ms;                      /* the earliest time at which the limit can be reached */
};

/* Takes the directory `fd` and moves this process into a cgroup there, which also tests whether runs can have cgroups.
 * 0, or an errno: then runs have none. */
int run_cgroups_init(int fd);

/* 0, or an errno: then the run has no cgroup. If `name` is taken, a longer one is used. While many runs start, the run
 * may get a spare cgroup (cgroup_spares.h). `limits` NULL: it is not for a run, and gets its own. */
int run_cgroup_make(struct run_cgroup *cgroup, const char *name, const struct run_limits *limits);
void run_cgroup_close(struct run_cgroup *cgroup);
/* Opens the directory again, in a child that has closed its descriptors. 0, or an errno. */
int run_cgroup_reopen(struct run_cgroup *cgroup);
/* Call it after run_cgroup_make, before the fork. Returns the set of limits (enum run_limit) that the cgroup applies to
 * all processes together. Only run_cgroup_cpu_left_ms checks the processor time. */
unsigned run_cgroup_limit(struct run_cgroup *cgroup, const struct run_limits *limits);
/* As fork; the child starts in the cgroup, if there is one. In the child *ret_failed is an errno if that failed. */
pid_t run_cgroup_fork(const struct run_cgroup *cgroup, int *ret_failed);
/* As shared_child_start; the child starts in the cgroup, if there is one. */
pid_t run_cgroup_start(const struct run_cgroup *cgroup, void (*child)(void *arg), void *arg);

/* Sends `number` to the process group of the run's first process, and to processes that have left that group. */
void run_cgroup_signal(const struct run_cgroup *cgroup, pid_t leader, int number);
/* True if a process of the run lives. The run must have a cgroup. */
bool run_cgroup_is_populated(const struct run_cgroup *cgroup);
/* Milliseconds until the run can have used up its processor time; ask again then. 0: it has; -1: no limit. */
int run_cgroup_cpu_left_ms(struct run_cgroup *cgroup);
/* A restart of the service disables the controllers, which forgets the limits of memory and processes. This applies
 * them again. */
void run_cgroup_keep_limits(const struct run_cgroup *cgroup);
/* Call it once, at the end of the run. Returns the processor time of all its processes; 0: unknown. */
uint64_t run_cgroup_take_cpu_us(struct run_cgroup *cgroup);
/* Call it before run_cgroup_end. Returns the limit (enum run_limit) that the run has reached, or 0. *ret_exhausted: the
 * kernel killed one of its processes because the service or the machine was out of memory. */
unsigned run_cgroup_limit_met(const struct run_cgroup *cgroup, bool *ret_exhausted);
/* Call it after the run's first process was reaped. Other processes continue, unless they were killed (`killed`). The
 * cgroup is removed when it is empty. */
void run_cgroup_end(const struct run_cgroup *cgroup, bool killed);

/* Call it at the guardian's end: disables the controllers, so that the daemon can start again in the same cgroup while
 * programs of ended runs continue. Those above its own directory stay while another guardian lives. */
void run_cgroups_release(void);
/* Lets other instances remove the cgroups. Call it after the runs have ended. */
void run_cgroups_unlock(void);

/* Milliseconds until run_cgroups_tidy has work; -1: none. */
int run_cgroups_wait_ms(void);
void run_cgroups_tidy(void);

#endif
