/* The address at which other nodes reach this one, if cluster.raft.advertise is not set: the entry of
 * cluster.raft.peers at which the node reaches itself. Until it is found, the node neither asks for admission nor
 * founds a cluster. Loop thread. */
#ifndef CHRONOS_REPLICATION_MEMBERSHIP_OWN_ADDRESS_H
#define CHRONOS_REPLICATION_MEMBERSHIP_OWN_ADDRESS_H

#include <stdbool.h>
#include <stdint.h>

struct membership;

struct own_address {
    bool is_wanted; /* the node connects to `peers` to find it */
    bool is_new;    /* found; existing links do not carry it yet */
    bool is_said;   /* logged that it was not found */
    uint64_t began_ns;
};

void own_address_begin(struct membership *membership); /* call it before the first link */
void own_address_found(struct membership *membership, const char *address);
/* Called several times a second. */
void own_address_look(struct membership *membership);

#endif
