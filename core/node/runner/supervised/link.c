/* Reads and writes the connection to a supervisor. */
#include <errno.h>
#include <malloc.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/base/system_clock.h"
#include "node/runner/supervised/supervised_internal.h"

enum {
    READS_PER_TURN = 16,
    COPIED_ORDER_MAX = 256 * 1024, /* bytes */
    READY_WAIT_MS = 10 * 1000,
    HANG_UP_WAIT_MS = 5 * 1000,
};

/* A supervisor that cannot be told to cancel must not keep its commands. */
static void lose(struct supervisor_link *link)
{
    if (link->is_lost)
        return;

    link->is_lost = true;
    link->lost_ms = runner_now_ms(link->runner);
    (void)uv_poll_stop(&link->poll); /* cannot fail */
    supervisor_kill(link->runner->supervisors, &link->name);
    supervisors_note_loss(link);
}

/* --- reading --- */

static bool take_frame(struct supervisor_link *link, struct wire_frame *frame)
{
    const enum supervisor_message kind = (enum supervisor_message)frame->kind;
    if (kind == NEWS_LOG) {
        enum log_level level;
        struct log_field fields[WIRE_LOG_FIELDS_MAX + 1];
        if (wire_take_log(&frame->body, &level, fields) && log_enabled(level))
            log_write(level, fields);
        return true;
    }
    if (kind != NEWS_READY)
        return supervised_take_news(link, frame);

    const char *problem = wire_need_text(&frame->body);
    link->is_ready = problem[0] == '\0';
    if (!link->is_ready)
        LOG_WARN("the supervisor of commands cannot work", LOG_STRING("reason", problem));
    return link->is_ready;
}

/* False: nothing more has arrived, or the link is lost. */
static bool receive(struct supervisor_link *link)
{
    const int size = wire_receive(&link->in, link->socket, MSG_DONTWAIT);
    if (size == -1)
        return false;

    struct wire_frame frame;
    bool is_broken = size <= 0;
    while (!is_broken && wire_next(&link->in, &frame, &is_broken))
        is_broken = !take_frame(link, &frame);
    if (is_broken)
        lose(link);
    return !is_broken;
}

/* --- writing --- */

/* An order with a gathered array is sent from its own buffer. In `out` it would need a copy, each write would move its
 * rest, and the link would keep that memory. */
struct order_part {
    struct order_part *next;
    struct buffer data;
    size_t sent;
};

/* Moves the buffer behind the other parts. False: out of memory. */
static bool add_part(struct supervisor_link *link, struct buffer *data)
{
    struct order_part *part = malloc(sizeof *part);
    if (part == NULL)
        return false;
    *part = (struct order_part){.data = *data};
    buffer_init(data, part->data.limit);

    struct order_part **end = &link->parts;
    while (*end != NULL)
        end = &(*end)->next;
    *end = part;
    return true;
}

static void drop_first_part(struct supervisor_link *link)
{
    struct order_part *part = link->parts;
    link->parts = part->next;
    buffer_wipe(&part->data);
    free(part);
#ifdef __GLIBC__
    if (link->parts == NULL)
        (void)malloc_trim(0); /* glibc would keep most of the memory that the arrays have needed */
#endif
}

static void drop_orders(struct supervisor_link *link)
{
    while (link->parts != NULL)
        drop_first_part(link);
    buffer_wipe(&link->out);
}

void supervisor_link_take_order(struct supervisor_link *link, struct buffer *order)
{
    struct buffer *out = supervisor_link_orders(link);
    bool is_moved = order->size > COPIED_ORDER_MAX && !out->failed;
    if (is_moved && out->size > 0)
        is_moved = add_part(link, out);
    if (is_moved)
        is_moved = add_part(link, order);
    if (is_moved)
        return;

    buffer_append(out, order->data, order->size);
    buffer_wipe(order);
}

bool supervisor_link_has_orders(const struct supervisor_link *link)
{
    return link->parts != NULL || link->out.size > 0;
}

/* Sends what the socket takes. False: the connection is broken. */
static bool send_orders(struct supervisor_link *link)
{
    for (struct order_part *part; (part = link->parts) != NULL; drop_first_part(link)) {
        const struct bytes rest = {part->data.data + part->sent, part->data.size - part->sent};
        if (!messages_send_some(link->socket, rest, &part->sent))
            return false;
        if (part->sent < part->data.size)
            return true;
    }
    return messages_send(link->socket, &link->out);
}

/* --- the loop --- */

static void on_ready(uv_poll_t *poll, int status, int events);

static void flush(struct supervisor_link *link)
{
    if (link->is_lost)
        return;
    if (!send_orders(link)) {
        while (receive(link)) /* results that it has sent before its end */
            continue;
        lose(link);
        return;
    }

    const bool is_blocked = supervisor_link_has_orders(link);
    if (is_blocked != link->is_blocked)
        (void)uv_poll_start(&link->poll, is_blocked ? UV_READABLE | UV_WRITABLE : UV_READABLE, on_ready);
    link->is_blocked = is_blocked;
}

static void on_ready(uv_poll_t *poll, int status, int events)
{
    struct supervisor_link *link = poll->data;
    if (status < 0) { /* libuv has stopped the handle */
        while (receive(link))
            continue;
        lose(link);
        return;
    }

    for (int i = 0; i < READS_PER_TURN && receive(link); i++)
        continue;
    if ((events & UV_WRITABLE) != 0)
        flush(link);
}

static void flush_all(uv_prepare_t *prepare)
{
    const struct supervisors *all = prepare->data;
    (void)uv_prepare_stop(prepare); /* cannot fail */
    for (struct supervisor_link *link = all->links; link != NULL; link = link->next)
        flush(link);
}

struct buffer *supervisor_link_orders(struct supervisor_link *link)
{
    (void)uv_prepare_start(&link->runner->supervisors->flush, flush_all); /* cannot fail */
    return &link->out;
}

/* --- start and end --- */

struct supervisor_link *supervisor_link_new(struct runner *runner, const struct run_file_name *name, pid_t child,
                                            int socket)
{
    struct supervisor_link *link = malloc(sizeof *link);
    if (link == NULL) {
        (void)close(socket);
        return NULL;
    }
    *link = (struct supervisor_link){.runner = runner,
                                     .next = runner->supervisors->links,
                                     .name = *name,
                                     .child = child,
                                     .socket = socket,
                                     .told_lease_ms = -1};
    if (uv_poll_init(runner->config.loop, &link->poll, socket) != 0) {
        (void)close(socket);
        free(link);
        return NULL;
    }

    link->poll.data = link;
    uv_unref((uv_handle_t *)&link->poll);
    (void)uv_poll_start(&link->poll, UV_READABLE, on_ready); /* fails only for a descriptor with another handle */
    wire_stream_init_up_to(&link->in, SUPERVISOR_FRAME_MAX);
    buffer_init(&link->out, SIZE_MAX / 2); /* the node's capacity limits it */
    runner->supervisors->links = link;
    return link;
}

/* False: the time is over. */
static bool await(const struct supervisor_link *link, int64_t until_ms)
{
    const int64_t left_ms = until_ms - clock_monotonic_ms();
    if (left_ms <= 0)
        return false;

    struct pollfd polled = {.fd = link->socket, .events = supervisor_link_has_orders(link) ? POLLIN | POLLOUT : POLLIN};
    (void)clock_poll(&polled, 1, left_ms);
    return true;
}

bool supervisor_link_await_ready(struct supervisor_link *link)
{
    const int64_t until_ms = clock_monotonic_ms() + READY_WAIT_MS;
    while (!link->is_ready && !link->is_lost && await(link, until_ms)) {
        flush(link);
        if (!link->is_lost)
            (void)receive(link);
    }
    if (!link->is_ready)
        lose(link);
    return !link->is_lost;
}

void supervisor_link_hang_up(struct supervisor_link *link)
{
    const int64_t until_ms = clock_monotonic_ms() + HANG_UP_WAIT_MS;
    for (bool is_open = !link->is_lost; is_open;) {
        if (!send_orders(link))
            drop_orders(link);
        if (!supervisor_link_has_orders(link))
            (void)shutdown(link->socket, SHUT_WR);
        if (!await(link, until_ms))
            return;

        /* The next process of the node gets these messages again. */
        char ignored[4096];
        const ssize_t size = recv(link->socket, ignored, sizeof ignored, MSG_DONTWAIT);
        is_open = size > 0 || (size < 0 && errno == EAGAIN);
    }
}

static void on_closed(uv_handle_t *handle)
{
    free(handle->data);
}

void supervisor_link_free(struct supervisor_link *link)
{
    struct supervisor_link **at = &link->runner->supervisors->links;
    while (*at != link)
        at = &(*at)->next;
    *at = link->next;

    uv_close((uv_handle_t *)&link->poll, on_closed);
    (void)close(link->socket);
    wire_stream_deinit(&link->in);
    drop_orders(link);
}
