/* Looks a TCP socket up by its two addresses: with sock_diag(7), or in /proc/net if the kernel lacks that.
 *
 * The kernel reports uid 0 for a socket that its process has closed, and a listener in place of a connection that does
 * not exist. Neither must count as root. */
#include "lib/base/process/socket_owner.h"

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { LINE_SIZE = 256, WORDS = 4, WORD_DIGITS = 8, REPLY_SIZE = 1024, OVERFLOW_UID_DEFAULT = 65534 };

struct endpoint {
    struct in6_addr address; /* IPv4 as ::ffff:a.b.c.d */
    uint16_t port;           /* in network byte order */
    uint32_t interface;      /* of a link-local address; otherwise 0 */
};

struct found_socket {
    uid_t user;
    bool is_held; /* by a process */
    bool is_listener;
};

static struct endpoint endpoint_of(const struct sockaddr_storage *name)
{
    if (name->ss_family == AF_INET6) {
        const struct sockaddr_in6 *v6 = (const void *)name;
        return (struct endpoint){v6->sin6_addr, v6->sin6_port, v6->sin6_scope_id};
    }

    struct sockaddr_in v4;
    memcpy(&v4, name, sizeof v4);
    struct endpoint endpoint = {.address.s6_addr = {[10] = 0xff, [11] = 0xff}, .port = v4.sin_port};
    endpoint.address.s6_addr32[WORDS - 1] = v4.sin_addr.s_addr;
    return endpoint;
}

static bool is_ipv4(const struct endpoint *endpoint)
{
    return IN6_IS_ADDR_V4MAPPED(&endpoint->address);
}

/* --- sock_diag --- */

static void copy_address(uint32_t out[WORDS], const struct endpoint *endpoint, bool as_ipv4)
{
    if (as_ipv4)
        out[0] = endpoint->address.s6_addr32[WORDS - 1];
    else
        memcpy(out, &endpoint->address, sizeof endpoint->address);
}

/* Finds the socket at `local` that is connected to `remote`, or else the listener at `local`. The kernel has replied
 * when send returns. A request for IPv4 also finds an IPv6 socket with mapped addresses. */
static bool find_by_netlink(const struct endpoint *local, const struct endpoint *remote, struct found_socket *ret)
{
    static thread_local int fd = -1;
    static thread_local uint32_t sequence;
    if (fd < 0)
        fd = socket(AF_NETLINK, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
    if (fd < 0)
        return false;

    struct {
        struct nlmsghdr header;
        struct inet_diag_req_v2 body;
    } request = {
        .header = {.nlmsg_len = sizeof request,
                   .nlmsg_type = SOCK_DIAG_BY_FAMILY,
                   .nlmsg_flags = NLM_F_REQUEST,
                   .nlmsg_seq = ++sequence},
        .body = {.sdiag_family = is_ipv4(local) ? AF_INET : AF_INET6,
                 .sdiag_protocol = IPPROTO_TCP,
                 .idiag_states = UINT32_MAX,
                 .id = {.idiag_sport = local->port,
                        .idiag_dport = remote->port,
                        .idiag_if = local->interface,
                        .idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}}},
    };
    copy_address(request.body.id.idiag_src, local, is_ipv4(local));
    copy_address(request.body.id.idiag_dst, remote, is_ipv4(local));
    if (send(fd, &request, sizeof request, 0) != (ssize_t)sizeof request)
        return false;

    struct {
        struct nlmsghdr header;
        struct inet_diag_msg body;
        char attributes[REPLY_SIZE];
    } reply;
    ssize_t size;
    do
        size = recv(fd, &reply, sizeof reply, 0);
    while (size >= (ssize_t)sizeof reply.header && reply.header.nlmsg_seq != sequence);
    if (size < (ssize_t)NLMSG_LENGTH(sizeof reply.body) || reply.header.nlmsg_type != SOCK_DIAG_BY_FAMILY)
        return false;

    *ret = (struct found_socket){.user = reply.body.idiag_uid,
                                 .is_held = reply.body.idiag_inode != 0,
                                 .is_listener = reply.body.idiag_state == TCP_LISTEN};
    return true;
}

/* --- /proc/net --- */

/* Appends " ADDRESS:PORT" as the kernel prints it: each 32 bits of the address in the byte order of the machine. */
static char *print_endpoint(char *at, const struct endpoint *endpoint, bool as_ipv4)
{
    *at++ = ' ';
    for (int word = as_ipv4 ? WORDS - 1 : 0; word < WORDS; word++)
        at += snprintf(at, WORD_DIGITS + 1, "%08X", endpoint->address.s6_addr32[word]);
    return at + snprintf(at, sizeof ":FFFF", ":%04X", ntohs(endpoint->port));
}

/* Reads what follows the addresses in a line: "STATE QUEUES TIMER RETRANSMITS UID TIMEOUT INODE". */
static struct found_socket parse_columns(char *columns)
{
    enum { STATE = 0, UID = 4, INODE = 6 };
    struct found_socket found = {.is_held = false};
    char *rest = NULL;
    const char *column = strtok_r(columns, " ", &rest);
    for (int i = 0; column != NULL && i <= INODE; i++, column = strtok_r(NULL, " ", &rest)) {
        if (i == STATE)
            found.is_listener = strtoul(column, NULL, 16) == TCP_LISTEN;
        else if (i == UID)
            found.user = (uid_t)strtoul(column, NULL, 10);
        else if (i == INODE)
            found.is_held = strtoul(column, NULL, 10) != 0;
    }
    return found;
}

static bool find_in_table(bool as_ipv4, const struct endpoint *local, const struct endpoint *remote,
                          struct found_socket *ret)
{
    FILE *table = fopen(as_ipv4 ? "/proc/self/net/tcp" : "/proc/self/net/tcp6", "re");
    if (table == NULL)
        return false;

    char wanted[LINE_SIZE] = ":", line[LINE_SIZE], *match = NULL;
    (void)print_endpoint(print_endpoint(wanted + 1, local, as_ipv4), remote, as_ipv4);
    while (match == NULL && fgets(line, sizeof line, table) != NULL)
        match = strstr(line, wanted);
    (void)fclose(table); /* opened read-only */

    if (match != NULL)
        *ret = parse_columns(match + strlen(wanted));
    return match != NULL;
}

static bool find_in_proc(const struct endpoint *local, const struct endpoint *remote, struct found_socket *ret)
{
    if (is_ipv4(local) && find_in_table(true, local, remote, ret))
        return true;
    return find_in_table(false, local, remote, ret);
}

/* --- users --- */

static bool read_first_line(const char *path, char line[LINE_SIZE])
{
    FILE *file = fopen(path, "re");
    if (file == NULL)
        return false;

    const bool has_line = fgets(line, LINE_SIZE, file) != NULL;
    (void)fclose(file); /* opened read-only */
    return has_line;
}

/* Returns the id that the kernel reports for all users who have none in this user namespace; -1: each user has one. */
static int64_t find_overflow_uid(void)
{
    char line[LINE_SIZE];
    if (read_first_line("/proc/self/uid_map", line) && strstr(line, " 4294967295") != NULL)
        return -1;
    return read_first_line("/proc/sys/kernel/overflowuid", line) ? strtol(line, NULL, 10) : OVERFLOW_UID_DEFAULT;
}

static bool is_mapped(uid_t user)
{
    static thread_local bool is_read;
    static thread_local int64_t overflow_uid;
    if (!is_read)
        overflow_uid = find_overflow_uid();
    is_read = true;
    return user != overflow_uid;
}

bool user_is_own_or_root(uid_t user)
{
    return user == 0 || user == geteuid();
}

/* --- sockets --- */

static bool is_loopback(const struct endpoint *endpoint)
{
    return IN6_IS_ADDR_LOOPBACK(&endpoint->address) ||
           (is_ipv4(endpoint) && endpoint->address.s6_addr[12] == IN_LOOPBACKNET);
}

static bool find_peer(const struct endpoint *own, const struct endpoint *peer, struct found_socket *ret)
{
    if (find_by_netlink(peer, own, ret))
        return true;

    /* Reading /proc takes milliseconds, so callers from other machines must not cause it. */
    const bool is_local = is_loopback(peer) || IN6_ARE_ADDR_EQUAL(&peer->address, &own->address);
    if (!is_local)
        return false;

    /* The error is the same for a missing socket and a missing kernel module, but the own end is never missing. */
    struct found_socket ignored;
    if (find_by_netlink(own, peer, &ignored))
        return false;
    return find_in_proc(peer, own, ret);
}

static bool find_tcp_owner(int fd, const struct sockaddr_storage *own_name, uid_t *ret)
{
    struct sockaddr_storage peer_name = {};
    socklen_t size = sizeof peer_name;
    if (getpeername(fd, (struct sockaddr *)&peer_name, &size) != 0)
        return false;

    const struct endpoint own = endpoint_of(own_name), peer = endpoint_of(&peer_name);
    struct found_socket found;
    if (!find_peer(&own, &peer, &found))
        return false;
    if (!found.is_held || found.is_listener || !is_mapped(found.user))
        return false;

    /* After a reset, a new connection of another user may have the same addresses. */
    *ret = found.user;
    return getpeername(fd, (struct sockaddr *)&peer_name, &size) == 0;
}

static bool find_unix_owner(int fd, uid_t *ret)
{
    struct ucred peer;
    socklen_t size = sizeof peer;
    if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0)
        return false;

    *ret = peer.uid;
    if (is_mapped(peer.uid))
        return true;

    /* A container may really run as the overflow uid. Only a process of the same user can be signalled. */
    return peer.uid == geteuid() && peer.pid > 0 && kill(peer.pid, 0) == 0;
}

bool socket_peer_owner(int fd, uid_t *ret)
{
    struct sockaddr_storage name = {};
    socklen_t size = sizeof name;
    if (getsockname(fd, (struct sockaddr *)&name, &size) != 0)
        return false;

    if (name.ss_family == AF_UNIX)
        return find_unix_owner(fd, ret);
    return find_tcp_owner(fd, &name, ret);
}

bool socket_listener_is_own(const struct sockaddr_storage *address)
{
    const struct endpoint own = endpoint_of(address), nobody = {.port = 0};
    struct found_socket found = {.is_held = false};
    if (!find_by_netlink(&own, &nobody, &found))
        (void)find_in_proc(&own, &nobody, &found); /* otherwise `found` stays as it is */
    return found.is_held && found.user == geteuid() && is_mapped(found.user);
}
