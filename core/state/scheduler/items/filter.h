/* The leader's part of `only_new` (state/new_items/new_items.h): compares a list with the memory of its step, and
 * chooses the items that start. */
#ifndef CHRONOS_STATE_SCHEDULER_ITEMS_FILTER_H
#define CHRONOS_STATE_SCHEDULER_ITEMS_FILTER_H

#include "state/new_items/new_items.h"

/* Start with zeros. */
struct list_filter {
    struct list_review review;
    int64_t begun_ms;         /* the source's run began then, so the list is no older */
    bool is_old;              /* the round is for an earlier time */
    struct buffer identities; /* for list_reader */
    struct buffer field;      /* COMMAND_FIELD_REVIEW; empty: the list has none */
};
void list_filter_deinit(struct list_filter *filter);

/* Notes what is known without the items. `text`: the output of the job `source`. */
must_use enum status list_filter_init(struct list_filter *filter, struct state_view *view, const struct id *round,
                                      uint64_t source, const char *text, struct error *err);

enum filter_verdict {
    FILTER_NEEDS_ITEMS, /* read the list, and then call list_filter_choose */
    FILTER_IS_DONE,     /* no item starts, and `field` is written */
    FILTER_MUST_WAIT,   /* the items of the previous list are still being created */
};
must_use enum status list_filter_judge(struct list_filter *filter, struct state_view *view, const struct job_spec *spec,
                                       int64_t wall_ms, enum filter_verdict *ret, struct error *err);
/* After FILTER_NEEDS_ITEMS with the same view. Replaces `sets` by the items that start, and writes `field`. */
must_use enum status list_filter_choose(struct list_filter *filter, struct state_view *view,
                                        const struct job_spec *spec, struct buffer *sets, struct error *err);

#endif
