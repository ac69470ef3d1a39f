/* The address of a container engine that is reached over TCP, as DOCKER_HOST has it. The container executor connects to
 * it, and the HTTP executor refuses to. Pure. */
#ifndef PLUGINS_ENGINE_ADDRESS_H
#define PLUGINS_ENGINE_ADDRESS_H

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ENGINE_ADDRESS_FORM "write the path of a socket, or tcp://HOST:PORT"

enum { ENGINE_USUAL_PORT = 2375, ENGINE_HOST_SIZE = 108 };

struct engine_address {
    char host[ENGINE_HOST_SIZE]; /* as in a URL, so an IPv6 address has brackets */
    long port;                   /* 0: there is no address */
};

/* Whether the text is meant as an address, and not as the path of a socket. */
static inline bool engine_address_has_scheme(const char *text)
{
    return strstr(text, "://") != NULL;
}

/* Reads tcp://HOST or tcp://HOST:PORT. False: the text has another form, and *ret has no port. */
static inline bool engine_address_parse(const char *text, struct engine_address *ret)
{
    static const char scheme[] = "tcp://";
    static const char name_characters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";

    *ret = (struct engine_address){.port = 0};
    if (strncmp(text, scheme, strlen(scheme)) != 0) {
        return false;
    }

    const char *host = text + strlen(scheme);
    size_t size = strspn(host, name_characters);
    if (host[0] == '[') {
        size = 1 + strspn(host + 1, "0123456789abcdefABCDEF:.");
        size = host[size] == ']' ? size + 1 : 0;
    }
    if (size == 0 || size >= sizeof(ret->host)) {
        return false;
    }

    const char *rest = host + size;
    long port = ENGINE_USUAL_PORT;
    if (rest[0] == ':') {
        const size_t digits = strspn(rest + 1, "0123456789");
        port = digits > 0 ? strtol(rest + 1, NULL, 10) : 0;
        rest += 1 + digits;
    }
    const bool has_ended = rest[0] == '\0' || strcmp(rest, "/") == 0;
    if (!has_ended || port < 1 || port > 65535) {
        return false;
    }

    memcpy(ret->host, host, size);
    ret->port = port;
    return true;
}

#endif
