/* An IPv6 address without brackets never has a port: "::1:25" is an address. */
#include "server_name.h"

#include <arpa/inet.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { DECIMAL = 10 };

static bool read_ipv6(const char *text, size_t size, struct server_name *ret)
{
    char address[INET6_ADDRSTRLEN] = "";
    if (size >= sizeof address)
        return false;

    memcpy(address, text, size);
    (void)snprintf(ret->host, sizeof ret->host, "[%s]", address);
    struct in6_addr ignored;
    return inet_pton(AF_INET6, address, &ignored) == 1;
}

/* Reads what follows the host: nothing, or a colon and a port. */
static bool read_port(const char *text, struct server_name *ret)
{
    if (text[0] != ':')
        return text[0] == '\0';

    const char *digits = text + 1;
    const long port = strtol(digits, NULL, DECIMAL);
    if (port < 1 || port > UINT16_MAX)
        return false;

    ret->port = (int)port;
    return digits[strspn(digits, "0123456789")] == '\0';
}

bool server_name_parse(const char *text, struct server_name *ret)
{
    *ret = (struct server_name){.port = 0};
    const char *bracket = strchr(text, ']');
    if (text[0] == '[' && bracket != NULL) {
        if (!read_ipv6(text + 1, (size_t)(bracket - text - 1), ret))
            return false;
        return read_port(bracket + 1, ret);
    }
    if (strchr(text, ':') != strrchr(text, ':'))
        return read_ipv6(text, strlen(text), ret);

    const size_t size = strspn(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._");
    const bool is_name = size > 0 && size <= SERVER_NAME_MAX && text[0] != '-';
    if (!is_name)
        return false;

    memcpy(ret->host, text, size);
    return read_port(text + size, ret);
}
