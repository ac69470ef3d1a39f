#include "released.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "jobs.h"
#include "lib/base/codec.h"
#include "lib/base/data_dir.h"
#include "lib/base/file.h"
#include "lib/base/limits.h"
#include "replication/applier/state_store.h"
#include "replication/log/format.h"
#include "state/state.h"
#include "stores.h"

const struct log_hard_state released_hard = {
    .cluster_id = {{1, 2, 3}}, .node = 77, .term = 3, .vote = 78, .live = 1, .base = {0}, .conf_index = 0};

static const struct raft_conf alone = {.count = 1, .members = {{.id = 77, .role = RAFT_VOTER, .name = "n1"}}};

/* --- the log --- */

struct old_log {
    struct store *store;
    struct store_txn txn;
    uint32_t entries, meta;
};

static void open_log(const struct released_data *data, struct old_log *log)
{
    char path[DATA_DIR_PATH_SIZE];
    OK(path_join(path, sizeof path, data->log_dir != NULL ? data->log_dir : data->data_dir, "log", &failure));
    OK(directory_make(path, 0700, &failure));
    log->store = store_of(data->backend, path, CHRONOS_STORAGE_LOG);
    OK(store_table(log->store, "entries", CHRONOS_TABLE_SEQUENTIAL, &log->entries, &failure));
    OK(store_table(log->store, "meta", 0, &log->meta, &failure));
    OK(store_begin(log->store, CHRONOS_TXN_WRITE, &log->txn, &failure));
}

static void close_log(struct old_log *log)
{
    OK(store_commit(&log->txn, &failure));
    store_close(log->store);
}

static void put_entry(struct old_log *log, const struct log_entry *entry, const struct log_position *at)
{
    struct buffer row;
    uint8_t key[8];
    store_be64(key, entry->index);
    buffer_init(&row, ENTRY_SIZE_MAX + LOG_ENTRY_HEADER_SIZE);
    log_entry_encode(entry, at, &row);
    OK(store_put(&log->txn, log->entries, (struct bytes){key, sizeof key}, buffer_bytes(&row), 0, &failure));
    buffer_deinit(&row);
}

static void put_hard(struct old_log *log, const struct log_hard_state *hard)
{
    struct buffer row;
    buffer_init(&row, 8192);
    log_hard_encode(hard, &row);
    OK(store_put(&log->txn, log->meta, (struct bytes){"hard", 4}, buffer_bytes(&row), 0, &failure));
    buffer_deinit(&row);
}

void released_damage_entry(const struct released_data *data, uint64_t index)
{
    struct old_log log;
    struct bytes row;
    uint8_t key[8], copy[4096];
    store_be64(key, index);
    open_log(data, &log);
    OK(store_get(&log.txn, log.entries, (struct bytes){key, sizeof key}, &row, &failure));
    assert_true(row.size <= sizeof copy);
    memcpy(copy, row.data, row.size);
    copy[row.size - 1] ^= 1;
    OK(store_put(&log.txn, log.entries, (struct bytes){key, sizeof key}, (struct bytes){copy, row.size}, 0, &failure));
    close_log(&log);
}

/* --- the state --- */

static struct state *open_state(const struct released_data *data, struct store **ret_store)
{
    const struct state_store_config config = {
        .backend = backend_of(data->backend), .clock = &clock_system, .is_plain = true};
    char path[DATA_DIR_PATH_SIZE];
    struct state *state;
    OK(state_store_path(data->data_dir, released_hard.live, path, sizeof path, &failure));
    OK(directory_make(path, 0700, &failure));
    OK(state_store_open(&config, path, ret_store, &failure));
    OK(state_new(*ret_store, &state, &failure));
    return state;
}

static void apply(struct state *state, const struct log_entry *entry)
{
    const struct state_entry applied = {
        .index = entry->index, .term = entry->term, .command = log_entry_command(entry->type, entry->data)};
    struct apply_result result;
    struct state_changes changes;
    state_changes_init(&changes);
    OK(state_apply(state, &applied, 1, &result, &changes, &failure));
    state_changes_deinit(&changes);
}

/* --- both --- */

static void write_marker(const char *directory, const char *backend)
{
    char path[DATA_DIR_PATH_SIZE], text[64];
    OK(path_join(path, sizeof path, directory, "chronos-data", &failure));
    int size = snprintf(text, sizeof text, "chronos-data 1\nbackend %s\n", backend);
    OK(file_write_atomic(path, text, (size_t)size, 0600, &failure));
}

static void make_entry(uint64_t index, struct buffer *data, struct log_entry *ret)
{
    if (index == 1) {
        buffer_init(data, 4096);
        raft_conf_encode(&alone, data);
    } else {
        job_command(index - 2, 20, data);
    }
    *ret = (struct log_entry){.index = index,
                              .term = released_hard.term,
                              .type = index == 1 ? LOG_ENTRY_CONF : LOG_ENTRY_NORMAL,
                              .data = buffer_bytes(data)};
}

void released_write(const struct released_data *data)
{
    struct log_hard_state hard = released_hard;
    struct log_position last = {0};
    struct old_log log;
    struct store *store;
    OK(directory_make(data->data_dir, 0700, &failure));
    write_marker(data->data_dir, data->backend);
    if (data->log_dir != NULL) {
        OK(directory_make(data->log_dir, 0700, &failure));
        write_marker(data->log_dir, data->backend);
    }
    struct state *state = open_state(data, &store);
    open_log(data, &log);
    for (uint64_t index = 1; index <= data->jobs + 1; index++) {
        struct buffer command;
        struct log_entry entry;
        make_entry(index, &command, &entry);
        last = log_position_after(&last, &entry);
        if (index > data->cut)
            put_entry(&log, &entry, &last);
        if (index == data->cut)
            hard.base = last;
        if (index <= data->applied)
            apply(state, &entry);
        buffer_deinit(&command);
    }
    if (data->cut > 0) {
        hard.conf = alone;
        hard.conf_index = 1;
    }
    put_hard(&log, &hard);
    close_log(&log);
    OK(state_sync(state, &failure));
    state_free(state);
    store_close(store);
}
