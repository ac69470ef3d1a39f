/* The jobs and notifiers that depend on one machine, from their placements and the recorded checks. Any thread. */
#ifndef CHRONOS_NODE_VIEWS_FAILOVER_H
#define CHRONOS_NODE_VIEWS_FAILOVER_H

#include "node/views/affected/groups.h"
#include "state/state.h"

/* The response of GET /cluster/failover. `node`: only what may depend on this node; "": on any. */
must_use enum status failover_write(struct state_view *view, const char *node, struct buffer *out, struct error *err);
/* Adds the jobs that a drain of this node affects. The nodes that are drained already take no job. */
must_use enum status failover_find_affected(struct state_view *view, const char *node, struct affected_jobs *affected,
                                            struct error *err);

#endif
