/* Founds a new cluster from a snapshot, with this node as its first member.
 *
 * The existing data is moved aside, never deleted. The state is loaded without its runs in progress; then one
 * record of the log makes it the state of a new cluster. A file records that a restore has begun: after a
 * crash, the node refuses to start without the flag, and begins again with it. The cluster gets a new id, so that
 * nodes of the old one do not join it.
 *
 * The flag may stay in a service file for years. So data that cannot be opened is never replaced: the cause may be
 * temporary (an unmounted disk, a limit of the system), and the data may be years newer than the snapshot. */
#include "replication/snapshot/restore.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/clock.h"
#include "lib/base/file.h"
#include "lib/base/logging.h"
#include "replication/applier/applier.h"
#include "replication/applier/state_mark.h"
#include "replication/snapshot/loading.h"
#include "replication/snapshot/rebuild.h"
#include "replication/snapshot/revocations.h"
#include "state/snapshot/snapshot.h"

/* --- existing data --- */

enum found { FOUND_NOTHING, FOUND_THIS, FOUND_OTHER /* or an unfinished restore */ };

static bool is_of(const struct state *state, const uint8_t digest[SNAPSHOT_DIGEST_SIZE])
{
    struct state_view view;
    struct error err;
    struct id cluster;
    uint8_t restored[RESTORE_DIGEST_SIZE];
    if (state_view_begin(state, &view, &err) != STATUS_OK)
        return false;
    bool is_same = state_get_restored(&view, &cluster, restored, &err) == STATUS_OK &&
                   memcmp(restored, digest, sizeof restored) == 0;
    state_view_end(&view);
    return is_same;
}

static enum status path_of_mark(const struct node_dirs *dirs, char ret[DATA_DIR_PATH_SIZE], struct error *err)
{
    return path_join(ret, DATA_DIR_PATH_SIZE, dirs->data.path, "restore-has-begun", err);
}

/* A restore writes the cluster's id last. */
static bool is_founded(const struct log *log)
{
    return !id_is_zero(&log_hard(log)->cluster_id);
}

enum status restore_check(const struct node_dirs *dirs, const struct log *log, struct error *err)
{
    char path[DATA_DIR_PATH_SIZE];
    enum status status = path_of_mark(dirs, path, err);
    if (status != STATUS_OK || is_founded(log) || access(path, F_OK) != 0)
        return status;
    return error_set(
        err, STATUS_CONFLICT,
        "a restore into %s was interrupted: start the node with --restore-snapshot and the same file again",
        dirs->data.path);
}

enum status restore_ended(const struct node_dirs *dirs, struct error *err)
{
    char path[DATA_DIR_PATH_SIZE];
    enum status status = path_of_mark(dirs, path, err);
    if (status != STATUS_OK || access(path, F_OK) != 0)
        return status;
    if (unlink(path) != 0)
        return error_set_errno(err, STATUS_IO, errno, "remove %s", path);
    return directory_sync(dirs->data.path, err); /* if the file came back, the next start would restore again */
}

static enum found judge(const struct log *log, const struct state *state, const uint8_t digest[SNAPSHOT_DIGEST_SIZE])
{
    if (log_last(log)->index == 0 && !is_founded(log))
        return FOUND_NOTHING;
    return is_founded(log) && is_of(state, digest) ? FOUND_THIS : FOUND_OTHER;
}

static enum status open_log(const struct restore_config *config, const struct node_dirs *dirs, struct log **ret,
                            struct error *err)
{
    struct log_config log = {.clock = config->store.clock, .directory = dirs->log_path};
    return log_open(&log, ret, err);
}

static enum status look(const struct restore_config *config, const struct node_dirs *dirs,
                        const uint8_t digest[SNAPSHOT_DIGEST_SIZE], enum found *ret, struct error *err)
{
    const struct rebuild_config rebuild = {.data_dir = &dirs->data, .node_id = config->node_id, .store = config->store};
    struct applier *applier = NULL;
    struct log *log = NULL;
    char mark[DATA_DIR_PATH_SIZE];
    enum status status = path_of_mark(dirs, mark, err);
    if (status != STATUS_OK)
        return status;
    if (access(mark, F_OK) == 0) { /* an unfinished restore: its result was never used */
        *ret = FOUND_OTHER;
        return STATUS_OK;
    }
    status = open_log(config, dirs, &log, err);
    if (status == STATUS_OK)
        status = rebuild_open(&rebuild, log, &applier, err);
    if (status == STATUS_OK)
        *ret = judge(log, applier_state(applier), digest);
    if (status == STATUS_OK && *ret == FOUND_OTHER)
        status = revocations_record(dirs->data.path, applier_state(applier), &log_hard(log)->cluster_id, err);
    applier_close(applier);
    log_close(log);
    return status == STATUS_OK
               ? status
               : error_wrap(
                     err,
                     "the existing data is not replaced: repair it, or move `log`, `local` and `state-*` out of %s",
                     dirs->data.path);
}

/* --- moving aside --- */

static bool is_ours(const char *name)
{
    const bool has_output = strcmp(name, "local") == 0 || strcmp(name, "output") == 0;
    return strcmp(name, "log") == 0 || has_output || strncmp(name, "state-", 6) == 0;
}

static enum status move(const char *folder, const char *aside, const char *name, struct error *err)
{
    char from[DATA_DIR_PATH_SIZE], to[DATA_DIR_PATH_SIZE];
    enum status status = path_join(from, sizeof from, folder, name, err);
    if (status == STATUS_OK)
        status = path_join(to, sizeof to, aside, name, err);
    if (status == STATUS_OK)
        status = directory_make(aside, 0700, err);
    if (status == STATUS_OK && rename(from, to) != 0)
        status = error_set_errno(err, STATUS_IO, errno, "move %s to %s", from, to);
    if (status == STATUS_OK)
        LOG_INFO("moved aside", LOG_STRING("from", from), LOG_STRING("to", to));
    return status;
}

/* <reason>-<seconds>, with a number at the end if that name exists. */
static enum status name_aside(const struct data_dir *dir, const char *reason, int64_t now_ms,
                              char ret[DATA_DIR_PATH_SIZE], struct error *err)
{
    char name[64];
    int size = snprintf(name, sizeof name, "%s-%lld", reason, (long long)(now_ms / 1000));
    enum status status = path_join(ret, DATA_DIR_PATH_SIZE, dir->path, name, err);
    for (uint32_t n = 2; status == STATUS_OK && access(ret, F_OK) == 0; n++) {
        (void)snprintf(name + size, sizeof name - (size_t)size, "-%u", n);
        status = path_join(ret, DATA_DIR_PATH_SIZE, dir->path, name, err);
    }
    return status;
}

static enum status move_aside(const struct data_dir *dir, const char *reason, int64_t now_ms, struct error *err)
{
    char aside[DATA_DIR_PATH_SIZE];
    const struct dirent *entry;
    enum status status = name_aside(dir, reason, now_ms, aside, err);
    DIR *directory = status == STATUS_OK ? opendir(dir->path) : NULL;
    if (status == STATUS_OK && directory == NULL)
        status = error_set_errno(err, STATUS_IO, errno, "open %s", dir->path);
    while (status == STATUS_OK && (entry = readdir(directory)) != NULL)
        if (is_ours(entry->d_name))
            status = move(dir->path, aside, entry->d_name, err);
    if (status == STATUS_OK &&
        fsync(dirfd(directory)) != 0) /* make the renames durable before new data takes the old names */
        status = error_set_errno(err, STATUS_IO, errno, "sync %s", dir->path);
    if (directory != NULL)
        (void)closedir(directory); /* only read, so nothing can be lost */
    return status;
}

/* --- the new cluster --- */

static enum status forget_the_past(const struct restore_config *config, struct state *state,
                                   const struct snapshot_info *info, const struct snapshot_summary *summary,
                                   struct error *err)
{
    struct restore restore = {
        .cluster = info->cluster_id, .keep_marks = config->catch_up, .holds_calls = !config->catch_up};
    struct apply_result result;
    struct state_changes changes;
    struct buffer command;
    int64_t now_ms = clock_read_wall_ms(config->store.clock), stamp_ms = state_last_stamp(state);
    restore.snapshot_ms = info->created_ms;
    restore.restored_ms = now_ms;
    memcpy(restore.digest, summary->digest, sizeof restore.digest);
    state_changes_init(&changes);
    buffer_init(&command, ENTRY_SIZE_MAX);
    restore_encode(&restore, &command);
    enum status status = command.failed;
    if (status == STATUS_OK) {
        command_stamp(command.data, now_ms > stamp_ms ? now_ms : stamp_ms);
        struct state_entry entry = {
            .index = info->last.index + 1, .term = info->last.term, .command = buffer_bytes(&command)};
        status = state_apply(state, &entry, 1, &result, &changes, err);
    }
    buffer_deinit(&command);
    state_changes_deinit(&changes);
    return status;
}

static enum status found_on(const struct restore_config *config, struct log *log, struct state_position applied,
                            const struct snapshot_info *info, const struct id *cluster, struct error *err)
{
    struct log_hard_state hard = *log_hard(log);
    struct raft_member *self = &hard.conf.members[0];
    hard.term = info->last.term > 0 ? info->last.term : 1;
    hard.vote = 0;
    hard.cluster_id = *cluster;
    hard.base = (struct log_position){.index = applied.index, .term = applied.term, .hash = info->hash};
    hard.conf_index = applied.index;
    hard.conf = (struct raft_conf){.count = 1, .members[0] = {.id = hard.node, .role = RAFT_VOTER}};
    /* The configuration's check has limited the lengths. */
    (void)snprintf(self->name, sizeof self->name, "%s", config->node_id);
    (void)snprintf(self->address, sizeof self->address, "%s", config->address != NULL ? config->address : "");
    return log_create(log, &hard, err);
}

/* The next start rebuilds the state of a volatile store from this file. */
static enum status keep_rows(const struct restore_config *config, const struct data_dir *dir, struct log *log,
                             const struct state *state, struct error *err)
{
    const struct rebuild_config rebuild = {.data_dir = dir, .node_id = config->node_id, .store = config->store};
    char path[DATA_DIR_PATH_SIZE];
    return rebuild_write(&rebuild, log, state, path, err);
}

static enum status load_into(const struct restore_config *config, const struct data_dir *dir, struct store *store,
                             struct log *log, struct error *err)
{
    const struct loading_config loading = {
        .what = "restoring", .clock = config->store.clock, .told = config->told, .told_arg = config->told_arg};
    struct snapshot_info info;
    struct snapshot_summary summary;
    struct state *state = NULL;
    struct id cluster;
    random_bytes_secure(&cluster, sizeof cluster);
    enum status status = loading_run(&loading, config->file, store, &info, &summary, err);
    if (status == STATUS_OK)
        status = state_new(store, &state, err);
    if (status == STATUS_OK)
        status = forget_the_past(config, state, &info, &summary, err);
    if (status == STATUS_OK)
        status = revocations_apply(dir->path, state, &info, clock_read_wall_ms(config->store.clock), err);
    if (status == STATUS_OK)
        status = revocations_record(dir->path, state, &cluster, err);
    if (status == STATUS_OK)
        status = state_sync(state, err);
    if (status == STATUS_OK)
        status = found_on(config, log, state_applied(state), &info, &cluster, err);
    if (status == STATUS_OK && store_is_volatile(store))
        status = keep_rows(config, dir, log, state, err);
    if (status == STATUS_OK)
        LOG_INFO("founded a new cluster out of a snapshot", LOG_STRING("file", config->file),
                 LOG_STRING("written_by", info.node), LOG_U64("index", info.last.index), LOG_U64("rows", summary.rows));
    state_free(state);
    return status;
}

static enum status load(const struct restore_config *config, const struct node_dirs *dirs, struct log *log,
                        struct error *err)
{
    char path[DATA_DIR_PATH_SIZE];
    struct store *store = NULL;
    enum status status = state_store_path(dirs->data.path, log_hard(log)->live, path, sizeof path, err);
    if (status == STATUS_OK)
        status = directory_remove(path, err); /* an empty one */
    if (status == STATUS_OK)
        status = directory_make(path, 0700, err);
    if (status == STATUS_OK)
        status = state_store_open(&config->store, path, &store, err);
    if (status == STATUS_OK)
        status = load_into(config, &dirs->data, store, log, err);
    store_close(store);
    return status;
}

enum status restore_move_aside(struct node_dirs *dirs, const char *reason, int64_t now_ms, struct error *err)
{
    bool has_log_dir = dirs->log_dir.path[0] != '\0';
    enum status status = move_aside(&dirs->data, reason, now_ms, err);
    if (status == STATUS_OK)
        state_mark_clear(dirs->data.path); /* it is about the state that was moved */
    if (status == STATUS_OK && has_log_dir)
        status = move_aside(&dirs->log_dir, reason, now_ms, err);
    return status == STATUS_OK ? data_dir_make(has_log_dir ? &dirs->log_dir : &dirs->data, "log", dirs->log_path, err)
                               : status;
}

static enum status begin_anew(const struct restore_config *config, struct node_dirs *dirs, struct error *err)
{
    struct log *log = NULL;
    enum status status = open_log(config, dirs, &log, err);
    if (status == STATUS_OK)
        status = load(config, dirs, log, err);
    log_close(log);
    return status;
}

enum status restore_run(const struct restore_config *config, struct node_dirs *dirs, struct error *err)
{
    struct snapshot_info info;
    struct snapshot_summary summary;
    enum status status = snapshot_verify(config->file, NULL, &info, &summary, err);
    if (status != STATUS_OK)
        return error_wrap(err, "restore %s", config->file);
    enum found found = FOUND_OTHER;
    char mark[DATA_DIR_PATH_SIZE];
    status = look(config, dirs, summary.digest, &found, err);
    if (status != STATUS_OK)
        return error_wrap(err, "restore %s", config->file);
    if (found == FOUND_THIS) {
        LOG_INFO("this snapshot was restored here before: nothing is done", LOG_STRING("file", config->file));
        return STATUS_OK;
    }
    status = path_of_mark(dirs, mark, err);
    if (status == STATUS_OK)
        status = file_write_atomic(mark, "", 0, 0600, err);
    if (status == STATUS_OK && found == FOUND_OTHER)
        status = restore_move_aside(dirs, config->reason, clock_read_wall_ms(config->store.clock), err);
    if (status == STATUS_OK)
        status = begin_anew(config, dirs, err);
    return status == STATUS_OK ? status : error_wrap(err, "restore %s", config->file);
}
