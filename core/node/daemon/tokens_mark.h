/* Tells root whether strangers can use the running node: through an API without tokens, or through a port for node
 * links without TLS. The configuration files cannot tell that, because they may have changed since the start. Without
 * the mark, packaging/consent-setup lets no command leave the sandbox. */
#ifndef CHRONOS_NODE_DAEMON_TOKENS_MARK_H
#define CHRONOS_NODE_DAEMON_TOKENS_MARK_H

#include <stdbool.h>

/* Creates the empty file that $SERVICE_TOKENS_MARK names if the node is closed to strangers, and deletes it otherwise.
 * The file of $SERVICE_PLAIN_PORT_MARK says that the port is the reason. Both variables may be unset. Call it before
 * the node listens. False: the mark of an earlier start stays although it is wrong, so the node must not start. Errors
 * go to stderr. */
bool tokens_mark_update(bool needs_tokens, bool has_plain_port);

#endif
