/* The health of notifiers, which are jobs: one fails while its newest message was given up, or while the check of each
 * of its nodes says that it cannot start there. It is held while no node can send its messages. Any thread. */
#ifndef CHRONOS_NODE_VIEWS_NOTIFIER_HEALTH_H
#define CHRONOS_NODE_VIEWS_NOTIFIER_HEALTH_H

#include "node/views/health.h"
#include "state/health/senders.h"

/* NOT_FOUND: there is no such notifier. */
must_use enum status notifier_health_read(struct state_view *view, const char *name, struct job_health *ret,
                                          struct error *err);
/* Finds whether a message would leave now: the notifier is not failing, and one of `nodes`, its permitted nodes, is up
 * and can start it. */
must_use enum status notifier_can_send(struct state_view *view, const struct job_spec *notifier,
                                       const struct permitted_nodes *nodes, bool *ret, struct error *err);
/* Writes the field `health` with `shown`, which refines the released state `ok` by the last delivery. NOT_FOUND as
 * above. */
must_use enum status notifier_health_write(struct state_view *view, const char *name, struct json_writer *w,
                                           struct error *err);
/* Calls `take` for each notifier, by name. */
must_use enum status notifiers_walk_health(struct state_view *view,
                                           void (*take)(void *arg, const char *name, const struct job_health *health),
                                           void *arg, struct error *err);

#endif
