/* Encoding of the core's messages on a node link (docs/internals/formats.md, "Messages of consensus"). Fields that are
 * zero are left out, whatever the type. The link identifies the sender. */
#ifndef CHRONOS_REPLICATION_CONSENSUS_MESSAGE_H
#define CHRONOS_REPLICATION_CONSENSUS_MESSAGE_H

#include "lib/base/error.h"
#include "replication/raft/raft.h"

/* On failure, sets the buffer's `failed`. */
void message_encode(const struct raft_message *message, struct buffer *out);

/* Memory for what a decoded message points to, reused for each message. The largest frame limits its size. */
struct message_room {
    struct raft_entry *entries;
    uint32_t capacity;
    struct raft_snapshot_meta snapshot;
};
void message_room_deinit(struct message_room *room); /* accepts a zeroed one */

/* `from` is the peer of the link. The entries' data and a chunk are borrowed from `encoded`, everything else from
 * `room` until its next use. MALFORMED: incomplete, damaged, or with fields that this version does not know.
 * NO_MEMORY. The core checks the values. */
must_use enum status message_decode(struct bytes encoded, uint64_t from, struct message_room *room,
                                    struct raft_message *ret, struct error *err);

#endif
