/* Sends checks to the agents that are linked to this node. Nothing of them enters the log. Loop thread. */
#ifndef CHRONOS_NODE_AGENT_SERVER_CHECKS_H
#define CHRONOS_NODE_AGENT_SERVER_CHECKS_H

#include "exec/attempt/check/check.h"
#include "node/agent_server/server.h"

/* After OK, `done` is called once: with the response, after a minute (an explicit check: 15 s), or when the server
 * stops. The callers limit how many checks are open. */
must_use enum status agent_server_check(struct agent_server *server, uint32_t host, const struct protocol_check *check,
                                        check_done done, void *arg, struct error *err);

/* Agents check their watched lines by themselves. The listener learns of each line that cannot start. NULL removes it.
 */
typedef void (*line_fault_listener)(void *arg, const struct id *line, uint32_t host);
void agent_server_listen_for_faults(struct agent_server *server, line_fault_listener listener, void *arg);
/* Tells the agent, if it is linked, that the job of this line has `preflight: false`. Repeat it every hour. */
void agent_server_exempt_line(struct agent_server *server, uint32_t host, const struct id *line);

/* For this module. */
void agent_checks_follow_line(struct agent_server *server, uint32_t host, const struct id *line); /* it was listed */
void agent_checks_take(struct agent_server *server, uint32_t host, const struct protocol_checked *checked);
void agent_checks_expire(struct agent_server *server, int64_t now_ms);

#endif
