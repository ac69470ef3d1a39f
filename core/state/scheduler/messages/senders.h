/* A message that was refused goes to a node that has not been refused yet (state/health/apply/senders.h). */
#ifndef CHRONOS_STATE_SCHEDULER_MESSAGES_SENDERS_H
#define CHRONOS_STATE_SCHEDULER_MESSAGES_SENDERS_H

#include "state/scheduler/scheduler_internal.h"

void sender_follow_run(const struct scheduler *s, struct run *run, const struct open_run *row);
/* The bits of `nodes` that should get the next attempt of any run: all of them, unless some can do better. */
uint32_t sender_choices(const struct scheduler *s, const struct run *run, uint32_t nodes);

#endif
