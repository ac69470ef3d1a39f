/* Functions of the host for an instance. Each instance has its own table. Any thread may call the functions [any], but
 * never a signal handler. They never call back into the plugin, so a plugin may hold its own lock during a call. */
#ifndef CHRONOS_HOST_H
#define CHRONOS_HOST_H

#include "abi.h"

#ifdef __cplusplus
extern "C" {
#endif

struct chronos_result; /* see executor.h */
struct chronos_host;

enum chronos_log_level { CHRONOS_LOG_DEBUG = 0, CHRONOS_LOG_INFO = 1, CHRONOS_LOG_WARN = 2, CHRONOS_LOG_ERROR = 3 };

enum chronos_clock {
    CHRONOS_CLOCK_WALL = 0,     /* nanoseconds since 1970 UTC */
    CHRONOS_CLOCK_MONOTONIC = 1 /* nanoseconds since an arbitrary point */
};

enum chronos_stream { CHRONOS_STREAM_STDOUT = 1, CHRONOS_STREAM_STDERR = 2 };

struct chronos_host_ops {
    uint32_t struct_size;
    uint16_t abi_major; /* version of the host */
    uint16_t abi_minor;

    /* Logs one line, which is copied. Never blocks; beyond the rate limit lines are dropped and counted. The host adds
     * plugin and instance. */
    void (*log)(const struct chronos_host *host, int32_t level, const char *message, uint64_t size);
    /* The lowest level that is logged at present. */
    int32_t (*log_level)(const struct chronos_host *host);

    /* Executors: reports the end of a run, exactly once for each started run. MISUSE: it was reported before. NOTFOUND:
     * the host has given up the run. */
    int32_t (*complete)(const struct chronos_host *host, uint64_t run_token, const struct chronos_result *result);
    /* Executors: passes output, which is copied. TOOBIG: the run has reached its limit; continue, because the host
     * counts all bytes and keeps the last ones. NOTFOUND: the run has completed. `stream`: enum chronos_stream, or
     * both values joined by | if the plugin cannot tell which. */
    int32_t (*output)(const struct chronos_host *host, uint64_t run_token, int32_t stream, const void *data,
                      uint64_t size);

    /* The instance's configuration, validated and with defaults; borrowed until destroy. NOTFOUND: no such option, or
     * not set and without a default. Durations are in milliseconds, sizes in bytes. The elements of a LIST are "key/0",
     * "key/1", ... */
    int32_t (*config_string)(const struct chronos_host *host, const char *key, const char **out);
    int32_t (*config_int)(const struct chronos_host *host, const char *key, int64_t *out);
    int32_t (*config_bool)(const struct chronos_host *host, const char *key, int32_t *out);

    /* Nanoseconds of a chronos_clock. Use no other clocks, so that tests can control the time. */
    int64_t (*now)(const struct chronos_host *host, int32_t clock);

    /* Optional memory, which the host counts for the plugin. The plugin must release what it allocates. */
    void *(*alloc)(const struct chronos_host *host, uint64_t size);
    void (*release)(const struct chronos_host *host, void *pointer);

    /* Reports that the instance cannot continue. The runs of an executor are lost and taken over; a failed storage
     * instance stops the node. */
    void (*fail)(const struct chronos_host *host, const struct chronos_error *err);
    /* Extensions of the host by id; NULL: unknown. */
    const void *(*get_extension)(const struct chronos_host *host, const char *id);
};

/* An extension of the host: the process attributes at the start of the host, before it changed them. Programs that a
 * plugin starts for a user should begin with these. */
#define CHRONOS_PROCESS_START "chronos.host.process-start/1"
struct chronos_process_start {
    uint32_t struct_size;
    uint32_t umask;
    uint64_t open_files;      /* RLIMIT_NOFILE, soft */
    uint64_t ignored_signals; /* bit n - 1 is signal n */
    uint64_t blocked_signals;
};

struct chronos_host {
    const struct chronos_host_ops *ops;
    void *data; /* data of the host */
};

#ifdef __cplusplus
}
#endif

#endif
