#include "lib/base/text/network.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>

enum { IPV4_AT = 12, IPV4_BITS = 32, IPV6_BITS = 128 };

bool ip_parse(const char *text, uint8_t ret[IP_SIZE])
{
    uint8_t address[IP_SIZE] = {[10] = 0xff, [11] = 0xff};
    int parsed = inet_pton(AF_INET, text, address + IPV4_AT);
    if (parsed != 1)
        parsed = inet_pton(AF_INET6, text, address);
    if (parsed == 1)
        memcpy(ret, address, IP_SIZE);
    return parsed == 1;
}

bool ip_network_parse(const char *text, struct ip_network *ret)
{
    char address[INET6_ADDRSTRLEN] = "";
    const size_t size = strcspn(text, "/");
    if (size >= sizeof address)
        return false;
    memcpy(address, text, size);
    if (!ip_parse(address, ret->address))
        return false;

    ret->prefix_bits = IPV6_BITS;
    if (text[size] == '\0')
        return true;

    const char *digits = text + size + 1;
    if (digits[strspn(digits, "0123456789")] != '\0')
        return false;
    const unsigned long bits = strtoul(digits, NULL, 10);
    const unsigned long bits_max = strchr(address, ':') != NULL ? IPV6_BITS : IPV4_BITS;
    if (bits == 0 || bits > bits_max)
        return false;
    ret->prefix_bits -= (uint32_t)(bits_max - bits);
    return true;
}

bool ip_network_contains(const struct ip_network *network, const uint8_t address[IP_SIZE])
{
    const uint32_t bytes = network->prefix_bits / 8, bits = network->prefix_bits % 8;
    if (memcmp(network->address, address, bytes) != 0)
        return false;
    return bits == 0 || (network->address[bytes] ^ address[bytes]) >> (8 - bits) == 0;
}
