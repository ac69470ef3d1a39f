/* Runs as CSV for spreadsheets (RFC 4180). Each run is one line of the file, whatever its texts contain, and no program
 * takes a cell for a formula. */
#ifndef CHRONOS_NODE_API_RUNS_CSV_H
#define CHRONOS_NODE_API_RUNS_CSV_H

#include "lib/base/buffer.h"
#include "lib/base/error.h"

/* The columns for runs as the API shows them. The parameters come last, so the other columns keep their places. */
const char *const *run_csv_columns(bool with_params);
/* `columns`: names of the members of the object `json`, NULL-terminated. */
void csv_header(const char *const *columns, struct buffer *out);
must_use enum status csv_append(const char *const *columns, struct bytes json, struct buffer *out, struct error *err);

#endif
