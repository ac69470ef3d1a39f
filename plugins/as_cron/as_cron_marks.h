/* What the node and the shell executor tell each other about a command that runs outside the sandbox, as under cron.
 * The node decides that by the list of consent_list.h. The executor never falls back to the sandbox, and the root
 * guardian checks the list again. */
#ifndef PLUGINS_AS_CRON_MARKS_H
#define PLUGINS_AS_CRON_MARKS_H

/* chronos.service sets these variables. Without them, no command can leave the sandbox. */
#define AS_CRON_LIST_VARIABLE "SERVICE_USERS_FILE"
#define AS_CRON_SOCKET_VARIABLE "SERVICE_COMMANDS_SOCKET"
/* The launcher sets it to "yes" only if no job can run as the daemon's user, who may connect to the socket. */
#define AS_CRON_SEPARATE_VARIABLE "JOBS_SEPARATE"

/* The node adds these parameters to those of the job, for start() and validate(). No option can have such a name.
 * The value of the first two is the user, as the list has it. `allowed_users` and the daemon's hard limits then do not
 * apply. */
#define AS_CRON_NAMED "$as_cron"               /* the job names the user */
#define AS_CRON_INHERITED "$as_cron_inherited" /* it comes from the team, defaults.user or CHRONOS_JOBS_USER */
#define AS_CRON_NO_SESSION "$no_session"       /* an automatic check, which opens no PAM session; any value */

/* Causes of a failure after which the command is known not to have started. */
#define CAUSE_NO_CONSENT "no_consent"       /* the root guardian's list lacks the user */
#define CAUSE_OTHER_VERSION "other_version" /* the package was upgraded; a new supervisor can start the command */

#endif
