/* Words about the nodes from which a notifier can send (state/health/senders.h). Any thread. */
#ifndef CHRONOS_NODE_VIEWS_MESSAGES_SENDERS_H
#define CHRONOS_NODE_VIEWS_MESSAGES_SENDERS_H

#include "lib/base/messages/warnings.h"
#include "state/health/senders.h"

/* Appends `before` and a clause such as "is untested on b, c; try: ...", unless each permitted node has sent a message.
 */
must_use enum status senders_describe_doubts(struct state_view *view, const struct job_spec *notifier,
                                             const char *before, struct buffer *out, struct error *err);

/* Warns if the team, which may be NULL, leaves its notifiers only one node of several. */
void senders_warn_of_team(struct state_view *view, const struct team *team, const char *executor,
                          struct warnings *warnings);

#endif
