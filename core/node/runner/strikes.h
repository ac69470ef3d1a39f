/* Crashes of executors. The cluster counts them for each job, so that a job which crashes its executor does not do so
 * on one node after the other; and this node does not offer an executor that the cluster has quarantined. Loop thread.
 */
#ifndef CHRONOS_NODE_RUNNER_STRIKES_H
#define CHRONOS_NODE_RUNNER_STRIKES_H

#include "state/state.h"

struct runner;
struct instance;

/* The plugin of the instance crashed, or did not return from `function` ("start"; "": in a thread of its own), while it
 * had these runs. If they are of one job, it gets a strike; several jobs only become suspects. Call it before the
 * attempts end, so that the cluster knows of the strike when it looks for another node. */
void strikes_add(struct runner *runner, const struct instance *instance, const struct id *executions, uint32_t count,
                 const char *function);

/* Whether the run needs a process of its own, because its job may crash the executor. A job is suspect from a crash
 * until its next success, and for as long as it has a strike. */
bool strikes_suspect(const struct runner *runner, const struct open_run *run);

/* --- for the other files of this module --- */

struct told_strike;
struct strikes {
    struct told_strike *waiting; /* until the cluster has committed them */
    uint64_t last_number;
    uint64_t counts[NODE_EXECUTORS_MAX]; /* strikes of this process, by instance */
};
void strikes_deinit(struct strikes *strikes);
void strikes_begin(struct runner *runner); /* the cluster takes proposals, and this node's state is current */
void strikes_flush(struct runner *runner);
bool strikes_are_told(const struct runner *runner); /* the node may get runs */
void strikes_load(struct runner *runner, struct state_view *view);
void strikes_apply(struct runner *runner, struct bytes change); /* row of CHANGE_PLUGIN */

#endif
