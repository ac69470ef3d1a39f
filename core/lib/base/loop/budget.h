/* The budget of a request for work that grows with the product of two inputs, such as patterns and values. The driver
 * of changes (node/api/request/change.h) gives each step one slice of the loop (lib/base/turn.h).
 *
 * Costly code gives up with any error once the budget is spent. The driver discards the result of that step, and runs
 * it again in a later turn, or on the thread pool. Without a budget, as on other threads, nothing gives up. */
#ifndef CHRONOS_LIB_BASE_BUDGET_H
#define CHRONOS_LIB_BASE_BUDGET_H

#include "lib/base/buffer.h"
#include "lib/base/error.h"
#include "lib/base/turn.h"

/* Starts zeroed. One for all tries of a request. */
struct budget {
    struct budget_answer *answers; /* in the order in which the step asks */
    uint32_t count, capacity, next;
    uint64_t seed;
    struct turn_slice slice;
    bool has_begun, is_spent;
    bool has_progress; /* this try has remembered an answer */
    struct budget *outer;
};
void budget_deinit(struct budget *budget);

/* Begins a try on this thread. Tries of different budgets may nest. */
void budget_enter(struct budget *budget);
/* True: something has given up, so the result of the try is void. */
bool budget_leave(struct budget *budget);

/* True: give up. The first call of a try begins its slice, and returns false. */
bool budget_is_spent(void);
enum status budget_refusal(struct error *err); /* an error to give up with; no client sees it */

/* Answers a question that an earlier try may have answered, so that each try gets further. `rules`, a hash, and `text`
 * must determine the result of `answer`. False: the budget is spent, and *ret is unchanged. */
must_use bool budget_ask(uint64_t rules, struct bytes text, int (*answer)(const void *arg, struct bytes text),
                         const void *arg, int *ret);

#endif
