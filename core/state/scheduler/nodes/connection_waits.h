/* A request waits for a connection without a limit, as a run waits for a slot. Its job is held (holds.c) while such a
 * wait has lasted for HOLD_AFTER_MS. */
#ifndef CHRONOS_STATE_SCHEDULER_NODES_CONNECTION_WAITS_H
#define CHRONOS_STATE_SCHEDULER_NODES_CONNECTION_WAITS_H

#include "state/scheduler/scheduler_internal.h"

/* Call it for any run before and after a change of its row, and at its end. */
void connection_wait_follow(struct scheduler *s, const struct run *run);
void connection_waits_look(struct scheduler *s, int64_t now_ms); /* at the latest at s->connections_ms */
/* Whether a run of the job has waited too long. Only then it writes `why`. */
bool connection_wait_find_hold(const struct scheduler *s, const struct job *job, char why[ERROR_TEXT_SIZE]);

#endif
