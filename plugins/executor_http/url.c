#include "url.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <curl/curl.h>

#include <chronos/plugin_error.h>
#include <chronos/secret_reference.h>

#include "../template.h"

enum { HOST_MAX = 253, PORT_MAX = 65535, HTTP_PORT = 80, HTTPS_PORT = 443 };

static int32_t url_part(CURLU *parsed, CURLUPart part, unsigned flags, char *out, size_t size)
{
    char *text = NULL;

    if (curl_url_get(parsed, part, &text, flags) != CURLUE_OK || strlen(text) >= size) {
        curl_free(text);
        return CHRONOS_INVALID;
    }
    memcpy(out, text, strlen(text) + 1);
    curl_free(text);
    return CHRONOS_OK;
}

static bool url_has(CURLU *parsed, CURLUPart part)
{
    char *text = NULL;
    bool has = curl_url_get(parsed, part, &text, 0) == CURLUE_OK;

    curl_free(text);
    return has;
}

/* Host names are case-insensitive. */
static void lower_host(char *host)
{
    for (char *at = host; *at != '\0'; at++) {
        *at = *at >= 'A' && *at <= 'Z' ? (char)(*at + ('a' - 'A')) : *at;
    }
}

static int32_t origin_of(CURLU *parsed, char *out, size_t size, struct chronos_error *err)
{
    char scheme[8], host[256], port[8];

    if (url_part(parsed, CURLUPART_SCHEME, 0, scheme, sizeof(scheme)) != CHRONOS_OK ||
        (strcmp(scheme, "http") != 0 && strcmp(scheme, "https") != 0)) {
        return plugin_error(err, CHRONOS_INVALID, 0, "url: must begin with http:// or https://");
    }
    if (url_part(parsed, CURLUPART_HOST, 0, host, sizeof(host)) != CHRONOS_OK || host[0] == '\0' ||
        url_part(parsed, CURLUPART_PORT, CURLU_DEFAULT_PORT, port, sizeof(port)) != CHRONOS_OK) {
        return plugin_error(err, CHRONOS_INVALID, 0, "url: has no valid host");
    }
    lower_host(host);
    (void)snprintf(out, size, "%s://%s:%s", scheme, host, port);
    return CHRONOS_OK;
}

/* The message never quotes the URL: a mistyped one may contain a password. */
static int32_t url_parse(const char *url, CURLU **ret, struct chronos_error *err)
{
    CURLU *parsed = curl_url();

    if (parsed == NULL) {
        return plugin_error_retryable(err, CHRONOS_NOMEM, 0, "no memory for a URL");
    }
    if (curl_url_set(parsed, CURLUPART_URL, url, 0) != CURLUE_OK) {
        curl_url_cleanup(parsed);
        if (strncmp(url, "${", 2) == 0) {
            return plugin_error(
                err, CHRONOS_INVALID, 0,
                "url: looks like a reference but is plain text; use ${env:NAME} or ${var:NAME}, or let another secret store write a file and use ${file:/path}");
        }
        return plugin_error(err, CHRONOS_INVALID, 0, "url: is not a valid http:// or https:// URL%s",
                            strchr(url, ' ') != NULL ? "; write a space as %20" : "");
    }
    *ret = parsed;
    return CHRONOS_OK;
}

/* The position where path, query or fragment begin. A "&" ends the server too: no host contains one, and in
 * "${env:HOOK_URL}&run=..." a query continues. */
static size_t server_end(const char *url)
{
    size_t at = strcspn(url, "/?#&$");

    at = at > 0 && url[at - 1] == ':' && strncmp(url + at, "//", 2) == 0 ? at + 2 : 0; /* after the scheme */
    while (url[at] != '\0' && strchr("/?#&\\", url[at]) == NULL) {
        const char *end = url[at] == '$' && url[at + 1] == '{' ? strchr(url + at, '}') : NULL;
        at = end != NULL ? (size_t)(end - url) + 1 : at + 1; /* a reference such as ${file:/path} */
    }
    return at;
}

static int32_t check_expanded(const char *url, struct chronos_error *err)
{
    char origin[ORIGIN_SIZE];
    CURLU *parsed = NULL;
    int32_t status = url_parse(url, &parsed, err);

    if (status != CHRONOS_OK) {
        return status;
    }
    status = origin_of(parsed, origin, sizeof(origin), err);
    if (status == CHRONOS_OK && (url_has(parsed, CURLUPART_USER) || url_has(parsed, CURLUPART_PASSWORD))) {
        status = plugin_error(err, CHRONOS_INVALID, 0,
                              "url: holds a user or password, which would be shown; use auth.type basic");
    }
    curl_url_cleanup(parsed);
    return status;
}

static size_t span_of(const char *text, const char *more)
{
    size_t size = 0;

    while ((text[size] >= 'a' && text[size] <= 'z') || (text[size] >= 'A' && text[size] <= 'Z') ||
           (text[size] >= '0' && text[size] <= '9') || (text[size] != '\0' && strchr(more, text[size]) != NULL)) {
        size++;
    }
    return size;
}

struct server {
    const char *scheme;
    char host[HOST_MAX + 1];
    long port;
};

/* "http://host:1234/a/path" with nothing to escape is valid without the parser, which takes longer than the other
 * checks of a job together. False: the parser must decide, and `ret` is undefined. */
static bool read_simple(const char *url, struct server *ret)
{
    const bool is_https = strncmp(url, "https://", strlen("https://")) == 0;
    if (!is_https && strncmp(url, "http://", strlen("http://")) != 0) {
        return false;
    }
    ret->scheme = is_https ? "https" : "http";
    ret->port = is_https ? HTTPS_PORT : HTTP_PORT;

    const char *at = url + strlen(ret->scheme) + strlen("://");
    const size_t size = span_of(at, ".-");
    if (size == 0 || size > HOST_MAX) {
        return false;
    }
    memcpy(ret->host, at, size);
    ret->host[size] = '\0';
    lower_host(ret->host);
    at += size;

    const bool has_port = at[0] == ':' && at[1] >= '1' && at[1] <= '9';
    if (has_port) {
        char *end = NULL;
        ret->port = strtol(at + 1, &end, 10);
        at = end;
    }

    const bool has_plain_path = *at == '\0' || (*at == '/' && at[span_of(at, "/._~-")] == '\0');
    return has_plain_path && ret->port <= PORT_MAX;
}

/* libcurl rewrites other hosts, such as "0x7f.1" to "127.0.0.1". */
static bool is_canonical(const char *host)
{
    struct in_addr ignored;
    const bool is_name = host[0] >= 'a' && host[0] <= 'z';

    return is_name || inet_pton(AF_INET, host, &ignored) == 1;
}

int32_t url_origin(const char *url, char *out, size_t size, struct chronos_error *err)
{
    struct server server;
    if (read_simple(url, &server) && is_canonical(server.host)) {
        (void)snprintf(out, size, "%s://%s:%ld", server.scheme, server.host, server.port);
        return CHRONOS_OK;
    }

    CURLU *parsed = NULL;
    int32_t status = url_parse(url, &parsed, err);

    if (status == CHRONOS_OK) {
        status = origin_of(parsed, out, size, err);
        curl_url_cleanup(parsed);
    }
    return status;
}

int32_t url_encode_query(char **url, struct chronos_error *err)
{
    const char *query = strchr(*url, '?');
    if (query == NULL) {
        return CHRONOS_OK;
    }

    size_t size = (size_t)(query - *url);
    char *encoded = malloc(size + strlen("%XX") * strlen(query) + 1);
    if (encoded == NULL) {
        return plugin_error_retryable(err, CHRONOS_NOMEM, 0, "no memory for a URL");
    }

    memcpy(encoded, *url, size);
    for (const char *at = query; *at != '\0'; at++) {
        if ((unsigned char)*at < 0x80) {
            encoded[size++] = *at;
        } else {
            size += (size_t)snprintf(encoded + size, sizeof("%XX"), "%%%02X", (unsigned char)*at);
        }
    }
    encoded[size] = '\0';

    free(*url);
    *url = encoded;
    return CHRONOS_OK;
}

int32_t url_check(const char *url, bool saving, const struct chronos_run *run, struct chronos_error *err)
{
    char *expanded = NULL;
    size_t size = strlen(url);

    struct server server;
    if (read_simple(url, &server)) {
        return CHRONOS_OK;
    }
    if (memmem(url, server_end(url), "{{", 2) != NULL) {
        return plugin_error(err, CHRONOS_INVALID, 0,
                            "url: placeholders are possible in path and query; scheme, host and port must be fixed");
    }
    int32_t status = saving ? template_check("url", url, size, err) : CHRONOS_OK;
    if (status != CHRONOS_OK || (saving && text_has_secret(url))) {
        return status;
    }
    status = template_expand(url, size, run, ESCAPE_URL, &expanded, &size, err);
    if (status == CHRONOS_OK) {
        status = check_expanded(expanded, err);
        free(expanded);
    }
    return status;
}
