/* The failing watched jobs of one user and command, shown as one problem. Any thread. */
#ifndef CHRONOS_NODE_VIEWS_LINE_GROUP_H
#define CHRONOS_NODE_VIEWS_LINE_GROUP_H

#include "node/views/problems.h"

/* Whether the problem of another job in the scope stands for this one in a list. */
bool line_group_hides(struct state_view *view, const struct scope *scope, const struct problem *problem);
/* Adds the hosts of the group's other problems in the scope, and counts them in its error. */
must_use enum status line_group_merge(struct state_view *view, const struct scope *scope, struct problem *problem,
                                      struct error *err);
/* Appends a text about the run of one job, with the group's number of failed hosts in place of the run's. */
void line_group_recount(const char *text, int64_t host_count, struct buffer *out);

#endif
