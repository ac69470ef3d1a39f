/* The items of a round in the API (state/sets/items.h). The name and the values of an item have only the parameters
 * that the caller may see. Any thread but the loop. */
#ifndef CHRONOS_NODE_VIEWS_ROUNDS_ITEMS_H
#define CHRONOS_NODE_VIEWS_ROUNDS_ITEMS_H

#include "node/views/rounds/round.h"

/* Writes the member "items" of a parent round, or "item" of an item. Nothing for other rounds. */
must_use enum status items_write_of_round(struct round_reader *r, struct json_writer *w);
/* Writes the member "items" of a summary step of `r->round`. It reads one row for each item. */
must_use enum status items_write_of_step(struct round_reader *r, uint64_t serial, const struct step_row *summary,
                                         struct json_writer *w);

/* Finds out whether an item of `r->round` waits for the approval of this summary step. */
must_use enum status items_await_approval(struct round_reader *r, uint64_t serial, const struct step_row *summary,
                                          bool *ret);

struct item_position {
    uint64_t fan_out, index; /* zeros: the first item */
};
struct item_query {
    uint64_t job;      /* only the items for which it runs; 0: all */
    uint32_t statuses; /* 0: any */
    /* NULL, or a filter for the JSON object of an item, which has the parameters that the caller may see. */
    enum status (*matches)(const void *arg, struct bytes item, bool *ret, struct error *err);
    const void *arg;
    bool with_steps;
    uint32_t limit;
    size_t bytes_max; /* the page ends early at this size */
    struct item_position from;
};
/* Writes an array with a page of the items of `r->round`. *ret_next zeros: no further item is left. */
must_use enum status items_write_page(struct round_reader *r, const struct item_query *query, struct json_writer *w,
                                      struct item_position *ret_next);

/* Counts the items of `r->round` that retention has deleted. */
must_use enum status items_count_deleted(struct round_reader *r, int64_t *ret);

struct invalid_list {
    char source[JOB_NAME_TEXT_SIZE]; /* the job that gives the list */
    struct error reason;
};
/* Finds out whether the step has failed for the round's list, and would fail for it again. NOT_FOUND: it is not so, or
 * the caller does not see both jobs. */
must_use enum status items_find_invalid_list(struct round_reader *r, uint64_t serial, struct invalid_list *ret);

#endif
