/* The PAM session of a command, as cron opens it. It changes this process (limits, login user, keyring), and the
 * command inherits that. The process keeps its cgroup. Call these functions before threads start. */
#ifndef PLUGINS_AS_CRON_PAM_SESSION_H
#define PLUGINS_AS_CRON_PAM_SESSION_H

#include <stddef.h>
#include <sys/types.h>

/* The supervisor on a host sets this variable to the numbers of pam_session_groups, each with a space after it. The
 * shell executor passes it to its guardian, which changes the user. */
#define PAM_SESSION_GROUPS_VARIABLE "JOBS_SESSION_GROUPS"

/* A session is logged, and can start the services of its user. So an automatic check takes only the account, its
 * groups, and the variables of /etc/environment in place of those of a session. */
enum session_depth { SESSION_FULL, SESSION_ACCOUNT_ONLY };

enum { PAM_SESSION_WHY_SIZE = 512, PAM_SESSION_GROUPS_MAX = 1024 };

/* Checks the account, opens the session, and adds its variables to the environment of this process. Does nothing on a
 * machine without PAM. 0, or an errno and a sentence in `why`. EACCES: PAM refuses the user. EIO: PAM is installed, and
 * cannot be loaded. */
int pam_session_open(const char *service, const char *user, enum session_depth depth, char why[PAM_SESSION_WHY_SIZE]);
/* Returns the number of groups that modules such as pam_group have granted in pam_session_open. The command must get
 * them beside those of its user. This process keeps its own groups. */
size_t pam_session_groups(const gid_t **ret);
/* Only the first step of pam_session_open, which loads the library. */
int pam_session_load(const char *service, char why[PAM_SESSION_WHY_SIZE]);
/* Also loads the modules of the service, and keeps them. Child processes then open their sessions faster, and load no
 * module that an upgrade has built for a newer C library. Each session still reads the configuration. */
void pam_session_preload(const char *service);
void pam_session_close(void); /* no effect without a session */

#endif
