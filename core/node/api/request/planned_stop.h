/* Warns of the work that counts (state/problems/counting.h), and that a pause or a drain is about to drop. Each
 * function reads a limited number of the jobs that have such work, and says so if there are more. Loop thread. */
#ifndef CHRONOS_NODE_API_REQUEST_PLANNED_STOP_H
#define CHRONOS_NODE_API_REQUEST_PLANNED_STOP_H

#include "node/api/request/change.h"
#include "state/hosts/rows.h"

must_use enum status planned_stop_warn_of_pause(const struct change *change, struct state_view *view,
                                                struct bytes document, struct warnings *warnings, struct error *err);
/* For a job that is being saved: warns if it is one-off, and due in a stored pause. */
void planned_stop_warn_of_one_off(const struct change *change, const struct job_spec *job, struct bytes document,
                                  struct warnings *warnings);
/* These add to the warnings of the change. `node` must not borrow from the view. */
must_use enum status planned_stop_warn_of_host(struct change *change, struct state_view *view,
                                               const struct host_row *host, struct error *err);
must_use enum status planned_stop_warn_of_node(struct change *change, struct state_view *view,
                                               const struct node_row *node, struct error *err);

#endif
