/* What the keeper tells the new process image of a supervisor. Both are the same program (agent/image.h), so structs
 * travel as they are, followed by what their pointers refer to. The bytes have secrets. */
#ifndef CHRONOS_AGENT_SUPERVISOR_ORDER_H
#define CHRONOS_AGENT_SUPERVISOR_ORDER_H

#include "agent/supervisor/supervise.h"

enum { SUPERVISION_SIZE_MAX = 3 * RUN_SHORT_ASSIGNMENT_MAX + RUN_ASSIGNMENT_MAX };

void supervision_encode(const struct supervision *supervision, struct buffer *out); /* check out->failed */
/* Call it once in a process. The result borrows the bytes. NULL: they are damaged, or memory is short. */
const struct supervision *supervision_decode(struct bytes encoded);

#endif
