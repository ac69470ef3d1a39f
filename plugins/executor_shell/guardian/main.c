/* chronos-shell-guardian: the program for the processes between the daemon and its jobs.
 *
 *   chronos-shell-guardian                                    by the plugin: a guardian
 *   chronos-shell-guardian --jobs-user NAME -- chronos ...    by the service: the launcher and the keeper
 *   chronos-shell-guardian --as-cron LIST DIR USER JOBS_USER  by chronos-commands@.service: a root guardian
 *   chronos-shell-guardian --end-runs [DIR]                   by that unit, after the end of its guardian */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <pam_session.h>

#include "../../run_cgroups/cgroup_home.h"
#include "../common/guardian_protocol.h"
#include "guardian.h"
#include "process_title.h"
#include "root/root.h"
#include "root/run_record.h"

enum { EXIT_USAGE = 2, LAUNCHER_ARGUMENTS = 5, ROOT_ARGUMENTS = 6 };

/* glibc's posix_spawn leaves its two internal signals (32, 33) ignored, and its sigaction cannot change them. */
static void restore_internal_signals(void)
{
    static const unsigned long kernel_action[8]; /* SIG_DFL without flags, in the kernel's own layout */

    for (int number = 32; number < 34; number++) {
        (void)syscall(SYS_rt_sigaction, number, kernel_action, NULL, (size_t)8);
    }
}

static int is_started_by_plugin(void)
{
    int type = 0;
    socklen_t size = sizeof(type);

    return getsockopt(GUARDIAN_FD, SOL_SOCKET, SO_TYPE, &type, &size) == 0 && type == SOCK_SEQPACKET;
}

int main(int argc, char **argv)
{
    if (argc >= LAUNCHER_ARGUMENTS && strcmp(argv[1], "--jobs-user") == 0 && strcmp(argv[3], "--") == 0) {
        process_title_init(argv);
        return launcher_run(argv[2], argv + 4);
    }
    if ((argc == 2 || argc == 3) && strcmp(argv[1], "--end-runs") == 0) {
        if (argc == 3) {
            run_records_kill(argv[2]);
        }
        return cgroup_homes_end_runs() ? 0 : 1;
    }

    process_title_set("guardian"); /* a start from a descriptor gives the process a number as its name */
    const bool is_root_guardian = argc == ROOT_ARGUMENTS && strcmp(argv[1], "--as-cron") == 0;
    if (is_root_guardian && is_started_by_plugin()) {
        return root_guardian_run(argv + 2);
    }
    if (argc > 1 || !is_started_by_plugin()) {
        (void)fputs("chronos-shell-guardian is started by the shell executor and by the service, not by hand\n"
                    "usage: chronos-shell-guardian --jobs-user NAME -- /usr/bin/chronos ARGUMENTS\n",
                    stderr);
        return EXIT_USAGE;
    }
    restore_internal_signals();
    /* The plugin has checked the users. */
    guardian_run(&(struct run_users){.session_groups = getenv(PAM_SESSION_GROUPS_VARIABLE)});
}
