/* The members of the cluster: links to them, admission, invitation, promotion, removal, and founding. Loop thread. */
#ifndef CHRONOS_REPLICATION_MEMBERSHIP_MEMBERSHIP_H
#define CHRONOS_REPLICATION_MEMBERSHIP_MEMBERSHIP_H

#include "lib/transport/transport.h"
#include "replication/applier/applier.h"
#include "replication/consensus/consensus.h"
#include "replication/consensus/job_callbacks.h"
#include "replication/forward/forward.h"

struct default_zones;
struct membership;

struct membership_config {
    const struct clock *clock;
    const char *node_id;
    uint64_t node;        /* this node's raft id */
    struct id cluster_id; /* from the log; zero: this node belongs to no cluster yet */
    /* Where other nodes reach this one. NULL with a transport: at one of `peers`, see own_address.h. */
    const char *raft_advertise;
    const char *const *peers; /* addresses to ask for admission */
    uint32_t peer_count;
    bool bootstrap; /* an empty data directory founds a cluster */
    /* `bootstrap` is not in the configuration: the node leaves the cluster that it founded if another one invites it */
    bool is_bootstrap_default;
    uint32_t bootstrap_expect; /* number of nodes in `peers` that found a cluster together; 0: off */
    bool admits_only_invited;  /* while the links have no TLS, only a request to the API changes who is a member */
    int64_t election_timeout_ms, lease_timeout_ms;
    struct consensus *consensus;
    struct forward *forward;
    struct applier *applier;
    const struct leader_ops *leader; /* borrowed until membership_free; may be filled later */
    /* See struct cluster_config. NULL: the node keeps its cluster. */
    void (*superseded)(void *arg, const char *address);
    void (*second)(void *arg);
    void (*invited)(void *arg);
    void (*find_zones)(void *arg, struct default_zones *ret);
    void *superseded_arg; /* for these four callbacks */
};

must_use enum status membership_open(const struct membership_config *config, struct membership **ret,
                                     struct error *err);
void membership_free(struct membership *membership); /* accepts NULL; waiters get no answer */
/* How this node introduces itself on new links. Borrowed. */
const struct hello *membership_introduce(struct membership *membership);
/* Sets the fields that change over time, just before the introduction is sent. */
void membership_complete_introduction(const struct membership *membership, struct hello *self);
void membership_publish_http(struct membership *membership, const char *address); /* before the first link */
void membership_advertise(struct membership *membership, const char *address);    /* only while this node is alone */
void membership_move(struct membership *membership, const char *address); /* the same, and opens all links again */
/* Calls a member at this address, unless it is reachable. */
void membership_call_at(struct membership *membership, uint64_t id, const char *address);
/* NULL: no links any more. Borrowed */
void membership_connect(struct membership *membership, struct transport *transport);
void membership_begin(struct membership *membership); /* links work: founding can begin */

/* --- changes of membership, on any node: the leader makes them. result.status BUSY: the node to remove has runs --- */
must_use enum status membership_ask(struct membership *membership, const struct member_request *request,
                                    struct waiter waiter, struct error *err);
/* Only on the leader. */
must_use enum status membership_do(struct membership *membership, const struct member_request *request,
                                   struct waiter waiter, struct error *err);

/* --- links, see struct transport_ops --- */
must_use bool membership_admit(struct membership *membership, const struct hello *remote, bool is_dialled,
                               struct error *err);
void membership_link_up(struct membership *membership, struct transport_link link, const struct hello *remote,
                        bool is_dialled);
void membership_link_down(struct membership *membership, struct transport_link link, const struct hello *remote,
                          bool is_dialled);
void membership_reached_self(struct membership *membership, const char *address);
void membership_probed(struct membership *membership, const char *address, const struct hello *remote);
/* Handles FRAME_JOIN, _ADMITTED, _COME, _COMES or _MOVED; false and `err`: the frame is malformed. */
must_use bool membership_receive(struct membership *membership, struct transport_link link, const struct hello *remote,
                                 bool is_dialled, enum cluster_frame type, struct bytes payload, struct error *err);
/* The node belongs to this node's cluster. */
bool membership_is_peer(const struct membership *membership, const struct hello *remote);

/* --- events --- */
/* The log has stored that this node belongs to the cluster. */
void membership_entered(struct membership *membership, const struct id *cluster_id);
void membership_read_state(struct membership *membership);       /* the state's list of draining nodes has changed */
void membership_replaced(struct membership *membership);         /* a snapshot has replaced the state */
void membership_led(struct membership *membership, bool is_led); /* whether this node has a leader has changed */
void membership_set_held(struct membership *membership, bool is_held); /* the cluster holds its jobs for a twin */
/* The configuration may have changed: updates the list of links. Cheap if it has not. */
void membership_follow(struct membership *membership);
void membership_look(struct membership *membership);                    /* ten times a second */
bool membership_expire(struct membership *membership, uint64_t now_ns); /* true while a request waits */
void membership_abandon(struct membership *membership);

/* --- status --- */
/* False: no twin with a leader was seen in the last seconds. */
bool membership_twin(const struct membership *membership, struct twin *ret);
bool membership_is_held(const struct membership *membership);
bool membership_is_twin(const struct membership *membership, const struct hello *remote);
bool membership_is_left_behind(const struct membership *membership); /* a later twin refuses this node's key */
/* False: this node waits for its peers, or a twin replaces its cluster. */
bool membership_may_campaign(const struct membership *membership);
/* The node leaves once its runs have ended. */
bool membership_is_draining(const struct membership *membership, uint64_t node);
/* On an elected node, raises the level in force to the one that all members support, and at least to LEVEL_FLOOR. */
void membership_raise_level(struct membership *membership);
/* The newest feature level that the node supports; 0: unknown. */
uint32_t membership_level_of(const struct membership *membership, uint64_t node);
/* 0: the number is odd, or has been even only for a short time */
uint32_t membership_even_voters(const struct membership *membership);

#endif
