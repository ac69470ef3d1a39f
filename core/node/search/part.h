/* A part of a search: one node searches some outputs that it keeps, for one slice of time (docs/internals/formats.md,
 * "Search"). The node keeps nothing between two parts, so a search ends when nobody asks for the next. Any thread. */
#ifndef CHRONOS_NODE_SEARCH_PART_H
#define CHRONOS_NODE_SEARCH_PART_H

#include "lib/base/clock.h"
#include "lib/base/codec.h"
#include "lib/base/id.h"
#include "node/search/text.h"

enum {
    SEARCH_PART_MARK = 0xff, /* the first byte of a request; a passed request of a client has its method there */
    SEARCH_PART_OUTPUTS_MAX = 256,
    SEARCH_ANSWER_MAX = 128 * 1024,
    SEARCH_SLICE_NS = 20 * 1000 * 1000, /* after this time, work on a thread of the pool gives way to other reads */
};

struct search_output {
    struct id id; /* under which the node keeps it */
    uint32_t attempt;
};

struct search_part {
    struct search_text text;
    struct search_position position; /* in the first output */
    uint32_t count;
    struct search_output outputs[SEARCH_PART_OUTPUTS_MAX];
};
void search_part_encode(const struct search_part *part, struct buffer *out);
must_use bool search_part_decode(struct bytes request, struct search_part *ret); /* false: it is damaged */

/* The answer has, for each output in order, its matches and its end; and last a pause. Nodes send these numbers. */
enum search_item_kind { ITEM_MATCH = 1, ITEM_END = 2, ITEM_PAUSE = 3 };
enum search_end_flags {
    END_IS_MISSING = 1,
    END_IS_CUT = 2,   /* more was printed than can be read */
    END_HAS_MORE = 4, /* than per_output matches */
    END_HAS_FAILED = 8,
};
struct search_item {
    enum search_item_kind kind;
    struct search_match match;
    uint8_t flags;                   /* END */
    struct search_position position; /* END: `offset` is the number of searched bytes. PAUSE: in the next output */
};
/* The item borrows from the reader. False: it is damaged. */
must_use bool search_item_take(struct reader *r, struct search_item *ret);
/* A search_found that appends an item to the struct buffer `out`, while that is well below its limit. */
bool search_item_put_match(void *out, const struct search_match *match);
void search_item_put_end(struct buffer *out, uint8_t flags, uint64_t bytes);

/* Appends at most `max` bytes of output number `index` of the part, and fewer only at its end. NOT_FOUND: the node does
 * not have it. */
typedef enum status (*search_read)(void *arg, uint32_t index, uint64_t offset, size_t max, struct buffer *out,
                                   bool *ret_is_cut);
/* Searches until the slice is over or `answer`, whose limit is SEARCH_ANSWER_MAX, is full. Blocks. */
void search_part_run(const struct search_part *part, search_read read, void *arg, const struct clock *clock,
                     struct buffer *answer);

#endif
