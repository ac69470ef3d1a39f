/* Containers have a label that names the process which started them, so that a later one finds what is left. */
#ifndef EXECUTOR_CONTAINER_OWNER_H
#define EXECUTOR_CONTAINER_OWNER_H

#include <stdbool.h>

#include "names.h"

enum { OWNER_SIZE = 160, OWNER_FORMAT = 1 };

void owner_name(char out[OWNER_SIZE]); /* of this process */
/* True only if this process can see that. It cannot for a process in another PID namespace or on another kernel. */
bool owner_has_ended(const char *owner);
bool owner_is_old(const char *owner); /* written by Chronos 0.2, which names no namespace */
bool owner_is_of_this_boot(const char *owner);

#endif
