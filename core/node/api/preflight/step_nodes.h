/* The nodes to which a step without a placement may follow its parents (state/homes/apply/parents.c). */
#ifndef CHRONOS_NODE_API_PREFLIGHT_STEP_NODES_H
#define CHRONOS_NODE_API_PREFLIGHT_STEP_NODES_H

#include "state/state.h"

/* `depends`: as in struct job_document. In doubt, *ret is true. */
must_use enum status step_may_follow_to(struct state_view *view, struct bytes depends, const struct node_row *node,
                                        bool *ret, struct error *err);

#endif
