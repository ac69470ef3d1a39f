/* Limits of a run: the option `limits` of a job. If a cgroup has the controllers, a limit applies to all processes of
 * the run together; otherwise the kernel applies it to each process. */
#ifndef EXECUTOR_SHELL_RUN_LIMITS_H
#define EXECUTOR_SHELL_RUN_LIMITS_H

#include <stdint.h>

/* 0: the job sets no limit. */
struct run_limits {
    uint64_t memory_bytes;
    uint64_t cpu_ms; /* processor time, user and system */
    uint64_t open_files;
    uint64_t processes; /* including threads */
};

/* Bits of a set of limits. */
enum run_limit { RUN_LIMIT_MEMORY = 1, RUN_LIMIT_CPU = 2, RUN_LIMIT_OPEN_FILES = 4, RUN_LIMIT_PROCESSES = 8 };

/* Call it in the child. Sets the soft and hard limits that are not in `held`, because the
 * cgroup applies those. 0, or an errno. EPERM: a limit is above the present hard one. */
int run_limits_apply(const struct run_limits *limits, unsigned held);

#endif
