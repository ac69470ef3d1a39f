/* Joins across rounds whose parents have parameters (feature level 4). Conventions: state/state.h. */
#ifndef CHRONOS_STATE_ROUNDS_JOINED_H
#define CHRONOS_STATE_ROUNDS_JOINED_H

#include "state/rounds/read.h"

enum {
    END_IS_MANUAL = 1,   /* a person began its round */
    END_HAS_WAITED = 2,  /* for a nearer run of another parent */
    END_IS_PASSED = 4,   /* no run of the join takes it any more */
    END_IS_REPORTED = 8, /* the join was skipped, because another parent lacks its values */
};
/* The row of joined_ends_table: the newest end of a parent with some values. */
struct joined_end {
    uint64_t parent, values; /* not stored */
    struct link_row link;    /* without `on`, `round` and `execution` */
    struct id execution;
    struct bytes params; /* state_get_paired_params; borrowed */
    int64_t flags;
    int64_t number;  /* counts the ends that the join has got */
    int64_t decided; /* the highest number when the join was last decided with an end of this key */
    int64_t pair_ms; /* its due time; a repair keeps the first one */
    /* Of the ends with which the join was decided: the newest `pair_ms`, and the sum of all. 0: it is unused. */
    int64_t used_ms, used_sum;
};
static inline bool joined_end_is_fresh(const struct joined_end *end)
{
    return end->used_ms == 0 && (end->flags & END_IS_PASSED) == 0;
}

#endif
