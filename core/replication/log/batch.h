/* A batch of entries on its way from the core to the state: the loop fills it, the log writer writes it, the loop
 * keeps it until it is committed, the applier applies it, and it returns to a pool. It has one owner at a time;
 * whoever passes the pointer on passes the ownership. */
#ifndef CHRONOS_REPLICATION_LOG_BATCH_H
#define CHRONOS_REPLICATION_LOG_BATCH_H

#include "lib/base/buffer.h"
#include "replication/log/entry.h"

struct batch_entry {
    uint64_t index, term, hash;
    enum log_entry_type type;
    size_t offset, size; /* offset in bytes.data, which moves while the batch grows */
};

struct entry_batch {
    struct entry_batch *next;
    uint64_t seq;           /* the core's seq; 0: none */
    uint64_t committed;     /* newest entry that was known to be committed when the batch was made; 0: unknown */
    uint64_t truncate_from; /* drop the log's entries from this index on before writing these; 0: none */
    bool hard_changed;
    struct raft_hard_state hard;
    /* The cluster that this node joins with this batch; zero: unchanged. */
    struct id cluster_id;
    enum { REMOVED_SAME, REMOVED_YES, REMOVED_NO } removed; /* whether the cluster has removed this node */
    const struct log_hard_state *install; /* a snapshot replaces the whole log; NULL: none. Borrowed */
    size_t accounted;                     /* bytes that the loop counts for this batch */
    struct buffer bytes;
    struct batch_entry *items;
    uint32_t count, capacity;
};

must_use enum status entry_batch_new(struct entry_batch **ret, struct error *err);
void entry_batch_free(struct entry_batch *batch); /* also frees the batches after it */
void entry_batch_clear(struct entry_batch *batch);
/* Copies the data. Nothing changes on failure. */
must_use enum status entry_batch_add(struct entry_batch *batch, const struct log_entry *entry, struct error *err);
struct bytes entry_batch_data(const struct entry_batch *batch, uint32_t i);
struct log_entry entry_batch_entry(const struct entry_batch *batch, uint32_t i); /* borrows its data from the batch */
uint64_t entry_batch_first(const struct entry_batch *batch);                     /* index; the batch has entries */
uint64_t entry_batch_last(const struct entry_batch *batch);
/* Keeps the first `count` entries. */
void entry_batch_keep(struct entry_batch *batch, uint32_t count);
/* Moves the first `count` entries, at most all, to the end of `to`. Nothing changes on failure. */
must_use enum status entry_batch_split(struct entry_batch *batch, uint32_t count, struct entry_batch *to,
                                       struct error *err);

/* First in, first out. */
struct batch_queue {
    struct entry_batch *head, **tail;
};
void batch_queue_init(struct batch_queue *queue);
void batch_queue_push(struct batch_queue *queue, struct entry_batch *batch);
struct entry_batch *batch_queue_pop(struct batch_queue *queue);
/* Moves everything from `from` to the end of `to`. */
void batch_queue_move(struct batch_queue *to, struct batch_queue *from);

#endif
