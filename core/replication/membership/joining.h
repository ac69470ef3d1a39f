/* A node that founded its own cluster by default, and that another cluster invites. It leaves its own cluster if no
 * data is lost by that (docs/internals/formats.md, "Node links"). Loop thread. */
#ifndef CHRONOS_REPLICATION_MEMBERSHIP_JOINING_H
#define CHRONOS_REPLICATION_MEMBERSHIP_JOINING_H

#include "lib/transport/transport.h"

struct membership;

/* Leader: invites a node of another cluster over this link. */
void joining_ask(struct membership *membership, struct transport_link link);
/* The invited node answers. If it accepts, its owner starts it again without data. */
must_use bool joining_asked(struct membership *membership, struct transport_link link, const struct hello *remote,
                            struct bytes payload, struct error *err);
/* The decoded answer: OK, or the reason of a refusal. False: damaged. */
enum { JOINING_REASON_MAX = 512 };
struct joining_answer {
    enum status status;
    char reason[JOINING_REASON_MAX];
};
must_use bool joining_read_answer(struct bytes payload, struct joining_answer *ret);

#endif
