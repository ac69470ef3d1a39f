/* Chooses the addresses of a node that has none in its configuration. Any thread. */
#ifndef CHRONOS_NODE_TRUST_ADDRESSES_H
#define CHRONOS_NODE_TRUST_ADDRESSES_H

#include "lib/base/address.h"
#include "lib/base/error.h"
#include "lib/base/limits.h"

enum { LINK_PORT_DEFAULT = 7000 };

/* Reads HOST or HOST:PORT; the port is 0 if it is missing. INVALID: other nodes could not call it. */
must_use enum status addresses_parse(const char *text, struct address *ret, struct error *err);
void addresses_format(const struct address *address, char out[NODE_ADDRESS_MAX + 1]);
/* Finds the address at which other machines most likely reach this one: IPv4 of the interface with the default route,
 * or of another; then IPv6; then IPv4 that ends at this machine or its link; at last that of the loopback. */
void addresses_find_own(struct address *ret);
bool addresses_is_own(const struct address *address); /* false for a host name */
/* Replaces the host of an IP address that this machine has lost. It stays if the machine has no other. */
void addresses_find_successor(struct address *address);
/* Returns where a node listens that others reach at `advertised`: there if it is a loopback address, otherwise on all
 * interfaces. "::" includes IPv4, so it serves a host name if the machine has an IPv6 address. */
struct address addresses_listener_of(const struct address *advertised);
/* Writes that listener, and tries its port. If `may_move`, a port that is in use becomes the next free one. CONFLICT:
 * the node cannot listen. */
must_use enum status addresses_choose(struct address *advertised, bool may_move, char out[NODE_ADDRESS_MAX + 1],
                                      struct error *err);

#endif
