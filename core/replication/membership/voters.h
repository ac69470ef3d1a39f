/* Watches the number of voters. An even number tolerates no more failures than one voter less; if that lasts, the
 * leader logs a warning. Loop thread. */
#ifndef CHRONOS_REPLICATION_MEMBERSHIP_VOTERS_H
#define CHRONOS_REPLICATION_MEMBERSHIP_VOTERS_H

#include <stdbool.h>
#include <stdint.h>

struct membership;

enum { VOTERS_EVEN_MS = 30000 }; /* a cluster that grows from one to three voters has two for a short time */

struct voters {
    uint32_t count;   /* number at the last check */
    int64_t since_ms; /* monotonic */
    bool is_said;
};

void voters_look(struct membership *membership); /* called a few times a second, on every node; the leader logs */

#endif
