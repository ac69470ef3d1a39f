/* The checks (exec/attempt/check/check.h) that nodes ask for, and the agent's own checks of its crontab lines. They
 * take turns in slots of their own, so they use no place of a run, and the journal does not know them. */
#ifndef CHRONOS_AGENT_CHECKS_H
#define CHRONOS_AGENT_CHECKS_H

#include <poll.h>

#include "exec/agent_protocol/message.h"
#include "exec/attempt/check/sightings.h"

struct keeper;
struct waiting_check;

/* Start with zeros. */
struct checks {
    struct waiting_check *waiting;
    size_t waiting_bytes;
    int64_t own_from_ms; /* the earliest start of an own check */

    bool is_running; /* only then the following count */
    struct id id;
    struct id own_line; /* zero: a node has asked for the check */
    struct id line;     /* of the running check, whoever has asked; zero: it checks another job */
    uint32_t flags;
    struct sightings sightings; /* of lines, because the node does not learn of their good checks */
    uint32_t slot;
    int watch;
    int64_t deadline_ms;
};

void checks_take(struct keeper *keeper, const struct protocol_message *message); /* of any type */
/* Call it also when the descriptor has an event. Returns when to call it again, by clock_boot_ms. */
int64_t checks_work(struct keeper *keeper);
struct pollfd checks_pollfd(const struct checks *checks);
void checks_close(struct checks *checks);

#endif
