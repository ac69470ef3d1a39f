/* The job's outputs from the columns of results, and why one cannot be used. */
#ifndef EXECUTOR_SQL_COLUMNS_H
#define EXECUTOR_SQL_COLUMNS_H

#include <libpq-fe.h>

#include "../run_outputs.h"

enum { TYPE_BOOLEAN = 16 /* its OID */, COLUMNS_NAMES_SIZE = 80, COLUMNS_PROBLEM_SIZE = 384 };

/* Begins zeroed. A job has at most 64 outputs, and each has a bit. */
struct columns {
    uint64_t seen, without_row;
    uint64_t of_current_result;
    uint64_t of_several_rows;          /* these outputs come from a result with further rows */
    uint64_t row_count, several_count; /* the rows of the current result, and of the last one with further rows */
    char names[COLUMNS_NAMES_SIZE];    /* of the last result with columns, as far as they fit */
};

/* Takes the first row of a statement, or its result without rows. It replaces the values of earlier statements. */
void columns_take(struct columns *columns, struct run_outputs *outputs, const PGresult *result);
/* Call it for each part of a result, after columns_take. */
void columns_count_rows(struct columns *columns, const PGresult *result);
/* Writes the run's warning if the outputs have left out rows, and otherwise "". Jobs store a hash of its wording. */
void columns_describe_lost_rows(const struct columns *columns, char ret[COLUMNS_PROBLEM_SIZE]);
/* False: the outputs have left out rows, and `problem` says so. It then unsets those outputs, because a job with
 * `on: failed` would take the first row for all. */
bool columns_check_rows(const struct columns *columns, struct run_outputs *outputs, char problem[COLUMNS_PROBLEM_SIZE]);
/* False: an output is missing, or they are too large together; `problem` says which and why. */
bool columns_check(const struct columns *columns, const struct run_outputs *outputs,
                   char problem[COLUMNS_PROBLEM_SIZE]);

#endif
