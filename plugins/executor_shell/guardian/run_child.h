/* A child of the guardian between fork and exec. */
#ifndef EXECUTOR_SHELL_RUN_CHILD_H
#define EXECUTOR_SHELL_RUN_CHILD_H

#include "run_spec.h"
#include "run_user.h"

/* Why the program does not run, or has no cgroup. */
struct run_failure {
    int32_t stage;
    int32_t sys_errno;
};

struct run_cgroup;
struct session_holder;

struct run_start {
    pid_t guardian;
    int exec_fd;                 /* a pipe for struct run_failure, which closes if exec succeeds; -1: `failure` */
    struct run_failure *failure; /* in memory that the child shares with the guardian */
    const int *fds;              /* stdout, stderr, and stdin if there is one */
    size_t fd_count;
    const struct run_users *users;
    struct run_cgroup *cgroup;     /* of the run */
    struct session_holder *holder; /* used if the run has a PAM session */
    uint64_t mark;                 /* see run_processes.h */
    int death_signal;              /* for the command, when its parent dies */
    mode_t umask;                  /* for runs that set no umask */
};

void run_child_tell(const struct run_start *start, int stage, int sys_errno);
_Noreturn void run_child_main(struct run_spec *spec, const struct run_start *start);

/* The steps that root/child.c takes in another order. After a failure they tell the guardian, and exit. `user` NULL:
 * that of this process. */
_Noreturn void run_child_fail(const struct run_start *start, int stage, int sys_errno);
void run_child_become_user(const struct run_start *start, const struct jobs_user *user);
void run_child_set_limits(const struct run_spec *spec, const struct run_start *start);
_Noreturn void run_child_exec(const struct run_spec *spec, const struct jobs_user *user, const struct run_start *start);

#endif
