/* Which address the agent dials next, and when. No I/O.
 *
 * A pass tries each address once: the learned ones in a random order, which spreads agents over the nodes; then those
 * of the token; last the one whose link has just broken. The wait between passes grows. */
#ifndef CHRONOS_AGENT_REDIAL_H
#define CHRONOS_AGENT_REDIAL_H

#include "agent/identity.h"
#include "agent/network.h"

enum urgency {
    URGENCY_IDLE,
    URGENCY_OPEN,   /* the host has attempts, or its node has sent it away or is silent */
    URGENCY_LEASED, /* an attempt ends unless a node answers soon */
};

enum {
    REDIAL_SPREAD_MS = 5000, /* idle agents of a dead node come back within this time */
    REDIAL_WAIT_MAX_MS = 10 * 1000,
    REDIAL_REFUSED_MAX_MS = 10 * 60 * 1000,
};

struct redial {
    struct random random;
    char pass[2 * PROTOCOL_ADDRESSES_SIZE]; /* with commas */
    size_t next;                            /* offset in `pass` */
    uint32_t failed_passes;
    char target[NETWORK_TARGET_SIZE]; /* the last one taken */
};

void redial_init(struct redial *redial, uint64_t seed);
/* Sets `target`, and begins a pass if the last one is over. */
void redial_take(struct redial *redial, const struct identity *identity);
bool redial_pass_is_over(const struct redial *redial);

/* Each returns the milliseconds until the next redial_take. */
int64_t redial_after_loss(struct redial *redial, enum urgency urgency);
int64_t redial_after_failure(struct redial *redial, enum urgency urgency);
/* Only a person can fix the cause. `is_certain`: the node knows that; otherwise its state may just be behind. */
int64_t redial_after_refusal(struct redial *redial, bool is_certain);

#endif
