/* Looks at what `volumes` mounts. An engine silently creates a missing volume or directory, and a backup of that would
 * succeed without saving anything. */
#ifndef EXECUTOR_CONTAINER_VOLUMES_H
#define EXECUTOR_CONTAINER_VOLUMES_H

#include "work.h"

/* Ends the run if a named volume or a directory is missing, and then returns false. Only a node that sees the engine's
 * files can tell that of a directory. */
bool volumes_exist(struct work *w);
/* Returns the job's request that creates its container, in the form in which Docker refuses a missing directory itself.
 * Podman has no such form. The caller frees the text. NULL: out of memory. */
char *volumes_write_request(const struct work *w);

#endif
