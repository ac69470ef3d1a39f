/* Which jobs form a pipeline: those that dependencies connect in either direction. Any thread; the work grows with the
 * dependencies of all jobs, so not the loop. A job without a dependency costs nothing. */
#ifndef CHRONOS_NODE_VIEWS_ROUNDS_PIPELINES_H
#define CHRONOS_NODE_VIEWS_ROUNDS_PIPELINES_H

#include "lib/auth/caller.h"
#include "state/state.h"

/* A pipeline is known by its oldest job. Numbers are indexes into `jobs`. */
struct linked_job {
    uint64_t serial;
    uint32_t oldest; /* of its pipeline */
    uint32_t next;   /* the next newer job of its pipeline; 0: none */
    bool has_parents;
    /* Of the oldest job: */
    uint32_t step_count;
    uint64_t namer; /* cache of pipeline_name; 0: not known */
};

/* Start with zeros. All calls must use the same view and scope. */
struct pipelines {
    struct linked_job *jobs; /* by serial */
    uint32_t count, capacity;
    bool is_loaded;
};
void pipelines_deinit(struct pipelines *all);
must_use enum status pipelines_load(struct pipelines *all, struct state_view *view, struct error *err);
/* *ret: the oldest job of this job's pipeline; NULL: it is in none. Loads `all` if it is in one. */
must_use enum status pipelines_find(struct pipelines *all, struct state_view *view, uint64_t serial,
                                    struct linked_job **ret, struct error *err);
const struct linked_job *pipelines_next_job(const struct pipelines *all, const struct linked_job *job); /* or NULL */

/* The name of the pipeline's oldest job without parents, so a further first job does not rename it. Only jobs of the
 * scope count; if each of them has parents, the oldest gives the name. NOT_FOUND: the scope has none. */
must_use enum status pipeline_name(const struct pipelines *all, struct linked_job *oldest, struct state_view *view,
                                   const struct scope *scope, char ret[JOB_NAME_TEXT_SIZE], struct error *err);

#endif
