/* The work of a supervisor, in its own process. */
#ifndef CHRONOS_AGENT_SUPERVISOR_SUPERVISE_H
#define CHRONOS_AGENT_SUPERVISOR_SUPERVISE_H

#include "agent/supervisor/slot.h"

struct supervision {
    const struct supervisor_host *host;
    const struct run_assignment *assignment;
    int64_t lease_until_ms; /* CLOCK_BOOTTIME; 0: no lease */
    struct slot_files files;
};

/* Performs the attempt and writes its result. The process must end afterwards, which frees the memory. */
void supervise(const struct supervision *supervision);

#endif
