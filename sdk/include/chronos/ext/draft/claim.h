/* A draft, which can still change; include it by its path. A node claims a run in the cluster just before the run
 * begins. If the node is lost, its unclaimed runs move to other nodes, and do not count as lost.
 *
 * The host usually claims a run before start(). An executor whose runs can wait for long (CHRONOS_DEFER) offers this
 * extension to choose the moment itself. For executors in the daemon, not for those in a process of their own. */
#ifndef CHRONOS_EXT_DRAFT_CLAIM_H
#define CHRONOS_EXT_DRAFT_CLAIM_H

#include "../../abi.h"

#ifdef __cplusplus
extern "C" {
#endif

struct chronos_host;

#define CHRONOS_CLAIM "chronos.executor.claim/1"

/* What the host's get_extension returns. */
struct chronos_claim_host {
    uint32_t struct_size;
    uint32_t reserved0; /* zero */
    /* [any] In place of begin() of CHRONOS_DEFER; it does not block. OK: the run starts now. BUSY: the run must not
     * begin yet; ask again after granted(). NOTFOUND: the host has given up the run, so complete it without any work.
     */
    int32_t (*claim)(const struct chronos_host *host, uint64_t run_token);
    /* [any] For the executor `shell`: the run's process exists. The host claims further commands at that pace. */
    void (*spawned)(const struct chronos_host *host, uint64_t run_token);
};

/* What the plugin's get_extension returns. The plugin must then defer each run, and claim it before its first effect.
 */
struct chronos_claim {
    uint32_t struct_size;
    uint32_t reserved0; /* zero */
    /* [executor] The cluster has granted at least one claim for which claim() has returned BUSY. */
    void (*granted)(void *self);
};

#ifdef __cplusplus
}
#endif

#endif
