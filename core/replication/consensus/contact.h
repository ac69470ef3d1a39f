/* The connection of this node to its cluster: when a leader last sent something, and whether a majority can be
 * reached. Loop thread. */
#ifndef CHRONOS_REPLICATION_CONSENSUS_CONTACT_H
#define CHRONOS_REPLICATION_CONSENSUS_CONTACT_H

#include <stdbool.h>
#include <stdint.h>

#include "lib/base/error.h"

struct consensus;

struct contact {
    uint64_t started_ns;
    /* Monotonic time of the leader's last message, or when this node last led; 0: never since the start. */
    uint64_t heard_ns;
    uint64_t followed_ns;   /* of the last message of another leader; 0: none since the start */
    uint64_t leaderless_ns; /* since when no leader is known; 0: one is known */
    uint64_t unserved_ns;   /* since when no leader takes this member's proposals; 0: a leader does */
    /* No majority: the links to it are down, it stopped answering this node as leader, or no leader was found for
     * NO_QUORUM_ELECTIONS timeouts. */
    bool is_lost;
    uint64_t led_term; /* the term in which this node leads; 0: it does not lead */
    bool is_silent;    /* leader: no majority has answered for half an election timeout */
    bool is_deposed;   /* this node stepped down as leader because of that, and knows no leader since */
    bool must_tell;    /* the clients that wait for its proposals have not been answered yet */
};

void contact_begin(struct consensus *consensus);
void contact_heard(struct consensus *consensus); /* this term's leader has sent something */
/* Computes what requests ask for, once for all of them. Called ten times a second and when a link changes. */
void contact_look(struct consensus *consensus);
/* Called when the role or term of this node changes. */
void contact_follow_role(struct consensus *consensus, bool is_leading, uint64_t term);

/* Called ten times a second: checks whether this node is still a member. */
void contact_look_for_removal(struct consensus *consensus);

/* Whether a proposal can reach a leader. False on a node without any log entries, which does not know the members
 * yet. */
bool contact_has_leader(const struct consensus *consensus);
/* True for a leader that has lost the majority and has not stepped down yet: new proposals would not be committed. */
bool contact_is_cut_off(const struct consensus *consensus);
/* See cluster_unserved_ms. */
int64_t contact_unserved_ms(const struct consensus *consensus);

#endif
