/* Invitations: the leader connects to a node in order to admit it. Loop thread. */
#ifndef CHRONOS_REPLICATION_MEMBERSHIP_INVITATION_H
#define CHRONOS_REPLICATION_MEMBERSHIP_INVITATION_H

#include "lib/transport/transport.h"
#include "replication/raft/raft.h"
#include "state/outcome.h"

struct member_request;
struct membership;

/* Only on the leader. */
must_use enum status invitation_begin(struct membership *membership, const struct member_request *request,
                                      struct waiter waiter, struct error *err);
/* Ends the invitations of nodes that were admitted through their own cluster.raft.peers. */
void invitation_settle(struct membership *membership, const struct raft_status *status);
/* A node has answered this node's connection. It may have an invitation, or may not know yet that it was admitted. */
void membership_reached(struct membership *membership, struct transport_link link, const struct hello *remote);
/* True on a leader that invites a node of that name. */
bool membership_invites(const struct membership *membership, const char *name);
/* Handles the answer of an invited node that founded its own cluster: it leaves that cluster, or says why not. */
must_use bool membership_comes(struct membership *membership, struct transport_link link, const struct hello *remote,
                               struct bytes payload, struct error *err);
void membership_list_invited(const struct membership *membership, struct transport_peer *out, uint32_t *count);
bool invitation_expire(struct membership *membership, uint64_t now_ns); /* true while an invitation waits */
void invitation_abandon(struct membership *membership, const char *message);

#endif
