#include "guardian.h"

#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <as_cron_marks.h>

#include "../common/capabilities.h"
#include "../../run_cgroups/cgroup_own.h"
#include "../common/jobs_user.h"
#include "../common/keeper_protocol.h"
#include "allowed_users.h"
#include "loader_variables.h"

enum { EXIT_CONFIG = 78 /* with this exit code systemd does not restart the service */, TEXT_SIZE = 160 };

static bool has_daemon_user(char *const *allowed)
{
    static struct jobs_user user;

    for (; *allowed != NULL; allowed++) {
        const int failed = jobs_user_read(&user, *allowed);
        if (failed == 0 && user.uid == geteuid()) {
            return true;
        }
    }
    return false;
}

/* `text`: the value of KEEPER_VARIABLE for the daemon. */
static int start_keeper(const char *user_name, char **command, char *text, size_t size)
{
    struct jobs_user user;
    char why[TEXT_SIZE];

    if (!jobs_user_find(&user, user_name, why, sizeof(why))) {
        (void)fprintf(stderr, "chronos: CHRONOS_JOBS_USER is \"%s\": %s\n", user_name, why);
        return EXIT_CONFIG;
    }
    const struct run_users users = {.own = &user, .allowed = allowed_users_ask(command)};
    int socket = users.allowed == NULL ? -1 : keeper_start(&users);
    if (socket < 0) {
        (void)fprintf(stderr, "chronos: cannot start the keeper, which starts jobs as %s: %s\n", user_name,
                      strerror(errno));
        return EXIT_FAILURE;
    }
    (void)snprintf(text, size, "%d:%u", socket, (unsigned)user.uid);
    if (!has_daemon_user(users.allowed)) {
        (void)setenv(AS_CRON_SEPARATE_VARIABLE, "yes", 1); /* without it, no command leaves the sandbox */
    }
    return EXIT_SUCCESS;
}

/* Root without a keeper keeps its capabilities: the operator has chosen that for jobs that need them. */
static int give_up(bool has_keeper)
{
    return has_keeper || geteuid() != 0 ? capabilities_give_up() : 0;
}

int launcher_run(const char *user_name, char **command)
{
    char text[TEXT_SIZE];
    bool is_wanted = user_name[0] != '\0', has_keeper = is_wanted && capabilities_held();

    (void)snprintf(text, sizeof(text), "%s",
                   is_wanted ? "the service has no capabilities to start them as another one"
                             : "CHRONOS_JOBS_USER names no other");
    (void)unsetenv(AS_CRON_SEPARATE_VARIABLE);
    cgroup_own_make_room(); /* must happen before there is a second process */
    int code = has_keeper ? start_keeper(user_name, command, text, sizeof(text)) : EXIT_SUCCESS;
    if (code != EXIT_SUCCESS) {
        return code;
    }
    int failed = give_up(has_keeper);
    if (failed == 0 && (unsetenv("CHRONOS_JOBS_USER") != 0 || setenv(KEEPER_VARIABLE, text, 1) != 0)) {
        failed = errno;
    }
    if (failed == 0 && setenv("JOBS_USER", has_keeper ? user_name : "", 1) != 0) { /* for the node's messages */
        failed = errno;
    }
    if (failed == 0) {
        failed = loader_variables_restore();
    }
    if (failed == 0) {
        (void)execv(command[0], command); /* returns only if it fails */
        failed = errno;
    }
    (void)fprintf(stderr, "chronos: cannot start %s: %s\n", command[0], strerror(failed));
    return EXIT_FAILURE;
}
