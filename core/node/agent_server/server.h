/* The node's side of the links to agents (docs/internals/agents.md). Each node has a agent server, also one that does
 * not listen. Loop thread. */
#ifndef CHRONOS_NODE_AGENT_SERVER_SERVER_H
#define CHRONOS_NODE_AGENT_SERVER_SERVER_H

#include "exec/agent_protocol/message.h"
#include "replication/cluster/cluster.h"

struct agent_server;

/* Builds the command that creates the cluster key, or with `rotates` replaces it; the caller proposes it. `out` stays
 * empty if there is a key and `rotates` is false. If two nodes do this at once, one command gets STALE. A node that
 * listens creates the key by itself. `seals`: even a generated key for secrets encrypts it. */
must_use enum status agent_server_key_command(struct agent_server *server, bool rotates, bool seals, struct buffer *out,
                                              struct error *err);

/* The node has agents.address, and the state still lacks that or the cluster key, so a token would be refused or
 * incomplete. True for at most two seconds after the first leader. Accepts NULL. */
bool agent_server_is_starting(const struct agent_server *server);

/* Where agents reach this node, with commas; "": nowhere. Accepts NULL. */
const char *agent_server_addresses(const struct agent_server *server);

#define AGENTS_ARE_OFF                                                                                                 \
    "no node listens for agents; set agents.address on the nodes: "                                                    \
    "`sudo chronos-setup agents NAME` does it for the service, with the name at which hosts reach the node"

/* Makes a new secret. The text is for the user, the digest for the state. CONFLICT with a sentence: no node has
 * agents.address. NOT_READY: the cluster key does not exist yet. */
must_use enum status agent_server_token_new(const struct agent_server *server, char ret_text[PROTOCOL_TOKEN_TEXT_SIZE],
                                            uint8_t ret_digest[PROTOCOL_DIGEST_SIZE], struct error *err);

struct agent_server_stats {
    bool is_listening;
    uint32_t connections, connections_max;
    uint32_t hosts;    /* connections that have got their welcome */
    uint32_t attempts; /* that agents hold */
    /* Counters since the start: */
    uint64_t handshakes_full, handshakes_resumed, handshakes_failed;
    uint64_t refusals[PROTOCOL_REFUSED_COUNT]; /* by code, from 1; see protocol_refusal_name */
    uint64_t assignments, reports, foreign_reports;
};
void agent_server_stats_get(const struct agent_server *server, struct agent_server_stats *ret); /* constant time */

#endif
