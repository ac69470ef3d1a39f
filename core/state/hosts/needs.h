/* What a job needs of a host's agent.yaml, compared with the facts that the agent reports. No I/O; any thread. */
#ifndef CHRONOS_STATE_HOSTS_NEEDS_H
#define CHRONOS_STATE_HOSTS_NEEDS_H

#include "lib/base/buffer.h"

struct host_needs {
    const char *executor;
    const char *user, *unit; /* NULL: none */
};

/* As in struct host_facts. */
struct host_allows {
    int64_t feature_level;
    struct bytes executors, users, units;
};

/* The worst comes first. */
enum host_lack { HOST_LACKS_EXECUTOR, HOST_LACKS_UNIT, HOST_LACKS_USER, HOST_LACKS_NOTHING };

/* NOTHING also if the facts do not tell: before the first link of the host, or with a list that is cut short. */
enum host_lack host_find_lack(const struct host_allows *host, const struct host_needs *needs);
/* For hosts of which the best has this lack: what is wrong, and what to do. Not for NOTHING. */
void host_lack_describe(enum host_lack lack, const struct host_needs *needs, char *out, size_t out_size);

#endif
