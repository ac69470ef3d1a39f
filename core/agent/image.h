/* The agent's process image, and upgrades of the system's libraries.
 *
 * A PAM or NSS module of a new system may need symbols that only the new C library has, so an old image must not load
 * it. Supervisors and surveys therefore execute the program again, and the keeper restarts itself after an upgrade. */
#ifndef CHRONOS_AGENT_IMAGE_H
#define CHRONOS_AGENT_IMAGE_H

#include "lib/base/buffer.h"
#include "lib/base/error.h"

/* Replaces this process by `chronos-agent ROLE` of the same version, even if that file is deleted. The order may have
 * secrets, so it travels in memory, as the standard input. Returns only after a failure. */
void image_execute(const char *role, struct bytes order);
/* In the new image: appends the order, and makes /dev/null the standard input. */
must_use bool image_read_order(struct buffer *out);

/* Whether a shared library of this process was replaced on disk since the first call. Looks at most once a second. */
bool image_is_outdated(void);
/* A number that changes with the directories of these libraries, and with libpam in them. */
uint64_t image_stamp_of_system(void);
/* False in the middle of an upgrade, while a library that the program needs is missing. Waits for a process. */
bool image_can_start(const char *program);

#endif
