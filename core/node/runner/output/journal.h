/* The file output/journal has the short output that waits for the next commit of local/, so that a crash of the daemon
 * does not lose it. A commit for each run would write and sync about ten pages. The journal is never synced, and the
 * commit mostly removes it before the kernel has written it. After a crash, the next start stores its records.
 *
 * Each record is a u32 CRC-32C and a blob with: u8 format, key, u64 bytes in all, i64 time, blob text, blob marks.
 *
 * `folder` is a descriptor of output/. The functions that take it block. */
#ifndef CHRONOS_NODE_RUNNER_OUTPUT_JOURNAL_H
#define CHRONOS_NODE_RUNNER_OUTPUT_JOURNAL_H

#include "lib/base/codec.h"
#include "node/runner/local_store.h"

#define OUTPUT_JOURNAL_FILE "journal"

enum { OUTPUT_JOURNAL_BYTES_MAX = 16 << 20 };

/* The output of one attempt on this node. */
struct journal_record {
    struct local_key key;
    uint64_t total;
    int64_t stored_ms;        /* wall clock */
    struct bytes text, marks; /* borrowed */
};

void output_journal_encode(const struct journal_record *record, struct buffer *out);
/* Reads the next record. False: the journal ends here, or the record is incomplete or damaged. */
must_use bool output_journal_take(struct reader *journal, struct journal_record *ret);

/* Appends encoded records, and creates the file if necessary. False: the file may end with an incomplete record. */
must_use bool output_journal_append(int folder, struct bytes records);
/* Appends as much of the file to `out` as can be read. False: the file cannot be opened, as after a normal stop. */
must_use bool output_journal_read(int folder, struct buffer *out);
void output_journal_remove(int folder);

#endif
