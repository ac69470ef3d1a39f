/* Reads the jobs of an export in the order in which job import creates them, so that the export of an import is the
 * same: in the order of the list, but each job after its upstream jobs. Only the jobs of pipelines need memory. */
#ifndef CHRONOS_CTL_COMMANDS_JOB_EXPORT_ORDER_H
#define CHRONOS_CTL_COMMANDS_JOB_EXPORT_ORDER_H

#include "ctl/client/row_list.h"
#include "lib/base/jobs/job_graph.h"

struct export_order {
    struct job_graph graph;   /* the jobs that have depends_on, and those that they name */
    struct job_node *sorted;  /* the next one in the order of the graph */
    struct row_walk in_list;  /* through the whole list */
    struct job_node *waiting; /* the job of `in_list`, while its upstream jobs come first; or NULL */
    struct row_walk ahead;    /* to those upstream jobs */
};
void export_order_init(struct export_order *order, struct row_list *jobs);
void export_order_deinit(struct export_order *order);

/* First add each job, of which only `name` and `depends_on` count. Both return an exit code. */
int export_order_add(struct export_order *order, cJSON *job);
int export_order_sort(struct export_order *order);
/* As row_walk_next. */
cJSON *export_order_next(struct export_order *order);

#endif
