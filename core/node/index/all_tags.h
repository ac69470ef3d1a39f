/* Cache of the tags of all jobs. A slow refresh runs in the background, and lists show the old tags until it ends. Loop
 * thread, except all_tags_read. */
#ifndef CHRONOS_NODE_INDEX_ALL_TAGS_H
#define CHRONOS_NODE_INDEX_ALL_TAGS_H

#include "state/state.h"

struct indexes;
struct scope;

enum {
    ALL_TAGS_MAX = 1000, /* that a list shows */
    ALL_TAGS_BYTES_MAX = ALL_TAGS_MAX * (2 * JOB_TAG_VALUE_MAX + 8),
    ALL_TAGS_SLOW_NS = 50 * 1000 * 1000,
};

struct all_tags {
    struct buffer text; /* JSON; empty: not known */
    uint64_t edits;     /* of the index of jobs, when the reading began */
    uint64_t learned_ns, took_ns;
    bool is_reading; /* in the background */
};

/* Size 0: the list reads them itself, and then calls all_tags_learn. */
struct bytes all_tags_known(struct indexes *indexes);
/* Takes the memory of `text`. */
void all_tags_learn(struct indexes *indexes, struct buffer *text, uint64_t edits, uint64_t took_ns);
/* Any thread: appends the tags of the jobs in the scope as a JSON array. */
must_use enum status all_tags_read(const struct scope *scope, struct state_view *view, struct buffer *out,
                                   struct error *err);

#endif
