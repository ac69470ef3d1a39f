/* Data as version 0.1.0 leaves it: a log in a store of the plugin, and a state without checksums. */
#ifndef CHRONOS_TESTS_CLUSTER_RELEASED_H
#define CHRONOS_TESTS_CLUSTER_RELEASED_H

#include "replication/log/entry.h"

struct released_data {
    const char *backend, *data_dir, *log_dir; /* log_dir NULL: the log is in data_dir */
    uint64_t jobs;                            /* entry n + 2 creates job n; entry 1 is the configuration */
    uint64_t applied;                         /* the state ends at this entry */
    uint64_t cut;                             /* the log begins after this entry */
};

/* What the log says of the node; its base and configuration follow from `cut`. */
extern const struct log_hard_state released_hard;

void released_write(const struct released_data *data);
void released_damage_entry(const struct released_data *data, uint64_t index); /* changes its last byte */

#endif
