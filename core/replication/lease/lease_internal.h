/* Shared by the files of this module. */
#ifndef CHRONOS_REPLICATION_LEASE_LEASE_INTERNAL_H
#define CHRONOS_REPLICATION_LEASE_LEASE_INTERNAL_H

#include "replication/lease/beats.h"
#include "replication/lease/clocks.h"
#include "replication/lease/disks.h"
#include "replication/lease/lease.h"

struct lease {
    struct lease_config config;
    struct beats beats;
    struct clocks clocks;
    struct disks disks;
    void (*closed)(void *arg);
    void *closed_arg;
};

/* The state of consensus, valid until the next call into it. */
static inline const struct consensus_status *standing(const struct lease *lease)
{
    return consensus_status(lease->config.consensus);
}

int64_t lease_monotonic_ms(const struct lease *lease);
int64_t lease_own_clock_ms(const struct lease *lease); /* this node's wall clock */

#endif
