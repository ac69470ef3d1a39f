/* The live copies of autonomous jobs, so that the loop can count and filter them without reading each row. It takes 24
 * bytes for a copy. Loop thread. */
#ifndef CHRONOS_NODE_INDEX_COPY_TABLE_H
#define CHRONOS_NODE_INDEX_COPY_TABLE_H

#include "state/copies/read.h"

struct copy_entry {
    uint32_t host;
    uint8_t stage; /* enum copy_stage; never COPY_DROPPED */
    bool has_left;
    int64_t epoch;
    uint64_t stamp; /* as confirmed */
};
struct copy_entry copy_entry_of(const struct copy_row *copy);

struct copied_job {
    struct id id;
    struct copy_entry *items; /* by host; at least one */
    uint32_t count, capacity;
    /* The reader's cache. It is valid while `counted_in` is the table's `generation`. */
    uint64_t counted_in;
    uint32_t lagging;
};

struct copy_table {
    struct copied_job **jobs; /* by id */
    uint32_t count, capacity;
    uint64_t generation; /* grows when a stamp of any job may have changed; never 0 */
    uint64_t changes;    /* grows when any count may have changed */
};

/* The index of the first job whose id is not lower; `count`: there is none. */
uint32_t copy_table_seek(const struct copy_table *table, const struct id *job);
struct copied_job *copy_table_find(const struct copy_table *table, const struct id *job); /* NULL: it has no copies */
uint32_t copied_job_seek(const struct copied_job *job, uint32_t host);                    /* likewise, in `items` */

#endif
