/* Shared by the files of the log on disk. */
#ifndef CHRONOS_REPLICATION_LOG_STORE_INTERNAL_H
#define CHRONOS_REPLICATION_LOG_STORE_INTERNAL_H

#include "replication/log/next_file.h"
#include "replication/log/record.h"
#include "replication/log/segment.h"
#include "replication/log/store.h"
#include "replication/log/terms.h"

/* A file of the log, and what was in force before its first entry. */
struct log_file {
    struct segment segment;
    struct log_position start;
    uint64_t conf_index;
    struct raft_conf conf;
};

struct log_store {
    char directory[DATA_DIR_PATH_SIZE];
    struct log_file *files; /* ascending; the last one is written */
    uint32_t file_count, file_capacity;
    struct next_file *next;     /* NULL: it is not being made */
    struct log_hard_state hard; /* base: the start of the first file */
    struct log_position last;
    bool removed;
    uint64_t number, synced; /* of the newest record, and of the newest durable one: only a seal may not be */
    uint32_t checksum;       /* of the newest record */
    bool has_seal;           /* the newest record is one */
    uint64_t committed;
    struct log_terms terms;
    uint64_t *places; /* of the entries after the base: number of the file and offset, see place_of */
    uint32_t place_capacity;
    struct buffer out;     /* records of one write */
    struct buffer scratch; /* one body */
    /* Borrowed by the caller of log_store_boot. */
    struct raft_entry *boot_entries;
    struct buffer boot_bytes;
};

enum { PLACE_BITS = 28 /* for offsets in units of RECORD_ALIGNMENT */, ENTRY_BODY_HEAD = 8 };

static inline uint64_t place_of(uint64_t file, uint64_t offset)
{
    return file << PLACE_BITS | offset / RECORD_ALIGNMENT;
}

/* The body of BEGIN, RESET and HARD. */
void hard_body_encode(const struct log_hard_state *hard, bool removed, struct buffer *out);
must_use enum status hard_body_decode(struct bytes body, struct log_hard_state *ret, bool *ret_removed,
                                      struct error *err);

must_use enum status files_reserve(struct log_store *log, struct error *err);                  /* for one more file */
must_use enum status places_reserve(struct log_store *log, uint64_t count, struct error *err); /* of all entries kept */
void files_retire(struct log_store *log, uint32_t from, uint32_t to); /* deletes files [from, to) of the list */
/* Deletes the files before the one with which the log begins. Others stay until the log is cut there, also if a later
 * file has replaced all their entries: each file continues the one before it. */
void files_retire_void(struct log_store *log);

/* load.c: reads all files. *ret_found false: there is no log. */
must_use enum status log_load(struct log_store *log, bool is_read_only, bool *ret_found, struct error *err);

#endif
