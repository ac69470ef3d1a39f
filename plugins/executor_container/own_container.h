/* Finds the container in which this process runs. An engine mounts /etc/hostname from a directory that has the
 * container's id as its name, and /proc/self/mountinfo shows that directory. */
#ifndef EXECUTOR_CONTAINER_OWN_CONTAINER_H
#define EXECUTOR_CONTAINER_OWN_CONTAINER_H

#include <stdbool.h>

enum { CONTAINER_ID_SIZE = 65 };

/* False: the process is in no container. A container that uses the network of another container gets that one's id. */
bool own_container_id(char out[CONTAINER_ID_SIZE]);
/* Reads the id from one line of mountinfo. False: the line is about another mount. Pure. */
bool own_container_id_in_line(const char *line, char out[CONTAINER_ID_SIZE]);

#endif
