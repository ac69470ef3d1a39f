/* For tables in memory that follow the rows of one kind of resource. */
#ifndef CHRONOS_STATE_RESOURCES_ROWS_H
#define CHRONOS_STATE_RESOURCES_ROWS_H

#include "state/state.h"

/* `row` is empty if the resource was deleted. */
typedef enum status (*resource_row_function)(void *table, struct bytes key, struct bytes row, struct error *err);

/* `change` is a row's key as a blob, and the row. */
must_use enum status resource_rows_change(struct bytes change, resource_row_function take, void *table,
                                          struct error *err);
/* Takes all rows of the kind, also those after a damaged one; returns the first error. */
must_use enum status resource_rows_load(struct state_view *view, enum resource_kind kind, resource_row_function take,
                                        void *table, struct error *err);

#endif
