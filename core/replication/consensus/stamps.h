/* Stamps are the log's time, which never goes back. If the leader's wall clock is behind the newest stamp (it was
 * set back, or an earlier leader's clock was ahead), stamps continue by the monotonic clock, so that timers do not
 * stall. Loop thread. */
#ifndef CHRONOS_REPLICATION_CONSENSUS_STAMPS_H
#define CHRONOS_REPLICATION_CONSENSUS_STAMPS_H

#include "lib/base/buffer.h"

struct consensus;

/* A stamp was found in the log. One older than the newest is ignored. */
void stamps_seen(struct consensus *consensus, int64_t stamp_ms);
void stamps_follow_state(struct consensus *consensus); /* the state was opened or replaced */
/* Writes the stamp into a command that the leader appends. At feature level 2 it also converts the command to that
 * format. */
void stamps_write(const struct consensus *consensus, struct buffer *command, int64_t stamp_ms);

#endif
