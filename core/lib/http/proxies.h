/* Finds the client behind trusted reverse proxies. Each proxy appends the address of its caller to X-Forwarded-For, so
 * the client is the last entry that is not a trusted proxy. The client may have invented all earlier entries. */
#ifndef CHRONOS_LIB_HTTP_PROXIES_H
#define CHRONOS_LIB_HTTP_PROXIES_H

#include "lib/base/limits.h"
#include "lib/base/text/network.h"
#include "lib/http/http.h"

struct trusted_proxies {
    struct ip_network networks[CONFIG_LIST_MAX];
    uint32_t count;
    bool has_unix; /* each caller on a Unix socket is a proxy */
};

/* Adds an address, a network or "unix". Ignores any other text, and networks beyond the limit. */
void trusted_proxies_add(struct trusted_proxies *proxies, const char *text);
/* `address` NULL: the caller on a Unix socket. */
bool trusted_proxies_have(const struct trusted_proxies *proxies, const uint8_t *address);
/* True if a header shows that the sender speaks for somebody else: it is a proxy, or a webhook of Chronos. */
bool request_is_relayed(const struct http_request *request);

/* Returns the client's address, which is request->peer or `storage`. If an entry is not an address, the proxy that
 * wrote it counts as the client. */
const uint8_t *trusted_proxies_find_client(const struct trusted_proxies *proxies, const struct http_request *request,
                                           uint8_t storage[IP_SIZE]);

/* As trusted_proxies_add. The `peer` of this proxy's requests is then the address of its client. */
void http_server_trust_proxy(struct http_server *server, const char *text);

#endif
