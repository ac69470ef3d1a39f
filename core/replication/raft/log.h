/* The core's view of the log: the first index of each term in the whole log, and the newest entries in memory. The
 * owner reads older entries from disk when a peer needs them. */
#ifndef CHRONOS_REPLICATION_RAFT_LOG_H
#define CHRONOS_REPLICATION_RAFT_LOG_H

#include "replication/raft/memory.h"
#include "replication/raft/raft.h"

/* What an entry counts towards every limit in bytes. It includes the struct, so that the limits also bound the
 * number of empty entries. */
static inline uint64_t raft_entry_cost(const struct raft_entry *entry)
{
    return entry->size + sizeof *entry;
}

struct raft_log {
    struct raft_memory *memory;
    struct raft_log_id base, last; /* the log holds the entries (base.index, last.index] */
    uint64_t last_hash;

    struct raft_term_run *runs; /* terms of these entries, ascending; empty in an empty log */
    uint32_t run_count, run_capacity;

    /* ring; [head, head + cached) are in use, consecutive, and end at `last`; data is owned */
    struct raft_entry *entries;
    uint32_t head, cached, capacity;
    uint64_t cached_bytes;
    uint64_t hash_before; /* running hash before the first entry in memory; 0: unknown */

    uint64_t persisted;      /* last durable index, at most last.index; only raft_log_persist raises it */
    uint64_t unstable_bytes; /* of the entries after `persisted` */
    uint64_t taken;          /* last index handed out for writing */
    uint64_t truncated_from; /* truncation that the disk must do before the next append; 0: none */
};

void raft_log_init(struct raft_log *log, struct raft_memory *memory);
void raft_log_deinit(struct raft_log *log);
must_use enum status raft_log_load(struct raft_log *log, const struct raft_boot *boot);

/* 0 if the index is neither an entry nor the base. */
uint64_t raft_log_term(const struct raft_log *log, uint64_t index);
bool raft_log_matches(const struct raft_log *log, struct raft_log_id id);
/* Running hash at `index`. Known for entries in memory, the one before them, and `last`; otherwise 0. */
uint64_t raft_log_hash(const struct raft_log *log, uint64_t index);
/* The last position at or before `at.index` whose term is at most `at.term`; term 0 if it is before the log. */
struct raft_log_id raft_log_find_conflict(const struct raft_log *log, struct raft_log_id at);
/* NULL if the entry is not in memory. */
const struct raft_entry *raft_log_entry(const struct raft_log *log, uint64_t index);

/* Appends entries that continue the log and copies their data. NO_MEMORY changes nothing. */
must_use enum status raft_log_append(struct raft_log *log, const struct raft_entry *entries, uint32_t count);
/* Drops the entries from `from` on; `hash_before` is the running hash at from - 1. */
void raft_log_truncate(struct raft_log *log, uint64_t from, uint64_t hash_before);
/* Drops the entries up to and including `upto`. */
void raft_log_compact(struct raft_log *log, uint64_t upto);
/* Replaces the log by an empty one that follows a durable snapshot. */
void raft_log_reset(struct raft_log *log, struct raft_log_id base, uint64_t hash);
/* Drops durable entries up to `upto` from memory, oldest first, until the rest fits into `limit_bytes`. */
void raft_log_evict(struct raft_log *log, uint64_t limit_bytes, uint64_t upto);
/* Records that the entries up to `index` are durable. */
void raft_log_persist(struct raft_log *log, uint64_t index);

#endif
