/* An extension, since ABI 1.1: attempts that outlive their node, because their work runs elsewhere. A handle in the
 * replicated state finds the work from any node.
 *
 *     start() -> commit() -> committed() -> the work runs -> complete() -> release()
 *                            detach() on this node, or its death; attach() on the next one
 *
 * The host never abandons a cancelled attempt of such an executor: it ends when the plugin completes it. Instead of
 * cancel() with SHUTDOWN or LEASE it calls detach(). destroy() must leave the work running. */
#ifndef CHRONOS_EXT_DETACH_H
#define CHRONOS_EXT_DETACH_H

#include "../abi.h"

#ifdef __cplusplus
extern "C" {
#endif

struct chronos_host;
struct chronos_run;

#define CHRONOS_DETACH "chronos.executor.detach/1"
enum { CHRONOS_HANDLE_MAX = 1024, CHRONOS_WAITS_MAX = 256 }; /* bytes */

/* A sentence for waits() begins with this if the executor cannot go on, such as after its credentials were refused for
 * some time. The job is then `held`, and notifiers report it. An older host only shows the sentence. */
#define CHRONOS_WAITS_STUCK "the executor cannot go on: "

/* What the host's get_extension returns. */
struct chronos_detach_host {
    uint32_t struct_size;
    uint32_t reserved0; /* zero */
    /* [any] From the call of start() or attach() until the run completes: stores the handle, which is copied and must
     * hold no secret, and the version of its format, which the plugin chooses. The answer is committed(). After that
     * answer it may be called again with a newer handle. INVALID: empty or too large. NOTFOUND: the run has completed.
     */
    int32_t (*commit)(const struct chronos_host *host, uint64_t run_token, uint32_t version,
                      const struct chronos_bytes *handle);
    /* [any] Why the attempt waits: one sentence that the run shows, cut after CHRONOS_WAITS_MAX bytes. NULL: it runs.
     * The host passes on only the newest, and at most one a second. */
    int32_t (*waits)(const struct chronos_host *host, uint64_t run_token, const char *why);
};

/* What the plugin's get_extension returns. All functions are required, and return at once. Like cancel(), committed()
 * and detach() may come with an unknown token, which is ignored. */
struct chronos_detach {
    uint32_t struct_size;
    uint32_t reserved0; /* zero */
    /* [executor] The handle is committed. Before the first such call, do nothing that cannot be repeated: the host
     * starts an attempt without a handle again, with the same number, even if it only cancels it then. If the attempt
     * is no longer this node's, detach() or cancel() comes instead. */
    void (*committed)(void *self, uint64_t run_token);
    /* [executor] Instead of start(), on the node that takes over, which can be the same one. `run` has the same attempt
     * number and config, and a new run_token; timeout_ns is what is left, at least 1. The handle is committed, but the
     * previous node may have died before committed(): finish what it has left undone. Pass all output again from its
     * beginning. cancel() can follow at once. OK: call complete() once; missing work is the outcome LOST. An error:
     * the run shows it, and this or another node tries again later. */
    int32_t (*attach)(void *self, const struct chronos_run *run, uint32_t version, const struct chronos_bytes *handle,
                      struct chronos_error *err);
    /* [executor] Stop watching, and leave the work as it is, also after cancel(). Then call complete() soon, with any
     * result: the host ignores it. It can come at any time, also before commit(). */
    void (*detach)(void *self, uint64_t run_token);
    /* [executor] The result of the attempt is committed: remove what is left of the work. May be repeated. It does not
     * come if the node dies at that moment, or if the handle was never committed. */
    void (*release)(void *self, uint32_t version, const struct chronos_bytes *handle);
};

#ifdef __cplusplus
}
#endif

#endif
