/* The thread that accepts agents. It does each TLS handshake and waits for the first message, so that neither the cost
 * of handshakes nor a slow stranger reaches the loop. Call the functions on the loop. */
#ifndef CHRONOS_NODE_AGENT_SERVER_ACCEPTOR_H
#define CHRONOS_NODE_AGENT_SERVER_ACCEPTOR_H

#include "exec/agent_protocol/session.h"

enum {
    ACCEPTOR_LISTENERS_MAX = 2,
    ACCEPTOR_PENDING_MAX = 512, /* connections that the loop has not taken; others wait in the kernel */
    ACCEPTOR_PEER_SIZE = 48,
};

/* A connection whose agent has proved its key, or a download. */
struct arrival {
    int fd;
    struct protocol_session *session;
    struct buffer input;           /* decrypted; begins with a whole frame */
    char peer[ACCEPTOR_PEER_SIZE]; /* IP address, or "local" */
    bool is_privileged;            /* on the Unix socket, as root or as the node's user */
    bool is_download;              /* it begins like HTTP; nothing was read, and only `fd` needs to be released */
};

struct acceptor_config {
    int listeners[ACCEPTOR_LISTENERS_MAX]; /* borrowed; -1: none */
    uint32_t pending_max;                  /* 1 to ACCEPTOR_PENDING_MAX */
    void (*wake)(void *arg);               /* on the thread: there is an arrival, or a context is wanted */
    void *arg;
};

struct acceptor;
must_use enum status acceptor_start(const struct acceptor_config *config, struct acceptor **ret, struct error *err);
void acceptor_free(struct acceptor *acceptor); /* waits for the thread; accepts NULL */

/* Takes the context for new sessions. Without one, connections wait in the kernel. */
void acceptor_set_context(struct acceptor *acceptor, struct protocol_context *context);
bool acceptor_wants_context(struct acceptor *acceptor); /* an agent has called while there was none */
/* The caller owns the members of *ret. False: none waits. */
bool acceptor_take(struct acceptor *acceptor, struct arrival *ret);
uint64_t acceptor_failures(const struct acceptor *acceptor); /* connections that did not get so far */

#endif
