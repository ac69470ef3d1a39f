/* TLS 1.3 between an agent and a node, without I/O (docs/internals/agents.md, "Keys").
 *
 * Contexts are immutable and may be shared by threads. Sessions stay valid after their context is freed. A session
 * belongs to one thread at a time. */
#ifndef CHRONOS_EXEC_AGENT_PROTOCOL_SESSION_H
#define CHRONOS_EXEC_AGENT_PROTOCOL_SESSION_H

#include "exec/agent_protocol/keys.h"

enum { PROTOCOL_CLUSTER_KEYS_MAX = 4 };

struct protocol_context;
struct protocol_session;

/* For an agent. `pin` NULL accepts any node: only for the Unix socket of a node on this machine. */
must_use enum status protocol_context_new_client(const struct protocol_keypair *key, const uint8_t *pin,
                                                 struct protocol_context **ret, struct error *err);
/* The same with another key. It shares the memory of OpenSSL with `client`, for a program that has many keys. */
must_use enum status protocol_context_new_sibling(const struct protocol_context *client,
                                                  const struct protocol_keypair *key, struct protocol_context **ret,
                                                  struct error *err);
/* For a node: makes a key of its own, which each of the cluster's keys signs. Ticket keys derive from the first one. */
must_use enum status protocol_context_new_server(const struct protocol_keypair *cluster_keys, uint32_t count,
                                                 struct protocol_context **ret, struct error *err);
void protocol_context_free(struct protocol_context *context); /* accepts NULL */

/* `earlier` (a client's; may be NULL): a session to resume, which may have ended in any way. It stays the caller's.
 * Without a usable ticket, or if the pin has changed since, the handshake is a full one. */
must_use enum status protocol_session_new(const struct protocol_context *context,
                                          const struct protocol_session *earlier, struct protocol_session **ret,
                                          struct error *err);
void protocol_session_free(struct protocol_session *session); /* accepts NULL */
/* On a node, before the first bytes: the handshake fails, at little cost, unless the agent has a valid ticket. */
void protocol_session_require_ticket(struct protocol_session *session);

/* Passes received bytes to TLS; a client starts with none. Appends decrypted data to `plain`, and to `wire` what must
 * be sent, also after an error. *ret_ended: the peer has closed the session. FORBIDDEN: the node's key is not signed
 * by the pinned key. UNAUTHENTICATED: any other failure of TLS. After an error the session only serves as `earlier`. */
must_use enum status protocol_session_receive(struct protocol_session *session, struct bytes received,
                                              struct buffer *plain, struct buffer *wire, bool *ret_ended,
                                              struct error *err);
/* The peer has proved its key. */
bool protocol_session_is_ready(const struct protocol_session *session);
bool protocol_session_is_resumed(const struct protocol_session *session);
/* On a node, when ready: the agent's public key, PROTOCOL_KEY_SIZE bytes. */
const uint8_t *protocol_session_peer(const struct protocol_session *session);
/* Encrypts `plain`; only when ready. */
must_use enum status protocol_session_send(struct protocol_session *session, struct bytes plain, struct buffer *wire,
                                           struct error *err);

#endif
