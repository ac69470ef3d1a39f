/* The list of problems that a caller sees, in order. Any thread. */
#ifndef CHRONOS_NODE_INDEX_PROBLEM_LIST_H
#define CHRONOS_NODE_INDEX_PROBLEM_LIST_H

#include "node/views/problems.h"
#include "state/problems/system.h"

/* The list ascends by these bytes: the worst first, and among equals the newest. */
struct problem_place {
    uint8_t rank;
    struct id inverse; /* of the problem's id */
};
struct id problem_place_id(const struct problem_place *place);

/* The kinds that users see: those of the rows, "notifier" for each problem of a notifier, and enum system_kind. */
enum {
    SHOWN_KIND_NOTIFIER = PROBLEM_SYSTEM, /* free, because those rows count from the next constant on */
    SHOWN_KIND_SYSTEM = PROBLEM_KIND_COUNT,
    SHOWN_KIND_COUNT = SHOWN_KIND_SYSTEM + SYSTEM_KIND_COUNT
};
const char *shown_kind_name(int kind);

/* Start with zeros. */
struct problem_list {
    struct problem_place *places;
    uint32_t count, capacity;
    uint32_t count_by_kind[SHOWN_KIND_COUNT];
};
void problem_list_deinit(struct problem_list *list);
/* Adds the problems of a job in the reader's scope; a deleted one has none. Without `has_effects`, it leaves out those
 * that belong to the problem of another job in that scope. */
must_use enum status problem_list_add_job(struct problem_list *list, const struct health_reader *reader,
                                          struct state_view *view, uint64_t serial, bool has_effects,
                                          struct error *err);
/* Counts the problems that problem_list_add_job would add for this owner with `has_effects`. */
must_use enum status problem_list_count(const struct health_reader *reader, struct state_view *view,
                                        struct problem_owner *owner, uint32_t *ret, struct error *err);
/* As problem_list_add_job without effects, and job_health_read. NOT_FOUND: the job is deleted. */
must_use enum status problem_list_add_judged(struct problem_list *list, const struct health_reader *reader,
                                             struct state_view *view, uint64_t serial, struct job_health *ret,
                                             struct error *err);
/* Adds those of notifiers and of the cluster. */
must_use enum status problem_list_add_others(struct problem_list *list, const struct health_reader *reader,
                                             struct state_view *view, struct error *err);
void problem_list_sort(struct problem_list *list);

#endif
