/* Attempts that outlive their node (chronos/ext/detach.h). Such an attempt has at most one report in flight while it
 * runs: first its start, then each new handle and each reason to wait. Loop thread. */
#ifndef CHRONOS_NODE_RUNNER_DETACH_H
#define CHRONOS_NODE_RUNNER_DETACH_H

#include "state/state.h"

struct attempt;
struct runner;

/* Whether the attempt was on a node before, so that its executor must get it even if it is cancelled. */
bool detach_is_takeover(const struct open_run *run);
/* Sets attempt->detaching, unless it is set. False: out of memory. */
must_use bool detach_prepare(struct runner *runner, struct attempt *attempt, const struct open_run *run);

/* These need attempt->detaching. */
void detach_follow(struct runner *runner, struct attempt *attempt); /* the executor may have news */
void detach_row_changed(struct runner *runner, struct attempt *attempt, const struct open_run *run);
void detach_reported(struct runner *runner, struct attempt *attempt); /* a report of a running attempt is applied */
/* Of a completed attempt. True: that says nothing about the work, and the attempt was given back. */
bool detach_if_unwatched(struct runner *runner, struct attempt *attempt);
/* Gives the attempt back, and leaves its work running. No effect if it has ended. */
void attempt_detach(struct runner *runner, struct attempt *attempt, enum reason reason);
/* Forgets and may free the attempt, whose last report is applied or which the state has given up. Releases its work if
 * the state shows its end, and attaches again if the state has given it back to this node. */
void detach_forget(struct runner *runner, struct attempt *attempt);

void detach_all(struct runner *runner, enum reason reason);
void detach_tell_held(struct runner *runner); /* sends the reasons to wait that came too soon */
/* Follows a drain of this node. `changes` NULL: anything may have changed. */
void detach_follow_state(struct runner *runner, const struct state_changes *changes);

#endif
