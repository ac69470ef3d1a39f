/* Majorities in plain and joint configurations. */
#ifndef CHRONOS_REPLICATION_RAFT_QUORUM_H
#define CHRONOS_REPLICATION_RAFT_QUORUM_H

#include "replication/raft/conf.h"

/* The highest value that a majority of the voters has reached, and in a joint phase also a majority of the outgoing
 * voters. `values[i]` belongs to conf->members[i]; 0: unknown. A half without members counts as UINT64_MAX. */
uint64_t raft_quorum_value(const struct raft_conf *conf, const uint64_t values[RAFT_MEMBERS_MAX]);

enum raft_tally { RAFT_VOTE_PENDING, RAFT_VOTE_WON, RAFT_VOTE_LOST };
/* `votes[i]`: 1 granted, -1 refused, 0 no answer. A half without members counts as won. */
enum raft_tally raft_quorum_tally(const struct raft_conf *conf, const int8_t votes[RAFT_MEMBERS_MAX]);

#endif
