/* The metrics of this node, in the text format of Prometheus. Loop thread. */
#ifndef CHRONOS_NODE_API_MONITORING_METRICS_H
#define CHRONOS_NODE_API_MONITORING_METRICS_H

#include "node/api/request/context.h"

enum { METRICS_PIECE_MAX = 512 * 1024 }; /* a longer page is sent in pieces of about this size */

/* Appends the metrics, also if metrics.enabled is false. False: the size reached METRICS_PIECE_MAX; call it again to go
 * on. *at starts zeroed. */
bool metrics_write(struct api *api, struct job_metrics_place *at, struct buffer *out);

#endif
