/* Shared by context.c and session.c. */
#ifndef CHRONOS_EXEC_AGENT_PROTOCOL_CONTEXT_INTERNAL_H
#define CHRONOS_EXEC_AGENT_PROTOCOL_CONTEXT_INTERNAL_H

#include <openssl/ssl.h>

#include "exec/agent_protocol/session.h"

/* Each session has a copy, and the SSL's app data points to it. */
struct protocol_identity {
    bool is_client, has_pin;
    bool must_resume; /* on a node */
    uint8_t pin[PROTOCOL_DIGEST_SIZE];
    struct protocol_keypair key; /* of a client */
};

struct protocol_context {
    SSL_CTX *ssl;
    struct protocol_identity identity;
};

#endif
