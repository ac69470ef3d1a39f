/* The only thread that writes `local/`. It writes output and outbox rows of many attempts in one commit, which is LAZY
 * without rows for the outbox, and deletes old output.
 *
 * Marks, and output that is too short for a file of its own, are "held": they wait in memory for the next commit or
 * sync, at most 30 s. Held output is also in the journal (output/journal.h), so only a power cut can lose it. */
#ifndef CHRONOS_NODE_RUNNER_LOCAL_WRITER_H
#define CHRONOS_NODE_RUNNER_LOCAL_WRITER_H

#include "exec/attempt/capture.h"
#include "lib/base/clock.h"
#include "node/runner/output_pruning.h"

struct local_writer;

enum { SWEEP_EVERY_MS = 60 * 1000 };

struct local_writer_config {
    struct local_store *local; /* borrowed */
    const struct clock *clock;
    int64_t output_retention_ms; /* 0: without limit */
    bool keeps_newest;           /* old output is only deleted by local_writer_sweep */
    struct output_space space;
    void (*stopped)(void *arg); /* called on the thread when it has written everything and ends */
    void (*stored)(void *arg);  /* called on the thread when local_writer_tell_stored has work */
    void *stopped_arg;          /* of both */
};

must_use enum status local_writer_start(const struct local_writer_config *config, struct local_writer **ret,
                                        struct error *err);

/* Loop thread. These functions do not fail: what cannot be written is logged and dropped; reports are still
 * sent as long as the node runs. */
void local_writer_put_output(struct local_writer *writer, const struct local_key *key, struct capture *capture);
struct stored_waiter {
    void (*done)(void *arg, uint64_t token, bool is_stored);
    void *arg;
    uint64_t token;
};
/* The same for the output of a host, in a durable commit, after which local_writer_tell_stored calls the waiter. False:
 * out of memory. */
must_use bool local_writer_put_durable(struct local_writer *writer, const struct local_key *key, const struct id *run,
                                       struct capture *capture, struct stored_waiter waiter);
void local_writer_tell_stored(struct local_writer *writer);
/* Stores only the marks, because the run's record has the text. A crash loses them while they are held. */
void local_writer_put_marks(struct local_writer *writer, const struct local_key *key, struct capture *capture);
/* Rows for the outbox, one after the other: key, u32 size, row (local_outbox_row). Empties the buffer. */
void local_writer_put_outbox(struct local_writer *writer, struct buffer *rows);
/* [any] A row for the table `kept`. */
void local_writer_put_kept(struct local_writer *writer, const struct local_key *key, struct bytes row);
/* Keys of LOCAL_KEY_SIZE bytes; empties the buffer. */
void local_writer_delete_outbox(struct local_writer *writer, struct buffer *keys);
/* Output that waits to be written, with a reference; NULL: none. `for_marks`: also one whose text is not stored. */
struct capture *local_writer_find_output(struct local_writer *writer, const struct local_key *key, bool for_marks);
/* False: the disk is full, the store has failed, or there is too little space for `size` bytes; then output is not
 * stored. */
bool local_writer_takes_output(struct local_writer *writer, size_t size);
uint64_t local_writer_commits(struct local_writer *writer);
/* The number of the write, or of the step of retention, that the thread is in; 0: it waits for work. */
uint64_t local_writer_running_write(struct local_writer *writer);

/* Begins to delete output as output_pruning.h says. The state is borrowed while local_writer_is_sweeping, or until the
 * writer has stopped. */
void local_writer_sweep(struct local_writer *writer, const struct state *state);
bool local_writer_is_sweeping(struct local_writer *writer);
bool local_writer_has_given_way(struct local_writer *writer); /* since its start, for a low disk */

void local_writer_stop(struct local_writer *writer); /* writes what waits, syncs, and calls `stopped` */
/* Stops the writer if necessary, and waits for its end. Accepts NULL. */
void local_writer_free(struct local_writer *writer);

#endif
