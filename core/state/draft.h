/* A draft is a state with other rows laid over it, in memory. A plan writes into it what each document would store, so
 * that the checks of the next document see it. Views of a draft read these rows, and all others from the real state.
 * Only forward reads of state/table.h see them. One thread at a time. */
#ifndef CHRONOS_STATE_DRAFT_H
#define CHRONOS_STATE_DRAFT_H

#include "state/table.h"

struct draft;

struct draft *draft_new(void);        /* NULL: out of memory */
void draft_free(struct draft *draft); /* accepts NULL */
/* The state for state_view_begin. Valid for as long as `base`, until the next call. */
const struct state *draft_over(struct draft *draft, const struct state *base);
/* Returns a view that has only the rows of the draft, for a program without a store. End it with state_view_end. */
struct state_view draft_view_alone(struct draft *draft);

/* After a lack of memory these do nothing, and draft_has_failed is true. `row` points to the table's struct. */
#define draft_put(draft, key, ...) draft_put_sized(draft, key, (__VA_ARGS__), sizeof *(__VA_ARGS__))
void draft_put_sized(struct draft *draft, const struct row_key *key, const void *row, size_t size);
void draft_drop(struct draft *draft, const struct row_key *key);
bool draft_has_failed(const struct draft *draft);

/* --- for table.c --- */

struct draft_row {
    struct bytes key;
    struct bytes value; /* data NULL: the row is deleted */
};
/* The first row of the store's table with this key or a higher one. False: there is none. */
bool draft_seek(const struct draft *draft, enum state_table table, struct bytes key, struct draft_row *ret);
int draft_compare_keys(struct bytes a, struct bytes b);

#endif
