/* What a node with --jobs needs of its runner. Loop thread. */
#ifndef CHRONOS_NODE_RUNNER_JOBS_FILE_HOOKS_H
#define CHRONOS_NODE_RUNNER_JOBS_FILE_HOOKS_H

#include "state/state.h"

struct runner;

struct runner_hooks {
    /* True: the run stays assigned to this node, and does not start yet. The runner asks again when any run has ended.
     * A view may be open. */
    bool (*holds)(void *arg, const struct open_run *run);
    void (*ended)(void *arg, const struct state_change *change); /* CHANGE_CLOSED and CHANGE_DROPPED, of any node */
    void *arg;
};
void runner_set_hooks(struct runner *runner, struct runner_hooks hooks);

/* "Work" is each attempt that is no notification. `detachable`: that which can continue without this node counts. */
bool runner_has_work(const struct runner *runner, bool detachable);
void runner_cancel_work(struct runner *runner); /* spares the detachable attempts */
void runner_end_wait(struct runner *runner);    /* as if the timeout of runner_drain were over */
bool runner_has_reported(const struct runner *runner);

/* For the runner itself. */
bool hooks_hold(struct runner *runner, const struct open_run *run);
void hooks_note_end(struct runner *runner, const struct state_change *change);

#endif
