#include "agent/uplink.h"

#include <errno.h>
#include <signal.h>
#include <spawn.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agent/dial.h"
#include "agent/sockets.h"
#include "agent/text.h"

enum {
    READ_SIZE = 16 << 10,
    IN_MAX = PROTOCOL_NODE_FRAME_MAX + 4 * READ_SIZE,
    OUT_MAX = (1 << 20) + PROTOCOL_LONG_REPORT_MAX,
    IDLE_CAPACITY_MAX = 4 * READ_SIZE,
};

void uplink_init(struct uplink *uplink)
{
    *uplink = (struct uplink){.orders = -1, .fd = -1};
    buffer_init(&uplink->in, IN_MAX);
    buffer_init(&uplink->out, OUT_MAX);
}

static void stop_process(struct uplink *uplink)
{
    fd_close(&uplink->orders);
    if (uplink->pid != 0 && kill(uplink->pid, SIGKILL) == 0)
        (void)waitpid(uplink->pid, NULL, 0);
    uplink->pid = 0;
}

void uplink_deinit(struct uplink *uplink)
{
    uplink_close(uplink);
    stop_process(uplink);
}

void uplink_reaped(struct uplink *uplink, pid_t pid)
{
    if (pid != uplink->pid)
        return;
    uplink->pid = 0;
    fd_close(&uplink->orders);
}

/* A new program, so that it has none of the keeper's memory. /proc/self/exe is this version, also after an upgrade. */
static int spawn_with_input(int input, pid_t *ret_pid)
{
    static char name[] = "chronos-agent", command[] = "network";
    posix_spawn_file_actions_t actions;
    int failure = posix_spawn_file_actions_init(&actions);
    if (failure != 0)
        return failure;
    failure = posix_spawn_file_actions_adddup2(&actions, input, STDIN_FILENO);
    if (failure == 0)
        failure = posix_spawn(ret_pid, "/proc/self/exe", &actions, NULL, (char *[]){name, command, NULL}, environ);
    (void)posix_spawn_file_actions_destroy(&actions);
    return failure;
}

static enum status start_process(struct uplink *uplink, struct error *err)
{
    int pair[2];
    pid_t pid = 0;
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) != 0)
        return error_set_errno(err, STATUS_INTERNAL, errno, "start the network process");
    int failure = spawn_with_input(pair[1], &pid);
    (void)close(pair[1]);
    if (failure != 0) {
        (void)close(pair[0]);
        return error_set_errno(err, STATUS_INTERNAL, failure, "start the network process");
    }
    uplink->pid = pid;
    uplink->orders = pair[0];
    return STATUS_OK;
}

static bool send_order(int orders, const struct uplink_call *call, const int fds[2])
{
    struct network_order order = {
        .has_pin = call->has_pin, .connect_ms = call->connect_ms, .handshake_ms = call->handshake_ms};
    TEXT_COPY(order.target, call->target);
    TEXT_COPY(order.proxy, settings_proxy_for(call->settings, call->target));
    memcpy(order.seed, call->identity->seed, sizeof order.seed);
    memcpy(order.pin, call->identity->pin, sizeof order.pin);
    size_t size = (fds[1] >= 0 ? 2 : 1) * sizeof *fds;
    union {
        struct cmsghdr header;
        char space[CMSG_SPACE(2 * sizeof(int))];
    } control = {.space = {0}};
    control.header = (struct cmsghdr){.cmsg_len = CMSG_LEN(size), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS};
    memcpy(control.space + CMSG_LEN(0), fds, size);
    struct iovec part = {&order, sizeof order};
    struct msghdr message = {
        .msg_iov = &part, .msg_iovlen = 1, .msg_control = &control, .msg_controllen = CMSG_SPACE(size)};
    bool is_sent = sendmsg(orders, &message, MSG_NOSIGNAL | MSG_DONTWAIT) == sizeof order;
    explicit_bzero(&order, sizeof order);
    return is_sent;
}

/* `node`: a connected socket, or -1. */
static enum status order_link(struct uplink *uplink, const struct uplink_call *call, int node, struct error *err)
{
    int pair[2];
    if (uplink->pid == 0 && start_process(uplink, err) != STATUS_OK)
        return err->code;
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, pair) != 0)
        return error_set_errno(err, STATUS_INTERNAL, errno, "make a socket");
    (void)setsockopt(pair[0], SOL_SOCKET, SO_SNDBUF, &(int){UPLINK_BACKLOG}, sizeof(int));
    uplink->fd = pair[0];
    uplink->has_ended = !send_order(uplink->orders, call, (int[]){pair[1], node});
    (void)close(pair[1]);
    return STATUS_OK;
}

enum status uplink_dial(struct uplink *uplink, const struct uplink_call *call, struct error *err)
{
    int node = -1;
    uplink_close(uplink);
    /* This process connects, because the node admits a local host by the user of its peer. */
    if (call->target[0] == '/' && dial_unix(call->target, &node, err) != STATUS_OK)
        return err->code = STATUS_IO;
    enum status status = order_link(uplink, call, node, err);
    fd_close(&node);
    return status;
}

void uplink_close(struct uplink *uplink)
{
    if (uplink->fd >= 0 && !uplink->is_open)
        stop_process(uplink); /* it may hang in the resolver */
    fd_close(&uplink->fd);
    buffer_erase(&uplink->in);
    buffer_erase(&uplink->out);
    buffer_init(&uplink->in, IN_MAX);
    buffer_init(&uplink->out, OUT_MAX);
    uplink->is_open = uplink->has_ended = false;
    uplink->taken = 0;
}

struct pollfd uplink_pollfd(const struct uplink *uplink)
{
    return (struct pollfd){.fd = uplink->fd, .events = POLLIN | (uplink->out.size > 0 ? POLLOUT : 0)};
}

void uplink_read(struct uplink *uplink)
{
    void *space = buffer_reserve(&uplink->in, READ_SIZE);
    ssize_t size = space != NULL ? recv(uplink->fd, space, READ_SIZE, 0) : 0;
    if (size > 0)
        buffer_commit(&uplink->in, (size_t)size);
    else if (size == 0 || (errno != EAGAIN && errno != EINTR))
        uplink->has_ended = true;
}

static enum uplink_event take_result(struct uplink *uplink, struct error *err)
{
    struct network_result result;
    memcpy(&result, uplink->in.data, sizeof result);
    uplink->taken = sizeof result;
    uplink->is_open = true;
    if (result.status == STATUS_OK)
        return UPLINK_OPENED;
    result.message[sizeof result.message - 1] = '\0';
    text_make_printable(result.message);
    (void)error_set(err, result.status < STATUS_COUNT ? result.status : STATUS_INTERNAL, "%s", result.message);
    return UPLINK_FAILED;
}

static void drop_taken(struct uplink *uplink)
{
    buffer_drop(&uplink->in, uplink->taken);
    uplink->taken = 0;
    if (uplink->in.size == 0 && uplink->in.capacity > IDLE_CAPACITY_MAX) {
        buffer_deinit(&uplink->in);
        buffer_init(&uplink->in, IN_MAX);
    }
}

enum uplink_event uplink_next(struct uplink *uplink, struct protocol_message *ret, struct error *err)
{
    drop_taken(uplink);
    if (!uplink->is_open && uplink->in.size >= sizeof(struct network_result))
        return take_result(uplink, err);
    if (uplink->is_open && uplink->in.size > 0) {
        if (protocol_decode(buffer_bytes(&uplink->in), PROTOCOL_NODE_FRAME_MAX, ret, &uplink->taken, err) != STATUS_OK)
            return UPLINK_FAILED;
        if (uplink->taken > 0)
            return UPLINK_MESSAGE;
    }
    if (!uplink->has_ended)
        return UPLINK_NOTHING;
    (void)error_set(err, STATUS_IO, "%s", uplink->is_open ? "the connection was closed" : "the network process ended");
    return UPLINK_FAILED;
}

void uplink_send(struct uplink *uplink, enum protocol_type type, const void *body)
{
    protocol_encode(type, body, &uplink->out);
}

void uplink_flush(struct uplink *uplink)
{
    if (uplink->fd < 0 || (!uplink->out.failed && fd_send_some(uplink->fd, &uplink->out)))
        return;
    buffer_clear(&uplink->out);
    (void)shutdown(uplink->fd, SHUT_RDWR); /* what has arrived can still be read, and then the end */
}

bool uplink_has_room(const struct uplink *uplink)
{
    return uplink->out.size < UPLINK_BACKLOG && !uplink->out.failed;
}
