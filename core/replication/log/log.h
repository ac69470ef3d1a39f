/* The replicated log of this node: its entries and hard state, both synced with every write (docs/internals/formats.md,
 * "Log"). A thread writes it: everything appended during one sync goes into the next write. Between writes the thread
 * cuts the log up to the newest snapshot, and watches the free disk space.
 *
 * If the disk is full, the thread keeps the batch and tries again. Any other failure of a write or sync ends the
 * process. Call from the loop thread, except functions marked as blocking. */
#ifndef CHRONOS_REPLICATION_LOG_LOG_H
#define CHRONOS_REPLICATION_LOG_LOG_H

#include "lib/base/clock.h"
#include "replication/log/batch.h"

struct log;

struct log_config {
    const struct clock *clock;
    const char *directory;
    bool is_settled;             /* the last process has closed the log: reads need not wait for the disk */
    const char *state_directory; /* its file system is watched too; NULL: the log will not be started */
    const char *own_directory;   /* storage.log_dir, borrowed; NULL: none. It and state_directory have a reserve */
    int64_t min_free_bytes;      /* below this, the log keeps no entries that a snapshot has */
    int64_t log_bytes_max;       /* nor does it above this size; 0: no such size */
};

/* Reads and verifies every entry; CORRUPT names the damaged one. In an empty directory it creates an empty log with
 * a random raft id. Blocks. */
must_use enum status log_open(const struct log_config *config, struct log **ret, struct error *err);
/* Reads an existing log and writes nothing; NOT_FOUND: there is none. Blocks. */
must_use enum status log_inspect(const struct log_config *config, struct log **ret, struct error *err);
void log_close(struct log *log); /* accepts NULL; the log is stopped or was never started */

/* --- before log_start; all of these block --- */

const struct log_hard_state *log_hard(const struct log *log);
const struct log_position *log_last(const struct log *log); /* equals hard's `base` if the log is empty */
uint64_t log_committed(const struct log *log);              /* newest entry that is known to be committed; 0: unknown */
/* Position of an entry or of the log's base; NOT_FOUND: neither. */
must_use enum status log_position(struct log *log, uint64_t index, struct log_position *ret, struct error *err);
/* Writes the hard state and appends `first` (NULL: no entry) in one synced write. */
must_use enum status log_settle(struct log *log, const struct log_hard_state *hard, const struct log_entry *first,
                                struct error *err);
/* Replaces all entries by an empty log that follows a snapshot; hard's `base` is the snapshot's position. */
must_use enum status log_create(struct log *log, const struct log_hard_state *hard, struct error *err);
/* What the raft core needs at its start; `applied` is the position of the state. Borrowed until the first append. */
must_use enum status log_boot(struct log *log, uint64_t applied, struct raft_boot *ret, struct error *err);
/* Calls `walk` for the entries from `from` on, in order, until it returns false or the log ends. */
must_use enum status log_replay(struct log *log, uint64_t from, log_walk walk, void *arg, struct error *err);

/* --- from log_start to log_stop --- */

/* `notify` says that log_take or log_take_read has something. It is called on any thread and must not block. */
must_use enum status log_start(struct log *log, void (*notify)(void *arg), void *arg, struct error *err);
/* Writes what was appended (unless the disk is full) and ends the thread. Results that were not taken are lost.
 * Blocks. */
void log_stop(struct log *log);

/* Takes ownership of the batch until log_take returns it. Batches return in the same order, durable. */
void log_append(struct log *log, struct entry_batch *batch);
void log_take(struct log *log, struct batch_queue *out);

/* Reads entries from disk for a peer that needs older ones than the core keeps in memory. Answers come in any order.
 * The caller frees the result with log_fetch_free. */
struct log_fetch {
    struct log_fetch *next;
    uint64_t peer, from;
    uint32_t max_bytes;
    uint64_t previous_hash;     /* running hash before `from`; 0: the log begins later */
    struct raft_entry *entries; /* none: they were cut, or there was no memory */
    uint32_t count, capacity;
    struct buffer bytes; /* holds their data */
};
must_use enum status log_read(struct log *log, uint64_t peer, uint64_t from, uint32_t max_bytes);
struct log_fetch *log_take_read(struct log *log); /* NULL: none is ready */
void log_fetch_free(struct log_fetch *fetch);

/* The state can be rebuilt without the entries up to `kept`, and the core does not need those up to `upto`. */
void log_cut(struct log *log, uint64_t kept, uint64_t upto);

struct log_stats {
    int64_t disk_free_bytes; /* of the fullest file system; -1: unknown */
    const char *disk;        /* the directory on that file system */
    bool lacks_inodes;       /* on the file system of the log or of the state */
    bool out_of_space;       /* a batch waits for disk space */
    uint64_t first_index, last_index, commits, entries, commit_ns;
    uint64_t cut_wanted; /* the log is long enough to be cut up to this index; 0: it is not */
    /* The log's disk is low, and a snapshot of at least this entry would let the log free these bytes; otherwise 0. */
    uint64_t reclaim_index, reclaim_bytes;
    bool is_state_disk_low;
    int64_t state_disk_free_bytes; /* -1: unknown */
    int64_t log_bytes;
    uint64_t log_offset;           /* bytes of all entries ever appended */
    const char *missing_directory; /* of the log or the state, if it was deleted, emptied or replaced; NULL: none */
};

void log_stats(const struct log *log, struct log_stats *ret); /* zeroes and an unknown disk before log_start */
/* Returns the number of the write, or of the other work on the disk, that the thread is in; 0: it waits for work. Any
 * thread, at any time. */
uint64_t log_running_write(const struct log *log);

#endif
