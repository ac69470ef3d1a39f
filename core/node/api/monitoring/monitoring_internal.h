/* Private to this folder. */
#ifndef CHRONOS_NODE_API_MONITORING_MONITORING_INTERNAL_H
#define CHRONOS_NODE_API_MONITORING_MONITORING_INTERNAL_H

#include "lib/base/histogram.h"
#include "node/api/request/context.h"

struct monitoring {
    struct events *events;
    struct process_figures {
        uint64_t looked_ns, resident_bytes, descriptors;
    } process;
    uint64_t runs_by_status[RUN_STATUS_COUNT];     /* finished runs since the start */
    struct histogram run_times;                    /* from the first start to the end of these runs */
    uint64_t messages_by_status[RUN_STATUS_COUNT]; /* those of notifiers */
    uint64_t host_runs_by_status[RUN_STATUS_COUNT];
    uint64_t dropped_by_reason[REASON_COUNT];
};

#endif
