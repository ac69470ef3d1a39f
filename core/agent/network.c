#include "agent/network.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "agent/dial.h"
#include "agent/exit.h"
#include "agent/sockets.h"
#include "agent/text.h"
#include "agent/user.h"
#include "exec/agent_protocol/session.h"
#include "lib/base/system_clock.h"

enum { PIECE_SIZE = 16 << 10, BUFFER_MAX = 256 << 10, FLUSH_MS = 5000 };

/* What stays between links. */
struct network {
    struct protocol_context *context;
    struct protocol_session *session; /* the last one that was ready, to resume it */
    struct network_order order;       /* that the context was made for */
};

struct relay {
    int keeper, node;
    struct protocol_session *session;
    struct buffer plain, wire; /* for the keeper; for the node */
};

/* fds[1] is -1 if the order has one descriptor. False: the parent has ended. */
static bool take_order(struct network_order *order, int fds[2])
{
    union {
        struct cmsghdr header;
        char space[CMSG_SPACE(2 * sizeof(int))];
    } control;
    struct iovec part = {order, sizeof *order};
    struct msghdr message = {
        .msg_iov = &part, .msg_iovlen = 1, .msg_control = &control, .msg_controllen = sizeof control};
    ssize_t size;
    while ((size = recvmsg(STDIN_FILENO, &message, MSG_CMSG_CLOEXEC)) < 0 && errno == EINTR)
        continue;
    if (size != sizeof *order || CMSG_FIRSTHDR(&message) == NULL)
        return false;
    fds[1] = -1;
    memcpy(fds, CMSG_DATA(&control.header), control.header.cmsg_len - CMSG_LEN(0));
    return true;
}

static enum status make_context(struct network *network, const struct network_order *order, struct error *err)
{
    struct protocol_keypair key;
    if (network->context != NULL && network->order.has_pin == order->has_pin &&
        memcmp(network->order.pin, order->pin, sizeof order->pin) == 0 &&
        memcmp(network->order.seed, order->seed, sizeof order->seed) == 0)
        return STATUS_OK;
    protocol_context_free(network->context);
    network->context = NULL;
    network->order = *order;
    if (protocol_keypair_from_seed(order->seed, &key, err) != STATUS_OK)
        return err->code;
    enum status status = protocol_context_new_client(&key, order->has_pin ? order->pin : NULL, &network->context, err);
    protocol_keypair_erase(&key);
    return status;
}

static enum status read_node(struct relay *relay, struct error *err)
{
    char piece[PIECE_SIZE];
    bool has_ended = false;
    ssize_t size = recv(relay->node, piece, sizeof piece, 0);
    if (size < 0 && (errno == EAGAIN || errno == EINTR))
        return STATUS_OK;
    if (size > 0 && protocol_session_receive(relay->session, (struct bytes){piece, (size_t)size}, &relay->plain,
                                             &relay->wire, &has_ended, err) != STATUS_OK)
        return err->code;
    if (size <= 0 || has_ended)
        return error_set(err, STATUS_IO,
                         "it closed the connection; the node may be full, or this is not agents.address");
    return STATUS_OK;
}

static enum status shake_hands(struct relay *relay, int64_t deadline_ms, struct error *err)
{
    bool has_ended;
    enum status status =
        protocol_session_receive(relay->session, (struct bytes){0}, &relay->plain, &relay->wire, &has_ended, err);
    while (status == STATUS_OK && !protocol_session_is_ready(relay->session)) {
        if (!fd_send_all(relay->node, buffer_bytes(&relay->wire), deadline_ms))
            return error_set_errno(err, STATUS_IO, errno, "send");
        buffer_clear(&relay->wire);
        if (!fd_wait(relay->node, POLLIN, deadline_ms))
            return error_set(err, STATUS_TIMEOUT, "no answer to TLS; the node hangs, or this is not agents.address");
        status = read_node(relay, err);
    }
    if (status == STATUS_UNAUTHENTICATED)
        return error_wrap(err, "it does not answer as a node does at agents.address, or is overloaded");
    return status;
}

static enum status open_link(struct network *network, const struct network_order *order, struct relay *relay,
                             struct error *err)
{
    if (make_context(network, order, err) != STATUS_OK ||
        (relay->node < 0 &&
         dial_tcp(order->target, order->proxy, clock_boot_ms() + order->connect_ms, &relay->node, err) != STATUS_OK) ||
        protocol_session_new(network->context, network->session, &relay->session, err) != STATUS_OK)
        return err->code;
    /* A beat must not wait behind megabytes of output. */
    (void)setsockopt(relay->node, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &(int){PIECE_SIZE}, sizeof(int));
    return shake_hands(relay, clock_boot_ms() + order->handshake_ms, err);
}

static bool read_keeper(struct relay *relay)
{
    char piece[PIECE_SIZE];
    struct error err;
    ssize_t size = recv(relay->keeper, piece, sizeof piece, 0);
    if (size <= 0)
        return size < 0 && (errno == EAGAIN || errno == EINTR);
    return protocol_session_send(relay->session, (struct bytes){piece, (size_t)size}, &relay->wire, &err) == STATUS_OK;
}

/* Each direction holds one piece, so a slow reader slows the writer. After a failed write it goes on reading, because
 * a node says why before it closes. */
static void relay_all(struct relay *relay)
{
    struct error err;
    for (;;) {
        if (!fd_send_some(relay->node, &relay->wire))
            buffer_clear(&relay->wire);
        if (!fd_send_some(relay->keeper, &relay->plain))
            return;
        bool has_plain = relay->plain.size > 0, has_wire = relay->wire.size > 0;
        struct pollfd fds[] = {
            {.fd = relay->keeper, .events = (has_wire ? 0 : POLLIN) | (has_plain ? POLLOUT : 0)},
            {.fd = relay->node, .events = (has_plain ? 0 : POLLIN) | (has_wire ? POLLOUT : 0)},
        };
        if (fds[1].events == 0)
            fds[1].fd = -1;
        if (poll(fds, 2, -1) < 0)
            continue;
        if (fds[0].revents & POLLIN ? !read_keeper(relay) : fds[0].revents & (POLLHUP | POLLERR))
            return;
        if (!has_plain && (fds[1].revents & ~POLLOUT) && read_node(relay, &err) != STATUS_OK)
            break;
    }
    (void)fd_send_all(relay->keeper, buffer_bytes(&relay->plain), clock_boot_ms() + FLUSH_MS);
}

/* `failure`: NULL, or why this process must not dial. */
static void serve(struct network *network, const struct network_order *order, const int fds[2],
                  const struct error *failure)
{
    struct relay relay = {.keeper = fds[0], .node = fds[1]};
    struct network_result result = {.status = STATUS_INTERNAL};
    struct error err;
    buffer_init(&relay.plain, BUFFER_MAX);
    buffer_init(&relay.wire, BUFFER_MAX);
    if (failure == NULL)
        result.status = open_link(network, order, &relay, &err);
    if (result.status != STATUS_OK)
        TEXT_COPY(result.message, failure != NULL ? failure->message : err.message);
    if (fd_send_all(relay.keeper, (struct bytes){&result, sizeof result}, clock_boot_ms() + FLUSH_MS) &&
        result.status == STATUS_OK)
        relay_all(&relay);
    protocol_session_free(result.status == STATUS_OK ? network->session : relay.session);
    if (result.status == STATUS_OK)
        network->session = relay.session;
    buffer_erase(&relay.plain);
    buffer_deinit(&relay.wire);
    (void)close(relay.keeper);
    if (relay.node >= 0)
        (void)close(relay.node);
}

int network_main(void)
{
    struct network network = {0};
    struct network_order order;
    struct error err;
    int fds[2];
    bool is_dropped = privileges_drop(&err) == STATUS_OK;
    (void)setsid();                  /* with the terminal of `sudo`, it could type into a shell of root */
    (void)prctl(PR_SET_DUMPABLE, 0); /* it has the key, and jobs may run as the same user */
    (void)prctl(PR_SET_NAME, "chronos-network");
    (void)prctl(PR_SET_PDEATHSIG, SIGKILL); /* after the change of user, which clears it */
    while (take_order(&order, fds))
        serve(&network, &order, fds, is_dropped ? NULL : &err);
    _exit(AGENT_EXIT_OK);
}
