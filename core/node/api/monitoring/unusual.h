/* The unusual runs in the overview. */
#ifndef CHRONOS_NODE_API_MONITORING_UNUSUAL_H
#define CHRONOS_NODE_API_MONITORING_UNUSUAL_H

#include "node/api/request/job_scope.h"

/* Appends the member `unusual` after a comma: the newest recent note of each job within the scope. [pool] */
must_use enum status unusual_append(struct state_view *view, const struct scope *scope, int64_t now_ms,
                                    struct buffer *out, struct error *err);

#endif
