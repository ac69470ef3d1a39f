/* The runs of a job on all nodes wait for one decision, so lists show only the first of them. Any thread. */
#ifndef CHRONOS_NODE_VIEWS_APPROVAL_DECISION_H
#define CHRONOS_NODE_VIEWS_APPROVAL_DECISION_H

#include "state/state.h"

/* Reads a run that waits for approval. NOT_FOUND: the run before it, on another node, stands for their decision. */
must_use enum status approval_read_decision(struct state_view *view, const struct id *execution, struct open_run *ret,
                                            struct error *err);

#endif
