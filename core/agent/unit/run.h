/* One run of a unit: starts the service, follows it to its end, and judges that. The run lasts until the service is
 * inactive, failed or has exited, so the starts of Restart= belong to it. */
#ifndef CHRONOS_AGENT_UNIT_RUN_H
#define CHRONOS_AGENT_UNIT_RUN_H

#include <stdatomic.h>

#include "exec/attempt/unit.h"

struct unit_order {
    const struct chronos_host *host;
    uint64_t token;
    char unit[UNIT_NAME_SIZE];
    /* To cancel the run, another thread sets the end of the grace period (CLOCK_BOOTTIME), and writes to the eventfd.
     */
    _Atomic int64_t kill_ms;
    int wakeup;
};

/* Waits until the run has ended, and completes it. */
void unit_run(struct unit_order *order);

#endif
