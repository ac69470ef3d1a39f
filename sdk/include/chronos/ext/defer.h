/* An extension of the host, since ABI 1.1: for executors whose runs may wait for a connection before they do anything.
 *
 * A deferred run is pending. It takes no place of the node's executors.max_concurrent, and the job's timeout does not
 * run, so the plugin must limit the wait itself. cancel() and complete() work as for any run, and cancel() has one
 * more reason, CHRONOS_CANCEL_RECALL.
 *
 * After a crash of the node, a deferred run counts as lost. To limit that, it keeps its place unless its job has
 * `on_node_loss: retry`, or the plugin has draft/claim.h. */
#ifndef CHRONOS_EXT_DEFER_H
#define CHRONOS_EXT_DEFER_H

#include "../abi.h"

#ifdef __cplusplus
extern "C" {
#endif

struct chronos_host;

/* A reason of cancel(), only for runs that were deferred. The host wants the run back: the node stops or has lost its
 * lease, or the job is paused, disabled or deleted. If you have called begin(), ignore it, and the run continues.
 * Otherwise do not begin the run, and complete it as CANCELLED. */
enum chronos_defer_cancel_reason { CHRONOS_CANCEL_RECALL = 7 };

#define CHRONOS_DEFER "chronos.host.defer/1"
struct chronos_defer {
    uint32_t struct_size;
    uint32_t reserved0; /* zero */
    /* [executor] Only during start() of this run, and before its work can begin. Later it has no effect. */
    void (*defer)(const struct chronos_host *host, uint64_t run_token);
    /* [any] Call it before the run's first effect. The run starts now, and takes a place even if none is free, so keep
     * to chronos_run.places. No effect on a run that is not deferred. */
    void (*begin)(const struct chronos_host *host, uint64_t run_token);
};

#ifdef __cplusplus
}
#endif

#endif
