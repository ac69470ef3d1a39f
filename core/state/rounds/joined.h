/* Joins across rounds whose parents have parameters (feature level 4). Conventions: state/state.h. */
#ifndef CHRONOS_STATE_ROUNDS_JOINED_H
#define CHRONOS_STATE_ROUNDS_JOINED_H

#include "state/rounds/read.h"

enum {
    END_IS_MANUAL = 1,   /* a person began its round */
    END_HAS_WAITED = 2,  /* for a nearer run of another parent */
    END_IS_PASSED = 4,   /* no run of the join takes it any more */
    END_IS_REPORTED = 8, /* the join was skipped, because another parent lacks its values */
    END_IS_KEPT = 16,    /* it is used, but may begin the next batch: see collect_may_follow */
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

/* The parameters of a parent's step by which a join pairs it: all but those with `distinct: false`. Replaces `ret`. */
must_use enum status state_get_paired_params(struct state_view *view, const struct round *round, uint64_t parent,
                                             struct buffer *ret, struct error *err);

/* --- pairing; pure --- */

/* Finds the first name that both lists have with different texts. */
bool values_find_conflict(struct bytes a, struct bytes b, struct value *ret_a, struct value *ret_b);
bool values_agree(struct bytes a, struct bytes b); /* there is no such name */

enum { PAIRS_MAX = 2000 };
struct pair_item {
    uint64_t parent;
    struct bytes params;
    void *data; /* the caller's */
};
struct pair {
    const struct pair_item **items; /* one for each parent */
    struct buffer params;           /* of them all; a value is distinct if it is so in one */
    uint64_t values;                /* their values_key */
};
struct pair_list {
    struct pair *pairs;
    uint32_t count, capacity;
};
/* Finds each choice of one item for each parent in which all parameters agree. `items` are sorted by parent, and the
 * list borrows them. TOO_MANY, without a message: more than PAIRS_MAX, or the search takes too long. Call
 * pair_list_deinit also after an error. */
must_use enum status pair_list_init(struct pair_list *ret, const struct pair_item *items, uint32_t count,
                                    uint32_t parent_count, struct error *err);
void pair_list_deinit(struct pair_list *list);

/* --- the backfill of a join --- */

enum { JOINED_RUNS_MAX = 1000, JOINED_BYTES_MAX = 256 * 1024 };
/* An item of backfill_row.joined; they are sorted by due time. All bytes are borrowed. */
struct joined_run {
    int64_t due_ms;
    struct bytes params;
    struct bytes sources; /* for each parent: u64 serial, id of its round or single run */
    struct bytes outputs; /* of the other parents, as in struct trigger_cause */
};
void joined_run_encode(const struct joined_run *run, struct buffer *out);
/* False: there is none with this number. */
bool joined_run_at(struct bytes joined, int64_t position, struct joined_run *ret);

#endif
