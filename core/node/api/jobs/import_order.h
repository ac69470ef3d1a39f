/* The lines of an import that have depends_on. They wait until all other lines are done, and then run level by level,
 * each after the jobs above it. Loop thread. */
#ifndef CHRONOS_NODE_API_JOBS_IMPORT_ORDER_H
#define CHRONOS_NODE_API_JOBS_IMPORT_ORDER_H

#include "lib/base/jobs/job_graph.h"
#include "node/api/request/context.h"

struct import_line {
    size_t at, size; /* in the text of the request */
    uint32_t number;
    const struct job_node *node; /* NULL: the line did not wait */
};

struct import_order {
    struct job_graph graph;
    struct import_line *lines;
    uint32_t count, capacity, taken;
    const struct job_node *examined; /* the newest node that import_order_prepare has seen */
    bool is_sorted;
    cJSON *jobs;      /* all lines, once import_order_name_changing has needed them; NULL: not yet */
    struct map names; /* of `jobs` */
};

void import_order_init(struct import_order *order);
void import_order_deinit(struct import_order *order);

/* False: out of memory, here and below. */
must_use bool import_order_hold(struct import_order *order, struct import_line line, const char *name,
                                const cJSON *depends_on);
/* Notes that a dry run would create or replace this job, which the state does not show. */
must_use bool import_order_assume(struct import_order *order, const char *name, bool is_new);
/* After the last line: does a part of the work that fits one turn of the loop. Call it until is_sorted. */
must_use bool import_order_prepare(struct import_order *order, const struct state *state);
/* False: there is no line, or the next one must wait. `is_idle`: all lines that were taken are done. */
bool import_order_take(struct import_order *order, bool is_idle, struct import_line *ret);

enum { IMPORT_COMPARED_MAX = 1 << 20 }; /* bytes of a request; in a longer one each line is checked alone */
/* Adds to `job` which other jobs of the request's `text` change with it (lib/base/jobs/job_file_values.h): those above
 * it whose values it uses, or those below it that may use its values. */
must_use bool import_order_name_changing(struct import_order *order, struct bytes text, cJSON *job, bool above,
                                         bool below);

#endif
