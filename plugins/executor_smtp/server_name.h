/* Reads the option `host`: a name or an address, with or without a port. Pure. */
#ifndef EXECUTOR_SMTP_SERVER_NAME_H
#define EXECUTOR_SMTP_SERVER_NAME_H

#include <stdbool.h>

enum { SERVER_NAME_MAX = 253 };

struct server_name {
    char host[SERVER_NAME_MAX + 1]; /* as in a URL, so an IPv6 address has brackets */
    int port;                       /* 0: the text has no port */
};

/* Accepts "mail", "mail:25", "::1", "[::1]" and "[::1]:25". */
bool server_name_parse(const char *text, struct server_name *ret);

#endif
