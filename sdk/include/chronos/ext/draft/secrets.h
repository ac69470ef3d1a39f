/* A draft, which can still change; include it by its path. The host masks the secrets of a run in its output and error,
 * and checks the files that its options name. This is for what the host cannot see: output that an executor changes or
 * sends elsewhere, and files that a longer text names.
 *
 * For executors in the daemon, not for those in a process of their own. */
#ifndef CHRONOS_EXT_DRAFT_SECRETS_H
#define CHRONOS_EXT_DRAFT_SECRETS_H

#include "../../executor.h"

#ifdef __cplusplus
extern "C" {
#endif

struct chronos_host;

#define CHRONOS_SECRETS "chronos.secrets/1"

/* Add it to the stream that mask() ends, if chronos_output_is_whole(). Without it the stream counts as cut, and a
 * beginning of a secret at its end is masked. */
#define CHRONOS_STREAM_WHOLE 0x100

/* Not 0 if the run wrote its output to the end: it succeeded, or its process exited by itself. A shell exits with more
 * than 128 if a signal has ended its command. */
static inline int chronos_output_is_whole(const struct chronos_result *result)
{
    if (result->term_signal != 0 || result->exit_code > 128)
        return 0;
    return result->outcome == CHRONOS_OUTCOME_SUCCESS ||
           (result->outcome == CHRONOS_OUTCOME_FAILED && result->exit_code > 0);
}

/* What the host's get_extension returns. */
struct chronos_secrets {
    uint32_t struct_size;
    uint32_t reserved0; /* zero */
    /* [any] From the call of start() until the run completes: masks the next bytes of a stream (enum chronos_stream).
     * The host holds back what may be the beginning of a secret; `data` NULL ends the stream and returns that. Give
     * *out_data to the host's release(). NOTFOUND: the run has no secrets. NOMEM: the bytes are lost. */
    int32_t (*mask)(const struct chronos_host *host, uint64_t run_token, int32_t stream,
                    const struct chronos_bytes *data, void **out_data, uint64_t *out_size);
    /* [any] Call it before opening a file that a job names. `is_secret`: not 0 for a file such as a private key.
     * DENIED: the file belongs to the node, or the node's configuration does not allow such a secret. Blocks. */
    int32_t (*check_file)(const struct chronos_host *host, const char *path, int32_t is_secret,
                          struct chronos_error *err);
};

#ifdef __cplusplus
}
#endif

#endif
