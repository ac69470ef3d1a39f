/* Lets another thread read the output of an attempt on this node, as runner_output does on the loop. */
#ifndef CHRONOS_NODE_RUNNER_OUTPUT_SOURCE_H
#define CHRONOS_NODE_RUNNER_OUTPUT_SOURCE_H

#include "node/runner/local_store.h"

struct runner;

struct output_source {
    struct local_store *local;
    struct local_key key;
    struct capture *capture; /* NULL: the output is stored, if there is any */
    uint64_t whole_below;    /* a capture that shows so many bytes or more leaves some out */
};

/* Loop thread. End the source before the runner. */
void output_source_init(struct output_source *source, struct runner *runner, const struct id *id, uint32_t attempt);
void output_source_deinit(struct output_source *source);
/* Appends at most `max` bytes from `offset` on. *ret_is_cut: more was printed than can be read. NOT_FOUND: this node
 * has none. Blocks; at most LOCAL_READERS - 1 threads at once besides the loop. */
must_use enum status output_source_read(const struct output_source *source, uint64_t offset, size_t max,
                                        struct buffer *out, bool *ret_is_cut, struct error *err);

#endif
