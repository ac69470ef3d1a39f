/* Reads what is intact in a damaged log, for `chronos store repair`. Unlike load.c, it continues after damage. It
 * writes nothing. Every function blocks. */
#ifndef CHRONOS_REPLICATION_LOG_SALVAGE_H
#define CHRONOS_REPLICATION_LOG_SALVAGE_H

#include "replication/log/entry.h"

#define LOG_END_UNKNOWN UINT64_MAX

struct log_salvage {
    struct log_entry *entries; /* intact ones, by ascending index, with gaps; their data is in `files` */
    size_t count;
    uint32_t capacity;
    struct bytes *files;
    uint32_t file_count;
    struct log_hard_state hard; /* the newest intact one; `conf`: the newest intact configuration; zero: none */
    uint64_t committed;         /* the entries up to here are known to be committed */
    uint64_t end_least;         /* the log had at least this entry, */
    uint64_t end_most;          /* and at most this one; or LOG_END_UNKNOWN */
    uint64_t damaged;           /* number of records that are damaged or missing between intact ones */
};

/* A missing directory is a log without entries whose end is unknown. NOT_IMPLEMENTED: a newer version wrote it. Call
 * log_salvage_deinit in every case. */
must_use enum status log_salvage_read(const char *directory, struct log_salvage *ret, struct error *err);
void log_salvage_deinit(struct log_salvage *log); /* leaves an empty log */

/* The place in `entries` of the first one after `index`; `count`: there is none. */
size_t log_salvage_after(const struct log_salvage *log, uint64_t index);
const struct log_entry *log_salvage_entry(const struct log_salvage *log, uint64_t index); /* NULL: it is not intact */
/* The last entry, at most `until`, that follows `from` without a gap. from.hash 0: it is unknown. */
struct log_position log_salvage_reach(const struct log_salvage *log, struct log_position from, uint64_t until);

#endif
