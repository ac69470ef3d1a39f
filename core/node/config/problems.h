/* Collects the problems of a configuration: reports each in one sentence, and keeps the first as the error. Internal to
 * this module. */
#ifndef CHRONOS_NODE_CONFIG_PROBLEMS_H
#define CHRONOS_NODE_CONFIG_PROBLEMS_H

#include "lib/yaml/shown.h"
#include "node/config/config.h"

/* Where a value was set. `label` is the file, the environment variable or the command line option. */
struct place {
    const char *label;
    uint32_t line; /* 0: unknown */
};

struct problems {
    config_report report; /* may be NULL */
    void *arg;
    struct error *first;
    uint32_t count;
};

/* Reports "<label>:<line>: <key>: <sentence>"; `key` may be "". Ignores everything beyond CONFIG_PROBLEMS_MAX. */
void problem_add(struct problems *problems, struct place place, enum status code, const char *key, const char *format,
                 ...) __attribute__((format(printf, 5, 6)));
bool problems_full(const struct problems *problems);

#endif
