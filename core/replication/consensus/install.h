/* Connects snapshots and the raft core: writes and sends what the core asks for, and installs a received snapshot in
 * place of state and log. Loop thread. */
#ifndef CHRONOS_REPLICATION_CONSENSUS_INSTALL_H
#define CHRONOS_REPLICATION_CONSENSUS_INSTALL_H

#include "lib/base/data_dir.h"
#include "replication/log/log.h"
#include "replication/snapshot/snapshots.h"

struct consensus;

struct installing {
    enum { INSTALL_NONE, INSTALL_DRAINING, INSTALL_LOADING, INSTALL_SWITCHING } stage;
    struct raft_snapshot_meta meta;
    struct log_hard_state hard;
    char kept[DATA_DIR_PATH_SIZE]; /* the snapshot's file */
};

/* Opens consensus->snapshots. Blocks. */
must_use enum status install_open(struct consensus *consensus, struct error *err);
/* Continues running work. Called after something was applied, stored, loaded or requested. */
void install_step(struct consensus *consensus);
void install_begin(struct consensus *consensus, const struct raft_snapshot_meta *meta,
                   const struct raft_hard_state *hard);
/* The log has stored that it begins after the snapshot. */
void install_switched(struct consensus *consensus);
bool install_is_under_way(const struct consensus *consensus); /* meanwhile this node applies no entries */
/* The core asks for a snapshot for a node whose next entries are no longer in the log; it repeats that until there
 * is one. */
void install_take_for_peer(struct consensus *consensus);

#endif
