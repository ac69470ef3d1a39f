/* The results that a parent of a join has for past times. For joins.c. */
#ifndef CHRONOS_NODE_VIEWS_BACKFILL_PARENTS_H
#define CHRONOS_NODE_VIEWS_BACKFILL_PARENTS_H

#include "node/views/backfill/joins.h"

struct past_result {
    int64_t due_ms;
    int64_t slot_ms; /* the nearest due time of the parent's source */
    struct id execution;
    struct id round;      /* zero: it has no rows, so only the run has its outputs */
    struct buffer params; /* state_get_paired_params */
    const char *failure;  /* not NULL: the join cannot take it; step_end_words */
    bool is_paired;
};

struct past_parent {
    uint64_t serial;
    enum link_on on;
    char name[JOB_NAME_TEXT_SIZE]; /* for the caller */
    /* Its source: the job itself if it has a schedule, or else the job above it that is due least often. */
    struct timetable timetable;
    const struct era *era; /* NULL: it has none */
    int64_t period_ms;
    struct past_result *results; /* by `slot_ms`; for each time and values, the newest one; failures come last */
    uint32_t count, capacity;
};

/* Needs `serial` and `on`; the rest is zero. Call past_parent_deinit also after an error. */
must_use enum status past_parent_find_source(struct past_parent *parent, struct state_view *view,
                                             const struct join_backfill *plan, struct error *err);
/* `slowest`: the parent that is due least often. It gives the times to a parent without a source. TOO_MANY, without a
 * message: the results take too much memory. */
must_use enum status past_parent_read(struct past_parent *parent, struct state_view *view,
                                      const struct join_backfill *plan, const struct past_parent *slowest,
                                      struct error *err);
void past_parent_deinit(struct past_parent *parent);
/* The due time of the parent's source that is nearest; `at_ms` if there is none. */
int64_t past_parent_slot(const struct past_parent *parent, int64_t at_ms);

#endif
