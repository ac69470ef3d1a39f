/* How a plan follows the names of jobs, before its checks. Thread pool. */
#ifndef CHRONOS_NODE_API_PLANS_RENAMES_H
#define CHRONOS_NODE_API_PLANS_RENAMES_H

#include "node/api/plans/plan.h"

/* --- renames.c --- */

/* The stored job that has a name. */
struct bearer {
    bool exists; /* and the caller sees it */
    bool is_own; /* it has the source of the plan */
    struct id id;
    int64_t fingerprint;
};
/* `name` may be NULL. */
must_use enum status plan_find_bearer(const struct plan *plan, const char *name, struct state_view *view,
                                      struct bearer *ret, struct error *err);
/* Copies `name`; NULL removes the previous name. */
must_use enum status plan_set_previous_name(struct plan *plan, struct plan_item *item, const char *name,
                                            struct error *err);
/* Whether the item's text is the file that `job` had with this fingerprint. False for a blind caller if a version of
 * the job has a secret, because the result would confirm a guess. */
must_use enum status plan_has_fingerprint(const struct plan *plan, const struct plan_item *item, int64_t fingerprint,
                                          const struct id *job, struct state_view *view, bool *ret, struct error *err);

/* Removes each previous_name that another item has as its name, unless that rename is still to do. */
must_use enum status plan_resolve_reused_names(struct plan *plan, struct state_view *view, struct error *err);
/* Call them before and after job_graph_sort, so that a job comes after the rename that frees its name. The second
 * refuses the renames that have no such order. */
must_use enum status plan_link_reusers(struct plan *plan, struct error *err);
void plan_unlink_reusers(struct plan *plan);

/* --- former_names.c --- */

/* An absence of the plan's source that the caller sees. */
struct plan_absence {
    char name[JOB_NAME_TEXT_SIZE];
    enum absence_reason reason;
    struct id job;
    int64_t fingerprint, times;
    bool is_by_hand;
    bool is_pruned; /* the plan prunes documents with its tags, so the plan has all files that may describe it */

    /* Results for a job: */
    struct plan_item *heir; /* takes the place of the deleted job; or NULL */
    bool is_former_name;    /* the record keeps it as that after this deployment */
};
/* Gives items the previous_name that reverts a rename, and their former_names. Sorts `absences`. */
must_use enum status plan_follow_former_names(struct plan *plan, struct plan_absence *absences, uint32_t count,
                                              struct state_view *view, struct error *err);
/* For an item with a previous_name. */
must_use enum status plan_judge_previous_name(struct plan *plan, struct plan_item *item, struct state_view *view,
                                              struct error *err);

#endif
