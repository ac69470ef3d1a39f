/* Tells the cluster which adopted lines do not run as it shows them (DIFFERENCE_CRON_LINES). */
#ifndef CHRONOS_AGENT_CRON_PROBLEMS_H
#define CHRONOS_AGENT_CRON_PROBLEMS_H

#include <stdint.h>

struct keeper;

/* Start with zeros. */
struct cron_problems {
    uint64_t inventory, facts; /* hashes of what it has last seen, and reported */
    uint64_t generation;       /* of the copies */
    int64_t arrived_ms;        /* when that last changed */
};

/* Call it after autonomy_work and inventory_work. Returns when to call it again, by boot_ms. */
int64_t cron_problems_work(struct keeper *keeper);

#endif
