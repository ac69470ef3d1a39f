/* HTTP proxies: their URLs, no_proxy, and the CONNECT request (RFC 9110, 9.3.6). No I/O. */
#ifndef CHRONOS_AGENT_PROXY_H
#define CHRONOS_AGENT_PROXY_H

#include "lib/base/address.h"
#include "lib/base/buffer.h"
#include "lib/base/error.h"

enum { PROXY_URL_SIZE = 1024, PROXY_ANSWER_MAX = 8192 };

struct proxy {
    struct address address;
    char credentials[PROXY_URL_SIZE]; /* "user:password", decoded; "": none */
};

/* Reads [http://][user:password@]host[:port][/]. The port defaults to 80. INVALID does not quote the URL. */
must_use enum status proxy_parse(const char *url, struct proxy *ret, struct error *err);
/* Whether `no_proxy` has `host`. Entries are separated by commas or spaces: "*", a name with its subdomains, an IP
 * address, or a network such as 10.0.0.0/8. */
bool proxy_is_bypassed(const char *no_proxy, const char *host);
/* `target` is host:port. */
void proxy_write_request(const struct proxy *proxy, const char *target, struct buffer *out);
/* `head` is the answer up to its empty line. OK: the tunnel is open. */
must_use enum status proxy_check_answer(const char *head, struct error *err);

#endif
