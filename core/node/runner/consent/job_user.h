/* Which user a command gets on this node, and whether it runs outside the sandbox, as under cron. Loop thread.
 * For an attempt that has begun, attempt.outside_user has the decision. */
#ifndef CHRONOS_NODE_RUNNER_CONSENT_JOB_USER_H
#define CHRONOS_NODE_RUNNER_CONSENT_JOB_USER_H

#include "lib/base/error.h"

struct runner;
struct team;

struct job_user {
    const char *name;  /* borrowed from the arguments or the runner; "": the user of this process */
    bool is_inherited; /* from the team, defaults.user or the jobs' user */
    bool is_outside;
};
/* `own`: the `user` of the job's config. It, `team` and `runner` may be NULL. Follows the list without a restart. */
struct job_user runner_job_user(const struct runner *runner, const char *own, const struct team *team);

/* INVALID: the list is unusable, so `allow-user` would not help. */
must_use enum status runner_check_consent_works(const struct runner *runner, struct error *err);
bool sandbox_has_user(const struct runner *runner, const char *user); /* its jobs can run here without a consent */
bool runner_takes_consent(const struct runner *runner); /* the node is an installed service; accepts NULL */
bool runner_has_consent(const struct runner *runner);   /* root has allowed a user here; accepts NULL */

#endif
