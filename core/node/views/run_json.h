/* The JSON of one run. Any thread. */
#ifndef CHRONOS_NODE_VIEWS_RUN_JSON_H
#define CHRONOS_NODE_VIEWS_RUN_JSON_H

#include "state/state.h"

/* NOT_FOUND with a message. */
enum status execution_missing(const struct id *execution, struct error *err);
/* Appends the JSON of a run, open or finished. NOT_FOUND with a message. */
must_use enum status execution_write(struct state_view *view, const struct id *execution, struct buffer *out,
                                     struct error *err);

/* Whether the run has started on a node that has been away for a lease, so that nobody knows whether it still runs. */
must_use enum status run_read_node_away(struct state_view *view, const struct open_run *run, bool *ret,
                                        struct error *err);
/* Adds `waiting_for` to the JSON of such a run at the end of `out`. */
must_use enum status run_append_node_away(struct state_view *view, const struct open_run *run, struct buffer *out,
                                          struct error *err);

#endif
