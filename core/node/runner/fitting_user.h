/* Finds the least privileged user who can use the files of a blocked job. Loop thread. */
#ifndef CHRONOS_NODE_RUNNER_FITTING_USER_H
#define CHRONOS_NODE_RUNNER_FITTING_USER_H

#include "lib/sandbox/obstacles.h"

/* Writes "" if any user fits. Writes "root" if the files have several owners, or if an owner is not known. */
void fitting_user_find(const struct sandbox *sandbox, const struct needs *needs, char ret[REMEDY_USER_SIZE]);
/* True if the home directory is known to be missing, as /var/www is on a machine without a web server. */
bool fitting_user_lacks_home(const struct sandbox *sandbox, const char *user);

#endif
