/* Writes a URL of dkron so that a node sends what Go's HTTP client sends. Messages never quote it: it may have a
 * password. */
#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "ctl/migrate/dkron_job.h"
#include "lib/base/encoding.h"

#define ALPHANUMERIC "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
#define KEPT_IN_PATH ALPHANUMERIC "-._~$&+,/:;=@"

enum { URL_MAX = 8192, HOST_MAX = 253, PORT_MAX = 65535 };

/* Point into a copy of the URL. Only `host` and `path` are never NULL. */
struct url {
    const char *scheme;
    char *user, *password, *host, *path, *query; /* path: without its first "/" */
};

/* Ends the text at `at`, and returns what follows; accepts NULL. */
static char *cut(char *at)
{
    if (at != NULL)
        *at++ = '\0';
    return at;
}

static bool has_control(const char *text)
{
    for (; *text != '\0'; text++)
        if ((unsigned char)*text < 0x20 || *text == 0x7f)
            return true;
    return false;
}

static bool split(char *text, struct url *url)
{
    url->scheme = strncasecmp(text, "http://", 7) == 0    ? "http://"
                  : strncasecmp(text, "https://", 8) == 0 ? "https://"
                                                          : NULL;
    if (url->scheme == NULL || has_control(text))
        return false;
    text += strlen(url->scheme);
    (void)cut(strchr(text, '#')); /* no client sends the fragment */
    url->query = cut(strchr(text, '?'));
    char *path = cut(strchr(text, '/')), *host = cut(strrchr(text, '@'));
    url->host = host != NULL ? host : text;
    url->path = path != NULL ? path : url->host + strlen(url->host);
    url->user = host != NULL ? text : NULL;
    url->password = host != NULL ? cut(strchr(text, ':')) : NULL;
    return true;
}

static size_t address_size(const char *host)
{
    char text[INET6_ADDRSTRLEN] = "";
    struct in6_addr address;
    const size_t size = strcspn(host + 1, "]");
    memcpy(text, host + 1, size < sizeof text ? size : 0);
    return host[size + 1] == ']' && inet_pton(AF_INET6, text, &address) == 1 ? size + 2 : 0;
}

static bool is_server(const char *host)
{
    const size_t size = *host == '[' ? address_size(host) : strspn(host, ALPHANUMERIC "._-");
    if (size == 0 || size > HOST_MAX || host[size] != ':')
        return size > 0 && size <= HOST_MAX && host[size] == '\0';
    const char *port = host + size + 1;
    const long number = strtol(port, NULL, 10);
    return port[strspn(port, "0123456789")] == '\0' && number > 0 && number <= PORT_MAX;
}

/* The byte of the escape at `at`; -1: it is invalid. */
static int escaped_byte(const char *at)
{
    const int high = hex_value(at[1]), low = high >= 0 ? hex_value(at[2]) : -1;
    return low >= 0 ? high * 16 + low : -1;
}

/* Decodes in place. False: an escape is invalid, or the result is no line of text. */
static bool decode(char *text)
{
    char *out = text;
    for (const char *at = text; *at != '\0';) {
        const int byte = *at == '%' ? escaped_byte(at) : (unsigned char)*at;
        if (byte <= 0)
            return false;
        at += *at == '%' ? 3 : 1;
        *out++ = (char)byte;
    }
    *out = '\0';
    return !has_control(text) && utf8_valid(text, strlen(text), NULL);
}

/* Go keeps a path that needs no escape. Otherwise it decodes all of it and encodes it again. */
static bool append_path(struct buffer *out, const char *path)
{
    const bool is_kept = path[strspn(path, KEPT_IN_PATH "!'()*[]%")] == '\0';
    buffer_append_char(out, '/');
    for (const char *at = path; *at != '\0'; at++) {
        const bool is_escape = *at == '%';
        const int byte = is_escape ? escaped_byte(at) : (unsigned char)*at;
        if (byte < 0)
            return false;
        if (is_kept)
            buffer_append(out, at, is_escape ? 3 : 1);
        else if (byte != 0 && strchr(KEPT_IN_PATH, byte) != NULL)
            buffer_append_char(out, (char)byte);
        else
            buffer_appendf(out, "%%%02X", (unsigned)byte);
        at += is_escape ? 2 : 0;
    }
    return true;
}

/* libcurl resolves "." and ".."; its newer versions also if they are escaped. */
static bool has_dot_segment(const char *path)
{
    for (; (path = strchr(path, '/')) != NULL;) {
        int dots = 0;
        for (path++; *path == '.' || strncasecmp(path, "%2e", 3) == 0; dots++)
            path += *path == '.' ? 1 : 3;
        if ((dots == 1 || dots == 2) && (*path == '/' || *path == '\0'))
            return true;
    }
    return false;
}

/* Go sends a query as it is written. */
static void append_query(struct dkron_job *job, struct buffer *out, const char *query)
{
    const size_t before = out->size;
    buffer_append_char(out, '?');
    for (const unsigned char *at = (const unsigned char *)query; *at != '\0'; at++)
        if (*at == ' ' || *at >= 0x80)
            buffer_appendf(out, "%%%02X", *at);
        else
            buffer_append_char(out, (char)*at);
    if (out->size - before != 1 + strlen(query))
        dkron_disable(job, "the job percent-encodes blanks and characters outside ASCII in the query; dkron does not");
}

static void add_auth(struct dkron_job *job, cJSON *webhook, const struct url *url)
{
    if (!decode(url->user) || (url->password != NULL && !decode(url->password)) || strchr(url->user, ':') != NULL) {
        dkron_disable(job, "the user and password of its url are left out, as `auth` cannot have their characters");
        return;
    }
    cJSON *auth = cJSON_AddObjectToObject(webhook, "auth");
    dkron_add_text(job, auth, "type", "basic");
    dkron_add_text(job, auth, "username", url->user);
    dkron_add_text(job, auth, "password", url->password != NULL ? url->password : "");
    dkron_remark(job, "the user and password of its url are in `auth`: write ${file:/path} or ${env:NAME} there");
}

static bool write_url(struct dkron_job *job, const struct url *url, struct buffer *out)
{
    buffer_appendf(out, "%s%s", url->scheme, url->host);
    const size_t path = out->size;
    if (!is_server(url->host) || !append_path(out, url->path) || out->failed != STATUS_OK)
        return false;
    if (has_dot_segment(out->data + path))
        dkron_disable(job, "the job resolves \".\" and \"..\" in the path of its url; dkron sends them");
    if (url->query != NULL && *url->query != '\0')
        append_query(job, out, url->query);
    return out->failed == STATUS_OK;
}

void dkron_add_url(struct dkron_job *job, cJSON *webhook, bool has_authorization)
{
    const char *text = dkron_text(job->config, "url");
    char *copy = strdup(text != NULL ? text : "");
    struct url url = {.user = NULL};
    struct buffer out;
    buffer_init(&out, URL_MAX + 1);
    cJSON *value =
        copy != NULL && split(copy, &url) && write_url(job, &url, &out) ? dkron_webhook_text(out.data) : NULL;
    if (!cJSON_AddItemToObjectCS(webhook, "url", value) || strlen(value->valuestring) > URL_MAX)
        dkron_refuse(job, "it has no url with http:// or https://, a valid host and path, and at most %d bytes",
                     URL_MAX);
    else if (url.user != NULL && has_authorization)
        dkron_remark(job,
                     "left out: the user and password of its url, as dkron sends the header Authorization instead");
    else if (url.user != NULL)
        add_auth(job, webhook, &url);
    buffer_deinit(&out);
    free(copy);
}
