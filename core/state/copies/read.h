/* Reads copies from a view, by the rules of state.h. CHANGE_COPY says when a row has changed. */
#ifndef CHRONOS_STATE_COPIES_READ_H
#define CHRONOS_STATE_COPIES_READ_H

#include "state/copies/commands.h"
#include "state/state.h"

must_use enum status state_get_copy(struct state_view *view, const struct id *job, uint32_t host, struct copy_row *ret,
                                    struct error *err);
/* The first copy of the job on a host after `after`; 0: the first of all. NOT_FOUND: there is none. */
must_use enum status state_next_copy_of_job(struct state_view *view, const struct id *job, uint32_t after,
                                            struct copy_row *ret, struct error *err);
/* Likewise of a host, by id of the job; `after` NULL: the first. `after` may point into *ret. */
must_use enum status state_next_copy_of_host(struct state_view *view, uint32_t host, const struct id *after,
                                             struct copy_row *ret, struct error *err);
/* Likewise of all, by job and host, after (`job`, `host`); `job` NULL: the first. `stages` has a bit for each wanted
 * stage. It reads at most SCAN_ROWS_MAX rows, and then returns a copy of any stage, from which the caller goes on. */
must_use enum status state_next_copy(struct state_view *view, const struct id *job, uint32_t host, unsigned stages,
                                     struct copy_row *ret, struct error *err);

must_use enum status state_get_copy_document(struct state_view *view, const struct id *job, uint32_t host,
                                             struct copy_document *ret, struct error *err);

/* These three give zeros where there is no row. O(1). */
must_use enum status state_get_job_copies(struct state_view *view, const struct id *job, struct job_copies *ret,
                                          struct error *err);
must_use enum status state_get_copy_census(struct state_view *view, struct copy_census *ret, struct error *err);
must_use enum status state_count_host_copies(struct state_view *view, uint32_t host, uint32_t *ret,
                                             struct error *err); /* live ones */

/* The job with this `cron_entry`: of several, the one with the lowest id. NOT_FOUND. */
must_use enum status state_find_adopted_job(struct state_view *view, const char *entry, struct id *ret,
                                            struct error *err);

/* Whether this key belonged to a host that was removed or replaced. The newest HOST_TOMBSTONES_MAX are kept. */
must_use enum status state_has_tombstone(struct state_view *view, const uint8_t key[HOST_KEY_SIZE], bool *ret,
                                         struct error *err);

/* What a node does about a row. Ask only when the confirmations of the agent's list are applied on this node: they may
 * make the copy NEWER. */
enum copy_order {
    COPY_ORDER_NONE,
    COPY_ORDER_SEND,   /* send the job, once for each link, epoch and stamp */
    COPY_ORDER_UPDATE, /* send it if its present stamp is not held.stamp; likewise once */
    COPY_ORDER_DROP,   /* send the drop, once for each link and epoch; also if the agent's list lacks the job */
    COPY_ORDER_FETCH,  /* ask for the document, once for each link and epoch */
};
/* *ret_start_after_ms goes into the copy. The agent goes on after the later of it and its own last due time. */
must_use enum status state_get_copy_order(struct state_view *view, const struct copy_row *copy, enum copy_order *ret,
                                          int64_t *ret_start_after_ms, struct error *err);
/* Whether the item may change the row, so that an unchanged host costs no log entry. `copy` NULL: there is no row. */
bool copy_confirmation_is_news(const struct copy_row *copy, const struct copy_confirmation *item);

#endif
