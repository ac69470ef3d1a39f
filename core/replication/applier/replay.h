/* Applies the entries of the log up to `until` that the state does not have, before applier and log have threads. It
 * starts no run: all sessions in the log are over. Blocks. */
#ifndef CHRONOS_REPLICATION_APPLIER_REPLAY_H
#define CHRONOS_REPLICATION_APPLIER_REPLAY_H

#include "replication/log/log.h"
#include "replication/log/salvage.h"
#include "state/state.h"

must_use enum status replay_log(struct state *state, struct log *log, uint64_t until, struct error *err);
/* The same for a damaged log, which must have all these entries. */
must_use enum status replay_salvaged(struct state *state, const struct log_salvage *log, uint64_t until,
                                     struct error *err);

#endif
