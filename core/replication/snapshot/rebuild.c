#include "replication/snapshot/rebuild.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/clock.h"
#include "lib/base/file.h"
#include "lib/base/logging.h"
#include "replication/applier/state_mark.h"
#include "replication/snapshot/loading.h"
#include "state/snapshot/snapshot.h"

static const char folder_name[] = "snapshots", prefix[] = "snapshot-";

/* --- the snapshots that are there --- */

static bool log_continues(const char *path, struct log *log, uint64_t *ret_index)
{
    struct snapshot_info info;
    struct log_position at;
    struct error err;
    if (snapshot_read_info(path, &info, &err) != STATUS_OK ||
        id_compare(&info.cluster_id, &log_hard(log)->cluster_id) != 0 ||
        log_position(log, info.last.index, &at, &err) != STATUS_OK)
        return false;
    *ret_index = info.last.index;
    return at.hash == info.hash && at.term == info.last.term;
}

/* The newest one below `below` that the log continues. */
static bool find(const char *data_dir, struct log *log, uint64_t below, char ret[DATA_DIR_PATH_SIZE],
                 uint64_t *ret_index)
{
    char folder[DATA_DIR_PATH_SIZE], path[DATA_DIR_PATH_SIZE];
    const struct dirent *entry;
    struct error err;
    uint64_t index, best = 0;
    DIR *directory =
        path_join(folder, sizeof folder, data_dir, folder_name, &err) == STATUS_OK ? opendir(folder) : NULL;
    while (directory != NULL && (entry = readdir(directory)) != NULL) {
        if (strncmp(entry->d_name, prefix, sizeof prefix - 1) != 0 || strchr(entry->d_name, '.') != NULL ||
            path_join(path, sizeof path, folder, entry->d_name, &err) != STATUS_OK ||
            !log_continues(path, log, &index) || index <= best || index >= below)
            continue;
        best = index;
        memcpy(ret, path, strlen(path) + 1);
    }
    if (directory != NULL)
        (void)closedir(directory); /* only read, so nothing can be lost */
    *ret_index = best;
    return best > 0;
}

bool rebuild_is_possible(const char *data_dir, struct log *log)
{
    char path[DATA_DIR_PATH_SIZE];
    uint64_t index;
    return log_hard(log)->base.index == 0 || find(data_dir, log, UINT64_MAX, path, &index);
}

/* --- loading --- */

static enum status load_rows(const struct rebuild_config *config, const char *file, struct store *store,
                             struct error *err)
{
    const struct loading_config loading = {
        .what = "rebuilding", .clock = config->store.clock, .told = config->told, .told_arg = config->told_arg};
    struct snapshot_info info;
    struct snapshot_summary summary;
    return loading_run(&loading, file, store, &info, &summary, err);
}

enum status rebuild_load(const struct rebuild_config *config, const char *file, uint64_t number,
                         struct store **ret_volatile, struct error *err)
{
    char path[DATA_DIR_PATH_SIZE];
    struct store *store = NULL;
    enum status status = state_store_path(config->data_dir->path, number, path, sizeof path, err);
    if (status == STATUS_OK)
        status = directory_remove(path, err); /* left by an earlier try */
    if (status == STATUS_OK)
        status = directory_make(path, 0700, err);
    if (status == STATUS_OK)
        status = state_store_open(&config->store, path, &store, err);
    if (status == STATUS_OK && file != NULL)
        status = load_rows(config, file, store, err);
    if (status == STATUS_OK && store_is_volatile(store))
        *ret_volatile = store;
    else
        store_close(store);
    return status;
}

/* --- rebuilding --- */

static enum status load_newest(const struct rebuild_config *config, struct log *log, uint64_t number,
                               struct store **ret_volatile, struct error *err)
{
    char path[DATA_DIR_PATH_SIZE];
    uint64_t index = UINT64_MAX;
    while (find(config->data_dir->path, log, index, path, &index)) {
        enum status status = rebuild_load(config, path, number, ret_volatile, err);
        if (status == STATUS_OK)
            LOG_INFO("the state was rebuilt from a snapshot; the log has the rest", LOG_STRING("file", path),
                     LOG_U64("index", index));
        if (status != STATUS_CORRUPT)
            return status;
        LOG_WARN("a snapshot is damaged; trying an older one", LOG_STRING("file", path), LOG_ERROR_FIELD(err));
    }
    if (log_hard(log)->base.index > 0)
        return error_set(err, STATUS_CORRUPT,
                         "the state in %s is lost, and there is no snapshot that the log continues after entry %" PRIu64
                         "; " LOG_MEND,
                         config->data_dir->path, log_hard(log)->base.index);
    return rebuild_load(config, NULL, number, ret_volatile, err);
}

static enum status rebuild(const struct rebuild_config *config, struct log *log, const char *reason,
                           struct store **ret_volatile, struct error *err)
{
    struct log_hard_state hard = *log_hard(log);
    char lost[DATA_DIR_PATH_SIZE];
    enum status status = state_store_path(config->data_dir->path, hard.live, lost, sizeof lost, err);
    /* A first start that was interrupted has no state to keep. Under another number, a half of the new one would look
     * like that of a lost log (look_for_orphan). */
    hard.live += status != STATUS_OK || log_last(log)->index > 0 || access(lost, F_OK) == 0;
    LOG_INFO("rebuilding the state", LOG_STRING("reason", reason));
    if (config->told != NULL)
        config->told(config->told_arg, 0, 0);
    if (status == STATUS_OK)
        status = load_newest(config, log, hard.live, ret_volatile, err);
    if (status == STATUS_NO_SPACE && access(lost, F_OK) == 0) { /* the disk has space for only one state */
        status = directory_remove(lost, err);
        if (status == STATUS_OK)
            status = load_newest(config, log, hard.live, ret_volatile, err);
    }
    return status == STATUS_OK ? log_settle(log, &hard, NULL, err) : error_wrap(err, "rebuild the state");
}

/* --- writing --- */

static enum status refuse_empty_log(const char *data_dir, struct error *err)
{
    return error_set(err, STATUS_CONFLICT,
                     "there is a state in %s, but its log is empty: is the disk of storage.log_dir mounted? If the "
                     "log is lost: " LOG_MEND,
                     data_dir);
}

/* Log and state must have the same history. */
static enum status compare(const struct rebuild_config *config, struct log *log, const struct state *state,
                           struct error *err)
{
    const char *data_dir = config->data_dir->path;
    const struct state_position applied = state_applied(state);
    const struct log_position *last = log_last(log);
    struct log_position at = {0};
    if (last->index == 0 && applied.index > 0)
        return refuse_empty_log(data_dir, err);
    if (applied.index > last->index)
        return error_set(
            err, STATUS_CORRUPT,
            "the state in %s is ahead of the log (entry %" PRIu64 ", the log ends at %" PRIu64
            "): the end of the log is missing, or it belongs to another node. Put the right log back. If it "
            "is lost: " LOG_MEND,
            data_dir, applied.index, last->index);
    enum status status = log_position(log, applied.index, &at, err);
    if (status == STATUS_NOT_FOUND)
        return error_set(err, STATUS_CORRUPT,
                         "the state in %s ends at entry %" PRIu64 ", and the log begins after %" PRIu64 "; " LOG_MEND,
                         data_dir, applied.index, log_hard(log)->base.index);
    if (status == STATUS_OK && at.term != applied.term)
        return error_set(err, STATUS_CORRUPT,
                         "entry %" PRIu64 " has term %" PRIu64 " in the state and %" PRIu64
                         " in the log, which belongs to another node. Put the right log back. If it is lost: " LOG_MEND,
                         applied.index, applied.term, at.term);
    return status;
}

static enum status describe(const struct rebuild_config *config, struct log *log, const struct state *state,
                            struct snapshot_info *ret, struct error *err)
{
    struct raft_boot boot;
    struct log_position at;
    struct buffer conf;
    const uint64_t applied = state_applied(state).index;
    enum status status = log_position(log, applied, &at, err);
    if (status == STATUS_OK)
        status = log_boot(log, applied, &boot, err);
    if (status != STATUS_OK)
        return status;
    *ret = (struct snapshot_info){.cluster_id = log_hard(log)->cluster_id,
                                  .hash = at.hash,
                                  .conf_index = boot.conf_index,
                                  .created_ms = clock_read_wall_ms(config->store.clock)};
    (void)snprintf(ret->node, sizeof ret->node, "%s", config->node_id);
    buffer_init(&conf, sizeof ret->conf);
    raft_conf_encode(&boot.conf, &conf);
    if (conf.failed != STATUS_OK)
        status = error_set(err, conf.failed, "out of memory");
    else
        memcpy(ret->conf, conf.data, conf.size);
    ret->conf_size = (uint32_t)conf.size;
    buffer_deinit(&conf);
    return status;
}

enum status rebuild_write(const struct rebuild_config *config, struct log *log, const struct state *state,
                          char ret[DATA_DIR_PATH_SIZE], struct error *err)
{
    char folder[DATA_DIR_PATH_SIZE], name[64];
    struct snapshot_info info;
    struct snapshot_summary summary;
    struct state_view view;
    enum status status = compare(config, log, state, err);
    if (status == STATUS_OK)
        status = describe(config, log, state, &info, err);
    (void)snprintf(name, sizeof name, "%s%" PRIu64, prefix, state_applied(state).index);
    if (status == STATUS_OK)
        status = data_dir_make(config->data_dir, folder_name, folder, err);
    if (status == STATUS_OK)
        status = path_join(ret, DATA_DIR_PATH_SIZE, folder, name, err);
    if (status == STATUS_OK)
        status = state_view_begin(state, &view, err);
    if (status != STATUS_OK)
        return status;
    status = snapshot_write(&view, &info, ret, NULL, NULL, &summary, err);
    state_view_end(&view);
    return status;
}

static enum status prepare(const struct rebuild_config *config, struct log *log, const struct state *state,
                           struct error *err)
{
    char path[DATA_DIR_PATH_SIZE];
    if (rebuild_is_possible(config->data_dir->path, log))
        return STATUS_OK;
    LOG_INFO("writing a snapshot: there is none from which this node could rebuild its state");
    enum status status = rebuild_write(config, log, state, path, err);
    return status == STATUS_OK ? status : error_wrap(err, "write a snapshot to rebuild the state from");
}

/* --- opening --- */

/* *ret stays NULL if the state lacks entries that the log has no more: its directory is missing, or an old one.
 * `opened`: see applier_config. */
static enum status open_applier(const struct rebuild_config *config, const struct log *log, struct store *opened,
                                struct applier **ret, struct error *err)
{
    const struct log_hard_state *hard = log_hard(log);
    char path[DATA_DIR_PATH_SIZE];
    struct applier_config applier = {.store = config->store,
                                     .data_dir = config->data_dir->path,
                                     .node = hard->node,
                                     .live = hard->live,
                                     .opened = opened};
    applier.store.is_settled = !state_mark_is_there(config->data_dir->path);
    enum status status = state_store_path(config->data_dir->path, hard->live, path, sizeof path, err);
    if (status != STATUS_OK || (hard->base.index > 0 && access(path, F_OK) != 0)) {
        store_close(opened);
        return status;
    }
    status = applier_open(&applier, ret, err);
    if (status == STATUS_OK && state_applied(applier_state(*ret)).index < hard->base.index) {
        applier_close(*ret);
        *ret = NULL;
    }
    return status;
}

/* A power failure or damage costs time, not data. */
static enum status open_or_rebuild(const struct rebuild_config *config, struct log *log, struct applier **ret,
                                   struct error *err)
{
    const char *data_dir = config->data_dir->path;
    const uint64_t node = log_hard(log)->node;
    struct store *loaded = NULL;
    const char *reason = NULL;
    enum status status = state_mark_look(data_dir, node, &reason, err);
    if (status != STATUS_OK)
        return status;
    bool is_marked = reason != NULL;
    if (!is_marked) {
        status = open_applier(config, log, NULL, ret, err);
        reason = "it is missing, or older than the log";
    }
    if (status == STATUS_IO) { /* for the next start, too: the kernel reports only once that pages are lost */
        state_mark_damaged(data_dir);
        is_marked = true;
    }
    if (status == STATUS_CORRUPT || status == STATUS_IO) {
        LOG_WARN("the state is damaged", LOG_ERROR_FIELD(err));
        reason = "it is damaged";
        status = STATUS_OK;
    }
    if (status != STATUS_OK || *ret != NULL)
        return status;
    if (!is_marked)
        status = state_mark_set(data_dir, node, err); /* for the new one */
    if (status == STATUS_OK)
        status = rebuild(config, log, reason, &loaded, err);
    if (status != STATUS_OK && !is_marked)
        state_mark_clear(data_dir); /* the old state was not used */
    if (status == STATUS_OK)
        return open_applier(config, log, loaded, ret, err);
    store_close(loaded);
    return status;
}

/* A new log names state-1. If the lost one named another, the node would begin empty and delete that state. */
static enum status look_for_orphan(const char *data_dir, const struct log *log, struct error *err)
{
    char path[DATA_DIR_PATH_SIZE];
    enum status status = state_store_path(data_dir, log_hard(log)->live, path, sizeof path, err);
    if (status != STATUS_OK || log_last(log)->index > 0 || access(path, F_OK) == 0 || state_store_newest(data_dir) == 0)
        return status;
    return refuse_empty_log(data_dir, err);
}

enum status rebuild_open(const struct rebuild_config *config, struct log *log, struct applier **ret, struct error *err)
{
    struct applier *applier = NULL;
    enum status status = look_for_orphan(config->data_dir->path, log, err);
    if (status == STATUS_OK)
        status = open_or_rebuild(config, log, &applier, err);
    if (status == STATUS_OK)
        status = compare(config, log, applier_state(applier), err);
    if (status == STATUS_OK)
        status = prepare(config, log, applier_state(applier), err);
    if (status == STATUS_OK)
        status = state_mark_set(config->data_dir->path, log_hard(log)->node, err);
    if (status != STATUS_OK) {
        applier_close(applier);
        return status;
    }
    *ret = applier;
    return STATUS_OK;
}
