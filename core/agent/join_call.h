/* Asks the nodes to admit this host. Blocks. */
#ifndef CHRONOS_AGENT_JOIN_CALL_H
#define CHRONOS_AGENT_JOIN_CALL_H

#include "agent/identity.h"
#include "agent/settings.h"

enum { JOIN_PATIENCE_MS = 30 * 1000 }; /* while nodes answer, but are busy or have no leader */

/* Tries each address of `identity`, and then sets its name, pin and learned addresses, and perhaps a new key. `secret`
 * is zero for a local join. Prints what went wrong, and returns the exit code. *ret_proxied: the call went through the
 * proxy. */
int join_call(struct identity *identity, const struct settings *settings, const uint8_t secret[PROTOCOL_SECRET_SIZE],
              bool *ret_proxied);
/* Asks without a token, and prints nothing. False: the cluster does not accept the key, or no node has answered. */
bool join_call_is_member(const struct identity *identity, const struct settings *settings);

#endif
