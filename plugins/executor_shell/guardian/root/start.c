/* The start of the root guardian: checks who has connected, and prepares what the plugin or the keeper prepares for
 * other guardians. Messages go to the journal. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "../../../run_cgroups/cgroup_home.h"
#include "../command_file.h"
#include "../guardian.h"
#include "root.h"

static int refuse(const char *why, const char *name)
{
    (void)fprintf(stderr, "chronos: refusing to start commands outside the sandbox: %s%s\n", why, name);
    return EXIT_FAILURE;
}

/* Returns an exit code. */
static int check_peer(struct root_rules *rules, const char *daemon_name)
{
    static struct jobs_user daemon, jobs;
    if (jobs_user_read(&daemon, daemon_name) != 0) {
        return refuse("cannot look up the node's user ", daemon_name);
    }

    struct ucred peer;
    socklen_t size = sizeof(peer);
    const int failed = getsockopt(GUARDIAN_FD, SOL_SOCKET, SO_PEERCRED, &peer, &size);
    if (failed != 0 || peer.uid != daemon.uid) {
        return refuse("the connection does not come from the user ", daemon_name);
    }

    const int missing = jobs_user_read(&jobs, rules->jobs_user);
    if (missing != 0 || jobs.uid == daemon.uid) {
        return refuse("jobs have no user of their own, so each job could connect as ", daemon_name);
    }

    rules->daemon_uid = daemon.uid;
    rules->daemon_gid = daemon.gid;
    return EXIT_SUCCESS;
}

/* Puts /dev/null on 0-2, and the directory for cgroups in its place. */
static bool place_descriptors(void)
{
    struct cgroup_home home;
    char why[320];
    cgroup_home_open(&home, why, sizeof(why));
    if (home.fd < 0) {
        (void)fprintf(stderr, "chronos: commands outside the sandbox have no cgroups: %s\n", why);
    }

    const int null = open("/dev/null", O_RDWR);
    if (null < 0) {
        return false;
    }
    for (int fd = 0; fd < GUARDIAN_FD; fd++) {
        if (dup2(null, fd) < 0) {
            return false;
        }
    }
    return dup2(home.fd < 0 ? null : home.fd, GUARDIAN_CGROUPS_FD) >= 0;
}

/* Each run that starts or has outputs takes a descriptor here. */
static void raise_file_limit(struct root_rules *rules)
{
    (void)getrlimit(RLIMIT_NOFILE, &rules->open_files);
    const struct rlimit raised = {.rlim_cur = rules->open_files.rlim_max, .rlim_max = rules->open_files.rlim_max};
    (void)setrlimit(RLIMIT_NOFILE, &raised);
}

int root_guardian_run(char *const *arguments)
{
    static struct root_rules rules;
    rules = (struct root_rules){.list = arguments[0], .directory = arguments[1], .jobs_user = arguments[3]};
    if (geteuid() != 0) {
        return refuse("this process does not run as ", "root");
    }
    const int code = check_peer(&rules, arguments[2]);
    if (code != EXIT_SUCCESS) {
        return code;
    }
    if (!command_files_use(arguments[1])) {
        return refuse("this is no directory that only root can change: ", arguments[1]);
    }

    rules.notify_socket = getenv("NOTIFY_SOCKET"); /* clearenv leaves the text in place */

    /* Commands get the variables of PAM, and none of the unit. */
    (void)clearenv();
    guardian_block_signals();
    raise_file_limit(&rules);
    (void)fcntl(GUARDIAN_FD, F_SETFL, 0); /* the guardian blocks while it sends */
    if (!place_descriptors()) {
        return refuse("cannot open ", "/dev/null");
    }

    guardian_run(&(struct run_users){.root = &rules});
}
