#include "lib/base/jobs/job_graph.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/array.h"
#include "lib/base/jobs/job_file.h"
#include "lib/base/limits.h"

enum { CYCLE_NAMES_SHOWN = 8 };

void job_graph_init(struct job_graph *graph)
{
    *graph = (struct job_graph){.first = NULL};
    map_init(&graph->names);
}

void job_graph_deinit(struct job_graph *graph)
{
    for (struct job_node *node = graph->first, *next; node != NULL; node = next) {
        next = node->next;
        free(node->parents);
        free(node);
    }
    map_deinit(&graph->names);
}

struct job_node *job_graph_find(const struct job_graph *graph, const char *name)
{
    return map_get(&graph->names, name, strlen(name));
}

static struct job_node *find_or_add(struct job_graph *graph, const char *name)
{
    const size_t size = strlen(name);
    struct job_node *node = job_graph_find(graph, name);
    if (node != NULL || (node = calloc(1, sizeof *node + size + 1)) == NULL)
        return node;
    memcpy(node->name, name, size);
    if (map_put(&graph->names, node->name, size, node, NULL) != STATUS_OK) {
        free(node);
        return NULL;
    }
    *(graph->last != NULL ? &graph->last->next : &graph->first) = node;
    graph->last = node;
    return node;
}

static bool add_parent(struct job_node *node, struct job_node *parent)
{
    if (!ARRAY_RESERVE(&node->parents, &node->parent_capacity, node->parent_count + 1))
        return false;
    node->parents[node->parent_count++] = parent;
    return true;
}

struct job_node *job_graph_define(struct job_graph *graph, const char *name, const cJSON *depends_on)
{
    struct job_node *node = find_or_add(graph, name);
    const cJSON *reference;
    if (node == NULL)
        return NULL;
    node->is_defined = true;
    JOB_FILE_EACH_REFERENCE(reference, depends_on) {
        const char *parent_name = job_file_reference_name(reference);
        if (parent_name == NULL) /* the server refuses it */
            continue;
        struct job_node *parent = find_or_add(graph, parent_name);
        if (parent == NULL || !add_parent(node, parent))
            return NULL;
    }
    return node;
}

/* A parent that has no place yet is further down in the same search, so it closes a cycle. */
static void place(struct job_node *node)
{
    for (uint32_t i = 0; i < node->parent_count; i++) {
        const struct job_node *parent = node->parents[i];
        node->has_cycle |= parent->has_cycle || !parent->search.is_placed;
        if (parent->search.is_placed && parent->level >= node->level)
            node->level = parent->level + 1;
    }
    node->search.is_placed = true;
}

/* A depth-first search without recursion, because a chain may be as long as the file. Returns the list's new end. */
static struct job_node **append_with_parents(struct job_node *node, struct job_node **end)
{
    while (node != NULL) {
        node->search.is_entered = true;
        if (node->search.followed == node->parent_count) {
            place(node);
            *end = node;
            end = &node->next_sorted;
            node = node->search.child;
            continue;
        }
        struct job_node *parent = node->parents[node->search.followed++];
        if (!parent->search.is_entered) {
            parent->search.child = node;
            node = parent;
        }
    }
    return end;
}

struct job_node *job_graph_sort(struct job_graph *graph)
{
    struct job_node *first = NULL, **end = &first;
    for (struct job_node *node = graph->first; node != NULL; node = node->next)
        if (!node->search.is_entered)
            end = append_with_parents(node, end);
    return first;
}

struct job_node *job_graph_toward_cycle(const struct job_node *node)
{
    uint32_t at = 0;
    while (!node->parents[at]->has_cycle)
        at++;
    return node->parents[at];
}

void job_graph_describe_cycle(const struct job_node *start, struct buffer *out)
{
    const struct job_node *above[CYCLE_NAMES_SHOWN], *node = job_graph_toward_cycle(start);
    size_t count = 0;
    for (; node != start && count < CYCLE_NAMES_SHOWN; node = job_graph_toward_cycle(node))
        above[count++] = node;
    buffer_appendf(out, "%.*s%s", JOB_NAME_MAX, start->name, node != start ? " -> ..." : "");
    while (count > 0)
        buffer_appendf(out, " -> %.*s", JOB_NAME_MAX, above[--count]->name);
    buffer_appendf(out, " -> %.*s", JOB_NAME_MAX, start->name);
}
