#include "ctl/client/servers.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include <curl/curl.h>

static const char unix_prefix[] = "unix://";

static enum status parse_socket(const char *text, struct server *server, struct error *err)
{
    const char *path = text + strlen(unix_prefix);
    if (path[0] != '/')
        return error_set(err, STATUS_INVALID,
                         "server \"%s\": write the complete path of the socket: unix:///run/chronos/chronos.sock",
                         text);
    if (strlen(path) >= 108) /* the size of sun_path in sockaddr_un */
        return error_set(err, STATUS_INVALID, "server \"%s\": the path of a socket has at most 107 bytes", text);
    (void)snprintf(server->socket, sizeof server->socket, "%s", path);
    (void)snprintf(server->shown, sizeof server->shown, "%s", text);
    (void)snprintf(server->base, sizeof server->base, "http://localhost");
    server->is_loopback = true;
    return STATUS_OK;
}

/* "127.0.0.1.example.org" is a name, and may be on any machine. */
static void take_loopback(const char *host, struct server *server)
{
    char mapped[64];
    struct in6_addr *at = server->addresses;
    bool is_name = strcasecmp(host, "localhost") == 0;
    (void)snprintf(mapped, sizeof mapped, "::ffff:%s", is_name ? "127.0.0.1" : host);
    if ((is_name || strncmp(host, "127.", 4) == 0) && inet_pton(AF_INET6, mapped, at) == 1)
        at++;
    if (is_name || strcmp(host, "[::1]") == 0)
        *at++ = in6addr_loopback;
    server->address_count = (unsigned)(at - server->addresses);
    server->is_loopback = server->address_count > 0;
}

/* A part of the URL; NULL if it has none. Free it with curl_free. */
static char *part_of(CURLU *url, CURLUPart part)
{
    char *text = NULL;
    return curl_url_get(url, part, &text, 0) == CURLUE_OK ? text : NULL;
}

static uint16_t port_of(CURLU *url)
{
    char *text = NULL;
    unsigned long port =
        curl_url_get(url, CURLUPART_PORT, &text, CURLU_DEFAULT_PORT) == CURLUE_OK ? strtoul(text, NULL, 10) : 0;
    curl_free(text);
    return (uint16_t)port;
}

static void copy_without_slash(char out[SERVER_TEXT_SIZE], const char *text)
{
    size_t size = strlen(text);
    while (size > 0 && text[size - 1] == '/')
        size--;
    (void)snprintf(out, SERVER_TEXT_SIZE, "%.*s", (int)size, text);
}

static enum status not_an_address(const char *text, struct error *err)
{
    return error_set(
        err, STATUS_INVALID,
        "server \"%s\": not an address; write https://host:port, http://host:port, host:port or unix:///path", text);
}

static enum status take_parts(CURLU *url, bool has_scheme, const char *text, struct server *server, struct error *err)
{
    char *scheme = part_of(url, CURLUPART_SCHEME), *host = part_of(url, CURLUPART_HOST);
    char *port = part_of(url, CURLUPART_PORT), *query = part_of(url, CURLUPART_QUERY);
    char *fragment = part_of(url, CURLUPART_FRAGMENT);
    char *whole = NULL, *shown = NULL, number[16];
    enum status status = STATUS_OK;
    (void)snprintf(number, sizeof number, "%d", SERVER_PORT_DEFAULT);
    if (scheme == NULL || host == NULL || (strcmp(scheme, "http") != 0 && strcmp(scheme, "https") != 0))
        status = not_an_address(text, err);
    else if (query != NULL || fragment != NULL)
        status = error_set(err, STATUS_INVALID, "server \"%s\": an address has no ? and no #", text);
    else if (port == NULL && !has_scheme && curl_url_set(url, CURLUPART_PORT, number, 0) != CURLUE_OK)
        status = error_no_memory(err);
    else if ((whole = part_of(url, CURLUPART_URL)) == NULL || curl_url_set(url, CURLUPART_USER, NULL, 0) != CURLUE_OK ||
             curl_url_set(url, CURLUPART_PASSWORD, NULL, 0) != CURLUE_OK ||
             (shown = part_of(url, CURLUPART_URL)) == NULL)
        status = error_no_memory(err);
    if (status == STATUS_OK) {
        copy_without_slash(server->base, whole);
        copy_without_slash(server->shown, shown);
        take_loopback(host, server);
        server->port = port_of(url);
    }
    char *const parts[] = {scheme, host, port, query, fragment, whole, shown};
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++)
        curl_free(parts[i]);
    return status;
}

static enum status parse_url(const char *text, struct server *server, struct error *err)
{
    char with_scheme[SERVER_TEXT_SIZE];
    bool has_scheme = strstr(text, "://") != NULL;
    CURLU *url = curl_url();
    if (url == NULL)
        return error_no_memory(err);
    (void)snprintf(with_scheme, sizeof with_scheme, "%s%s", has_scheme ? "" : "http://", text);
    enum status status = curl_url_set(url, CURLUPART_URL, with_scheme, CURLU_NON_SUPPORT_SCHEME) != CURLUE_OK
                             ? not_an_address(text, err)
                             : take_parts(url, has_scheme, text, server, err);
    curl_url_cleanup(url);
    return status;
}

static enum status parse_one(const char *text, size_t size, struct server *server, struct error *err)
{
    char copy[SERVER_TEXT_SIZE - 16];
    while (size > 0 && (*text == ' ' || *text == '\t')) {
        text++;
        size--;
    }
    while (size > 0 && (text[size - 1] == ' ' || text[size - 1] == '\t'))
        size--;
    if (size == 0)
        return error_set(err, STATUS_INVALID, "the list of servers has an empty entry");
    if (size >= sizeof copy)
        return error_set(err, STATUS_INVALID, "server \"%.40s...\": longer than %zu bytes", text, sizeof copy - 1);
    memcpy(copy, text, size);
    copy[size] = '\0';
    *server = (struct server){.is_loopback = false};
    return strncmp(copy, unix_prefix, strlen(unix_prefix)) == 0 ? parse_socket(copy, server, err)
                                                                : parse_url(copy, server, err);
}

enum status servers_parse(const char *list, struct server *servers, unsigned *ret_count, struct error *err)
{
    unsigned count = 0;
    for (const char *at = list;; at++) {
        size_t size = strcspn(at, ",");
        if (count == CLIENT_SERVERS_MAX)
            return error_set(err, STATUS_INVALID, "more than %d servers", CLIENT_SERVERS_MAX);
        if (parse_one(at, size, &servers[count++], err) != STATUS_OK)
            return err->code;
        at += size;
        if (*at == '\0')
            break;
    }
    *ret_count = count;
    return STATUS_OK;
}

bool server_is_of(const struct server *server, uid_t owner)
{
    unsigned own = 0, silent = 0;
    if (server->socket[0] != '\0')
        return listener_socket_is_of(server->socket, owner);
    for (unsigned i = 0; i < server->address_count; i++) {
        enum listener listener = listener_at(&server->addresses[i], server->port, owner);
        own += listener == LISTENER_OWN;
        silent += listener == LISTENER_NONE;
    }
    return own > 0 && own + silent == server->address_count;
}
