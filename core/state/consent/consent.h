/* Root of a machine can let the commands of a user leave the sandbox of the service. Feature level 7.
 *
 * Each node announces its users in its row, so the leader knows where a job can run before its first run. That only
 * guides placement and messages: the node that gets a run decides by its own list (node/runner/consent/).
 *
 * Before the first start outside the sandbox, that node commits SANDBOX_LEAVE. No node then starts the job inside the
 * sandbox, where it could succeed without its work, until an administrator sends SANDBOX_ALLOW or changes the user. */
#ifndef CHRONOS_STATE_CONSENT_CONSENT_H
#define CHRONOS_STATE_CONSENT_CONSENT_H

#include "state/state.h"

/* --- node_row.users: entries of a sign, a name and a space --- */

enum user_sign {                         /* on disk */
                 USER_NAMED = '+',       /* a job that names the user leaves the sandbox */
                 USER_INHERITED = '~',   /* so does a job that gets it from its team or the node */
                 USER_IN_SANDBOX = '-',  /* a job may name the user without a consent; the first is the jobs' user */
                 USER_DEFAULT = '=',     /* of jobs without a user; only the first entry */
                 USERS_UNREADABLE = '!', /* without a name: the node cannot use its list */
                 USERS_INCOMPLETE = '*', /* without a name: the row has no room for further entries */
};
void node_users_add(char users[NODE_USERS_SIZE], enum user_sign sign, const char *name);
bool node_users_have(const char *users, enum user_sign sign, const char *name);
bool node_users_have_consent(const char *users); /* for any user */

struct job_account {
    const char *own, *of_team; /* users; "": none */
    bool must_leave_sandbox;
};
/* Both give a node with USERS_INCOMPLETE the benefit of the doubt. */
bool node_lets_out(const char *users, const struct job_account *account);
bool node_lacks_consent(const char *users, const struct job_account *account); /* and the job needs it there */

const char *node_machine(const struct node_row *node); /* its name for the remedy */
/* Appends the cause and the remedy for a node that lacks the consent. */
void consent_describe_lack(const char *users, const char *machine, const struct job_account *account,
                           struct buffer *out);
void consent_describe_return(const char *job, struct buffer *out); /* the second remedy, for `must_leave_sandbox` */

/* --- jobs --- */

bool job_is_command_on_nodes(const struct job_spec *spec); /* from level 9 on, also a program */
bool job_must_leave_sandbox(const struct job_spec *spec, const char *node);
/* Reads the system user from the config of a command or program, which is a JSON object. "": none. */
void config_read_user(const char *executor, struct bytes config, char ret[JOB_USER_SIZE]);
/* Whether any node lets out the jobs that name this user. */
must_use enum status state_find_consent(struct state_view *view, const char *user, bool *ret, struct error *err);
must_use enum status state_find_account_consent(struct state_view *view, const struct job_account *account, bool *ret,
                                                struct error *err); /* also for an inherited user */
must_use enum status state_find_any_consent(struct state_view *view, bool *ret, struct error *err); /* any user */

/* Fills in the four rules of level 7 for a new version. `before` NULL: a new job, which keeps those of its proposer.
 * `after` then borrows from `before`. */
must_use enum status consent_follow_edit(struct state_view *view, const struct job_spec *before, struct bytes document,
                                         struct job_spec *after, struct error *err);

/* --- commands --- */

void sandbox_leave_encode(const char *node, struct bytes jobs, struct buffer *out); /* `jobs`: ids, packed */
void sandbox_allow_encode(const struct id *job, struct buffer *out);

#endif
