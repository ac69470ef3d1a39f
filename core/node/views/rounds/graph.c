#include "node/views/rounds/graph.h"

#include <stdlib.h>

#include "lib/base/codec.h"
#include "state/tables.h"

void graph_init(struct graph *graph, struct state_view *view, struct error *err)
{
    *graph = (struct graph){.view = view, .err = err};
    map_init(&graph->by_serial);
    buffer_init(&graph->node_memory, (GRAPH_JOBS_MAX + 1) * sizeof(struct graph_node *));
    buffer_init(&graph->edge_memory, (GRAPH_EDGES_MAX + 1) * sizeof(struct graph_edge));
    buffer_init(&graph->link_memory, (GRAPH_JOBS_MAX + 1) * sizeof(struct graph_link));
}

void graph_deinit(struct graph *graph)
{
    for (uint32_t i = 0; i < graph->count; i++)
        free(graph->nodes[i]);
    map_deinit(&graph->by_serial);
    buffer_deinit(&graph->node_memory);
    buffer_deinit(&graph->edge_memory);
    buffer_deinit(&graph->link_memory);
}

struct graph_node *graph_find(const struct graph *graph, uint64_t serial)
{
    return map_get(&graph->by_serial, &serial, sizeof serial);
}

enum status graph_add(struct graph *graph, uint64_t serial, struct graph_node **ret)
{
    struct graph_node *node = *ret = graph_find(graph, serial);
    graph->is_truncated |= node == NULL && graph->count == GRAPH_JOBS_MAX;
    if (node != NULL || graph->count == GRAPH_JOBS_MAX)
        return STATUS_OK;
    if ((node = calloc(1, sizeof *node)) != NULL)
        buffer_append(&graph->node_memory, &node, sizeof(struct graph_node *));
    if (node == NULL || graph->node_memory.failed != STATUS_OK) {
        free(node);
        return error_no_memory(graph->err);
    }
    graph->nodes = (void *)graph->node_memory.data;
    node->serial = serial;
    node->index = graph->count++;
    *ret = node;
    return map_put(&graph->by_serial, &node->serial, sizeof serial, node, NULL) ? error_no_memory(graph->err)
                                                                                : STATUS_OK;
}

/* --- links --- */

enum status graph_read_links(struct graph *graph, const struct row_table *table, uint64_t serial)
{
    struct rows rows = rows_of(graph->view, KEY(table, serial), graph->err);
    struct link_row link = {.on = 0};
    buffer_clear(&graph->link_memory);
    graph->link_count = 0;
    while (rows_next_key(&rows) && (table != &parents_table || rows_decode(&rows, &link))) {
        if (graph->link_count == GRAPH_JOBS_MAX) {
            graph->is_truncated = true;
            break;
        }
        const struct graph_link found = {key_number(&rows.key, 1), (enum link_on)link.on};
        buffer_append(&graph->link_memory, &found, sizeof found);
        graph->link_count++;
    }
    graph->links = (void *)graph->link_memory.data;
    enum status status =
        rows_end(&rows, graph->link_memory.failed != STATUS_OK ? error_no_memory(graph->err) : STATUS_OK);
    if (status != STATUS_OK)
        graph->link_count = 0;
    return status;
}

enum status graph_add_connected(struct graph *graph, uint64_t serial)
{
    struct graph_node *node;
    enum status status = graph_add(graph, serial, &node);
    for (uint32_t i = 0; i < 2 * graph->count && status == STATUS_OK && !graph->is_truncated; i++) {
        status = graph_read_links(graph, i % 2 == 0 ? &parents_table : &children_table, graph->nodes[i / 2]->serial);
        for (uint32_t k = 0; k < graph->link_count && status == STATUS_OK; k++)
            status = graph_add(graph, graph->links[k].serial, &node);
    }
    return status;
}

/* --- the order --- */

static enum status read_edges(struct graph *graph, struct graph_node *node)
{
    const enum status status = graph_read_links(graph, &parents_table, node->serial);
    node->first_edge = (uint32_t)(graph->edge_memory.size / sizeof(struct graph_edge));
    for (uint32_t i = 0; i < graph->link_count; i++) {
        const struct graph_edge edge = {graph_find(graph, graph->links[i].serial), node, NULL, graph->links[i].on};
        const bool fits = node->first_edge + node->parent_count < GRAPH_EDGES_MAX;
        graph->is_truncated |= !fits;
        if (edge.parent == NULL || !fits) {
            node->other_parents++;
            continue;
        }
        buffer_append(&graph->edge_memory, &edge, sizeof edge);
        node->unsorted_parents = ++node->parent_count;
    }
    return graph->edge_memory.failed != STATUS_OK ? error_no_memory(graph->err) : status;
}

static int by_serial(const void *a, const void *b)
{
    const struct graph_node *x = *(struct graph_node *const *)a, *y = *(struct graph_node *const *)b;
    return (x->serial > y->serial) - (x->serial < y->serial);
}

/* Kahn's algorithm. Its stack grows down from the end of `order`, which the sorted nodes fill from the front. Returns
 * their number. */
static uint32_t order_nodes(const struct graph *graph, struct graph_node **order)
{
    uint32_t sorted = 0, top = graph->count;
    for (uint32_t i = graph->count; i-- > 0;)
        if (graph->nodes[i]->parent_count == 0)
            order[--top] = graph->nodes[i];
    while (top < graph->count) {
        struct graph_node *node = order[top++];
        node->index = sorted;
        order[sorted++] = node;
        for (struct graph_edge *edge = node->newest_child; edge != NULL; edge = edge->older_sibling)
            if (--edge->child->unsorted_parents == 0)
                order[--top] = edge->child;
    }
    return sorted;
}

enum status graph_sort(struct graph *graph)
{
    enum status status = STATUS_OK;
    if (graph->count == 0)
        return STATUS_OK;
    qsort(graph->nodes, graph->count, sizeof(struct graph_node *), by_serial);
    for (uint32_t i = 0; i < graph->count && status == STATUS_OK; i++)
        status = read_edges(graph, graph->nodes[i]);
    if (status != STATUS_OK)
        return status;
    graph->edges = (void *)graph->edge_memory.data;
    for (size_t i = 0; i < graph->edge_memory.size / sizeof *graph->edges; i++) {
        struct graph_edge *edge = &graph->edges[i];
        edge->older_sibling = edge->parent->newest_child;
        edge->parent->newest_child = edge;
    }
    struct graph_node **order = calloc(graph->count, sizeof(struct graph_node *));
    if (order == NULL)
        return error_no_memory(graph->err);
    if (order_nodes(graph, order) == graph->count)
        memcpy(graph->nodes, order, graph->node_memory.size);
    else
        status = error_set(graph->err, STATUS_CORRUPT, "the dependencies of these jobs have a cycle");
    free(order);
    return status;
}

/* --- what views show --- */

void graph_mark_critical(struct graph *graph)
{
    struct graph_node *last = NULL;
    for (uint32_t i = 0; i < graph->count; i++)
        if (graph->nodes[i]->end_ms > 0 && (last == NULL || graph->nodes[i]->end_ms >= last->end_ms))
            last = graph->nodes[i];
    for (struct graph_node *node; (node = last) != NULL;) {
        node->is_critical = true;
        last = NULL;
        for (uint32_t i = 0; i < node->parent_count; i++) {
            struct graph_node *parent = graph->edges[node->first_edge + i].parent;
            if (parent->end_ms > (last != NULL ? last->end_ms : 0))
                last = parent;
        }
    }
}

void graph_write_parents(const struct graph *graph, const struct graph_node *node, struct json_writer *w)
{
    char key[DECIMAL_TEXT_SIZE];
    bool has_conditions = false;
    json_key(w, "parents");
    json_array_begin(w);
    for (uint32_t i = 0; i < node->parent_count; i++)
        json_int(w, graph->edges[node->first_edge + i].parent->index);
    json_array_end(w);
    for (uint32_t i = 0; i < node->parent_count; i++) {
        const struct graph_edge *edge = &graph->edges[node->first_edge + i];
        if (edge->on == LINK_ON_SUCCESS)
            continue;
        if (!has_conditions) {
            json_key(w, "conditions");
            json_object_begin(w);
        }
        has_conditions = true;
        (void)decimal_format(edge->parent->index, key);
        json_member_string(w, key, link_on_name(edge->on));
    }
    if (has_conditions)
        json_object_end(w);
    if (node->other_parents > 0)
        json_member_int(w, "other_parents", node->other_parents);
}
