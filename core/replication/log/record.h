/* Records of the log's files: one after the other, each with a checksum and a number (docs/internals/formats.md,
 * "Log"). */
#ifndef CHRONOS_REPLICATION_LOG_RECORD_H
#define CHRONOS_REPLICATION_LOG_RECORD_H

#include "lib/base/buffer.h"

enum record_type {
    RECORD_BEGIN = 1, /* first record of a file: hard state, and the position before the first entry of the file */
    RECORD_RESET = 2, /* the same, and a snapshot has replaced everything in earlier files */
    RECORD_HARD = 3,  /* hard state */
    RECORD_ENTRY = 4,
    RECORD_SEAL = 5, /* empty: everything before it is durable */
};

enum { RECORD_HEADER_SIZE = 48, RECORD_ALIGNMENT = 8 };

struct record {
    uint64_t number;    /* consecutive over all files */
    uint64_t synced;    /* number of the newest record that was durable when this one was written */
    uint64_t committed; /* newest log entry that was known to be committed; 0: unknown */
    uint64_t node;      /* raft id, which users do not know: so nothing in an entry can be mistaken for a record */
    uint32_t previous;  /* checksum of the record before */
    uint32_t checksum;  /* set by record_read */
    enum record_type type;
    struct bytes body;
};

/* Appends the record, padded, and returns its checksum. */
uint32_t record_append(struct buffer *out, const struct record *record);
/* Bytes of a record in a file, padded. */
size_t record_size(size_t body_size);
/* False: there is no complete record at the front. The body points into `data`. */
must_use bool record_read(struct bytes data, struct record *ret);
/* Offset of a later record of this node (0: of any) which says that record `number` was durable; data.size: there is
 * none. */
size_t record_find_synced(struct bytes data, uint64_t node, uint64_t number);
/* The front of `data` may be a damaged record that follows `before`, or it is too short to tell. */
bool record_may_follow(struct bytes data, const struct record *before);

#endif
