/* The node's side of state/runs/claims.h. Loop thread.
 *
 * An attempt without a claim waits in the `held` queue of its dispatcher, from which it can be taken back as from the
 * other queues. Each executor has a window of attempts that are claimed or being claimed, and have not begun. The size
 * of that window limits the work that the death of the machine loses before its start.
 *
 * An executor with CHRONOS_CLAIM gets its attempts at once, and asks for each claim when a connection is free. */
#ifndef CHRONOS_NODE_RUNNER_CLAIMS_H
#define CHRONOS_NODE_RUNNER_CLAIMS_H

#include "state/runs/claims.h"

struct attempt;
struct runner;

enum { CLAIM_WINDOW = 16 };

struct claim_window {
    uint64_t tokens[CLAIM_WINDOW];
    uint32_t count;
    int64_t progress_ms; /* monotonic: when an attempt has last got its claim or has left the window */
    bool has_held;       /* false: the dispatcher holds no attempt */
};

/* In place of dispatcher_start. False: the queue is full. */
must_use bool claims_dispatch(struct runner *runner, struct attempt *attempt);
/* Queues the reports that claim the next held attempts. */
void claims_fill_windows(struct runner *runner);
/* Queues the report that claims the attempt, unless that was done before. */
void claims_request(struct runner *runner, struct attempt *attempt);
/* Lets the attempt begin if its row shows the claim that it waits for. */
void claims_follow(struct runner *runner, struct attempt *attempt, const struct open_run *run);
bool claims_are_in_force(const struct runner *runner); /* by the feature level */

#endif
