#include "lib/auth/provider_url.h"

#include <string.h>
#include <strings.h>

/* `size`: of the host, without a port. */
static bool is_loopback(const char *host, size_t size)
{
    bool is_number = strspn(host, "0123456789.") >= size;
    return (size == 9 && strncasecmp(host, "localhost", size) == 0) ||
           (size == 5 && strncmp(host, "[::1]", size) == 0) ||
           (size >= 9 && strncmp(host, "127.", 4) == 0 && is_number);
}

const char *provider_url_check(const char *url, bool allows_http)
{
    static const char https[] = "https://", http[] = "http://";
    bool is_https = strncmp(url, https, sizeof https - 1) == 0, is_http = strncmp(url, http, sizeof http - 1) == 0;
    if (!is_https && !is_http)
        return "must begin with https://";
    for (const char *at = url; *at != '\0'; at++)
        if (*at <= ' ' || *at > '~' || strchr("\"<>\\^`{|}", *at) != NULL)
            return "has a character that no URL has";
    const char *host = url + (is_https ? sizeof https : sizeof http) - 1;
    size_t authority = strcspn(host, "/?#"), size = host[0] == '[' ? strcspn(host, "]") + 1 : strcspn(host, ":/?#");
    if (size == 0 || size > authority)
        return "has no host";
    if (memchr(host, '@', authority) != NULL)
        return "has a user name; leave that out";
    if (strchr(host, '#') != NULL)
        return "has a fragment; leave that out";
    if (is_http && !allows_http && !is_loopback(host, size))
        return "must begin with https://, since secrets are sent to it";
    return NULL;
}
