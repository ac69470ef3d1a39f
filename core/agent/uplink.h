/* The keeper's end of a link: messages to and from one node, through the network process. Nothing blocks. */
#ifndef CHRONOS_AGENT_UPLINK_H
#define CHRONOS_AGENT_UPLINK_H

#include <poll.h>
#include <sys/types.h>

#include "agent/identity.h"
#include "agent/network.h"
#include "agent/settings.h"

enum { UPLINK_BACKLOG = 32 << 10 }; /* bytes that wait to be sent, from which on it has no room */

struct uplink {
    pid_t pid;  /* of the network process; 0: none */
    int orders; /* to that process */
    int fd;     /* of the link; -1: none */
    bool is_open;
    bool has_ended; /* nothing follows the bytes in `in` */
    size_t taken;   /* bytes of `in` that the last message borrows */
    struct buffer in, out;
};

void uplink_init(struct uplink *uplink);
void uplink_deinit(struct uplink *uplink); /* ends the network process */
/* Tell it about each child that waitpid(2) returns. */
void uplink_reaped(struct uplink *uplink, pid_t pid);

struct uplink_call {
    const char *target; /* host:port, or the absolute path of a socket */
    const struct identity *identity;
    const struct settings *settings;
    bool has_pin;
    uint32_t connect_ms, handshake_ms;
};
/* Closes the previous link, and starts the network process if there is none. */
must_use enum status uplink_dial(struct uplink *uplink, const struct uplink_call *call, struct error *err);
void uplink_close(struct uplink *uplink);

struct pollfd uplink_pollfd(const struct uplink *uplink);
void uplink_read(struct uplink *uplink); /* after an event of poll(2) */

enum uplink_event {
    UPLINK_NOTHING,
    UPLINK_OPENED,  /* the node has proved its key */
    UPLINK_MESSAGE, /* it borrows from the uplink until the next call of any function but uplink_send */
    UPLINK_FAILED,  /* `err` is as in network_result; close the link */
};
enum uplink_event uplink_next(struct uplink *uplink, struct protocol_message *ret, struct error *err);

/* Queues a message. A failure ends the link. */
void uplink_send(struct uplink *uplink, enum protocol_type type, const void *body);
void uplink_flush(struct uplink *uplink);
bool uplink_has_room(const struct uplink *uplink);

#endif
