/* The only thread that writes the log. Group commit: everything submitted during one sync goes into the next
 * write. Between writes it cuts the log, and watches the free disk space.
 *
 * If the disk is full, it keeps the batch and tries again. Any other failure of a write or sync ends the process,
 * because a repeated sync can report success for lost data. */
#ifndef CHRONOS_REPLICATION_LOG_WRITER_H
#define CHRONOS_REPLICATION_LOG_WRITER_H

#include "lib/base/clock.h"
#include "replication/log/log.h"
#include "replication/log/store.h"

struct log_writer;

struct log_writer_config {
    struct log_store *log;
    const struct clock *clock;
    const char *directories[2]; /* of log and state, to watch their file systems; borrowed, may be the same */
    const char *own_directory;  /* this and the next as in log_config */
    int64_t min_free_bytes;
    int64_t log_bytes_max;
    _Atomic uint64_t *running_write; /* see log_running_write; borrowed */
    void (*notify)(void *arg);       /* called on any thread when a result can be taken; must not block */
    void *notify_arg;
};

must_use enum status log_writer_start(const struct log_writer_config *config, struct log_writer **ret,
                                      struct error *err);
/* Loop thread. The writer owns the batches until log_writer_take returns them, durable and in the same order. */
void log_writer_submit(struct log_writer *writer, struct entry_batch *batch);
void log_writer_take(struct log_writer *writer, struct batch_queue *out);
/* See log_read. */
must_use enum status log_writer_fetch(struct log_writer *writer, uint64_t peer, uint64_t from, uint32_t max_bytes);
struct log_fetch *log_writer_take_fetch(struct log_writer *writer); /* NULL: none is ready */
/* See log_cut. */
void log_writer_allow_cut(struct log_writer *writer, uint64_t kept, uint64_t cut);
void log_writer_stats_get(struct log_writer *writer, struct log_stats *ret);
/* Writes what was submitted (unless the disk is full), ends the thread and frees the writer. Blocks. */
void log_writer_stop(struct log_writer *writer);

#endif
