/* The dependencies that jobs have after a file was applied, and an order in which the server accepts them: each job
 * after all its upstream jobs. The graph also needs the upstream jobs that are in no file. Otherwise a job could come
 * too early, and close a cycle with a dependency that the file removes. One thread. */
#ifndef CHRONOS_LIB_BASE_JOBS_JOB_GRAPH_H
#define CHRONOS_LIB_BASE_JOBS_JOB_GRAPH_H

#include <stdbool.h>

#include <cjson/cJSON.h>

#include "lib/base/buffer.h"
#include "lib/base/map.h"

struct job_node {
    struct job_node *next;        /* in the order in which the names were first seen */
    struct job_node *next_sorted; /* after job_graph_sort */
    struct job_node **parents;
    uint32_t parent_count, parent_capacity;
    uint32_t level;    /* after job_graph_sort: the length of the longest path to a job without parents */
    bool has_cycle;    /* after job_graph_sort: it is in a cycle, or below one */
    bool is_defined;   /* false: it was only named as a parent */
    bool is_coming;    /* for the caller: a dry run would create the job, or an export has yet to write it */
    uint64_t position; /* for the caller: where an export finds the job */
    struct {
        struct job_node *child; /* from which the search came */
        uint32_t followed;
        bool is_entered, is_placed;
    } search;
    char name[];
};

struct job_graph {
    struct map names;
    struct job_node *first, *last;
};

void job_graph_init(struct job_graph *graph);
void job_graph_deinit(struct job_graph *graph);

struct job_node *job_graph_find(const struct job_graph *graph, const char *name); /* NULL: there is none */
/* Adds the job and its parents, or more parents. `depends_on` is as users write it, or NULL. Copies the names. NULL:
 * out of memory. */
must_use struct job_node *job_graph_define(struct job_graph *graph, const char *name, const cJSON *depends_on);
/* Returns the first job. Jobs keep their order as far as possible. Call it once. */
struct job_node *job_graph_sort(struct job_graph *graph);
/* For a job with has_cycle: a parent that has it, too. */
struct job_node *job_graph_toward_cycle(const struct job_node *node);
/* For a job in a cycle. Appends "a -> b -> a": each job starts the next. A long path is cut. */
void job_graph_describe_cycle(const struct job_node *start, struct buffer *out);

#endif
