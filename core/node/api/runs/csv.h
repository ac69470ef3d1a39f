/* Runs as CSV for spreadsheets (RFC 4180). Each run is one line of the file, whatever its texts contain, and no program
 * takes a cell for a formula. */
#ifndef CHRONOS_NODE_API_RUNS_CSV_H
#define CHRONOS_NODE_API_RUNS_CSV_H

#include "lib/base/buffer.h"
#include "lib/base/error.h"

void run_csv_header(struct buffer *out);
/* `json`: a run as the API shows it. */
must_use enum status run_csv_append(struct bytes json, struct buffer *out, struct error *err);
/* The same for other objects. `columns`: names of their members, NULL-terminated. */
void csv_header(const char *const *columns, struct buffer *out);
must_use enum status csv_append(const char *const *columns, struct bytes json, struct buffer *out, struct error *err);

#endif
