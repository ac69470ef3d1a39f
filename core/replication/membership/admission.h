/* Admission of new nodes: asking for it, granting it, and promoting learners to voters. Loop thread. */
#ifndef CHRONOS_REPLICATION_MEMBERSHIP_ADMISSION_H
#define CHRONOS_REPLICATION_MEMBERSHIP_ADMISSION_H

#include "lib/transport/transport.h"
#include "replication/forward/forward.h"
#include "replication/raft/conf.h"

struct membership;

/* --- a node without a cluster --- */
/* Asks for admission over a link that this node has opened, and repeats that until it belongs to a cluster. */
void membership_ask_on(struct membership *membership, struct transport_link link);
/* Handles the answer: admission, invitation, or the reason of a refusal. */
must_use bool membership_answered(struct membership *membership, const struct hello *remote, bool is_dialled,
                                  struct bytes payload, struct error *err);

/* --- members --- */
/* True while `admits_only_invited` of the configuration applies. */
bool admission_needs_invitation(const struct membership *membership);
/* Leader: adds the node as a learner. If it is a member already, records its address. */
must_use enum status admission_add(struct membership *membership, uint64_t id, const char *name, const char *address,
                                   struct waiter waiter, struct error *err);
void membership_asked(struct membership *membership, struct transport_link link, const struct hello *remote);
/* Called a few times a second. The leader promotes learners that have caught up and records new addresses of
 * members; a node without a cluster repeats its request. */
void admission_look(struct membership *membership);

/* The link is closed: this node cannot use it to ask for admission or to answer a request. */
void membership_left(struct membership *membership, struct transport_link link);
#endif
