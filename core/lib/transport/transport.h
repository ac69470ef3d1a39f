/* Links between nodes: listening, connecting, and sending frames (docs/internals/transport.md).
 *
 * Every node opens two links to every peer, a control link and a bulk link, and sends on these. On a link that the
 * other node opened, it only answers nodes without a cluster. Frames arrive in order while the link is up. They are
 * lost without notice when the link breaks or more than TRANSPORT_OUTBOX_MAX bytes wait; Raft copes with that. This
 * module does not read the payloads.
 *
 * Loop thread. The process must ignore SIGPIPE. */
#ifndef CHRONOS_LIB_TRANSPORT_TRANSPORT_H
#define CHRONOS_LIB_TRANSPORT_TRANSPORT_H

#include <uv.h>

#include "lib/transport/hello.h"
#include "lib/tls/tls.h"

/* Lower type numbers belong to the transport. */
enum { TRANSPORT_TYPE_FIRST = 16 };

/* Identifies a link; a closed link's value is not used again. */
struct transport_link {
    uint32_t slot, generation;
};

/* Callbacks. They never run inside the function that causes them, except inside transport_flush. `remote` is
 * borrowed. */
struct transport_ops {
    /* A node has introduced itself; its protocol version and, with TLS, its certificate are checked. False: the node
     * is refused and gets the text of `err`. */
    bool (*admit)(void *arg, const struct hello *remote, bool is_dialled, struct error *err);
    void (*up)(void *arg, struct transport_link link, const struct hello *remote, bool is_dialled);
    /* Called once for every `up`, except if a newer link of the same channel replaced this one. So an accepted
     * link never goes down after the `up` of a newer one. */
    void (*down)(void *arg, struct transport_link link, const struct hello *remote, bool is_dialled);
    /* The payload is borrowed for the call. False and `err`: the frame is malformed, and the link is closed. */
    bool (*frame)(void *arg, struct transport_link link, const struct hello *remote, bool is_dialled, uint8_t type,
                  struct bytes payload, struct error *err);
    /* This node has reached itself at `address`, which belongs to a peer without an id. May be NULL. */
    void (*reached_self)(void *arg, const char *address);
    /* A probe of `address` is answered; `admit` follows. May be NULL. */
    void (*probed)(void *arg, const char *address, const struct hello *remote);
    /* Completes an introduction just before it is sent. May be NULL. */
    void (*introduce)(void *arg, struct hello *self);
    /* The next three are only for pinned keys. Whether this key belongs to the node of this name. */
    bool (*trusts)(void *arg, const char *name, const uint8_t key[TLS_KEY_SIZE]);
    /* Responds to the one request of a visitor, who may have any key (lib/transport/visit.h). */
    void (*visited)(void *arg, const uint8_t key[TLS_KEY_SIZE], struct bytes request, struct buffer *response);
    /* A caller at `host` has no valid key, so `remote` proves nothing. True: it gets this node's introduction before
     * the refusal. May be NULL. */
    bool (*greets_stranger)(void *arg, const struct hello *remote, const char *host);
    void *arg;
};

struct transport_config {
    uv_loop_t *loop;
    struct hello self;           /* the channel is ignored */
    const struct tls_files *tls; /* NULL: no TLS; borrowed for the call */
    bool trusts_only_owner;      /* without TLS, the other node must run on this machine, as this user or root */
    uint32_t handshake_ms;       /* 0: 10 s */
    /* 0: a day. With TLS, a link is replaced at this age or up to a tenth earlier. */
    uint32_t link_age_ms;
    /* A link is dead if sent data is not acknowledged for this time (TCP_USER_TIMEOUT). */
    uint32_t silence_ms;
    struct transport_ops ops;
};

struct transport;

must_use enum status transport_new(const struct transport_config *config, struct transport **ret, struct error *err);
/* Listens on an address as "10.0.0.1:7000". With port 0, *ret_port is the port that the system chose. IO: the
 * address is in use, or not one of this machine. */
must_use enum status transport_listen(struct transport *transport, const char *address, int *ret_port,
                                      struct error *err);
/* Closes everything, calls `closed` once on the loop, and then frees the transport. No other callback runs any more. */
void transport_close(struct transport *transport, void (*closed)(void *arg), void *arg);

/* Changes the introduction for new links, for example after joining a cluster. */
void transport_set_self(struct transport *transport, const struct hello *self);
/* Takes ownership of `tls`. New links use it. Existing links are replaced one by one, also those that the other node
 * opened; links to nodes with a revoked certificate are closed at once. Only a pinned context may replace plain links.
 */
void transport_set_tls(struct transport *transport, struct tls_context *tls);
/* With pinned keys: closes the links of nodes that `trusts` refuses by now. */
void transport_check_pins(struct transport *transport);
/* Expiry of this node's certificate, Unix time; INT64_MAX: no TLS. */
int64_t transport_tls_expires_s(const struct transport *transport);
const struct tls_context *transport_tls(const struct transport *transport); /* NULL: no TLS */
int64_t transport_crl_expires_s(const struct transport *transport);         /* see tls_context_crl_expires_s */

struct transport_peer {
    uint64_t id;         /* 0: any node that answers at the address */
    const char *address; /* copied */
    bool is_invited;     /* sends HELLO_INVITES */
    /* Only exchanges introductions, repeatedly, and opens no link: the node may have one under another address. */
    bool is_probe;
};
/* Sets the nodes to connect to. Links to nodes that are not in the list are closed, also those that the other node
 * opened. Links to unchanged peers stay. NO_MEMORY, TOO_MANY, INVALID (an address): nothing changes. */
must_use enum status transport_set_peers(struct transport *transport, const struct transport_peer *peers,
                                         uint32_t count, struct error *err);

/* Both copy the payload; the next transport_flush sends it. False: dropped, because there is no such link or it is
 * full. `type` is at least TRANSPORT_TYPE_FIRST. */
bool transport_send(struct transport *transport, uint64_t peer, enum transport_channel channel, uint8_t type,
                    struct bytes payload);
bool transport_answer(struct transport *transport, struct transport_link link, uint8_t type, struct bytes payload);
void transport_flush(struct transport *transport);
/* Whether the link that this node opened is up. */
bool transport_is_up(const struct transport *transport, uint64_t peer, enum transport_channel channel);
/* The address at which the control link to the peer is up; NULL: it is down. */
const char *transport_reached_at(const struct transport *transport, uint64_t peer);
/* The IP address of a second process that calls with the peer's identity; NULL: there is none. */
const char *transport_clone_of(const struct transport *transport, uint64_t peer);

/* The first byte of REFUSED; a text follows. Other nodes read these numbers: never renumber. */
enum refusal {
    REFUSAL_OTHER = 0,
    REFUSAL_SELF = 1,     /* the node has connected to itself */
    REFUSAL_IDENTITY = 2, /* the key or the certificate does not prove the node's name */
    REFUSAL_CLONE = 3,    /* another process with the node's identity responds */
};
/* With pinned keys: IDENTITY or CLONE if the peer refuses this node for that reason, otherwise OTHER. A stranger at the
 * address of the node `name` does not count. */
enum refusal transport_refusal_by(struct transport *transport, uint64_t peer, const char *name);

/* Reasons for refusing a connection; the names are the values of a metric's label. */
#define TRANSPORT_REFUSALS(X)                                                                                          \
    X(HANDSHAKE, "handshake")   /* timeout, disconnect or TLS failure; port scanners, too */                           \
    X(PROTOCOL, "protocol")     /* malformed data */                                                                   \
    X(IDENTITY, "identity")     /* the certificate is not the node's own */                                            \
    X(MEMBERSHIP, "membership") /* another cluster's node, or another node than expected */                            \
    X(ROOM, "room")             /* too many connections */

enum transport_refusal {
#define X(name, text) TRANSPORT_REFUSED_##name,
    TRANSPORT_REFUSALS(X)
#undef X
        TRANSPORT_REFUSAL_COUNT
};
const char *transport_refusal_name(enum transport_refusal refusal);

struct transport_stats {
    uint32_t dialled_up, accepted_up;
    uint64_t dials_failed, refused[TRANSPORT_REFUSAL_COUNT]; /* refused: connections of other nodes, by reason */
    uint64_t frames_in, frames_out, bytes_in, bytes_out, frames_dropped;
};
void transport_stats_get(const struct transport *transport, struct transport_stats *ret);

#endif
