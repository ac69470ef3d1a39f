/* Looks at what `volumes` mounts. An engine silently creates a missing volume or directory, and a backup of that would
 * succeed without saving anything. */
#ifndef EXECUTOR_CONTAINER_VOLUMES_H
#define EXECUTOR_CONTAINER_VOLUMES_H

#include "work.h"

/* Ends the run if a named volume is missing, and then returns false. */
bool volumes_exist(struct work *w);

/* The directories that this node does not find. That alone says nothing, because the engine may have other files. */
struct missing_directories {
    bool is_missing[VOLUMES_MAX]; /* for each of the job's `sources` */
};

void volumes_find_missing(const struct container_job *job, struct missing_directories *ret);
/* Adds a warning to the end of the run if one of these directories has appeared, because the engine has created it. */
void volumes_warn_of_created(struct work *w, const struct missing_directories *before);
/* Ends a check if a directory is missing and the node sees the engine's files, and then returns false. */
bool volumes_check_directories(struct work *w);

#endif
