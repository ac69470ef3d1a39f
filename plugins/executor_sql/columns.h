/* The job's outputs from the columns of results, and why one cannot be used. */
#ifndef EXECUTOR_SQL_COLUMNS_H
#define EXECUTOR_SQL_COLUMNS_H

#include <libpq-fe.h>

#include "../run_outputs.h"

enum { COLUMNS_NAMES_SIZE = 80, COLUMNS_PROBLEM_SIZE = 256 };

/* Begins zeroed. A job has at most 64 outputs, and each has a bit. */
struct columns {
    uint64_t seen, without_row;
    char names[COLUMNS_NAMES_SIZE]; /* of the last result with columns, as far as they fit */
};

/* Takes the first row of a statement, or its result without rows. It replaces the values of earlier statements. */
void columns_take(struct columns *columns, struct run_outputs *outputs, const PGresult *result);
/* False: an output is missing, or they are too large together; `problem` says which and why. */
bool columns_check(const struct columns *columns, const struct run_outputs *outputs,
                   char problem[COLUMNS_PROBLEM_SIZE]);

#endif
