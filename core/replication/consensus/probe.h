/* The check that comes before each change of the voters (replication/raft/probe.h). Loop thread. */
#ifndef CHRONOS_REPLICATION_CONSENSUS_PROBE_H
#define CHRONOS_REPLICATION_CONSENSUS_PROBE_H

#include "replication/consensus/consensus.h"
#include "replication/raft/probe.h"

/* Leader: as raft_probe_change, with a message for the user. BUSY lasts at most three seconds. */
must_use enum status consensus_probe(struct consensus *consensus, const struct raft_conf_change *change,
                                     struct raft_probe *probe, struct error *err);

#endif
