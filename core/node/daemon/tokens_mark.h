/* Tells root whether the API of the running node asks for tokens. The configuration files cannot tell that, because
 * they may have changed since the start. Without the mark, packaging/consent-setup lets no command leave the
 * sandbox. */
#ifndef CHRONOS_NODE_DAEMON_TOKENS_MARK_H
#define CHRONOS_NODE_DAEMON_TOKENS_MARK_H

#include <stdbool.h>

/* Creates or deletes the empty file that $SERVICE_TOKENS_MARK names, if that is set. Call it before the API listens.
 * False: the mark of an earlier start stays although it is wrong, so the node must not start. Errors go to stderr. */
bool tokens_mark_update(bool needs_tokens);

#endif
