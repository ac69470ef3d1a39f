/* The checks that nodes ask for (exec/attempt/check/check.h). They take turns in slots of their own, so they use no
 * place of a run, and the journal does not know them. */
#ifndef CHRONOS_AGENT_CHECKS_H
#define CHRONOS_AGENT_CHECKS_H

#include <poll.h>

#include "exec/agent_protocol/message.h"

struct keeper;
struct waiting_check;

/* Start with zeros. */
struct checks {
    struct waiting_check *waiting;
    size_t waiting_bytes;

    bool is_running; /* only then the following count */
    struct id id;
    uint32_t slot;
    int watch;
    int64_t deadline_ms;
};

void checks_take(struct keeper *keeper, const struct protocol_check *check);
/* Call it also when the descriptor has an event. Returns when to call it again, by clock_boot_ms. */
int64_t checks_work(struct keeper *keeper);
struct pollfd checks_pollfd(const struct checks *checks);
void checks_close(struct checks *checks);

#endif
