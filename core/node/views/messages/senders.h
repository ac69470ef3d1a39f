/* Words about the nodes from which a notifier can send (state/health/senders.h). Any thread. */
#ifndef CHRONOS_NODE_VIEWS_MESSAGES_SENDERS_H
#define CHRONOS_NODE_VIEWS_MESSAGES_SENDERS_H

#include "lib/base/messages/warnings.h"
#include "state/health/senders.h"

/* Appends `before` and a clause such as "is untested on b, c; try: ...", unless each permitted node has sent a message.
 */
must_use enum status senders_describe_doubts(struct state_view *view, const struct job_spec *notifier,
                                             const char *before, struct buffer *out, struct error *err);

/* Warns if only one node of several has the executor of a notifier and the tags of its team, which may be NULL. */
void senders_warn_of_single(struct state_view *view, const struct team *team, const char *executor,
                            struct warnings *warnings);

/* Finds whether a member has the node tags of the team, even if it is down. True if `team` is NULL. */
must_use enum status senders_team_has_node(struct state_view *view, const struct team *team, bool *ret,
                                           struct error *err);

/* Writes the field `left_out_nodes`: the members that may not send for this notifier, each with the reason. */
must_use enum status senders_write_left_out(struct state_view *view, uint64_t notifier, struct json_writer *w,
                                            struct error *err);

#endif
