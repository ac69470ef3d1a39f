/* The runs that hold a lock, and those that wait for it. Any thread. */
#ifndef CHRONOS_NODE_VIEWS_LOCK_USERS_H
#define CHRONOS_NODE_VIEWS_LOCK_USERS_H

#include "lib/auth/caller.h"
#include "state/state.h"

struct lock_holders {
    struct id ids[LOCK_CAPACITY_MAX];
    uint32_t count;
};
must_use enum status lock_holders_read(struct state_view *view, const char *lock, struct lock_holders *ret,
                                       struct error *err);
/* Counts the holders outside of the scope. */
must_use enum status lock_count_others(struct state_view *view, const char *lock, const struct scope *scope,
                                       uint32_t *ret, struct error *err);

/* Each lock that an open run in the scope holds or waits for, by name and then by run. The search reads at most
 * SCAN_ROWS_MAX holders, and as many open runs of jobs with locks, from the oldest job on. */
struct lock_uses {
    struct lock_use {
        char lock[JOB_NAME_TEXT_SIZE];
        struct id execution;
        bool is_waiting;
    } * items; /* free it, also after an error */
    uint32_t count, capacity;
};
must_use enum status lock_uses_read(struct state_view *view, const struct scope *scope, struct lock_uses *ret,
                                    struct error *err);
/* The index of the first use of this lock, or of a later one. */
uint32_t lock_uses_find(const struct lock_uses *uses, const char *lock);

/* If the open run waits for a lock, adds the member `waits_for` to its JSON at the end of `out`. */
must_use enum status lock_wait_append(struct state_view *view, const struct id *execution, const struct scope *scope,
                                      struct buffer *out, struct error *err);

#endif
