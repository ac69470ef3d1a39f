/* An extension of the host: which thread calls, for assertions in a plugin. */
#ifndef CHRONOS_EXT_THREAD_CHECK_H
#define CHRONOS_EXT_THREAD_CHECK_H

#include "../abi.h"

#ifdef __cplusplus
extern "C" {
#endif

struct chronos_host;

/* The thread tags of plugin.h. */
enum chronos_thread {
    CHRONOS_THREAD_ANY = 0, /* a thread of the plugin */
    CHRONOS_THREAD_SETUP = 1,
    CHRONOS_THREAD_EXECUTOR = 2,
    CHRONOS_THREAD_WRITER = 3,
    CHRONOS_THREAD_READERS = 4,
    CHRONOS_THREAD_POOL = 5,
    CHRONOS_THREAD_LOOP = 6
};

#define CHRONOS_THREAD_CHECK "chronos.host.thread-check/1"
struct chronos_thread_check {
    uint32_t struct_size;
    uint32_t reserved0; /* zero */
    /* [any] The tag (enum chronos_thread) of the call into the plugin that this thread is making. Takes a few
     * nanoseconds. */
    int32_t (*current)(const struct chronos_host *host);
};

#ifdef __cplusplus
}
#endif

#endif
