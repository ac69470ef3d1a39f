/* The one line that says best why a run has failed: its error if it has a `cause`, and otherwise the error line of its
 * output (lib/base/text/error_line.h). The body of an HTTP response does not count, because it says less than the
 * status. Neither does the output of SQL, which ends with a hint or a pointer into the statement. Pure. */
#ifndef CHRONOS_NODE_VIEWS_LAST_ERROR_H
#define CHRONOS_NODE_VIEWS_LAST_ERROR_H

#include "lib/base/json.h"

/* Writes the member "last_error", which is null if there is no such line. `run` is the JSON of a run. `other_output`
 * counts if the run has no output of its own, as on many hosts. It may be NULL, and the function may shorten it. */
void last_error_write(struct json_writer *w, struct bytes run, const char *executor, char *other_output);
/* Adds that member to the JSON object that ends `json`. */
void last_error_add(struct buffer *json, struct bytes run, const char *executor);

/* Adds "warning_lines" to the run that is all of `json`, if that run has a warning: the first lines of its stored
 * output that have an error word. */
void warning_lines_add(struct buffer *json);

/* Returns the text after "[progress: ...] ", which only the next attempt needs; or else `error`. */
const char *error_without_progress(const char *error);

#endif
