/* An extension of the host: programs for an executor. Each has a process group of its own and, where the system allows
 * it, a cgroup, so that signals and limits reach everything that it starts. Programs run as the user of the host, and
 * end with it.
 *
 * After start(), read the output. When `pidfd` is readable, the program has ended: read what is left in the pipes, and
 * call end(). The descriptors work with poll() and with CHRONOS_LOOP; the first read() after they became ready does not
 * block. */
#ifndef CHRONOS_EXT_SPAWN_H
#define CHRONOS_EXT_SPAWN_H

#include "../abi.h"

#ifdef __cplusplus
extern "C" {
#endif

struct chronos_host;

enum chronos_spawn_flags {
    CHRONOS_SPAWN_ONE_PIPE = 1 /* standard error goes to the pipe of standard output, in order */
};

/* Zero or NULL: as described, or no limit. */
struct chronos_spawn_program {
    uint32_t struct_size;
    uint32_t flags; /* enum chronos_spawn_flags */
    /* NULL-terminated. The first is the program: a path, or a name that is searched in PATH of `environment`. */
    const char *const *arguments;
    const char *const *environment; /* NULL-terminated, "NAME=value"; NULL: only PATH, with the system's folders */
    const char *directory;          /* NULL: "/" */
    struct chronos_bytes input;     /* standard input; empty: /dev/null */
    uint64_t memory_max;            /* bytes, of all processes together; without cgroups, the data of each process */
    uint64_t processes_max;         /* with threads; needs cgroups */
    uint64_t cpu_ms_max;            /* of each process */
    uint64_t open_files_max;        /* of each process */
    int32_t nice;                   /* added to that of the host */
    uint32_t reserved0;             /* zero */
};

/* The caller sets struct_size. The descriptors belong to the host and are valid until end(). */
struct chronos_spawn_child {
    uint32_t struct_size;
    int32_t pid;       /* names the program until end() */
    int32_t pidfd;     /* readable: the first process has ended */
    int32_t output_fd; /* standard output */
    int32_t errors_fd; /* standard error; -1 with ONE_PIPE */
    uint32_t reserved0;
};

enum chronos_spawn_limit {
    CHRONOS_SPAWN_LIMIT_NONE = 0,
    CHRONOS_SPAWN_LIMIT_MEMORY = 1,
    CHRONOS_SPAWN_LIMIT_PROCESSES = 2,
    CHRONOS_SPAWN_LIMIT_CPU = 3
};

/* The caller sets struct_size. */
struct chronos_spawn_result {
    uint32_t struct_size;
    int32_t exit_code;   /* of the first process; -1: a signal ended it */
    int32_t term_signal; /* 0: none */
    int32_t limit;       /* enum chronos_spawn_limit: what the program has reached */
};

#define CHRONOS_SPAWN "chronos.host.spawn/1"
struct chronos_spawn {
    uint32_t struct_size;
    uint32_t reserved0; /* zero */
    /* [any] Returns when the program runs, usually after some milliseconds. INVALID: the program or the directory
     * cannot be used. UNSUPPORTED: this system cannot keep a limit, or Linux is older than 5.3. BUSY: no memory,
     * process or descriptor is left. */
    int32_t (*start)(const struct chronos_host *host, const struct chronos_spawn_program *program,
                     struct chronos_spawn_child *out, struct chronos_error *err);
    /* [any] Sends a signal to the program and what it has started. NOTFOUND: end() was called. */
    int32_t (*signal)(const struct chronos_host *host, int32_t pid, int32_t number);
    /* [any] Ends what the program has left running, and closes the descriptors. BUSY: the program still runs, and
     * nothing has changed. Programs without end() are killed after destroy(). */
    int32_t (*end)(const struct chronos_host *host, int32_t pid, struct chronos_spawn_result *out);
};

#ifdef __cplusplus
}
#endif

#endif
