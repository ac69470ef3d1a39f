/* The search keys of all jobs in memory, sorted by name. One thread. */
#ifndef CHRONOS_NODE_INDEX_SEARCH_BLOCKS_H
#define CHRONOS_NODE_INDEX_SEARCH_BLOCKS_H

#include "node/index/search_key.h"

struct names_block;
struct search_blocks {
    struct names_block **blocks;
    uint32_t block_count, block_capacity;
    uint32_t count; /* records */
};
void search_blocks_deinit(struct search_blocks *names);
/* Replaces the record of this name. Fastest in the order of names. */
must_use enum status search_blocks_put(struct search_blocks *names, const uint8_t *record);
void search_blocks_remove(struct search_blocks *names, struct bytes name);

/* Appends the names of the jobs that match, from the name `from` on, as texts; at most `most`. Looks at a limited
 * number of records. ret_next: where the next page begins; "": at the end. */
void search_blocks_take(const struct search_blocks *names, const struct job_search *search, struct bytes from,
                        uint32_t most, struct buffer *out, char ret_next[JOB_NAME_TEXT_SIZE]);

#endif
