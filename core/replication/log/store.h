/* The replicated log on disk: entries and hard state in files of its own, one sync for each write
 * (docs/internals/formats.md, "Log").
 *
 * Every entry has a checksum and a running hash over the whole log, which reveal a flipped bit and a diverged history.
 * After a power failure the end that was never synced is truncated. Everything else is never dropped silently: the node
 * stops. Only one thread at a time may use it: first the one that opens it, then the log writer. */
#ifndef CHRONOS_REPLICATION_LOG_STORE_H
#define CHRONOS_REPLICATION_LOG_STORE_H

#include "replication/log/entry.h"

struct log_store;

/* Reads the log of a directory and verifies every entry. An empty directory gets a hard state with a random raft id.
 * CORRUPT names the damaged entry and its place. */
must_use enum status log_store_new(const char *directory, struct log_store **ret, struct error *err);
/* As log_store_new, but NOT_FOUND if the directory holds no log. Writes nothing. */
must_use enum status log_store_open(const char *directory, struct log_store **ret, struct error *err);
void log_store_free(struct log_store *log); /* accepts NULL */

const struct log_hard_state *log_store_hard(const struct log_store *log);
const struct log_position *log_store_last(const struct log_store *log); /* equals the base if the log is empty */
uint64_t log_store_committed(const struct log_store *log);              /* the newest entry known to be; 0: unknown */
uint64_t log_store_bytes(const struct log_store *log);                  /* of all files */

/* Appends entries, which must continue the log, with one sync. `hard` NULL: unchanged. NO_SPACE: nothing changed. After
 * any other error the caller ends the process. */
must_use enum status log_store_append(struct log_store *log, const struct log_entry *entries, uint32_t count,
                                      const struct log_hard_state *hard, struct error *err);
/* As log_store_append, but first drops the entries from `from` on; 0: none. */
must_use enum status log_store_replace(struct log_store *log, uint64_t from, const struct log_entry *entries,
                                       uint32_t count, const struct log_hard_state *hard, struct error *err);
/* The next write stores that the entries up to `index` are committed. */
void log_store_commit(struct log_store *log, uint64_t index);
/* Notes, without a sync, that everything written is durable. Call it when nothing else is to be written: without it,
 * the next start could mistake a damaged last entry for one that was never synced. */
must_use enum status log_store_seal(struct log_store *log, struct error *err);

/* Replaces the log by a snapshot: drops all entries and writes `hard` (base: the snapshot's position, its offset is
 * ignored; live: the state store that has the snapshot). Errors as above. */
must_use enum status log_store_install(struct log_store *log, const struct log_hard_state *hard, struct error *err);

/* Records whether the cluster has removed this node, so that the node knows after a restart. */
must_use enum status log_store_set_removed(struct log_store *log, bool removed, struct error *err);

/* What the raft core needs at its start, before the first append; `applied` is the position of the state. Borrowed
 * until the next write. */
must_use enum status log_store_boot(struct log_store *log, uint64_t applied, struct raft_boot *ret, struct error *err);

/* Calls `walk` for the entries from `from` on, in order, until it returns false or the log ends. */
must_use enum status log_store_read(struct log_store *log, uint64_t from, log_walk walk, void *arg, struct error *err);

/* Position of an entry or of the log's base; NOT_FOUND: neither. */
must_use enum status log_store_position(struct log_store *log, uint64_t index, struct log_position *ret,
                                        struct error *err);

/* The index up to which the log may be cut, so that min(TRAILING_ENTRIES, TRAILING_BYTES) and everything after
 * `kept` stay. base.index: nothing to cut. */
must_use enum status log_store_cut_target(struct log_store *log, uint64_t kept, uint64_t *ret, struct error *err);
/* Deletes the files that have no entry after `upto`. */
void log_store_cut(struct log_store *log, uint64_t upto);
/* For a low disk: deletes the files that wait to be used, and begins a new file if the newest one is large, so that a
 * cut can delete it. A cut up to *ret_index frees *ret_bytes. Errors as in log_store_append. */
must_use enum status log_store_tighten(struct log_store *log, uint64_t *ret_index, uint64_t *ret_bytes,
                                       struct error *err);

#endif
