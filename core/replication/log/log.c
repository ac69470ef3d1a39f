#include "replication/log/log.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "lib/base/data_dir.h"
#include "lib/base/file.h"
#include "replication/log/store.h"
#include "replication/log/writer.h"

struct log {
    struct log_config config;
    char directory[DATA_DIR_PATH_SIZE], state_directory[DATA_DIR_PATH_SIZE];
    struct log_store *entries;
    struct log_writer *writer; /* NULL: not started */
    _Atomic uint64_t running_write;
};

static enum status allocate(const struct log_config *config, struct log **ret, struct error *err)
{
    struct log *log = calloc(1, sizeof *log);
    if (log == NULL)
        return error_no_memory(err);
    log->config = *config;
    (void)snprintf(log->directory, sizeof log->directory, "%s",
                   config->directory); /* log_open has checked its length */
    (void)snprintf(log->state_directory, sizeof log->state_directory, "%s",
                   config->state_directory != NULL ? config->state_directory : "");
    *ret = log;
    return STATUS_OK;
}

enum status log_open(const struct log_config *config, struct log **ret, struct error *err)
{
    struct log *log = NULL;
    const bool has_files = directory_bytes(config->directory) > 0;
    enum status status = config->is_settled ? STATUS_OK : directory_settle(config->directory, err);
    if (status == STATUS_OK)
        status = allocate(config, &log, err);
    if (status == STATUS_OK)
        status = log_store_new(log->directory, &log->entries, err);
    /* A first start that was killed before it synced the node's identity looks like a clean stop to the caller. */
    if (status == STATUS_OK && config->is_settled && has_files && log_last(log)->index == 0)
        status = directory_settle(config->directory, err);
    if (status != STATUS_OK) {
        log_close(log);
        return error_wrap(err, "open the log in %s", config->directory);
    }
    *ret = log;
    return STATUS_OK;
}

enum status log_inspect(const struct log_config *config, struct log **ret, struct error *err)
{
    struct log *log = NULL;
    struct stat about;
    if (stat(config->directory, &about) != 0)
        return error_set_errno(err, errno == ENOENT ? STATUS_NOT_FOUND : STATUS_IO, errno, "open %s",
                               config->directory);
    enum status status = allocate(config, &log, err);
    if (status == STATUS_OK)
        status = log_store_open(log->directory, &log->entries, err);
    if (status != STATUS_OK) {
        log_close(log);
        return status;
    }
    *ret = log;
    return STATUS_OK;
}

void log_close(struct log *log)
{
    if (log == NULL)
        return;
    assert(log->writer == NULL);
    log_store_free(log->entries);
    free(log);
}

/* --- before log_start --- */

const struct log_hard_state *log_hard(const struct log *log)
{
    return log_store_hard(log->entries);
}

const struct log_position *log_last(const struct log *log)
{
    return log_store_last(log->entries);
}

uint64_t log_committed(const struct log *log)
{
    return log_store_committed(log->entries);
}

enum status log_position(struct log *log, uint64_t index, struct log_position *ret, struct error *err)
{
    return log_store_position(log->entries, index, ret, err);
}

enum status log_settle(struct log *log, const struct log_hard_state *hard, const struct log_entry *first,
                       struct error *err)
{
    return log_store_append(log->entries, first, first != NULL, hard, err);
}

enum status log_create(struct log *log, const struct log_hard_state *hard, struct error *err)
{
    return log_store_install(log->entries, hard, err);
}

enum status log_boot(struct log *log, uint64_t applied, struct raft_boot *ret, struct error *err)
{
    return log_store_boot(log->entries, applied, ret, err);
}

enum status log_replay(struct log *log, uint64_t from, log_walk walk, void *arg, struct error *err)
{
    return log_store_read(log->entries, from, walk, arg, err);
}

/* --- the writer thread --- */

enum status log_start(struct log *log, void (*notify)(void *arg), void *arg, struct error *err)
{
    struct log_writer_config writer = {.log = log->entries,
                                       .clock = log->config.clock,
                                       .directories = {log->directory, log->state_directory},
                                       .own_directory = log->config.own_directory,
                                       .min_free_bytes = log->config.min_free_bytes,
                                       .log_bytes_max = log->config.log_bytes_max,
                                       .running_write = &log->running_write,
                                       .notify = notify,
                                       .notify_arg = arg};
    return log_writer_start(&writer, &log->writer, err);
}

void log_stop(struct log *log)
{
    log_writer_stop(log->writer);
    log->writer = NULL;
}

void log_append(struct log *log, struct entry_batch *batch)
{
    log_writer_submit(log->writer, batch);
}

void log_take(struct log *log, struct batch_queue *out)
{
    log_writer_take(log->writer, out);
}

enum status log_read(struct log *log, uint64_t peer, uint64_t from, uint32_t max_bytes)
{
    return log_writer_fetch(log->writer, peer, from, max_bytes);
}

struct log_fetch *log_take_read(struct log *log)
{
    return log_writer_take_fetch(log->writer);
}

void log_cut(struct log *log, uint64_t kept, uint64_t upto)
{
    log_writer_allow_cut(log->writer, kept, upto);
}

uint64_t log_running_write(const struct log *log)
{
    return log->running_write;
}

void log_stats(const struct log *log, struct log_stats *ret)
{
    *ret = (struct log_stats){.disk_free_bytes = -1, .state_disk_free_bytes = -1};
    if (log->writer != NULL)
        log_writer_stats_get(log->writer, ret);
}
