/* Converts a container of a pod to a shell command with an environment. */
#ifndef CHRONOS_CTL_MIGRATE_CONTAINER_H
#define CHRONOS_CTL_MIGRATE_CONTAINER_H

#include "ctl/migrate_jobs.h"
#include "ctl/object_index.h"

/* Adds `env` to the job. Values from secrets and config maps become references to files with the same names. Remarks
 * about these, and about values that cannot be converted, go to `remarks`, each after a newline. *ret finds the
 * variables; free it with object_index_deinit. */
void container_add_environment(struct migration *migration, const cJSON *container, cJSON *job,
                               struct object_index *ret, struct buffer *remarks);

/* Appends the command line. $(NAME) becomes a shell variable if `env` defines it.
 * False: the container runs the command of its image, which is not in the manifest. */
bool container_append_command(const cJSON *container, const struct object_index *env, struct buffer *out);

#endif
