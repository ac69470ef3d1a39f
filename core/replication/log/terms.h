/* Terms and configurations of the entries that the log keeps, in memory. */
#ifndef CHRONOS_REPLICATION_LOG_TERMS_H
#define CHRONOS_REPLICATION_LOG_TERMS_H

#include "replication/log/entry.h"

struct log_conf {
    uint64_t index, term;
    struct raft_conf conf;
};

struct log_terms {
    struct log_conf *confs; /* ascending */
    uint32_t conf_count, conf_capacity;
    struct raft_term_run *runs; /* ascending */
    uint32_t run_count, run_capacity;
};

void terms_deinit(struct log_terms *terms); /* accepts a zeroed one */
/* CORRUPT: the entry holds a damaged configuration. */
must_use enum status terms_note(struct log_terms *terms, const struct log_entry *entry, struct error *err);
/* Forgets the entries from `from` on. */
void terms_drop_from(struct log_terms *terms, uint64_t from);
/* Forgets the entries up to `until`; `last` is the newest one of the log. */
void terms_drop_until(struct log_terms *terms, uint64_t until, uint64_t last);
/* How many configurations are in entries up to `until`; the last of them is in force there. */
uint32_t terms_confs_until(const struct log_terms *terms, uint64_t until);

#endif
