/* Nodes whose disk was rolled back to an earlier state: logs them, and ends a node whose history the cluster has
 * lost. */
#ifndef CHRONOS_REPLICATION_CONSENSUS_LOSSES_H
#define CHRONOS_REPLICATION_CONSENSUS_LOSSES_H

#include "lib/transport/transport.h"
#include "replication/raft/raft.h"

struct consensus;

struct losses {
    bool is_logged;                    /* of this node */
    uint64_t logged[RAFT_MEMBERS_MAX]; /* raft ids of other members that are being repaired */
    uint32_t logged_count;
    uint64_t diverged; /* raft id of the last member that ended with entries that this node lacks; 0: none */
};

/* After a message of another node. Logs the beginning and the end of each repair once. */
void losses_look(struct consensus *consensus);
/* Notifies the leader, and ends the process at once, so that it answers no further read. `other`: the name of the
 * leader. */
_Noreturn void losses_diverged(const struct consensus *consensus, struct transport_link link, const char *other,
                               uint64_t term);

#endif
