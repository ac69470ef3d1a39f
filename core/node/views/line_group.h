/* The failing watched jobs of one user and command, shown as one problem. Any thread. */
#ifndef CHRONOS_NODE_VIEWS_LINE_GROUP_H
#define CHRONOS_NODE_VIEWS_LINE_GROUP_H

#include "node/views/problems.h"

/* Whether the problem of another job in the scope stands for this one in a list. */
bool line_group_hides(struct state_view *view, const struct scope *scope, const struct problem *problem);
/* Adds the hosts of the group's other problems in the scope. */
must_use enum status line_group_merge(struct state_view *view, const struct scope *scope, struct problem *problem,
                                      struct error *err);

#endif
