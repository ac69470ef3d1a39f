#include "replication/cluster/store_convert.h"

#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/cleanup.h"
#include "lib/base/file.h"
#include "lib/base/logging.h"
#include "replication/applier/state_mark.h"
#include "replication/applier/state_store.h"
#include "replication/log/log.h"
#include "state/tables.h"

enum {
    NAME_SIZE = 128,
    LOCAL_READERS = 4,
    COMMIT_BYTES = 8 << 20,
    PROGRESS_BYTES = 1 << 20,
    SHRINK_BYTES_MIN = 1 << 20
};

/* One store and its copy. */
struct converting {
    const struct store_convert_config *config;
    char name[NAME_SIZE]; /* "local", "state-3" */
    bool is_state;
    char path[DATA_DIR_PATH_SIZE], copy_path[DATA_DIR_PATH_SIZE];
    struct store *store, *copy;
    uint32_t tables[STORE_TABLES_MAX], copy_tables[STORE_TABLES_MAX], table_count;
    struct store_txn read, write;
    uint64_t unwritten; /* bytes in `write` */
    struct store_converted done;
};

static bool exists(const char *path)
{
    return access(path, F_OK) == 0;
}

static enum status path_with(const char *data_dir, const char *name, const char *ending, char ret[DATA_DIR_PATH_SIZE],
                             struct error *err)
{
    char full[NAME_SIZE + DATA_DIR_BACKEND_SIZE + 1];
    (void)snprintf(full, sizeof full, "%s.%s", name, ending); /* always fits */
    return path_join(ret, DATA_DIR_PATH_SIZE, data_dir, full, err);
}

static void count_progress(struct converting *c, struct bytes key, struct bytes row)
{
    const uint64_t before = c->done.progress_bytes;
    c->done.progress_bytes += key.size + row.size;
    if (c->config->progress != NULL && c->done.progress_bytes / PROGRESS_BYTES != before / PROGRESS_BYTES)
        c->config->progress(c->config->progress_arg, c->done.progress_bytes);
}

/* --- opening --- */

/* As the node does, so that it finds what it expects. */
static enum status open_store(const struct converting *c, const struct plugin_component *backend, const cJSON *options,
                              const char *path, struct store **ret, struct error *err)
{
    const struct state_store_config state = {.backend = backend, .backend_options = options, .clock = c->config->clock};
    const struct store_options local = {.role = CHRONOS_STORAGE_STATE, .directory = path, .max_readers = LOCAL_READERS};
    if (c->is_state)
        return state_store_open(&state, path, ret, err);
    enum status status = directory_settle(path, err);
    return status == STATUS_OK ? store_open(backend, "local", options, c->config->clock, &local, ret, err) : status;
}

static enum status open_tables(const struct converting *c, struct store *store, uint32_t ret[STORE_TABLES_MAX],
                               uint32_t *ret_count, struct error *err)
{
    static_assert((int)STATE_TABLE_COUNT <= (int)STORE_TABLES_MAX, "there is room for all tables");
    *ret_count = STATE_TABLE_COUNT;
    return c->is_state ? state_open_tables(store, ret, err) : c->config->local_tables(store, ret, ret_count, err);
}

static enum status open_copy(struct converting *c, struct error *err)
{
    uint32_t count;
    enum status status = open_store(c, c->config->to, c->config->to_options, c->copy_path, &c->copy, err);
    return status == STATUS_OK ? open_tables(c, c->copy, c->copy_tables, &count, err) : status;
}

static void close_copy(struct converting *c)
{
    store_abort(&c->write);
    store_close(c->copy);
    c->copy = NULL;
}

/* --- copying --- */

static enum status commit(struct converting *c, struct error *err)
{
    c->unwritten = 0;
    return c->write.handle != NULL ? store_commit(&c->write, err) : STATUS_OK;
}

static enum status put_row(struct converting *c, uint32_t table, struct bytes key, struct bytes row, struct error *err)
{
    enum status status = STATUS_OK;
    if (c->write.handle == NULL)
        status = store_begin(c->copy, CHRONOS_TXN_WRITE | CHRONOS_TXN_LAZY, &c->write, err);
    if (status == STATUS_OK)
        status = store_put(&c->write, c->copy_tables[table], key, row, CHRONOS_PUT_APPEND, err);
    c->done.rows++;
    c->done.bytes += key.size + row.size;
    c->unwritten += key.size + row.size;
    count_progress(c, key, row);
    return status == STATUS_OK && c->unwritten >= COMMIT_BYTES ? commit(c, err) : status;
}

static enum status next_row(const struct converting *c, uint32_t table, struct store_cursor *cursor,
                            struct bytes *ret_key, struct bytes *ret_row, struct error *err)
{
    const struct store_convert_config *config = c->config;
    enum status status;
    do
        status = store_cursor_move(cursor, CHRONOS_CURSOR_NEXT, (struct bytes){NULL, 0}, ret_key, ret_row, err);
    while (status == STATUS_OK && config->keeps != NULL && !config->keeps(config->keeps_arg, table, *ret_key));
    return status;
}

static enum status copy_table(struct converting *c, uint32_t table, struct error *err)
{
    struct store_cursor cursor = {0};
    struct bytes key, row;
    enum status status = store_cursor_open(&c->read, c->tables[table], &cursor, err);
    while (status == STATUS_OK) {
        status = next_row(c, table, &cursor, &key, &row, err);
        if (status == STATUS_OK)
            status = put_row(c, table, key, row, err);
        else if (status == STATUS_NOT_FOUND)
            break;
    }
    store_cursor_close(&cursor);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static enum status pack_copy(struct converting *c, struct error *err)
{
    uint32_t level;
    enum status status = state_stored_level(&c->read, c->tables, &level, err);
    if (status == STATUS_OK)
        state_pack_tables(c->copy, c->copy_tables, level);
    return status;
}

static enum status copy_rows(struct converting *c, struct error *err)
{
    enum status status = open_copy(c, err);
    if (status == STATUS_OK && c->is_state)
        status = pack_copy(c, err);
    for (uint32_t i = 0; i < c->table_count && status == STATUS_OK; i++)
        status = copy_table(c, i, err);
    if (status == STATUS_OK)
        status = commit(c, err);
    if (status == STATUS_OK)
        status = store_sync(c->copy, err);
    close_copy(c);
    return status;
}

/* --- comparing --- */

static bool is_same(struct bytes a, struct bytes b)
{
    return a.size == b.size && (a.size == 0 || memcmp(a.data, b.data, a.size) == 0);
}

static enum status compare_rows(struct converting *c, uint32_t table, struct store_cursor *cursor,
                                struct store_cursor *copied, uint64_t *rows, struct error *err)
{
    const struct bytes none = {NULL, 0};
    struct bytes key, row, copied_key, copied_row;
    for (;;) {
        enum status status = next_row(c, table, cursor, &key, &row, err);
        if (status != STATUS_OK && status != STATUS_NOT_FOUND)
            return status;
        enum status second = store_cursor_move(copied, CHRONOS_CURSOR_NEXT, none, &copied_key, &copied_row, err);
        if (second != STATUS_OK && second != STATUS_NOT_FOUND)
            return second;
        if (status != second || (status == STATUS_OK && !(is_same(key, copied_key) && is_same(row, copied_row))))
            return error_set(err, STATUS_CORRUPT, "row %" PRIu64 " of a table differs in the copy", *rows + 1);
        if (status == STATUS_NOT_FOUND)
            return STATUS_OK;
        (*rows)++;
        count_progress(c, key, row);
    }
}

static enum status compare_table(struct converting *c, struct store_txn *copy, uint32_t table, uint64_t *rows,
                                 struct error *err)
{
    struct store_cursor cursor = {0}, copied = {0};
    enum status status = store_cursor_open(&c->read, c->tables[table], &cursor, err);
    if (status == STATUS_OK)
        status = store_cursor_open(copy, c->copy_tables[table], &copied, err);
    if (status == STATUS_OK)
        status = compare_rows(c, table, &cursor, &copied, rows, err);
    store_cursor_close(&copied);
    store_cursor_close(&cursor);
    return status;
}

/* Reads the copy anew, from the disk. */
static enum status compare(struct converting *c, struct error *err)
{
    struct store_txn copy = {0};
    uint64_t rows = 0;
    enum status status = open_copy(c, err);
    if (status == STATUS_OK)
        status = store_begin(c->copy, CHRONOS_TXN_READ, &copy, err);
    for (uint32_t i = 0; i < c->table_count && status == STATUS_OK; i++)
        status = compare_table(c, &copy, i, &rows, err);
    store_abort(&copy);
    close_copy(c);
    return status;
}

/* --- one store --- */

static enum status convert_open(struct converting *c, struct error *err)
{
    enum status status = open_store(c, c->config->from, c->config->from_options, c->path, &c->store, err);
    if (status == STATUS_OK)
        status = open_tables(c, c->store, c->tables, &c->table_count, err);
    if (status == STATUS_OK)
        status = store_begin(c->store, CHRONOS_TXN_READ, &c->read, err);
    if (status == STATUS_OK)
        status = copy_rows(c, err);
    if (status == STATUS_OK)
        status = compare(c, err);
    store_abort(&c->read);
    store_close(c->store);
    return status;
}

static enum status convert_one(const struct store_convert_config *config, const char *name, const char *ending,
                               struct store_converted *done, struct error *err)
{
    struct converting c = {.config = config, .is_state = strcmp(name, "local") != 0, .done = *done};
    (void)snprintf(c.name, sizeof c.name, "%s", name); /* a short name */
    enum status status = path_join(c.path, sizeof c.path, config->data_dir, name, err);
    if (status != STATUS_OK || !exists(c.path))
        return status; /* the node makes it when it needs it */
    status = path_with(config->data_dir, name, ending, c.copy_path, err);
    if (status == STATUS_OK)
        status = directory_remove(c.copy_path, err); /* left by an earlier try */
    if (status == STATUS_OK)
        status = directory_make(c.copy_path, 0700, err);
    if (status != STATUS_OK)
        return status;
    status = convert_open(&c, err);
    *done = c.done;
    struct error ignored; /* the next try removes it */
    if (status != STATUS_OK)
        (void)!directory_remove(c.copy_path, &ignored);
    return status == STATUS_OK ? status : error_wrap(err, "copy %s", name);
}

/* --- changing over --- */

static enum status change_over(const char *data_dir, const char *name, const char *backend, struct error *err)
{
    char path[DATA_DIR_PATH_SIZE], copy[DATA_DIR_PATH_SIZE], old[DATA_DIR_PATH_SIZE];
    enum status status = path_join(path, sizeof path, data_dir, name, err);
    if (status == STATUS_OK)
        status = path_with(data_dir, name, backend, copy, err);
    if (status == STATUS_OK)
        status = path_with(data_dir, name, "old", old, err);
    if (status == STATUS_OK && exists(path) && rename(path, old) != 0)
        return error_set_errno(err, STATUS_IO, errno, "rename %s to %s", path, old);
    if (status == STATUS_OK && rename(copy, path) != 0)
        return error_set_errno(err, STATUS_IO, errno, "rename %s to %s", copy, path);
    return status;
}

/* True for "local" and "state-<n>". */
static bool is_store(const char *name)
{
    static const char prefix[] = "state-";
    if (strncmp(name, prefix, strlen(prefix)) != 0)
        return strcmp(name, "local") == 0;

    const char *number = name + strlen(prefix);
    return number[strspn(number, "0123456789")] == '\0';
}

/* "local" for "local.sqlite". False: not a copy for this backend. */
static bool name_of_copy(const char *file, const char *backend, char ret[NAME_SIZE])
{
    const char *dot = strrchr(file, '.');
    if (dot == NULL || strcmp(dot + 1, backend) != 0 || (size_t)(dot - file) >= NAME_SIZE)
        return false;
    (void)snprintf(ret, NAME_SIZE, "%.*s", (int)(dot - file), file);
    return is_store(ret);
}

enum status store_convert_end(const char *data_dir, const char *backend, struct error *err)
{
    char name[NAME_SIZE];
    const struct dirent *entry;
    enum status status = STATUS_OK;
    bool changed = false;
    DIR *directory = opendir(data_dir);
    if (directory == NULL)
        return error_set_errno(err, STATUS_IO, errno, "open %s", data_dir);
    while (status == STATUS_OK && (entry = readdir(directory)) != NULL)
        if (name_of_copy(entry->d_name, backend, name)) {
            status = change_over(data_dir, name, backend, err);
            changed = true;
        }
    (void)closedir(directory); /* only read, so nothing can be lost */
    return status == STATUS_OK && changed ? directory_sync(data_dir, err) : status;
}

/* --- listing --- */

/* Calls `found` for "local" and each "state-<n>" with this ending, such as "old". NULL: those without an ending. */
static void list_stores(const char *data_dir, const char *ending, void (*found)(void *arg, const char *path), void *arg)
{
    DIR *directory = opendir(data_dir);
    if (directory == NULL)
        return;

    for (const struct dirent *entry = readdir(directory); entry != NULL; entry = readdir(directory)) {
        char name[NAME_SIZE], path[DATA_DIR_PATH_SIZE];
        struct error ignored; /* no store has such a long path */
        const bool is_wanted = ending != NULL ? name_of_copy(entry->d_name, ending, name) : is_store(entry->d_name);
        if (!is_wanted)
            continue;
        if (path_join(path, sizeof path, data_dir, entry->d_name, &ignored) == STATUS_OK)
            found(arg, path);
    }
    (void)closedir(directory); /* only read, so nothing can be lost */
}

static void add_size(void *arg, const char *path)
{
    *(uint64_t *)arg += directory_bytes(path);
}

struct store_sizes store_convert_measure(const char *data_dir, const char *to)
{
    struct store_sizes sizes = {.stores = 0};
    list_stores(data_dir, NULL, add_size, &sizes.stores);
    list_stores(data_dir, to, add_size, &sizes.copies);
    return sizes;
}

void store_convert_list_old(const char *data_dir, void (*found)(void *arg, const char *path), void *arg)
{
    list_stores(data_dir, "old", found, arg);
}

/* --- the node --- */

/* Finds the name of the state that the log uses. *ret_is_lost: its files cannot be trusted, as after a power cut. */
static enum status find_state(const struct store_convert_config *config, char ret[NAME_SIZE], bool *ret_is_lost,
                              struct error *err)
{
    char path[DATA_DIR_PATH_SIZE];
    TRY(path_join(path, sizeof path, config->log_dir != NULL ? config->log_dir : config->data_dir, "log", err));

    struct log *log = NULL;
    const struct log_config inspected = {.clock = config->clock, .directory = path};
    if (log_inspect(&inspected, &log, err) != STATUS_OK)
        return error_wrap(err, "the log (if storage.log_dir is set, give --config)");

    const char *lost = NULL;
    (void)snprintf(ret, NAME_SIZE, "state-%" PRIu64, log_hard(log)->live); /* always fits */
    const enum status status = state_mark_look(config->data_dir, log_hard(log)->node, &lost, err);
    log_close(log);
    *ret_is_lost = lost != NULL;
    return status;
}

/* An empty directory stands for the copy of a lost state, so that the old files are kept like all others. */
static enum status copy_state(const struct store_convert_config *config, struct store_converted *done,
                              struct error *err)
{
    char name[NAME_SIZE];
    bool is_lost = false;
    TRY(find_state(config, name, &is_lost, err));
    if (!is_lost)
        return convert_one(config, name, config->to->id, done, err);

    char copy[DATA_DIR_PATH_SIZE];
    TRY(path_with(config->data_dir, name, config->to->id, copy, err));
    return directory_make(copy, 0700, err);
}

/* Makes the copies beside the stores, and changes nothing else. */
static enum status copy_stores(const struct store_convert_config *config, struct store_converted *done,
                               struct error *err)
{
    if (state_store_newest(config->data_dir) > 0)
        TRY(copy_state(config, done, err));
    TRY(convert_one(config, "local", config->to->id, done, err));

    const int64_t free_bytes = disk_free_bytes(config->data_dir);
    if (free_bytes >= 0 && free_bytes < config->min_free_bytes)
        return error_set(err, STATUS_IO, "the copies leave less free space than storage.min_free; free more space");
    return STATUS_OK;
}

static void remove_store(void *arg, const char *path)
{
    struct error *first = arg;
    struct error err;
    if (directory_remove(path, &err) != STATUS_OK && first->code == STATUS_OK)
        *first = err;
}

/* Removes each store whose name has this ending. */
static enum status remove_stores(const char *data_dir, const char *ending, struct error *err)
{
    struct error first = {.code = STATUS_OK};
    list_stores(data_dir, ending, remove_store, &first);
    if (first.code != STATUS_OK)
        *err = first;
    return first.code;
}

static enum status convert_all(const struct store_convert_config *config, struct data_dir *data,
                               struct data_dir *log_dir, struct store_converted *done, struct error *err)
{
    /* If the conversion to `from` was interrupted, the stores are still those of the backend before it. */
    TRY(store_convert_end(config->data_dir, config->from->id, err));
    TRY(remove_stores(config->data_dir, config->to->id, err));
    if (config->progress != NULL)
        config->progress(config->progress_arg, 0);

    const enum status status = copy_stores(config, done, err);
    if (status != STATUS_OK) {
        struct error ignored; /* the next conversion removes them */
        (void)!remove_stores(config->data_dir, config->to->id, &ignored);
        return status;
    }

    TRY(remove_stores(config->data_dir, "old", err));
    TRY(directory_sync(config->data_dir, err));
    if (config->log_dir != NULL && data_dir_has_marker(config->log_dir))
        TRY(data_dir_set_backend(log_dir, config->to->id, err));
    TRY(data_dir_set_backend(data, config->to->id, err));
    return store_convert_end(config->data_dir, config->to->id, err);
}

enum status store_convert(const struct store_convert_config *config, struct store_converted *ret, struct error *err)
{
    struct data_dir data = {.lock_fd = -1}, log_dir = {.lock_fd = -1};
    *ret = (struct store_converted){0};
    enum status status = data_dir_lock(config->data_dir, &data, err);
    if (status == STATUS_OK && config->log_dir != NULL)
        status = data_dir_lock(config->log_dir, &log_dir, err);
    if (status == STATUS_OK && data_dir_format(config->data_dir) != DATA_DIR_FORMAT)
        status = error_set(err, STATUS_INVALID,
                           "%s is of version 0.1.0: start the node once with storage.backend: %s, stop it, "
                           "and convert then",
                           config->data_dir, config->from->id);
    if (status == STATUS_OK)
        status = convert_all(config, &data, &log_dir, ret, err);
    data_dir_close(&log_dir);
    data_dir_close(&data);
    return status;
}

/* --- shrinking --- */

static const char shrunk[] = "shrunk"; /* no backend, so that store_convert_end leaves an incomplete copy alone */

bool store_shrink_begin(const char *data_dir, const char *name, int64_t min_free_bytes)
{
    char path[DATA_DIR_PATH_SIZE];
    struct error err;
    if (path_with(data_dir, name, shrunk, path, &err) != STATUS_OK || directory_remove(path, &err) != STATUS_OK ||
        path_join(path, sizeof path, data_dir, name, &err) != STATUS_OK)
        return false;
    const int64_t free_bytes = disk_free_bytes(data_dir);
    return free_bytes >= 0 && free_bytes < min_free_bytes && directory_bytes(path) >= SHRINK_BYTES_MIN;
}

/* In one step, so that a crash leaves one of the two under the name. */
static enum status exchange(const char *data_dir, const char *path, const char *copy, struct error *err)
{
    if (!file_exchange(AT_FDCWD, copy, path))
        return error_set_errno(err, STATUS_IO, errno, "exchange %s and %s", copy, path);
    return directory_sync(data_dir, err);
}

void store_shrink(const struct store_convert_config *config, const char *name)
{
    char path[DATA_DIR_PATH_SIZE], copy[DATA_DIR_PATH_SIZE];
    struct store_convert_config same = *config;
    struct store_converted done = {.rows = 0};
    struct error err;
    same.to = config->from;
    same.to_options = config->from_options;
    if (path_join(path, sizeof path, config->data_dir, name, &err) != STATUS_OK ||
        path_with(config->data_dir, name, shrunk, copy, &err) != STATUS_OK)
        return; /* store_shrink_begin has made both */
    const uint64_t before = directory_bytes(path);
    enum status status = convert_one(&same, name, shrunk, &done, &err);
    if (status == STATUS_OK && directory_bytes(copy) < before)
        status = exchange(config->data_dir, path, copy, &err);
    if (status == STATUS_OK)
        LOG_INFO("disk low: compacted a store", LOG_STRING("directory", path), LOG_U64("bytes_before", before),
                 LOG_U64("bytes", directory_bytes(path)));
    else
        LOG_WARN("disk low: cannot compact a store", LOG_STRING("directory", path), LOG_ERROR_FIELD(&err));
    (void)!directory_remove(copy, &err); /* or the next start does */
}
