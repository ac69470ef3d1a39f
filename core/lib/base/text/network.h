/* IP addresses and networks as text: 10.0.0.9, 10.0.0.0/24, fd00::/8. In memory, IPv4 is ::ffff:a.b.c.d. Pure. */
#ifndef CHRONOS_LIB_BASE_TEXT_NETWORK_H
#define CHRONOS_LIB_BASE_TEXT_NETWORK_H

#include <stdbool.h>
#include <stdint.h>

enum { IP_SIZE = 16 };

struct ip_network {
    uint8_t address[IP_SIZE];
    uint32_t prefix_bits; /* of all 128 */
};

/* False: the text is not an address, and `ret` is unchanged. */
bool ip_parse(const char *text, uint8_t ret[IP_SIZE]);
/* Reads an address with an optional prefix length, which must not be 0. False: the text is something else. */
bool ip_network_parse(const char *text, struct ip_network *ret);
bool ip_network_contains(const struct ip_network *network, const uint8_t address[IP_SIZE]);

#endif
