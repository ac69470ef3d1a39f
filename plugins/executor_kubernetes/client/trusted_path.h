/* Whether a job could change what a path names, and so run a program as the node's user. [any thread] */
#ifndef EXECUTOR_KUBERNETES_TRUSTED_PATH_H
#define EXECUTOR_KUBERNETES_TRUSTED_PATH_H

#include "credentials.h"

/* True if only root can change the file, its folders, and each link on the way. The node's user counts like root if
 * jobs have a user of their own. False: `why` names the part and the fix. */
bool path_is_trusted(const char *path, char why[CLIENT_WHY_SIZE]);

#endif
