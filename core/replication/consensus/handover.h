/* Leadership transfer to another node. Loop thread. */
#ifndef CHRONOS_REPLICATION_CONSENSUS_HANDOVER_H
#define CHRONOS_REPLICATION_CONSENSUS_HANDOVER_H

#include "state/outcome.h"

struct consensus;

struct handover {
    struct waiter waiter;
    uint64_t deadline_ns;
    uint64_t next_ns; /* earliest next transfer by this node's own decision; monotonic */
};

void handover_follow(struct consensus *consensus);                  /* the leader may have changed */
void handover_look(struct consensus *consensus);                    /* the core may have given up the transfer */
bool handover_expire(struct consensus *consensus, uint64_t now_ns); /* true while a request waits */
void handover_abandon(struct consensus *consensus);

#endif
