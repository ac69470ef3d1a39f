/* Edits of jobs that the leader has appended and not applied yet. If another node sends an edit that expects a
 * version which one of these entries replaces, the leader refuses it at once: apply would refuse it too, after one
 * more log entry. The other node then makes the edit again and resends it. Loop thread. */
#ifndef CHRONOS_REPLICATION_CONSENSUS_OPEN_EDITS_H
#define CHRONOS_REPLICATION_CONSENSUS_OPEN_EDITS_H

#include "lib/base/buffer.h"
#include "lib/base/id.h"

enum { OPEN_EDITS_MAX = 1024 }; /* elements; if two jobs share one, it has the newer edit */

struct open_edits {
    struct open_edit {
        struct id job;
        uint32_t version; /* the version that the edit expects and replaces */
        uint64_t index;
    } places[OPEN_EDITS_MAX];
};

/* Records an appended entry. Ignores commands that change no job. */
void open_edits_note(struct open_edits *edits, struct bytes command, uint64_t index);
/* The entry after `applied` that replaces the version which this command expects; 0: none is known. `applied` is the
 * leader's: a node that has applied more expects a later version. */
uint64_t open_edits_find(const struct open_edits *edits, struct bytes command, uint64_t applied);
/* The log was truncated: forgets the entries from this index on. */
void open_edits_truncate(struct open_edits *edits, uint64_t from);

#endif
