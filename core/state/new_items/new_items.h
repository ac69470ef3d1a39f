/* `only_new` (feature level 10; docs/guides/new-files.md). Conventions: state/state.h.
 *
 * The leader compares each list with the step's memory, and sends only the items that are to start, together with a
 * review (state/scheduler/items/filter.h). Apply refuses a review of a memory that has changed since. An item waits in
 * the memory until the entry that creates its round, and no further list is reviewed while such entries are to come. So
 * a new leader neither loses nor doubles an item.
 *
 * A step has one memory for each set of values with which its source has run.
 *
 *   memory_heads_table  job, values: the last list. An unchanged list writes only this row
 *   memories_table      the same: its items
 *   open_items_table    job, values, key of an item, round: the items whose round is open */
#ifndef CHRONOS_STATE_NEW_ITEMS_NEW_ITEMS_H
#define CHRONOS_STATE_NEW_ITEMS_NEW_ITEMS_H

#include "state/new_items/memory.h"
#include "state/sets/items.h"

enum {
    MEMORIES_MAX = JOB_SETS_MAX, /* of one step; a further one replaces the one with the oldest list */
    SHOWN_ITEMS_MAX = 100,
    SHOWN_BYTES_MAX = 32 * 1024,
};

struct memory_head {
    int64_t version;     /* the index of the entry that has written this row */
    struct id digest;    /* of the list's text */
    int64_t job_version; /* whose parameters the keys of the waiting items fit */
    int64_t listed_ms;   /* when the source's run ended */
    struct id round;     /* that has the list */
};

struct memory_row {
    struct item_memory items;
    struct bytes shown; /* as job_rules.sets: the values of the waiting items that have changed last */
};

static inline bool edit_drops_memory(const struct job_rules *before, const struct job_rules *after)
{
    return before->only_new && (!after->only_new || !texts_equal(before->list_output, after->list_output));
}

/* Whether the round of the last list still has items to create. */
must_use enum status state_memory_is_busy(struct state_view *view, uint64_t serial, const struct memory_head *head,
                                          bool *ret, struct error *err);

/* --- in a TRIGGER, beside COMMAND_FIELD_LIST. A list that is older than the memory has no review --- */

enum { COMMAND_FIELD_REVIEW = COMMAND_FIELD_OWN + 18 };

struct list_review {
    uint64_t source, values;
    int64_t version; /* of the memory that was compared; 0: there was none */
    struct id digest;
    int64_t listed_ms;
    bool has_memory; /* false: the list equals the last one */
    struct memory_row memory;
};
void list_review_encode(const struct list_review *review, struct buffer *out);
/* *ret borrows from the field. False: it is malformed. */
bool list_review_decode(struct bytes field, struct list_review *ret);

#endif
