/* The network process: it resolves names, dials, speaks TLS, and relays the plain bytes. It has no privilege.
 *
 * Its standard input is a SOCK_SEQPACKET socket. Each message is a network_order with descriptors: a stream, and for a
 * node on this machine the connected socket. The process writes a network_result to the stream, then relays until
 * either side closes. It serves one order at a time, and ends with its parent. Both sides are the same program file. */
#ifndef CHRONOS_AGENT_NETWORK_H
#define CHRONOS_AGENT_NETWORK_H

#include "agent/proxy.h"
#include "exec/agent_protocol/keys.h"

enum { NETWORK_TARGET_SIZE = ADDRESS_HOST_SIZE + 8 };

struct network_order {
    char target[NETWORK_TARGET_SIZE]; /* host:port */
    char proxy[PROXY_URL_SIZE];       /* "": none */
    uint8_t seed[PROTOCOL_KEY_SIZE], pin[PROTOCOL_DIGEST_SIZE];
    uint32_t connect_ms, handshake_ms; /* timeouts */
    bool has_pin;
};

struct network_result {
    uint32_t status; /* enum status. NOT_FOUND: the name does not resolve. FORBIDDEN: the node lacks the pinned key */
    char message[ERROR_MESSAGE_SIZE];
};

int network_main(void); /* returns the exit code */

#endif
