/* Reports the refused events of this node to the cluster (state/calls/refused_events.h). Loop thread. */
#ifndef CHRONOS_NODE_API_CALLS_HOOK_REPORTS_H
#define CHRONOS_NODE_API_CALLS_HOOK_REPORTS_H

#include "node/api/calls/hook.h"

struct hook_reports {
    struct api *api;
    struct map tallies; /* by the serial of the job */
    uv_timer_t timer;
};
void hook_reports_init(struct hook_reports *reports, struct api *api);
void hook_reports_flush(struct hook_reports *reports); /* sends what is due; while the node drains, all is due */
void hook_reports_close(struct hook_reports *reports);
void hook_reports_deinit(struct hook_reports *reports);

/* Notes the end of an event at a valid URL. OK and CANCELLED: the hook has accepted or ignored it. UNAUTHENTICATED: its
 * signature is bad. With any other `status` the event is lost. */
void hook_reports_note(struct hook_reports *reports, const struct hook_verdict *verdict, enum status status,
                       const char *cause);

#endif
