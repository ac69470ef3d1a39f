/* Sends checks to the agents that are linked to this node. Nothing of them enters the log. Loop thread. */
#ifndef CHRONOS_NODE_AGENT_SERVER_CHECKS_H
#define CHRONOS_NODE_AGENT_SERVER_CHECKS_H

#include "exec/attempt/check/check.h"
#include "node/agent_server/server.h"

/* After OK, `done` is called once: with the response, after a minute (an explicit check: 15 s), or when the server
 * stops. The callers limit how many checks are open. */
must_use enum status agent_server_check(struct agent_server *server, uint32_t host, const struct protocol_check *check,
                                        check_done done, void *arg, struct error *err);

/* For this module. */
void agent_checks_take(struct agent_server *server, uint32_t host, const struct protocol_checked *checked);
void agent_checks_expire(struct agent_server *server, int64_t now_ms);

#endif
