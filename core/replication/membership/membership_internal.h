/* Shared by the files of this module. */
#ifndef CHRONOS_REPLICATION_MEMBERSHIP_MEMBERSHIP_INTERNAL_H
#define CHRONOS_REPLICATION_MEMBERSHIP_MEMBERSHIP_INTERNAL_H

#include "lib/base/limits.h"
#include "replication/membership/admission.h"
#include "replication/membership/founding.h"
#include "replication/membership/invitation.h"
#include "replication/membership/joining.h"
#include "replication/membership/levels.h"
#include "replication/membership/membership.h"
#include "replication/membership/origin.h"
#include "replication/membership/own_address.h"
#include "replication/membership/removal.h"
#include "replication/membership/replacing.h"
#include "replication/membership/searching.h"
#include "replication/membership/voters.h"

/* A node that has connected. It may be a leader whose log has not reached this node yet, or a member with a new
 * address. */
struct acquaintance {
    uint64_t id;
    struct id cluster_id; /* this node may have belonged to no cluster when it connected */
    bool is_name_proven;
    char address[HELLO_ADDRESS_SIZE];
};
/* A node without a cluster that this node has connected to. If it is a member, this node tells it. */
struct guest {
    struct transport_link link;
    uint64_t id;
};
enum { ACQUAINTANCES_MAX = 2 * RAFT_MEMBERS_MAX, JOINS_MAX = 16 /* requests for admission that are being decided */ };

/* An invited node, to which the leader connects. */
struct invitation {
    struct waiter waiter;
    uint64_t deadline_ns;
    /* The link on which the node answered; its admission is running; generation 0: no answer yet. */
    struct transport_link link;
    uint32_t serial;  /* distinguishes it from earlier invitations in this element */
    bool asks_peers;  /* the node has answered, and asks its own peers for admission */
    bool was_removed; /* the state has the node as removed, and is about to delete that */
    bool comes;       /* the node leaves its own cluster, and will connect again */
    /* The link on which the node answered that it is busy; it is asked there again. generation 0: none. */
    struct transport_link busy;
    char name[NODE_NAME_MAX + 1], address[NODE_ADDRESS_MAX + 1];
};
enum { INVITATIONS_MAX = 8 };

struct membership {
    struct membership_config config;
    struct transport *transport; /* NULL: no other nodes */
    struct hello self;
    struct acquaintance acquaintances[ACQUAINTANCES_MAX];
    uint32_t acquaintance_count;
    struct raft_log_id called_for; /* the configuration from which the list of links was made */
    bool calls_changed;            /* make the list of links again, even if `called_for` is current */
    struct invitation invitations[INVITATIONS_MAX];
    struct transport_link contacts[CONFIG_LIST_MAX]; /* links on which this node can ask for admission */
    uint32_t contact_count;
    struct guest guests[ACQUAINTANCES_MAX];
    uint32_t guest_count;
    uint32_t joins;   /* running admissions of guests */
    bool is_joining;  /* admitted; the log does not have it yet */
    bool is_given_up; /* this node leaves its own cluster for another one: it refuses writes of clients */
    struct own_address own_address;
    uint64_t refusal_logged; /* hash of the last logged reason, to log each reason once */
    struct levels levels;
    struct removals removals;
    struct raft_probe promotion; /* of a learner to a voter */
    struct replacing replacing;
    struct voters voters;
    struct moves { /* the last member that changed its address */
        uint64_t node, since_ns;
        uint32_t count;
    } moves;
    struct origin origin;
    struct searching searching;
    uint64_t looks; /* calls of membership_look */
    struct founding founding;
};

/* The state of consensus, valid until the next call into it. */
static inline const struct consensus_status *standing(const struct membership *membership)
{
    return consensus_status(membership->config.consensus);
}

/* --- membership.c --- */
uint64_t membership_now_ns(const struct membership *membership); /* monotonic */
int64_t membership_now_ms(const struct membership *membership);

/* --- peers.c --- */
bool peers_is_listed(const struct transport_peer *peers, uint32_t count, const char *address);
void peers_describe_self(struct membership *membership);
/* The link on which a node has named another address may be dead without notice. */
void peers_forget_other_address(struct membership *membership, uint64_t id, const char *address);
/* Reads from the state which cluster this one was restored from. */
void peers_note_origin(struct membership *membership);
/* This node has joined a cluster: new links say so. */
void peers_joined(struct membership *membership);

#endif
