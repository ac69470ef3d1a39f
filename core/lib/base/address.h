/* Splits "host:port" as people write it: 10.0.0.1:7000, [::1]:7000, chronos-1.example.org:7000. Does no name lookup. */
#ifndef CHRONOS_LIB_BASE_ADDRESS_H
#define CHRONOS_LIB_BASE_ADDRESS_H

#include <stdbool.h>
#include <stdint.h>

enum { ADDRESS_HOST_SIZE = 254 }; /* the longest host name and a NUL */

enum address_kind {
    ADDRESS_IPV4,
    ADDRESS_IPV6,
    ADDRESS_NAME,
    ADDRESS_NO_HOST, /* ":8080" */
    /* Neither an IP address nor a valid host name, such as 10.0.0.256, or brackets around anything but IPv6. */
    ADDRESS_NONE,
};

struct address {
    enum address_kind kind;
    uint16_t port;
    char host[ADDRESS_HOST_SIZE]; /* without brackets */
};

/* Returns NULL, or what is wrong, to end a sentence: `"..." is not an address: the port is missing; write host:port`.
 * The caller decides which kinds of host it accepts. */
const char *address_split(const char *text, struct address *ret);

/* Accepts IP addresses only. */
struct sockaddr_storage;
void address_to_sockaddr(const struct address *address, struct sockaddr_storage *ret);
uint16_t sockaddr_port(const struct sockaddr_storage *name); /* of IPv4 or IPv6 */
/* True if a client can connect to it: a real host and a port. */
bool address_is_callable(const struct address *address);

#endif
