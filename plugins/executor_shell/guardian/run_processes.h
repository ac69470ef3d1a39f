/* Finds and signals the processes of a run that has no cgroup. Its process group is not enough, because programs such
 * as timeout(1) and setsid(1) leave it. `leader` is the run's first process, and must not be reaped yet. */
#ifndef EXECUTOR_SHELL_RUN_PROCESSES_H
#define EXECUTOR_SHELL_RUN_PROCESSES_H

#include "process_table.h"

struct run_processes {
    uint64_t mark;         /* digest of the variables that identify the attempt */
    struct process *known; /* the living processes of the last search */
    size_t count;
    bool has_strays; /* run_processes_signal_strays has found a process outside the cgroup */
};

/* Makes no system call. */
void run_processes_init(struct run_processes *run, char *const *envp);
void run_processes_deinit(struct run_processes *run);

void run_processes_signal(struct run_processes *run, pid_t leader, int number);
bool run_processes_remain(struct run_processes *run, pid_t leader);
/* Signals the processes that have left both the process group and the cgroup of this name. Call it before the signal to
 * the others. */
void run_processes_signal_strays(struct run_processes *run, pid_t leader, int number, const char *cgroup);

#endif
