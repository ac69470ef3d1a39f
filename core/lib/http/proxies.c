#include "lib/http/proxies.h"

#include <string.h>
#include <strings.h>

#include "lib/base/address.h"
#include "lib/http/http_internal.h"

enum { ENTRY_TEXT_SIZE = 64 }; /* enough for an IPv6 address with brackets and a port */

void trusted_proxies_add(struct trusted_proxies *proxies, const char *text)
{
    if (strcmp(text, "unix") == 0)
        proxies->has_unix = true;
    else if (proxies->count < CONFIG_LIST_MAX)
        proxies->count += ip_network_parse(text, &proxies->networks[proxies->count]);
}

bool trusted_proxies_have(const struct trusted_proxies *proxies, const uint8_t *address)
{
    if (address == NULL)
        return proxies->has_unix;
    for (uint32_t i = 0; i < proxies->count; i++)
        if (ip_network_contains(&proxies->networks[i], address))
            return true;
    return false;
}

static bool is_blank(char c)
{
    return c == ' ' || c == '\t';
}

/* Removes the last entry from a list with commas, and returns it without blanks. */
static struct bytes take_last_entry(struct bytes *list)
{
    const char *text = list->data;
    size_t begin = list->size, end = list->size;
    while (begin > 0 && text[begin - 1] != ',')
        begin--;
    list->size = begin > 0 ? begin - 1 : 0;

    while (begin < end && is_blank(text[begin]))
        begin++;
    while (begin < end && is_blank(text[end - 1]))
        end--;
    return (struct bytes){text + begin, end - begin};
}

/* Reads an address, to which some proxies add the port. False leaves `ret` unchanged. */
static bool parse_entry(struct bytes entry, uint8_t ret[IP_SIZE])
{
    char text[ENTRY_TEXT_SIZE] = "";
    if (entry.size >= sizeof text)
        return false;
    memcpy(text, entry.data, entry.size);

    struct address with_port;
    if (address_split(text, &with_port) == NULL)
        return ip_parse(with_port.host, ret);
    return ip_parse(text, ret);
}

const uint8_t *trusted_proxies_find_client(const struct trusted_proxies *proxies, const struct http_request *request,
                                           uint8_t storage[IP_SIZE])
{
    static const char name[] = "X-Forwarded-For";
    const uint8_t *client = request->peer;
    if (!trusted_proxies_have(proxies, client))
        return client;

    /* Several headers are one list: HAProxy adds its own header after that of the client. */
    for (size_t i = request->header_count; i-- > 0;) {
        const struct http_header *header = &request->headers[i];
        if (header->name.size != sizeof name - 1 || strncasecmp(header->name.data, name, sizeof name - 1) != 0)
            continue;

        struct bytes list = header->value;
        do {
            if (!parse_entry(take_last_entry(&list), storage))
                return client;
            client = storage;
            if (!trusted_proxies_have(proxies, client))
                return client;
        } while (list.size > 0);
    }
    return client;
}

static bool begins_with(struct bytes name, const char *prefix)
{
    /* The first letter settles most headers, and this runs for each request. */
    const bool may_match = name.size > 0 && (*(const char *)name.data | ' ') == prefix[0];
    return may_match && name.size >= strlen(prefix) && strncasecmp(name.data, prefix, strlen(prefix)) == 0;
}

bool request_is_relayed(const struct http_request *request)
{
    /* The executor of webhooks sends the last header with each request, also after a redirect. */
    static const char *const prefixes[] = {
        "forwarded",      "x-forwarded",      "x-original-forwarded", "via", "x-real-ip", "x-client-ip",
        "true-client-ip", "cf-connecting-ip", "x-chronos-attempt"};
    for (size_t i = 0; i < request->header_count; i++)
        for (size_t j = 0; j < sizeof prefixes / sizeof *prefixes; j++)
            if (begins_with(request->headers[i].name, prefixes[j]))
                return true;
    return false;
}

void http_server_trust_proxy(struct http_server *server, const char *text)
{
    trusted_proxies_add(&server->proxies, text);
}
