#include "node/agent_server/channel.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/transport/frame.h"

enum {
    READ_SIZE = 16 * 1024,
    EVENTS_AT_ONCE = 64,
    CONGESTED_BYTES = 64 * 1024,
    /* A byte that carries no data counts so many times: small TLS records, such as key updates, cost the most. */
    OVERHEAD_COST = 32,
};

/* An idle channel holds no memory in its buffers. */
static void free_if_empty(struct buffer *buffer)
{
    size_t limit = buffer->limit;
    if (buffer->size > 0)
        return;
    buffer_deinit(buffer);
    buffer_init(buffer, limit);
}

static void watch(struct channels *channels, struct channel *channel)
{
    uint32_t events = (channel->paused.queue == NULL ? EPOLLIN : 0u) | (channel->wire.size > 0 ? EPOLLOUT : 0u);
    struct epoll_event event = {.events = events, .data.ptr = channel};
    if (events != channel->events && epoll_ctl(channels->epoll_fd, EPOLL_CTL_MOD, channel->arrival.fd, &event) != 0)
        channel_close(channels, channel);
    channel->events = events;
}

/* Only the long values of a report may exceed the usual frame. */
static bool is_too_long(const struct protocol_message *message, size_t size)
{
    if (size <= FRAME_HEADER_SIZE + PROTOCOL_AGENT_FRAME_MAX)
        return false;
    return message->type != PROTOCOL_REPORT ||
           size - message->report.report.long_values.size > FRAME_HEADER_SIZE + PROTOCOL_AGENT_FRAME_MAX;
}

static void deliver(struct channels *channels, struct channel *channel)
{
    struct buffer *input = &channel->arrival.input;
    struct protocol_message message;
    struct error ignored; /* an agent must not be able to fill the log */
    size_t used = 0, size;
    while (!channel->is_closed && used < input->size) {
        struct bytes rest = {input->data + used, input->size - used};
        const size_t frame_max = channel->takes_long_reports ? PROTOCOL_LONG_REPORT_MAX : PROTOCOL_AGENT_FRAME_MAX;
        const enum status status = protocol_decode(rest, frame_max, &message, &size, &ignored);
        if (status != STATUS_OK || is_too_long(&message, size)) {
            channels->received(channels->arg, channel, NULL);
            channel_close(channels, channel);
            return;
        }
        if (size == 0)
            break;
        used += size;
        channel->credit -= CHANNEL_MESSAGE_COST;
        channels->received(channels->arg, channel, &message);
    }
    if (used > 0)
        buffer_consume(input, used);
    free_if_empty(input);
}

void channel_open(struct channels *channels, const struct arrival *arrival, int64_t now_ms)
{
    struct channel *channel = malloc(sizeof *channel);
    struct epoll_event event = {.events = EPOLLIN, .data.ptr = channel};
    if (channel == NULL || epoll_ctl(channels->epoll_fd, EPOLL_CTL_ADD, arrival->fd, &event) != 0) {
        (void)close(arrival->fd); /* the agent calls again */
        protocol_session_free(arrival->session);
        free(arrival->input.data);
        free(channel);
        return;
    }
    *channel = (struct channel){.arrival = *arrival, .credit = CHANNEL_RATE, .credited_ms = now_ms, .events = EPOLLIN};
    buffer_init(&channel->plain, CHANNEL_UNSENT_MAX);
    buffer_init(&channel->wire, CHANNEL_UNSENT_MAX);
    server_queue_add(&channels->all, &channel->all);
    deliver(channels, channel);
}

void channel_take_long_reports(struct channel *channel)
{
    if (!channel->takes_long_reports)
        channel->arrival.input.limit += PROTOCOL_LONG_REPORT_MAX - PROTOCOL_AGENT_FRAME_MAX;
    channel->takes_long_reports = true;
}

/* A congested channel gets no assignment, so it holds at most one that is long. */
static void make_room(struct channel *channel, enum protocol_type type, const void *body)
{
    enum { TLS_SHARE = 64 }; /* records add less than this part */
    const size_t size = type == PROTOCOL_ASSIGN ? ((const struct protocol_assign *)body)->assignment.size : 0;
    if (size > CHANNEL_UNSENT_MAX / 2)
        channel->plain.limit = channel->wire.limit = CHANNEL_UNSENT_MAX + size + size / TLS_SHARE;
}

void channel_send(struct channels *channels, struct channel *channel, enum protocol_type type, const void *body)
{
    if (channel->is_closed)
        return;
    make_room(channel, type, body);
    size_t before = channel->plain.size;
    protocol_encode(type, body, &channel->plain);
    channels->unsent += channel->plain.size - before;
    server_queue_add(&channels->dirty, &channel->dirty);
}

void channel_close(struct channels *channels, struct channel *channel)
{
    channel->is_closed = true;
    server_queue_add(&channels->dirty, &channel->dirty);
}

bool channel_is_congested(const struct channel *channel)
{
    return channel->plain.size + channel->wire.size > CONGESTED_BYTES;
}

/* --- reading --- */

static void add_credit(struct channel *channel, int64_t now_ms)
{
    channel->credit += (now_ms - channel->credited_ms) * (CHANNEL_RATE / 1000);
    if (channel->credit > CHANNEL_RATE)
        channel->credit = CHANNEL_RATE;
    channel->credited_ms = now_ms;
}

static void receive(struct channels *channels, struct channel *channel, int64_t now_ms)
{
    char data[READ_SIZE];
    struct error ignored; /* the agent sees the end of the link, and calls again */
    struct buffer *input = &channel->arrival.input;
    size_t had = input->size, unsent = channel->wire.size;
    bool has_ended = false;
    ssize_t size = recv(channel->arrival.fd, data, sizeof data, 0);
    if (size < 0 && (errno == EAGAIN || errno == EINTR))
        return;
    bool is_read = size > 0 && protocol_session_receive(channel->arrival.session, (struct bytes){data, (size_t)size},
                                                        input, &channel->wire, &has_ended, &ignored) == STATUS_OK;
    channels->unsent += channel->wire.size - unsent;
    if (is_read) {
        add_credit(channel, now_ms);
        channel->credit -= size * OVERHEAD_COST - (int64_t)(input->size - had) * (OVERHEAD_COST - 1);
        deliver(channels, channel);
    }
    if (!is_read || has_ended)
        channel_close(channels, channel);
    else if (channel->credit < 0)
        server_queue_add(&channels->paused, &channel->paused);
    watch(channels, channel);
}

void channels_read(struct channels *channels, int64_t now_ms, struct turn_slice slice)
{
    struct epoll_event events[EVENTS_AT_ONCE];
    int count = epoll_wait(channels->epoll_fd, events, EVENTS_AT_ONCE, 0);
    for (int i = 0; i < count && (i == 0 || !turn_slice_is_over(slice)); i++) { /* the others stay ready */
        struct channel *channel = events[i].data.ptr;
        if (!channel->is_closed && (events[i].events & ~(uint32_t)EPOLLOUT) != 0)
            receive(channels, channel, now_ms);
        if ((events[i].events & EPOLLOUT) != 0)
            server_queue_add(&channels->dirty, &channel->dirty);
    }
}

void channels_resume(struct channels *channels, int64_t now_ms)
{
    for (struct server_place *place = channels->paused.first, *next; place != NULL; place = next) {
        struct channel *channel = OWNER_OF(place, channel, paused);
        next = place->next;
        add_credit(channel, now_ms);
        if (channel->credit >= 0) {
            server_queue_leave(place);
            watch(channels, channel);
        }
    }
}

/* --- writing --- */

/* False: the connection has failed, or its agent does not read. */
static bool transmit(struct channels *channels, struct channel *channel)
{
    struct error ignored; /* as in receive */
    struct buffer *plain = &channel->plain, *wire = &channel->wire;
    channels->unsent -= plain->size + wire->size;
    bool is_good = plain->failed == STATUS_OK &&
                   protocol_session_send(channel->arrival.session, buffer_bytes(plain), wire, &ignored) == STATUS_OK;
    if (plain->size > 0)
        explicit_bzero(plain->data, plain->size); /* assignments have secrets */
    buffer_clear(plain);
    ssize_t sent = is_good && wire->size > 0 ? send(channel->arrival.fd, wire->data, wire->size, MSG_NOSIGNAL) : 0;
    if (sent > 0)
        buffer_consume(wire, (size_t)sent);
    else if (sent < 0 && errno != EAGAIN && errno != EINTR)
        is_good = false;
    channels->unsent += wire->size;
    free_if_empty(plain);
    free_if_empty(wire);
    if (wire->capacity == 0 && plain->capacity == 0)
        plain->limit = wire->limit = CHANNEL_UNSENT_MAX;
    return is_good && !(channels->unsent > 2 * (size_t)CHANNELS_UNSENT_MAX && wire->size > 0);
}

static void channel_free(struct channels *channels, struct channel *channel)
{
    if (channel->owner != NULL)
        channels->closed(channels->arg, channel);
    channels->unsent -= channel->wire.size;
    server_queue_leave(&channel->all);
    server_queue_leave(&channel->dirty);
    server_queue_leave(&channel->paused);
    /* A child between fork and exec may hold the descriptor, so closing it does not end its events. */
    (void)epoll_ctl(channels->epoll_fd, EPOLL_CTL_DEL, channel->arrival.fd, NULL);
    (void)close(channel->arrival.fd); /* the agent repeats what has no answer */
    protocol_session_free(channel->arrival.session);
    buffer_deinit(&channel->arrival.input);
    buffer_deinit(&channel->plain);
    buffer_deinit(&channel->wire);
    free(channel);
}

void channels_flush(struct channels *channels, struct turn_slice slice)
{
    while (channels->dirty.first != NULL) {
        struct channel *channel = OWNER_OF(channels->dirty.first, channel, dirty);
        bool was_congested = channel_is_congested(channel);
        server_queue_leave(&channel->dirty);
        if (!transmit(channels, channel) || channel->is_closed) {
            channel_free(channels, channel);
        } else {
            watch(channels, channel);
            if (was_congested && !channel_is_congested(channel) && channel->owner != NULL)
                channels->drained(channels->arg, channel);
        }
        if (turn_slice_is_over(slice))
            return;
    }
}
