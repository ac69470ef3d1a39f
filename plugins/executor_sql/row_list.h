/* The output with the pointer /rows: all rows of the last result with columns, as a JSON array of objects. A value is
 * a string as PostgreSQL prints it, so that no number loses digits. Only booleans and NULL have their JSON forms. */
#ifndef EXECUTOR_SQL_ROW_LIST_H
#define EXECUTOR_SQL_ROW_LIST_H

#include <libpq-fe.h>

#include "../run_outputs.h"

/* Begins zeroed. A longer list is cut at a size that columns_check refuses. */
struct row_list {
    size_t size; /* 0 between two results */
    size_t room;
    char *json;   /* the session frees it */
    bool is_lost; /* out of memory, so the outputs stay unset */
};

/* Whether the job's outputs are lists of rows. A job cannot also have columns as outputs. */
bool row_list_is_wanted(const struct run_outputs *outputs);
/* Adds one part of a result. After the last part, it sets the outputs. */
void row_list_add(struct row_list *list, struct run_outputs *outputs, const PGresult *result);

#endif
