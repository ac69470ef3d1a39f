/* The root parent of a command, which holds its PAM session: the process chronos-session. The guardian's child is this
 * holder, so the end of that child says nothing about the command. The holder reports the command's end in memory that
 * it shares with the guardian.
 *
 * The holder and the programs of PAM have a cgroup of their own. They count for no limit of the run, and outlive its
 * SIGKILL, so that they can close the session. */
#ifndef EXECUTOR_SHELL_SESSION_HOLDER_H
#define EXECUTOR_SHELL_SESSION_HOLDER_H

#include "../run_cgroup.h"
#include "../run_child.h"

struct session_state;

struct session_holder {
    struct session_state *state; /* shared; NULL: the run has no holder */
    struct run_cgroup cgroup;
    const char *directory; /* of run_record.h */
    bool is_alive;         /* the guardian has not seen its end yet */
};

/* ---- In the guardian ---- */

/* Call it before the fork. 0, or an errno. */
int session_holder_init(struct session_holder *holder, const char *run_name, const char *directory);
/* Call it after the fork, so that later children get neither the memory nor the cgroup. */
void session_holder_detach(struct session_holder *holder);
/* `pid` is the holder, which has ended and is not reaped yet; 0: the fork has failed. It spares the programs of PAM
 * only if `has_exited`. No effect on a run without a holder. */
void session_holder_deinit(struct session_holder *holder, pid_t pid, bool has_exited);

/* Notes that the run gets this signal. The holder then starts no command, or awaits all processes of the command. */
void session_holder_cancel(const struct session_holder *holder, pid_t pid, int number);
/* Returns the command's first process; 0: it has not started, or no holder keeps its id from being reused. */
pid_t session_holder_command(const struct session_holder *holder);
/* True if the holder has reported the command's end. *ret_status is then a status of waitpid. */
bool session_holder_result(const struct session_holder *holder, int *ret_status);

/* ---- In the holder ---- */

/* Call it with an open PAM session. It returns only in a new child in the run's cgroup, with start->guardian set to
 * that child's parent. The calling process stays root, closes the session after the command, and exits. */
void session_holder_fork(struct run_start *start);

#endif
