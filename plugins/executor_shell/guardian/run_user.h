/* Finds the user of one run. The node that runs it looks the user up at each start, so that changes in the system take
 * effect. */
#ifndef EXECUTOR_SHELL_RUN_USER_H
#define EXECUTOR_SHELL_RUN_USER_H

#include "../common/jobs_user.h"

struct root_rules;

struct run_users {
    const struct root_rules
        *root;                   /* of a root guardian, which uses nothing else of this file; NULL: another guardian */
    const struct jobs_user *own; /* for jobs that name no user; NULL: they run as the user of this process */
    /* Other allowed users, by name or number, NULL-terminated; NULL: any, because the plugin has checked them. */
    char *const *allowed;
    const char *session_groups; /* on a host: the value of PAM_SESSION_GROUPS_VARIABLE; NULL: none */
};

/* Call it in the child. `user`, `group`: options of the job, not both "". 0, or an errno with the stage of the
 * protocol. */
int run_user_find(const struct run_users *users, const char *user, const char *group, struct jobs_user *ret,
                  int *ret_stage);
/* Adds a group that PAM has granted. 0, or E2BIG. */
int run_user_add_group(struct jobs_user *user, gid_t gid);
/* Adds HOME, USER and LOGNAME of the user to the environment, unless the job has set them. NULL: out of memory. */
char **run_user_environment(const struct jobs_user *user, char **envp);

#endif
