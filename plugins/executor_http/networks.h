/* Decides which addresses webhooks may reach. Immutable after setup; any thread. */
#ifndef EXECUTOR_HTTP_NETWORKS_H
#define EXECUTOR_HTTP_NETWORKS_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/socket.h>

#include <chronos/plugin.h>

#include "../engine_address.h"

enum { NETWORKS_MAX = 256, ADDRESS_TEXT_SIZE = 46 };

struct networks {
    struct network *rules;
    size_t count;
    struct engine_address engine; /* is denied, whatever the rules say */
};

/* Begins with the addresses that are denied by default: link-local ones, and those of cloud metadata services, which
 * hand out credentials. False: out of memory. */
bool networks_init(struct networks *networks);
void networks_deinit(struct networks *networks); /* accepts a zeroed one */
/* Adds "10.0.0.0/8", "fd00::/8" or an address. INVALID with a sentence without the option's name; NOMEM. */
int32_t networks_add(struct networks *networks, const char *prefix, bool is_allowed, struct chronos_error *err);

/* The longest matching prefix decides; of two equal ones, the allowed one. Without a match, an address is allowed. An
 * IPv4 address inside an IPv6 one counts as IPv4 too. Other address families are denied. `ret` gets the denied address.
 * For an address with the port of the engine, this may look up the engine's name, and so block. */
bool networks_deny(const struct networks *networks, const struct sockaddr *address, char ret[ADDRESS_TEXT_SIZE]);
/* The same for the host of an origin such as "http://10.0.0.1:80" or "https://[::1]:443"; false for any name but
 * the engine's. */
bool networks_deny_origin(const struct networks *networks, const char *origin, char ret[ADDRESS_TEXT_SIZE]);
/* Returns the words that follow a denied address in a message. */
const char *networks_advice(const char *denied);

#endif
