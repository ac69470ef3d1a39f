/* The grid of a job: a column for each of its latest due times, even a missed one, and a row for each set or item.
 *
 * The sets of a job share the column of their due time. Otherwise each round has a column of its own. The size of the
 * response does not depend on the length of a list. Any thread but the loop. */
#ifndef CHRONOS_NODE_VIEWS_ROUNDS_GRID_H
#define CHRONOS_NODE_VIEWS_ROUNDS_GRID_H

#include "node/views/rounds/due_rounds.h"

enum {
    GRID_COLUMNS_DEFAULT = 14,
    GRID_COLUMNS_MAX = DUE_TIMES_MAX,
    GRID_ROWS_DEFAULT = 50,
    GRID_ROWS_MAX = 1000,
    GRID_WORDS_SIZE = 1024,
};

struct grid_query {
    uint32_t columns, rows;      /* at most */
    char words[GRID_WORDS_SIZE]; /* that a row must have in its values; "": any row */
    struct id round;             /* its row is written even beyond `rows`; zero: none */
    bool with_steps;             /* a column for each round, with its steps, and no rows */
};

/* The caller's scope must have the job. Overwrites r->round. */
must_use enum status grid_write(struct round_reader *r, uint64_t serial, const struct grid_query *query,
                                struct zone_loader zones, struct json_writer *w);

#endif
