/* A foreign web page in a browser must not post a job to a node on the same machine. So a request that changes state
 * needs a Host that names this node, an equal Origin if it has one, and a body that a plain form cannot send. */
#include "node/api/request/origin_check.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

enum { HOST_MAX = 256 };

static bool equals(struct bytes text, const char *word)
{
    return text.size == strlen(word) && strncasecmp(text.data, word, text.size) == 0;
}

/* DNS rebinding cannot redirect a literal address. */
static bool is_address(struct bytes host)
{
    char text[HOST_MAX];
    struct in6_addr address;
    if (host.size >= sizeof text || host.size == 0)
        return false;
    memcpy(text, host.data, host.size);
    text[host.size] = '\0';
    if (text[0] == '[' && text[host.size - 1] == ']') {
        text[host.size - 1] = '\0';
        return inet_pton(AF_INET6, text + 1, &address) == 1;
    }
    return inet_pton(AF_INET, text, &address) == 1 || inet_pton(AF_INET6, text, &address) == 1;
}

static bool is_this_host(const struct api *api, struct bytes host)
{
    char name[HOST_MAX] = "";
    const char *configured = api->config.config->server.http_address;
    const char *colon = strrchr(configured, ':');
    size_t size = colon != NULL ? (size_t)(colon - configured) : strlen(configured);
    if (equals(host, "localhost") || is_address(host))
        return true;
    if (host.size == size && size > 0 && strncasecmp(host.data, configured, size) == 0)
        return true;
    if (gethostname(name, sizeof name - 1) == 0 && equals(host, name))
        return true;
    return equals(host, api->config.config->cluster.node_id);
}

/* Compares "http://host:port" with the Host header, including the port. */
static bool origin_matches(struct bytes origin, struct bytes host)
{
    static const char *const schemes[] = {"http://", "https://"};
    for (size_t i = 0; i < 2; i++) {
        size_t size = strlen(schemes[i]);
        if (origin.size == size + host.size && strncasecmp(origin.data, schemes[i], size) == 0 &&
            strncasecmp((const char *)origin.data + size, host.data, host.size) == 0)
            return true;
    }
    return false;
}

static enum status check_host(const struct api *api, const struct http_request *request, struct error *err)
{
    if (!config_http_is_loopback(api->config.config) || request->host.size == 0 || is_this_host(api, request->host))
        return STATUS_OK;
    return error_set(err, STATUS_FORBIDDEN,
                     "the Host header names \"%.*s\", which is not this node; use its address or localhost",
                     (int)(request->host.size < 100 ? request->host.size : 100), (const char *)request->host.data);
}

static enum status check_origin(const struct http_request *request, struct error *err)
{
    struct bytes origin = http_header_get(request, "Origin"), host = http_header_get(request, "Host");
    if (origin.data == NULL || origin_matches(origin, host))
        return STATUS_OK;
    return error_set(
        err, STATUS_FORBIDDEN,
        "the request comes from a web page of another origin (\"%.*s\"); state can be changed from this node's "
        "own pages only",
        (int)(origin.size < 100 ? origin.size : 100), (const char *)origin.data);
}

/* The media type without parameters. */
static struct bytes media_type(struct bytes value)
{
    const char *text = value.data;
    size_t size = 0;
    while (size < value.size && text[size] != ';' && text[size] != ' ' && text[size] != '\t')
        size++;
    return (struct bytes){text, size};
}

/* An import, whose body has one job a line. */
static bool takes_lines(const struct http_request *request)
{
    static const char path[] = "/api/v1/jobs:import";
    return request->path.size == sizeof path - 1 && memcmp(request->path.data, path, sizeof path - 1) == 0;
}

static bool begins_with(struct bytes text, const char *front)
{
    return text.size >= strlen(front) && memcmp(text.data, front, strlen(front)) == 0;
}

/* Whether this is `curl -d` with JSON, which has a form's type. A web page cannot change the User-Agent of a form. */
static bool is_json_of_curl(const struct http_request *request, struct bytes media)
{
    if (!equals(media, "application/x-www-form-urlencoded") || takes_lines(request))
        return false;
    return begins_with(http_header_get(request, "User-Agent"), "curl/") && begins_with(request->body, "{");
}

/* Probes and metrics reveal nothing about jobs, and load balancers send their own Host. */
enum status origin_check_read(const struct api *api, const struct http_request *request, bool is_proven,
                              struct error *err)
{
    const bool is_resource = begins_with(request->path, "/api/");
    return is_resource && !is_proven ? check_host(api, request, err) : STATUS_OK;
}

enum status origin_check(const struct api *api, const struct http_request *request, bool is_proven, struct error *err)
{
    enum status status = is_proven ? STATUS_OK : check_host(api, request, err);
    if (status == STATUS_OK && !is_proven)
        status = check_origin(request, err);
    if (status != STATUS_OK)
        return status;
    if (request->body.size == 0) /* curl -d '' and others send a form's type without a body */
        return STATUS_OK;
    struct bytes media = media_type(http_header_get(request, "Content-Type"));
    if (equals(media, "application/json") ||
        (request->method == METHOD_PATCH && equals(media, "application/merge-patch+json")) ||
        (takes_lines(request) && equals(media, "application/x-ndjson")))
        return STATUS_OK;
    if (is_json_of_curl(request, media))
        return STATUS_OK;
    return error_set(err, STATUS_UNSUPPORTED_MEDIA,
                     "send the body as application/json (Content-Type: application/json)");
}
