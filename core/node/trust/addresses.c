#include "node/trust/addresses.h"

#include <errno.h>
#include <ifaddrs.h>
#include <stdio.h>
#include <unistd.h>

#include <uv.h>

#include "lib/base/cleanup.h"
#include "lib/base/file.h"
#include "lib/transport/source_address.h"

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
            "must be where the other nodes reach this one, such as 10.0.0.1, [2001:db8::1] or chronos-1.example.org:7000");

    address.port = has_port ? address.port : 0;
    *ret = address;
    return STATUS_OK;
}

void addresses_format(const struct address *address, char out[NODE_ADDRESS_MAX + 1])
{
    (void)snprintf(out, NODE_ADDRESS_MAX + 1, address->kind == ADDRESS_IPV6 ? "[%.*s]:%u" : "%.*s:%u", (int)HOST_MAX,
                   address->host, address->port);
}

static bool format_host(const struct sockaddr *name, char out[ADDRESS_HOST_SIZE])
{
    if (name->sa_family == AF_INET6)
        return uv_ip6_name((const void *)name, out, ADDRESS_HOST_SIZE) == 0;
    if (name->sa_family == AF_INET)
        return uv_ip4_name((const void *)name, out, ADDRESS_HOST_SIZE) == 0;
    return false;
}

static bool is_loopback(const struct address *address)
{
    return strncmp(address->host, "127.", 4) == 0 || strcmp(address->host, "::1") == 0;
}

static bool is_link_local(const struct address *address)
{
    return strncmp(address->host, "fe80:", 5) == 0;
}

bool addresses_is_own(const struct address *address)
{
    if (address->kind == ADDRESS_NAME)
        return false;
    if (is_loopback(address))
        return true;

    /* Unlike the list of libuv, this one has interfaces whose cable is out. */
    struct ifaddrs *list = NULL;
    if (getifaddrs(&list) != 0)
        return false;
    bool is_own = false;
    for (const struct ifaddrs *at = list; at != NULL; at = at->ifa_next) {
        char host[ADDRESS_HOST_SIZE];
        if (at->ifa_addr != NULL && format_host(at->ifa_addr, host))
            is_own |= strcmp(host, address->host) == 0;
    }
    freeifaddrs(list);
    return is_own;
}

/* Replaces the host by the source address of the route to it. Connecting a UDP socket sends nothing. */
static bool find_source(struct address *address)
{
    struct sockaddr_storage name;
    socklen_t size = sizeof name;
    address_to_sockaddr(address, &name);
    const int fd = socket(name.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return false;

    source_address_prefer_stable(fd);
    int failed = connect(fd, (struct sockaddr *)&name, size);
    if (failed == 0)
        failed = getsockname(fd, (struct sockaddr *)&name, &size);
    (void)close(fd); /* nothing was written to it */
    if (failed != 0)
        return false;
    return format_host((struct sockaddr *)&name, address->host);
}

static bool has_default_route(const struct buffer *routes, const char *interface)
{
    char line[64];
    (void)snprintf(line, sizeof line, "\n%.32s\t00000000\t", interface);
    return routes->size > 0 && strstr(routes->data, line) != NULL;
}

static bool starts_with_any(const char *text, const char *const *prefixes)
{
    for (; *prefixes != NULL; prefixes++)
        if (strncmp(text, *prefixes, strlen(*prefixes)) == 0)
            return true;
    return false;
}

enum rank { RANK_UNUSABLE, RANK_LOCAL_IPV4, RANK_IPV6, RANK_IPV4, RANK_ROUTED_IPV4 };

/* Rates an address of an interface. Even a machine on a network without IPv4 can have IPv4 addresses: link-local ones,
 * those of 464XLAT (RFC 7335), and those of its bridges for containers and guests. */
static enum rank rank_of(const char *interface, const struct address *address, const struct buffer *routes)
{
    static const char *const local_networks[] = {"169.254.", "192.0.0.", NULL};
    static const char *const bridges[] = {"docker", "br-", "podman", "cni", "virbr", "lxcbr", "lxdbr", "incusbr", NULL};
    if (address->kind == ADDRESS_IPV6)
        return is_link_local(address) ? RANK_UNUSABLE : RANK_IPV6;
    if (starts_with_any(address->host, local_networks))
        return RANK_LOCAL_IPV4;
    if (has_default_route(routes, interface))
        return RANK_ROUTED_IPV4;
    return starts_with_any(interface, bridges) ? RANK_LOCAL_IPV4 : RANK_IPV4;
}

/* Finds the first address with the best rank up to `limit`, and returns that rank. Without one, *ret stays. */
static enum rank find_best(enum rank limit, struct address *ret)
{
    auto_buffer struct buffer routes = {.limit = ROUTES_SIZE_MAX};
    struct error ignored; /* without routes, the first interface counts */
    if (file_read("/proc/net/route", &routes, &ignored) != STATUS_OK)
        buffer_clear(&routes);

    uv_interface_address_t *list = NULL;
    int count = 0;
    if (uv_interface_addresses(&list, &count) != 0)
        return RANK_UNUSABLE;

    enum rank best = RANK_UNUSABLE;
    for (int i = 0; i < count; i++) {
        const struct sockaddr *name = (const void *)&list[i].address;
        struct address address = {.kind = name->sa_family == AF_INET6 ? ADDRESS_IPV6 : ADDRESS_IPV4};
        if (list[i].is_internal || !format_host(name, address.host))
            continue;
        const enum rank rank = rank_of(list[i].name, &address, &routes);
        if (rank <= best || rank > limit)
            continue;
        best = rank;
        *ret = address;
    }
    uv_free_interface_addresses(list, count);
    return best;
}

void addresses_find_own(struct address *ret)
{
    *ret = (struct address){.kind = ADDRESS_IPV4, .host = "127.0.0.1"};
    if (find_best(RANK_ROUTED_IPV4, ret) != RANK_IPV6)
        return;

    /* An interface often has several IPv6 addresses. The kernel knows which one is valid for the default route. */
    struct address routed = {.kind = ADDRESS_IPV6, .host = "2000::"};
    if (!find_source(&routed))
        return;
    if (!is_link_local(&routed) && !is_loopback(&routed))
        *ret = routed;
}

void addresses_find_successor(struct address *address)
{
    struct address found = *address;
    if (!find_source(&found))
        addresses_find_own(&found);

    const bool is_usable = found.kind == address->kind && !is_loopback(&found) && addresses_is_own(&found);
    if (is_usable)
        memcpy(address->host, found.host, sizeof found.host);
}

struct address addresses_listener_of(const struct address *advertised)
{
    if (is_loopback(advertised) && advertised->kind != ADDRESS_NAME)
        return *advertised;
    if (strcmp(advertised->host, "localhost") == 0)
        return (struct address){ADDRESS_IPV4, advertised->port, "127.0.0.1"};

    struct address own;
    const bool may_be_ipv6 = advertised->kind == ADDRESS_NAME && find_best(RANK_IPV6, &own) == RANK_IPV6;
    if (advertised->kind == ADDRESS_IPV6 || may_be_ipv6)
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
    struct address listener = addresses_listener_of(advertised);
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
