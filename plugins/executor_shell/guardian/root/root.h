/* The root guardian, which starts the commands of allowed users outside the sandbox, as cron does. systemd starts one
 * for each connection to chronos-commands.socket. It shares the loop of guardian.c, but trusts no request:
 *
 * - It starts no command, makes no file and calls no PAM until the list allows the request's user.
 * - It takes no path, file name or cgroup from a request. A command gets only pipes and memory files of the daemon's
 *   user.
 * - The environment, limits, priority, directory and script of a request apply only after the change of the user.
 * - A request can go without a session (GUARDIAN_NO_SESSION), and so without its limits. PAM still checks the account.
 * - Two requests need no consent. GUARDIAN_HOLD locks one regular file of the daemon's user, and never reads it.
 *   GUARDIAN_DRAIN starts a process that becomes the daemon's user before it reads the descriptor. */
#ifndef EXECUTOR_SHELL_ROOT_H
#define EXECUTOR_SHELL_ROOT_H

#include <stdbool.h>
#include <sys/resource.h>

#include "../run_child.h"

#define ROOT_PAM_SERVICE "chronos"

struct root_rules {
    const char *list;          /* the path for consent_list_read */
    const char *directory;     /* for the files of runs */
    const char *jobs_user;     /* it gets no PAM session, so that its commands start fast */
    const char *notify_socket; /* of systemd; NULL: none */
    uid_t daemon_uid;
    gid_t daemon_gid;
    struct rlimit open_files; /* of the unit, for commands */
};

/* start.c: `arguments` are the list, the directory for files, the daemon's user and the jobs' user. Returns an exit
 * code if it refuses the connection on GUARDIAN_FD. */
int root_guardian_run(char *const *arguments);

/* requests.c */
bool root_accepts_memory_file(const struct root_rules *rules, int fd);
bool root_accepts_signal(uint32_t number);
/* `fds` begins with stdout. 0, or an errno with the stage of the protocol. On success, the spec has a generated name
 * in place of the request's. */
int root_admit(const struct root_rules *rules, struct run_spec *spec, const int *fds, size_t fd_count, int *ret_stage);

/* child.c */
bool root_opens_session(const struct root_rules *rules, const struct run_spec *spec);
/* In place of run_child_main. */
_Noreturn void root_child_main(struct run_spec *spec, const struct run_start *start);

/* guard_file.c: false if the guardian must not lock the file of GUARDIAN_HOLD. Otherwise systemd keeps a lock on it
 * until the unit has ended. Call it before the guardian takes its own lock, which would end with a close. */
bool root_admit_guard_file(const struct root_rules *rules, int fd);

#endif
