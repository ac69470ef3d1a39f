/* Shows whether anybody hears of a problem or an early warning (state/health/delivery.h). Any thread. */
#ifndef CHRONOS_NODE_VIEWS_DELIVERY_H
#define CHRONOS_NODE_VIEWS_DELIVERY_H

#include "node/views/problems.h"
#include "state/preflight/preflight.h"

/* These write the member `alert`: the best result among all notifiers. They name only a notifier in the scope.
 * A muted problem also gets `mute` and `muted_until`. */
must_use enum status delivery_write_of_problem(const struct health_reader *reader, struct state_view *view,
                                               const struct problem *problem, struct json_writer *w, struct error *err);
must_use enum status delivery_write_of_warning(const struct health_reader *reader, struct state_view *view,
                                               uint64_t job, const struct early_warning *warning, struct json_writer *w,
                                               struct error *err);

/* Appends a sentence such as "a failure alerts ops, mail". It names only notifiers in the scope. *ret_is_covered: some
 * notifier gets a message (recipients.h). */
must_use enum status delivery_describe_of_job(struct state_view *view, uint64_t job, const struct scope *scope,
                                              struct buffer *out, bool *ret_is_covered, struct error *err);

#endif
