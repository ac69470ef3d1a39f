/* Reads the rows of a stopped node's state, for `chronos store dump`. */
#ifndef CHRONOS_REPLICATION_CLUSTER_STORE_ROWS_H
#define CHRONOS_REPLICATION_CLUSTER_STORE_ROWS_H

#include "replication/cluster/store_check.h"

/* Key and row are borrowed for the call. False: stop. */
typedef bool (*store_row)(void *arg, enum state_table table, struct bytes key, struct bytes row);
/* CONFLICT: a process uses the data. Blocks. */
must_use enum status store_rows(const struct store_check_config *config, store_row take, void *arg, struct error *err);

#endif
