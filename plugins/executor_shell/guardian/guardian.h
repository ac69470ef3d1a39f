/* The processes that the guardian program can become. root/root.h has two more. */
#ifndef EXECUTOR_SHELL_GUARDIAN_H
#define EXECUTOR_SHELL_GUARDIAN_H

#include "run_user.h"

/* The launcher starts the daemon for the service, and a keeper if jobs run as another user. It replaces this process by
 * `command`, without the capabilities that are meant for jobs. `user_name` "": jobs run as the daemon's user. Returns
 * an exit code on failure. */
int launcher_run(const char *user_name, char **command);

/* The keeper has the capabilities that the daemon lacks. It starts guardians, and ends with the daemon. Forks it, and
 * returns the daemon's end of its socket, which stays open after an exec, or -1 with errno. */
int keeper_start(const struct run_users *users);

/* The guardian is the parent of every process of one shell executor. It runs until the daemon exits. GUARDIAN_FD and
 * GUARDIAN_CGROUPS_FD must be open, all signals blocked with their default action, and there must be no terminal. */
_Noreturn void guardian_run(const struct run_users *users);
void guardian_block_signals(void); /* as guardian_run needs them */

/* The drain reads and discards the output of background programs after their run has ended, so that they neither block
 * on a full pipe nor die by SIGPIPE. It needs no descriptors of the daemon, and lives as long as such programs do, even
 * longer than daemon and guardian. Call it in the guardian. Each message on `socket` carries the read ends of one or
 * more pipes. With `root`, it runs as the daemon's user. */
void drain_start(int socket, const struct root_rules *root);

#endif
