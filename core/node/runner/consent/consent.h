/* The runner's part of state/consent/consent.h. Loop thread. */
#ifndef CHRONOS_NODE_RUNNER_CONSENT_CONSENT_H
#define CHRONOS_NODE_RUNNER_CONSENT_CONSENT_H

#include "lib/base/file.h"
#include "node/runner/consent/job_user.h"
#include "node/runner/runner_internal.h"
#include "state/consent/consent.h"

struct consent {
    struct runner *runner;
    char path[FILE_PATH_SIZE];
    char *list;  /* NULL: none */
    int failure; /* of consent_list_read; 0 also without a list */
    char default_user[JOB_USER_SIZE];
    char configured[NODE_USERS_SIZE]; /* the entries of `users` that are not from the list */
    char users[NODE_USERS_SIZE];      /* for the node's row */

    uv_fs_event_t watch; /* of the list's directory */
    uv_timer_t timer;    /* if the kernel refuses the watch */
    int open_handles;

    /* Tokens of the attempts that wait for their SANDBOX_LEAVE: in the command in flight; for the next command. */
    struct buffer proposed, waiting;
};

/* --- list.c --- */

must_use enum status consent_open(struct runner *runner, const struct runner_config *config, struct error *err);
void consent_close(struct runner *runner);

/* --- attempts.c --- */

/* attempt_join_team, and then the decision in attempt->outside_user. After an error the attempt must not start.
 * *ret_is_first: its job is about to leave the sandbox for the first time. */
must_use enum status attempt_choose_user(struct runner *runner, struct attempt *attempt, const struct team *team,
                                         bool must_leave_sandbox, bool *ret_is_first, struct error *err);
/* The same for a run of the state. Needs attempt->facts. */
must_use enum status attempt_find_user(struct runner *runner, struct attempt *attempt, bool *ret_is_first,
                                       struct error *err);

/* --- first_starts.c --- */

/* Calls starts_dispatch once the cluster knows that the job has left the sandbox. */
void first_start_hold(struct runner *runner, struct attempt *attempt);

#endif
