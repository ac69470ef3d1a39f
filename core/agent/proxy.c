#include "agent/proxy.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "agent/text.h"
#include "lib/base/encoding.h"

static void percent_decode(const char *at, const char *end, char *out)
{
    for (; at < end; at++) {
        if (*at == '%' && end - at > 2 && hex_value(at[1]) >= 0 && hex_value(at[2]) >= 0) {
            *out++ = (char)(hex_value(at[1]) * 16 + hex_value(at[2]));
            at += 2;
        } else {
            *out++ = *at;
        }
    }
    *out = '\0';
}

enum status proxy_parse(const char *url, struct proxy *ret, struct error *err)
{
    struct proxy proxy = {0};
    char authority[PROXY_URL_SIZE + sizeof ":80"];
    if (strlen(url) >= PROXY_URL_SIZE)
        return error_set(err, STATUS_INVALID, "the URL of the proxy is longer than %d bytes", PROXY_URL_SIZE - 1);
    if (strncasecmp(url, "http://", strlen("http://")) == 0)
        url += strlen("http://");
    else if (strstr(url, "://") != NULL)
        return error_set(err, STATUS_INVALID,
                         "the URL of the proxy must begin with http://; the link inside the tunnel has its own TLS");
    const char *at = strrchr(url, '@');
    if (at != NULL) {
        percent_decode(url, at, proxy.credentials);
        url = at + 1;
    }
    size_t size = strcspn(url, "/");
    bool has_port = size > 0 && url[size - 1] != ']' && memchr(url, ':', size) != NULL;
    memcpy(authority, url, size);
    strcpy(authority + size, has_port ? "" : ":80");
    if (address_split(authority, &proxy.address) != NULL || !address_is_callable(&proxy.address))
        return error_set(err, STATUS_INVALID, "the URL of the proxy is not valid; write http://host:port");
    *ret = proxy;
    return STATUS_OK;
}

static bool network_has(char *network, const char *host)
{
    uint8_t first[16], address[16];
    char *slash = strchr(network, '/'), *end;
    int family = strchr(host, ':') != NULL ? AF_INET6 : AF_INET;
    long bits = strtol(slash + 1, &end, 10);
    *slash = '\0';
    if (end == slash + 1 || *end != '\0' || bits < 0 || bits > (family == AF_INET ? 32 : 128) ||
        inet_pton(family, network, first) != 1 || inet_pton(family, host, address) != 1)
        return false;
    for (long bit = 0; bit < bits; bit++)
        if ((first[bit / 8] ^ address[bit / 8]) & (0x80 >> bit % 8))
            return false;
    return true;
}

static bool entry_has(char *entry, const char *host)
{
    if (strcmp(entry, "*") == 0)
        return true;
    if (strchr(entry, '/') != NULL)
        return network_has(entry, host);
    entry += strspn(entry, "*.[");
    bool has_port = strchr(entry, ':') == strrchr(entry, ':');
    entry[strcspn(entry, has_port ? ":]" : "]")] = '\0';
    size_t size = strlen(entry), host_size = strlen(host);
    if (size == 0 || size > host_size || strcasecmp(host + host_size - size, entry) != 0)
        return false;
    return size == host_size || host[host_size - size - 1] == '.';
}

bool proxy_is_bypassed(const char *no_proxy, const char *host)
{
    for (const char *at = no_proxy; *(at += strspn(at, ", ")) != '\0'; at += strcspn(at, ", ")) {
        char entry[ADDRESS_HOST_SIZE + 8];
        text_copy(entry, sizeof entry, at);
        entry[strcspn(entry, ", ")] = '\0';
        if (entry_has(entry, host))
            return true;
    }
    return false;
}

void proxy_write_request(const struct proxy *proxy, const char *target, struct buffer *out)
{
    buffer_appendf(out, "CONNECT %s HTTP/1.1\r\nHost: %s\r\nUser-Agent: chronos-agent/" CHRONOS_VERSION "\r\n", target,
                   target);
    if (proxy->credentials[0] != '\0') {
        buffer_append_string(out, "Proxy-Authorization: Basic ");
        base64_append(BASE64_STANDARD, out, proxy->credentials, strlen(proxy->credentials));
        buffer_append_string(out, "\r\n");
    }
    buffer_append_string(out, "\r\n");
}

enum status proxy_check_answer(const char *head, struct error *err)
{
    char line[80];
    if (strncmp(head, "HTTP/1.", strlen("HTTP/1.")) != 0 || strlen(head) < strlen("HTTP/1.1 200"))
        return error_set(err, STATUS_IO, "it does not speak HTTP");
    TEXT_COPY(line, head + strlen("HTTP/1.1 "));
    line[strcspn(line, "\r\n")] = '\0';
    text_make_printable(line);
    long code = strtol(line, NULL, 10);
    if (code / 100 == 2)
        return STATUS_OK;
    return error_set(err, STATUS_IO, "it answers \"%s\"; %s", line,
                     code == 407       ? "check the user and password in its URL"
                     : code / 100 == 4 ? "it must allow CONNECT to this port"
                                       : "it cannot reach the node");
}
