/* The JSON of one run. Any thread. */
#ifndef CHRONOS_NODE_VIEWS_RUN_JSON_H
#define CHRONOS_NODE_VIEWS_RUN_JSON_H

#include "state/state.h"

/* NOT_FOUND with a message. */
enum status execution_missing(const struct id *execution, struct error *err);
/* Appends the JSON of a run, open or finished. NOT_FOUND with a message. */
must_use enum status execution_write(struct state_view *view, const struct id *execution, struct buffer *out,
                                     struct error *err);

#endif
