/* Jobs in the order of their last and of their next runs, so that a page of them costs the same however many jobs there
 * are. The orders are in memory, over the index of jobs (last_runs.h). They are made when the first list needs them, in
 * steps of some milliseconds, and then follow the changes. Loop thread. */
#ifndef CHRONOS_NODE_INDEX_JOB_ORDER_H
#define CHRONOS_NODE_INDEX_JOB_ORDER_H

#include "lib/base/order.h"
#include "lib/base/turn.h"
#include "state/state.h"

struct job_order;

void job_order_forget(struct job_order *order); /* call it before the last runs are loaded again */

/* False: the orders are being made, which this call begins. `with_nodes`: for a query with a node. */
bool job_order_is_ready(struct job_order *order, bool with_nodes);

struct job_order_query {
    bool by_next;           /* the next run, the soonest first; otherwise the last run, the newest first */
    uint32_t statuses;      /* of the last run, a bit for each; 0: any */
    const char *node;       /* of the last run; "": any */
    struct order_item from; /* where the page begins; JOB_ORDER_BEGIN */
    uint32_t most;
};
#define JOB_ORDER_BEGIN ((struct order_item){INT64_MIN, 0})
/* Writes the jobs of a page, at most `most`: `number` is the serial. Jobs without such a run come last. Returns their
 * number. *ret_more: *ret_next is where the next page begins. The orders must be ready. */
uint32_t job_order_take(const struct job_order *order, const struct job_order_query *query, struct order_item *out,
                        struct order_item *ret_next, bool *ret_more);
#endif
