/* Some jobs and the dependencies between them. Any thread; the work grows with the graph, so not the loop. */
#ifndef CHRONOS_NODE_VIEWS_ROUNDS_GRAPH_H
#define CHRONOS_NODE_VIEWS_ROUNDS_GRAPH_H

#include "lib/base/json.h"
#include "lib/base/map.h"
#include "state/state.h"
#include "state/tables.h"

enum { GRAPH_JOBS_MAX = 50000, GRAPH_EDGES_MAX = 1000000 };

struct graph_link {
    uint64_t serial;
    enum link_on on;
};

struct graph_node {
    uint64_t serial;
    uint32_t index; /* in `nodes` */
    /* From graph_sort: */
    uint32_t first_edge, parent_count; /* its parents in `edges` */
    uint32_t other_parents;            /* that are not in the graph */
    uint32_t unsorted_parents;
    struct graph_edge *newest_child;
    /* For the caller: */
    bool is_stored;           /* the round has a row for it */
    bool is_critical;         /* it decided the total time of the round */
    uint32_t missing_parents; /* whose results must still be expected before the round gets to it */
    uint64_t followed;        /* see struct step_row */
    int64_t end_ms;           /* 0: it has not run */
};

struct graph_edge {
    struct graph_node *parent, *child;
    struct graph_edge *older_sibling; /* of the same parent */
    enum link_on on;
};

struct graph {
    struct state_view *view;
    struct error *err;
    struct graph_node **nodes;
    uint32_t count;
    struct graph_edge *edges;
    bool is_truncated;        /* jobs or edges beyond the limits are left out */
    struct graph_link *links; /* from graph_read_links */
    uint32_t link_count;
    struct map by_serial;
    struct buffer node_memory, edge_memory, link_memory;
};

void graph_init(struct graph *graph, struct state_view *view, struct error *err);
void graph_deinit(struct graph *graph);
struct graph_node *graph_find(const struct graph *graph, uint64_t serial); /* NULL: it is not in the graph */
/* Adds the job unless the graph has it. *ret NULL: the graph is full. */
must_use enum status graph_add(struct graph *graph, uint64_t serial, struct graph_node **ret);
/* Sets `links` to the parents or children of any job. */
must_use enum status graph_read_links(struct graph *graph, const struct row_table *table, uint64_t serial);
/* Adds the job, and all that dependencies connect to it in either direction. */
must_use enum status graph_add_connected(struct graph *graph, uint64_t serial);
/* Reads the edges and orders the nodes: parents first, each chain together, otherwise older jobs first. Call it once,
 * after the last graph_add. */
must_use enum status graph_sort(struct graph *graph);
/* Sets is_critical from the node that ended last up through the parents that ended last. */
void graph_mark_critical(struct graph *graph);
/* Writes the members "parents", "conditions" and "other_parents". */
void graph_write_parents(const struct graph *graph, const struct graph_node *node, struct json_writer *w);

#endif
