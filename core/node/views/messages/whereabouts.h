/* Says in an alert on which machine to log in, and which file to read there. The alert never gets the arguments of the
 * command, because they can hold a password. */
#ifndef CHRONOS_NODE_VIEWS_MESSAGES_WHEREABOUTS_H
#define CHRONOS_NODE_VIEWS_MESSAGES_WHEREABOUTS_H

#include "node/views/messages/details.h"

/* Adds `machine`, the host name of the event's node, if that differs from the node's name. Call it after `node` and
 * `host` were added. NOT_FOUND: the event is not about one node. */
must_use enum status message_add_machine(const struct message_reader *r, cJSON *event);
/* Adds `error_file`, from the command that has run. NOT_FOUND: the event is not about the trouble of such a command. */
must_use enum status message_add_error_file(const struct message_reader *r, cJSON *event);

#endif
