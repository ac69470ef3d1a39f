/* The only thread that writes the state store. applier.h describes its functions. */
#ifndef CHRONOS_REPLICATION_APPLIER_WORKER_H
#define CHRONOS_REPLICATION_APPLIER_WORKER_H

#include "replication/applier/applier.h"

struct apply_worker;

struct apply_worker_config {
    struct state *state;
    const char *directory;           /* of the state; borrowed */
    _Atomic uint64_t *running_write; /* see applier_running_write; borrowed */
    const struct clock *clock;
    void (*notify)(void *arg); /* any thread */
    void *notify_arg;
};

must_use enum status apply_worker_start(const struct apply_worker_config *config, struct apply_worker **ret,
                                        struct error *err);
void apply_worker_submit(struct apply_worker *worker, struct batch_queue *batches);
struct applied *apply_worker_take(struct apply_worker *worker);
void apply_worker_recycle(struct apply_worker *worker, struct applied *applied);
void apply_worker_take_free(struct apply_worker *worker, struct batch_queue *out);
void apply_worker_stats_get(struct apply_worker *worker, struct applier_stats *ret);
/* Applies what was submitted (unless the disk is full), syncs, ends the thread and frees the worker. False: the disk
 * was full, and the state is not durable. Blocks. */
bool apply_worker_stop(struct apply_worker *worker);

#endif
