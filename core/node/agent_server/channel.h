/* Messages over the connections of agents: TLS, buffers, and limits on what one agent may send or leave unread. All
 * connections share one epoll descriptor, so that the caller decides how many it serves in a turn. Loop thread. */
#ifndef CHRONOS_NODE_AGENT_SERVER_CHANNEL_H
#define CHRONOS_NODE_AGENT_SERVER_CHANNEL_H

#include "exec/agent_protocol/message.h"
#include "lib/base/turn.h"
#include "node/agent_server/acceptor.h"
#include "node/agent_server/queue.h"

enum {
    CHANNEL_RATE = 2 << 20,       /* bytes a second from one agent, and the largest burst; beyond it reading pauses */
    CHANNEL_MESSAGE_COST = 512,   /* counted for each message besides its bytes */
    CHANNEL_UNSENT_MAX = 2 << 20, /* to one agent, besides one long assignment; then the connection is closed */
    CHANNELS_UNSENT_MAX = 64 << 20,
};

struct channel {
    struct arrival arrival;
    void *owner; /* NULL: none yet, or it has let go */
    struct server_place all, dirty, paused;
    struct buffer plain, wire; /* to send: before and after encryption */
    int64_t credit, credited_ms;
    uint32_t events; /* that epoll watches */
    bool is_closed;
    bool takes_long_reports; /* its agent is admitted; see PROTOCOL_LONG_REPORT_MAX */
};

struct channels {
    int epoll_fd;
    struct server_queue all, dirty, paused;
    size_t unsent;
    /* `message` NULL: bytes that are no message. It may close any channel. The message is borrowed. */
    void (*received)(void *arg, struct channel *channel, const struct protocol_message *message);
    /* Only for channels with an owner, and only during channels_flush: */
    void (*drained)(void *arg, struct channel *channel); /* what had to wait is sent */
    void (*closed)(void *arg, struct channel *channel);  /* it is freed afterwards */
    void *arg;
};

/* Takes the arrival, and delivers its first messages. */
void channel_open(struct channels *channels, const struct arrival *arrival, int64_t now_ms);
void channel_take_long_reports(struct channel *channel);
void channel_send(struct channels *channels, struct channel *channel, enum protocol_type type, const void *body);
/* The next flush sends what it can, and frees the channel. */
void channel_close(struct channels *channels, struct channel *channel);
bool channel_is_congested(const struct channel *channel);

/* Reads from channels that are ready, until the slice is over. */
void channels_read(struct channels *channels, int64_t now_ms, struct turn_slice slice);
void channels_resume(struct channels *channels, int64_t now_ms); /* paused channels that have credit again */
/* Sends and closes, until the slice is over. Never call it from a callback. */
void channels_flush(struct channels *channels, struct turn_slice slice);

#endif
