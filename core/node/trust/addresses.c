#include "node/trust/addresses.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include <uv.h>

#include "lib/base/cleanup.h"
#include "lib/base/file.h"

enum { HOST_MAX = NODE_ADDRESS_MAX + 1 - sizeof "[]:65535", PORTS_TRIED = 32, ROUTES_SIZE_MAX = 1 << 20 };

enum status addresses_parse(const char *text, struct address *ret, struct error *err)
{
    const char *bracket = strrchr(text, ']');
    const bool has_port = strchr(bracket != NULL ? bracket : text, ':') != NULL;
    char complete[ADDRESS_HOST_SIZE];
    (void)snprintf(complete, sizeof complete, "%.200s%s", text, has_port ? "" : ":1");

    struct address address = {.kind = ADDRESS_NONE};
    const char *wrong = address_split(complete, &address);
    const bool is_wildcard = strcmp(address.host, "0.0.0.0") == 0 || strcmp(address.host, "::") == 0;
    const bool fits = strlen(text) <= NODE_ADDRESS_MAX && strlen(address.host) <= HOST_MAX;
    const bool is_good = wrong == NULL && address_is_callable(&address) && !is_wildcard && fits;
    if (!is_good)
        return error_set_field(
            err, STATUS_INVALID, "/address",
            "must be where the other nodes reach this one, such as 10.0.0.1 or chronos-1.example.org:7000");

    address.port = has_port ? address.port : 0;
    *ret = address;
    return STATUS_OK;
}

void addresses_format(const struct address *address, char out[NODE_ADDRESS_MAX + 1])
{
    (void)snprintf(out, NODE_ADDRESS_MAX + 1, address->kind == ADDRESS_IPV6 ? "[%.*s]:%u" : "%.*s:%u", (int)HOST_MAX,
                   address->host, address->port);
}

static bool has_default_route(const struct buffer *routes, const char *interface)
{
    char line[64];
    (void)snprintf(line, sizeof line, "\n%.32s\t00000000\t", interface);
    return routes->size > 0 && strstr(routes->data, line) != NULL;
}

void addresses_find_own(struct address *ret)
{
    auto_buffer struct buffer routes = {.limit = ROUTES_SIZE_MAX};
    struct error ignored; /* without routes, the first interface counts */
    if (file_read("/proc/net/route", &routes, &ignored) != STATUS_OK)
        buffer_clear(&routes);

    uv_interface_address_t *list = NULL;
    int count = 0;
    *ret = (struct address){.kind = ADDRESS_IPV4, .host = "127.0.0.1"};
    if (uv_interface_addresses(&list, &count) != 0)
        return;

    int best = 0;
    for (int i = 0; i < count; i++) {
        const bool is_usable = !list[i].is_internal && list[i].address.address4.sin_family == AF_INET;
        const int rank = has_default_route(&routes, list[i].name) ? 2 : 1;
        if (!is_usable || rank <= best)
            continue;
        best = rank;
        (void)uv_ip4_name(&list[i].address.address4, ret->host, sizeof ret->host); /* fits */
    }
    uv_free_interface_addresses(list, count);
}

static struct address listener_of(const struct address *advertised)
{
    const bool is_loopback = strncmp(advertised->host, "127.", 4) == 0 || strcmp(advertised->host, "::1") == 0;
    if (is_loopback && advertised->kind != ADDRESS_NAME)
        return *advertised;
    if (strcmp(advertised->host, "localhost") == 0)
        return (struct address){ADDRESS_IPV4, advertised->port, "127.0.0.1"};
    if (advertised->kind == ADDRESS_IPV6)
        return (struct address){ADDRESS_IPV6, advertised->port, "::"};
    return (struct address){ADDRESS_IPV4, advertised->port, "0.0.0.0"};
}

/* Returns 0 or an errno. */
static int try_bind(const struct address *address)
{
    struct sockaddr_storage name;
    address_to_sockaddr(address, &name);
    const int fd = socket(name.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0), on = 1;
    if (fd < 0)
        return errno;

    (void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on); /* as the real listener does */
    int failure = 0;
    if (bind(fd, (struct sockaddr *)&name, sizeof name) != 0)
        failure = errno;
    (void)close(fd); /* nothing was written to it */
    return failure;
}

enum status addresses_choose(struct address *advertised, bool may_move, char out[NODE_ADDRESS_MAX + 1],
                             struct error *err)
{
    struct address listener = listener_of(advertised);
    int failure = try_bind(&listener);
    for (int left = may_move ? PORTS_TRIED : 0; left > 0 && listener.port < UINT16_MAX; left--) {
        if (failure != EADDRINUSE)
            break;
        listener.port++;
        failure = try_bind(&listener);
    }
    if (failure != 0)
        return error_set_errno(err, STATUS_CONFLICT, failure, "this node cannot listen on port %u", listener.port);

    advertised->port = listener.port;
    addresses_format(&listener, out);
    return STATUS_OK;
}
