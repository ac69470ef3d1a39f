#include "released.h"

#include <stdio.h>
#include <unistd.h>

#include "chance.h"
#include "jobs.h"
#include "lib/base/clock.h"
#include "lib/base/codec.h"
#include "lib/base/file.h"
#include "lib/base/limits.h"
#include "replication/applier/state_store.h"
#include "replication/log/format.h"
#include "threads.h"

enum { ENTRIES_MAX = 400, TERM = 3 };

static struct error err;

/* Everything that this file calls must succeed. */
static void must(enum status status)
{
    if (status == STATUS_OK)
        return;
    (void)fprintf(stderr, "write data of 0.1.0: %s\n", err.message);
    _exit(1);
}

static void path_of(const char *directory, const char *name, char out[FILE_PATH_SIZE])
{
    must(path_join(out, FILE_PATH_SIZE, directory, name, &err));
}

static void write_marker(const struct life_plan *plan, const char *directory)
{
    char path[FILE_PATH_SIZE], text[64];
    must(directory_make(directory, 0700, &err));
    path_of(directory, "chronos-data", path);
    int size = snprintf(text, sizeof text, "chronos-data 1\nbackend %s\n", plan->backend->id);
    must(file_write_atomic(path, text, (size_t)size, 0600, &err));
}

/* --- the log --- */

struct old_log {
    struct store *store;
    struct store_txn txn;
    uint32_t entries, meta;
    struct log_position last;
    struct log_hard_state hard;
    uint64_t cut; /* earlier entries are gone */
};

static void open_log(const struct life_plan *plan, struct old_log *log)
{
    char path[FILE_PATH_SIZE];
    path_of(plan->log_dir != NULL ? plan->log_dir : plan->data_dir, "log", path);
    must(directory_make(path, 0700, &err));
    const struct store_options options = {.role = CHRONOS_STORAGE_LOG, .directory = path, .max_readers = 4};
    must(store_open(plan->backend, "log", NULL, &clock_system, &options, &log->store, &err));
    must(store_table(log->store, "entries", CHRONOS_TABLE_SEQUENTIAL, &log->entries, &err));
    must(store_table(log->store, "meta", 0, &log->meta, &err));
    must(store_begin(log->store, CHRONOS_TXN_WRITE, &log->txn, &err));
}

static void append(struct old_log *log, enum log_entry_type type, struct bytes data)
{
    const struct log_entry entry = {.index = log->last.index + 1, .term = TERM, .type = type, .data = data};
    struct buffer row;
    uint8_t key[8];
    log->last = log_position_after(&log->last, &entry);
    if (entry.index <= log->cut) {
        log->hard.base = log->last;
        return;
    }
    store_be64(key, entry.index);
    buffer_init(&row, ENTRY_SIZE_MAX + LOG_ENTRY_HEADER_SIZE);
    log_entry_encode(&entry, &log->last, &row);
    must(store_put(&log->txn, log->entries, (struct bytes){key, sizeof key}, buffer_bytes(&row), 0, &err));
    buffer_deinit(&row);
}

static void append_founder(struct old_log *log)
{
    struct raft_conf conf = {.count = 1, .members = {{.id = log->hard.node, .role = RAFT_VOTER, .name = "n1"}}};
    struct buffer data;
    buffer_init(&data, 4096);
    raft_conf_encode(&conf, &data);
    append(log, LOG_ENTRY_CONF, buffer_bytes(&data));
    buffer_deinit(&data);
    if (log->cut == 0)
        return;
    log->hard.conf = conf;
    log->hard.conf_index = 1;
}

static void close_log(struct old_log *log)
{
    static const struct bytes key = {"hard", 4};
    struct buffer row;
    buffer_init(&row, 8192);
    log_hard_encode(&log->hard, &row);
    must(store_put(&log->txn, log->meta, key, buffer_bytes(&row), 0, &err));
    buffer_deinit(&row);
    must(store_commit(&log->txn, &err));
    store_close(log->store);
}

/* --- the state --- */

static void apply(struct state *state, uint64_t index, struct bytes command)
{
    const struct state_entry entry = {.index = index, .term = TERM, .command = command};
    struct apply_result result;
    struct state_changes changes;
    state_changes_init(&changes);
    must(state_apply(state, &entry, 1, &result, &changes, &err));
    state_changes_deinit(&changes);
}

void released_write(const struct life_plan *plan, struct promises *promises)
{
    const struct state_store_config config = {.backend = plan->backend, .clock = &clock_system, .is_plain = true};
    struct old_log log = {.hard = {.term = TERM, .live = 1}};
    uint64_t seed = plan->seed, count = chance(&seed, ENTRIES_MAX), applied = count - chance(&seed, count + 1) / 4;
    char path[FILE_PATH_SIZE];
    struct store *store;
    struct state *state;
    struct buffer command;
    threads_begin(plan->seed, &promises->now_ns); /* a thread watches the plugin while an instance is made */
    log.hard.node = log.hard.vote = 1 + chance(&seed, UINT64_MAX - 1);
    log.hard.cluster_id.bytes[0] = 1;
    log.cut = chance(&seed, 2) == 0 ? chance(&seed, applied + 1) : 0;
    write_marker(plan, plan->data_dir);
    if (plan->log_dir != NULL)
        write_marker(plan, plan->log_dir);
    path_of(plan->data_dir, "state-1", path);
    must(directory_make(path, 0700, &err));
    must(state_store_open(&config, path, &store, &err));
    must(state_new(store, &state, &err));
    open_log(plan, &log);
    append_founder(&log);
    apply(state, 1, (struct bytes){NULL, 0});
    buffer_init(&command, ENTRY_SIZE_MAX);
    while (count-- > 0) {
        buffer_clear(&command);
        promises_keep(promises, jobs_change(promises, &seed, &command));
        command_stamp(command.data, (int64_t)log.last.index);
        append(&log, LOG_ENTRY_NORMAL, buffer_bytes(&command));
        if (log.last.index <= applied)
            apply(state, log.last.index, buffer_bytes(&command));
    }
    buffer_deinit(&command);
    close_log(&log);
    must(state_sync(state, &err));
    state_free(state);
    store_close(store);
    promises->term = TERM;
    promises->node = log.hard.node;
    promises->cluster = log.hard.cluster_id;
    _exit(0);
}
