/* The functions of pam_session.h with the errors of the core. */
#ifndef CHRONOS_AGENT_SUPERVISOR_SESSION_H
#define CHRONOS_AGENT_SUPERVISOR_SESSION_H

#include <pam_session.h>

#include "lib/base/error.h"

/* FORBIDDEN, with the reason of PAM. IO: PAM is installed, and cannot be loaded. */
must_use enum status session_open(const char *service, const char *user, enum session_depth depth, struct error *err);
must_use enum status session_load(const char *service, struct error *err);
/* Sets PAM_SESSION_GROUPS_VARIABLE for the shell executor. Call it after the command has got the variables of the
 * session. It replaces a variable of that name, which a user could have set through pam_env. */
must_use enum status session_export_groups(struct error *err);

#endif
