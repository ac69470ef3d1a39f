/* The rules that every state obeys. For tests and the simulator: reads all tables into memory. */
#ifndef CHRONOS_TESTS_STATE_CHECK_H
#define CHRONOS_TESTS_STATE_CHECK_H

#include "state/tables.h"

/* A row of `ranges` with its key, as a walk over the store gives them. */
static inline enum status dropped_range_decode(struct bytes key, struct bytes row, struct dropped_range *ret,
                                               struct error *err)
{
    struct row_key parsed;
    enum status status = state_parse_key(STATE_RANGES, key, &parsed, err);
    return status ? status : row_decode_at(&parsed, row, ret, err);
}

/* The typed table of a key; NULL: none. */
static inline const struct row_table *table_of_key(enum state_table store, struct bytes key)
{
    struct row_key parsed;
    struct error ignored;
    return state_parse_key(store, key, &parsed, &ignored) == STATUS_OK ? parsed.table : NULL;
}

/* CORRUPT with a message if a rule is broken:
 * - names and jobs, jobs and sched refer to each other one to one; the counters in `meta` equal the tables;
 * - marks count the open, waiting and ended runs of their job; a deleted job has marks only while it has open runs;
 * - each open run is listed by job, its job has marks, its document exists, and its phase fits its attempt;
 * - `failed` lists exactly the failed, timed out and lost executions; no run is both open and ended;
 * - an execution's text is JSON with the row's id and status;
 * - idempotency keys are listed by time and counted, in total and per principal;
 * - the rows of `audit` have no gap, and each has the hash of the one before it. */
must_use enum status state_check_invariants(struct state_view *view, struct error *err);

/* One hash over all rows of all tables: equal states have equal hashes, on any backend. */
must_use enum status state_hash(struct state_view *view, uint64_t *ret, struct error *err);

/* All rows of a table in key order, for binary search by key. */
struct table_row {
    struct bytes key, row;
};
struct table_rows {
    struct table_row *items;
    uint32_t count, capacity;
};
must_use enum status table_rows_load(struct state_view *view, enum state_table table, struct table_rows *ret,
                                     struct error *err);
void table_rows_free(struct table_rows *rows);
const struct table_row *table_rows_find(const struct table_rows *rows, const void *key, size_t size); /* NULL: none */
/* The part of that for rounds, health and alerts. */
must_use enum status state_check_rounds(const struct table_rows tables[STATE_TABLE_COUNT], struct error *err);
/* Likewise for copies. */
must_use enum status state_check_copies(const struct table_rows tables[STATE_TABLE_COUNT], struct error *err);

#endif
