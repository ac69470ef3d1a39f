/* A visit: one request and one response on a node's link port, for a node whose key is not pinned yet. The visitor
 * sends nothing until the node has proven its key. Any thread; blocks. */
#ifndef CHRONOS_LIB_TRANSPORT_VISIT_H
#define CHRONOS_LIB_TRANSPORT_VISIT_H

#include "lib/base/address.h"
#include "lib/tls/tls.h"

enum { VISIT_RESPONSE_MAX = 60 * 1024 };

struct visit {
    int fd; /* -1: closed */
    struct tls_session *tls;
    int64_t deadline_ms;
    char own_host[ADDRESS_HOST_SIZE]; /* the IP address from which this machine reaches the node */
    bool is_same_machine;
};

/* IO: the node cannot be reached. UNAUTHENTICATED: it has another key. Call visit_close in each case. */
must_use enum status visit_open(struct visit *visit, struct tls_context *tls, const char *address,
                                const uint8_t key[TLS_KEY_SIZE], struct error *err);
must_use enum status visit_ask(struct visit *visit, struct bytes request, struct buffer *response, struct error *err);
void visit_close(struct visit *visit);

#endif
