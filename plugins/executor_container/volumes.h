/* Looks at what `volumes` mounts. An engine silently creates a missing volume or directory, and a backup of that would
 * succeed without saving anything. */
#ifndef EXECUTOR_CONTAINER_VOLUMES_H
#define EXECUTOR_CONTAINER_VOLUMES_H

#include "work.h"

/* Ends the run if a named volume or a directory is missing, and then returns false. Only a node that sees the engine's
 * files can tell that of a directory. */
bool volumes_exist(struct work *w);
/* Gives the directories in HostConfig the form in which Docker refuses a missing one itself. Podman has no such form.
 * False: out of memory. */
bool volumes_use_mounts(const struct work *w, cJSON *host);

#endif
