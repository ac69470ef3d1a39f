/* Refuses the resumes of a fan-out that cannot have the result that the person wants. The thread pool. */
#ifndef CHRONOS_NODE_VIEWS_RETRY_ITEMS_H
#define CHRONOS_NODE_VIEWS_RETRY_ITEMS_H

#include "node/views/rounds/round.h"
#include "state/problems/problems.h"
#include "state/rounds/resume.h"

/* CONFLICT: the plan would only read an invalid list again, or let a gathering step take a missing output for a result.
 * `ret_remedy` gets the words after "chronosctl" of a command that helps, or "". */
must_use enum status retry_check_items(struct round_reader *r, const struct resume_request *request,
                                       const struct resume_plan *plan, char ret_remedy[PROBLEM_REMEDY_SIZE]);

/* The check of an item reads all items of its list, so a retry of many items keeps the verdict on the last list. */
struct list_verdict_cache {
    struct id parent; /* zero: it is empty */
    int64_t fan_out;
    enum status status;
    struct error err;
    char remedy[PROBLEM_REMEDY_SIZE];
};
/* As retry_check_items. All calls with one `cache` have the same view and scope, and requests without `from`. */
must_use enum status retry_check_items_cached(struct round_reader *r, const struct resume_request *request,
                                              const struct resume_plan *plan, struct list_verdict_cache *cache,
                                              char ret_remedy[PROBLEM_REMEDY_SIZE]);

/* CONFLICT: the round is an item of a list that was replaced. `ret_remedy` as above. */
must_use enum status retry_check_replaced(struct round_reader *r, char ret_remedy[PROBLEM_REMEDY_SIZE]);

#endif
