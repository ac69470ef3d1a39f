#include "replication/cluster/store_rows.h"

#include "lib/base/data_dir.h"
#include "lib/base/file.h"
#include "lib/base/logging.h"
#include "replication/applier/state_mark.h"
#include "replication/applier/state_store.h"
#include "replication/log/log.h"

struct reading {
    store_row take;
    void *arg;
    enum state_table table;
    bool is_stopped;
};

static bool take_row(void *arg, struct bytes key, struct bytes row)
{
    struct reading *reading = arg;
    reading->is_stopped = !reading->take(reading->arg, reading->table, key, row);
    return !reading->is_stopped;
}

static enum status read_state(const struct state *state, struct reading *reading, struct error *err)
{
    struct state_view view;
    enum status status = state_view_begin(state, &view, err);
    if (status != STATUS_OK)
        return status;
    for (int table = 0; table < STATE_TABLE_COUNT && status == STATUS_OK && !reading->is_stopped; table++) {
        reading->table = (enum state_table)table;
        status = state_walk_table(&view, reading->table, (struct bytes){NULL, 0}, false, take_row, reading, err);
    }
    state_view_end(&view);
    return status;
}

/* The path of the state that the log uses; without a log, of the newest one. */
static enum status find_state(const struct store_check_config *config, char ret[DATA_DIR_PATH_SIZE], struct error *err)
{
    char path[DATA_DIR_PATH_SIZE];
    struct log *log = NULL;
    const struct log_config inspected = {.clock = config->clock, .directory = path};
    const char *lost = NULL;
    enum status status =
        path_join(path, sizeof path, config->log_dir != NULL ? config->log_dir : config->data_dir, "log", err);
    if (status == STATUS_OK)
        status = log_inspect(&inspected, &log, err);
    if (status != STATUS_OK)
        LOG_WARN("the log cannot be read, so the state may lack its newest entries", LOG_ERROR_FIELD(err),
                 LOG_HINT("if storage.log_dir is set, give --config"));
    if (state_mark_look(config->data_dir, state_mark_node(config->data_dir), &lost, err) == STATUS_OK && lost != NULL)
        LOG_WARN("the state may be a mixture of old and new rows", LOG_STRING("reason", lost));
    status = state_store_find(config->data_dir, log != NULL ? log_hard(log)->live : 0, ret, DATA_DIR_PATH_SIZE, err);
    log_close(log);
    return status;
}

enum status store_rows(const struct store_check_config *config, store_row take, void *arg, struct error *err)
{
    const struct state_store_config store_config = {.backend = config->backend,
                                                    .backend_options = config->backend_options,
                                                    .clock = config->clock,
                                                    .is_plain = data_dir_format(config->data_dir) == 1};
    struct reading reading = {.take = take, .arg = arg};
    struct data_dir data = {.lock_fd = -1};
    char path[DATA_DIR_PATH_SIZE];
    struct store *store = NULL;
    struct state *state = NULL;
    enum status status = data_dir_lock(config->data_dir, &data, err);
    if (status == STATUS_OK)
        status = find_state(config, path, err);
    if (status == STATUS_OK)
        status = state_store_open(&store_config, path, &store, err);
    if (status == STATUS_OK)
        status = state_open(store, &state, err);
    if (status == STATUS_OK)
        status = read_state(state, &reading, err);
    state_free(state);
    store_close(store);
    data_dir_close(&data);
    return status;
}
