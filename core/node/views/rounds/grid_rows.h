/* The rows of a grid (grid.h): it joins the rounds that have the same values, and puts the worst rows first. */
#ifndef CHRONOS_NODE_VIEWS_ROUNDS_GRID_ROWS_H
#define CHRONOS_NODE_VIEWS_ROUNDS_GRID_ROWS_H

#include "lib/base/map.h"
#include "node/views/rounds/grid.h"

struct grid_cell {
    struct id round; /* zero: the cell is empty */
    uint8_t status;  /* by round_status */
    bool is_skipped; /* by a person */
};

struct grid_entry {
    struct grid_cell cell;
    uint32_t column;     /* 0 is the latest */
    struct bytes values; /* that the caller may see */
    uint64_t index;      /* in its list; it names a row without values */
    bool is_current;     /* the job still has this set, or the latest list has this item */
};

struct grid_rows {
    uint32_t column_count;
    bool is_only_new; /* each list has other items, so all rows are current, and the latest come first */
    struct map by_key;
    struct grid_row **rows;
    uint32_t count, capacity;
};
void grid_rows_init(struct grid_rows *ret, uint32_t column_count);
void grid_rows_deinit(struct grid_rows *rows);

/* Adds a round to the row of its values. A cell keeps the first round that it gets. */
must_use enum status grid_rows_add(struct grid_rows *rows, const struct grid_entry *entry, struct error *err);

/* Writes the rows that the query selects, and the counts of all. `listed`: the length of the latest list, of which
 * retention may have deleted items. Overwrites r->round. */
must_use enum status grid_rows_write(struct grid_rows *rows, struct round_reader *r, const struct grid_query *query,
                                     int64_t listed, struct json_writer *w);

#endif
