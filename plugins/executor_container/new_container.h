/* Writes the request that creates the container of a run. A job may name its network and the containers of
 * `volumes_from` as the Compose file of the node's own project does, so each run looks them up. */
#ifndef EXECUTOR_CONTAINER_NEW_CONTAINER_H
#define EXECUTOR_CONTAINER_NEW_CONTAINER_H

#include "work.h"

/* Free the text with text_free_secret. NULL: it has ended the run. */
char *new_container_write_request(struct work *w);

#endif
