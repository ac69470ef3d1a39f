#include "ctl/commands/job/export_order.h"

#include "lib/base/jobs/job_file.h"
#include "lib/base/json_get.h"

void export_order_init(struct export_order *order, struct row_list *jobs)
{
    *order = (struct export_order){.in_list = {.list = jobs}, .ahead = {.list = jobs}};
    job_graph_init(&order->graph);
}

void export_order_deinit(struct export_order *order)
{
    job_graph_deinit(&order->graph);
    row_walk_deinit(&order->in_list);
    row_walk_deinit(&order->ahead);
}

int export_order_add(struct export_order *order, cJSON *job)
{
    if (json_get_given(job, "depends_on") == NULL)
        return EXIT_CODE_OK;

    if (!job_file_sort_depends(job))
        return complain_no_memory();
    if (job_graph_define(&order->graph, json_get_text(job, "name"), json_get(job, "depends_on")) == NULL)
        return complain_no_memory();
    return EXIT_CODE_OK;
}

int export_order_sort(struct export_order *order)
{
    if (order->graph.first == NULL)
        return EXIT_CODE_OK;

    auto_row_walk struct row_walk walk = {.list = order->in_list.list, .fields = FIELD_NAMES("name")};
    while (row_walk_next(&walk) != NULL) {
        struct job_node *node = job_graph_find(&order->graph, json_get_text(walk.row, "name"));
        if (node == NULL)
            continue;
        node->position = walk.position;
        node->is_coming = true;
    }

    order->sorted = job_graph_sort(&order->graph);
    return walk.list->code;
}

/* Returns the next upstream job of the waiting job, and at last that job itself. */
static cJSON *next_upstream(struct export_order *order)
{
    /* A job that is not coming has been returned already, or a filter has left it out. */
    struct job_node *node = order->sorted;
    while (!node->is_coming)
        node = node->next_sorted;
    order->sorted = node->next_sorted;
    node->is_coming = false;

    if (node == order->waiting) {
        order->waiting = NULL;
        return order->in_list.row;
    }
    row_walk_seek(&order->ahead, node->position);
    return row_walk_next(&order->ahead);
}

cJSON *export_order_next(struct export_order *order)
{
    while (order->waiting == NULL) {
        cJSON *job = row_walk_next(&order->in_list);
        if (job == NULL)
            return NULL;

        /* If somebody renames jobs during the export, two pages can have the same name. */
        struct job_node *node = job_graph_find(&order->graph, json_get_text(job, "name"));
        if (node == NULL || node->position != order->in_list.position)
            return job;
        if (!node->is_coming)
            continue;

        if (!node->is_defined) {
            node->is_coming = false;
            return job;
        }
        order->waiting = node;
    }
    return next_upstream(order);
}
