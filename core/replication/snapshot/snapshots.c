/* Writes snapshots and keeps the newest ones. */
#include "replication/snapshot/snapshots.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/clock.h"
#include "lib/base/file.h"
#include "lib/base/limits.h"
#include "lib/base/logging.h"
#include "lib/base/timer.h"
#include "replication/snapshot/snapshots_internal.h"

enum {
    SNAPSHOT_CHEAP_BYTES = 64 << 20, /* a state up to this size is written however little log there is */
    LOOK_MS = 10000,
    EARLY_MS = 5 * 60 * 1000,  /* between the snapshots of a young log */
    RETRY_MS = 10 * 60 * 1000, /* after a failure the node waits this long before it starts one by itself */
};

static const char prefix[] = "snapshot-", shutting_down[] = "this node is shutting down";

void snapshots_path(const struct snapshots *snapshots, uint64_t index, char out[DATA_DIR_PATH_SIZE])
{
    struct error err;
    char name[64];
    (void)snprintf(name, sizeof name, "%s%llu", prefix, (unsigned long long)index);
    if (path_join(out, DATA_DIR_PATH_SIZE, snapshots->folder, name, &err) != STATUS_OK)
        out[0] = '\0'; /* not reached: snapshots_open has checked the longest path */
}

bool snapshots_go_on(void *arg, uint64_t bytes)
{
    struct snapshots *snapshots = arg;
    (void)bytes;
    return !atomic_load(&snapshots->is_stopping);
}

/* --- events --- */

void snapshots_tell(struct snapshots *snapshots, const struct snapshot_done *done)
{
    snapshots->done = done;
    snapshots->config.done(snapshots->config.arg);
    snapshots->done = NULL;
}

bool snapshots_take(struct snapshots *snapshots, struct snapshot_done *ret)
{
    if (snapshots->done == NULL)
        return false;
    *ret = *snapshots->done;
    snapshots->done = NULL;
    return true;
}

/* --- the list of snapshots --- */

static int by_index(const void *a, const void *b)
{
    const struct snapshot_file *x = a, *y = b;
    return x->index < y->index ? -1 : x->index > y->index;
}

static void forget(struct snapshots *snapshots, uint32_t i)
{
    memmove(&snapshots->kept[i], &snapshots->kept[i + 1], (--snapshots->kept_count - i) * sizeof snapshots->kept[0]);
}

static void on_removed(uv_fs_t *request)
{
    uv_fs_req_cleanup(request);
    free(request);
}

static void remove_file(struct snapshots *snapshots, uint64_t index)
{
    char path[DATA_DIR_PATH_SIZE];
    uv_fs_t *request = malloc(sizeof *request);
    snapshots_path(snapshots, index, path);
    if (request != NULL && uv_fs_unlink(snapshots->config.loop, request, path, on_removed) != 0)
        free(request); /* the next start deletes the file */
}

/* The newest one stays in every case: the state is rebuilt from it. */
static void prune(struct snapshots *snapshots, uint32_t retain, uint64_t known_index)
{
    for (uint32_t i = 0; i + 1 < snapshots->kept_count && snapshots->kept_count > retain;) {
        if (known_index == snapshots->kept[i].index && snapshots->kept_count <= SNAPSHOTS_KEPT_MAX) {
            i++; /* it may be in transfer to another node */
            continue;
        }
        remove_file(snapshots, snapshots->kept[i].index);
        forget(snapshots, i);
    }
}

void snapshots_keep(struct snapshots *snapshots, const struct raft_snapshot_meta *meta, int64_t created_ms,
                    uint64_t known_index)
{
    for (uint32_t i = 0; i < snapshots->kept_count; i++)
        if (snapshots->kept[i].index == meta->last.index)
            forget(snapshots, i--);
    snapshots->kept[snapshots->kept_count++] = (struct snapshot_file){
        .index = meta->last.index, .term = meta->last.term, .size = meta->size, .created_ms = created_ms};
    qsort(snapshots->kept, snapshots->kept_count, sizeof snapshots->kept[0], by_index);
    prune(snapshots, snapshots->config.retain, known_index);
}

uint32_t snapshots_list(const struct snapshots *snapshots, struct snapshot_file out[], uint32_t max)
{
    uint32_t count = 0;
    for (uint32_t i = snapshots->kept_count; i > 0 && count < max; i--)
        out[count++] = snapshots->kept[i - 1];
    return count;
}

const char *snapshots_received(const struct snapshots *snapshots)
{
    return snapshots->incoming;
}

/* --- writing a snapshot --- */

static void answer_waiters(struct taking *taking, enum status status, const char *message)
{
    const struct outcome outcome = {.status = status, .result = {.index = taking->info.last.index}, .message = message};
    uint32_t count = taking->waiter_count;
    struct waiter waiters[SNAPSHOT_WAITERS_MAX];
    memcpy(waiters, taking->waiters, count * sizeof waiters[0]);
    taking->waiter_count = 0; /* reset first: the callbacks may ask for another one */
    taking->stage = TAKE_NONE;
    for (uint32_t i = 0; i < count; i++)
        waiter_answer(&waiters[i], &outcome);
}

static void let_go(struct snapshots *snapshots, struct taking *taking)
{
    state_view_end(&taking->view);
    applier_state_unref(snapshots->config.applier, taking->state);
}

static void fail(struct snapshots *snapshots, struct taking *taking)
{
    snapshots->retry_ms = clock_read_monotonic_ms(snapshots->config.clock) + RETRY_MS;
    if (taking->status == STATUS_CANCELLED) { /* snapshots_go_on cancelled it */
        answer_waiters(taking, STATUS_SHUTTING_DOWN, shutting_down);
        return;
    }
    LOG_ERROR("a snapshot could not be written", LOG_ERROR_FIELD(&taking->err));
    answer_waiters(taking, taking->status, taking->err.message);
}

/* Any thread. */
static void wake(void *arg)
{
    struct snapshots *snapshots = arg;
    (void)uv_async_send(&snapshots->wakeup); /* fails only on a closed handle, and the task ends before that */
}

static void write_file(struct task *task)
{
    struct taking *taking = (struct taking *)((char *)task - offsetof(struct taking, task));
    struct snapshots *snapshots = (struct snapshots *)((char *)taking - offsetof(struct snapshots, taking));
    const struct snapshot_watch watch = {snapshots_go_on, snapshots};
    taking->status = snapshot_write(&taking->view, &taking->info, taking->path, &watch, &taking->info, &taking->summary,
                                    &taking->err);
}

static struct snapshot_file describe(const struct snapshot_info *info, uint64_t size)
{
    return (struct snapshot_file){
        .index = info->last.index, .term = info->last.term, .created_ms = info->created_ms, .size = size};
}

static void tell_written(struct snapshots *snapshots, const struct taking *taking)
{
    struct snapshot_done done = {.event = SNAPSHOT_WRITTEN,
                                 .created_ms = taking->info.created_ms,
                                 .meta = {.last = {taking->info.last.index, taking->info.last.term},
                                          .hash = taking->info.hash,
                                          .size = taking->summary.size,
                                          .conf_index = taking->info.conf_index}};
    memcpy(done.meta.digest, taking->summary.digest, sizeof done.meta.digest);
    done.is_ok =
        raft_conf_decode((struct bytes){taking->info.conf, taking->info.conf_size}, &done.meta.conf) == STATUS_OK;
    snapshots_tell(snapshots, &done);
}

static void on_written(struct task *task)
{
    struct taking *taking = (struct taking *)((char *)task - offsetof(struct taking, task));
    struct snapshots *snapshots = (struct snapshots *)((char *)taking - offsetof(struct snapshots, taking));
    let_go(snapshots, taking);
    if (taking->status != STATUS_OK) {
        fail(snapshots, taking);
        return;
    }
    tell_written(snapshots, taking);
    LOG_INFO("snapshot written", LOG_STRING("file", taking->path), LOG_U64("index", taking->info.last.index),
             LOG_U64("bytes", taking->summary.size),
             LOG_MS("took", clock_read_monotonic_ms(snapshots->config.clock) - taking->began_ms));
    answer_waiters(taking, STATUS_OK, "");
}

static void describe_self(const struct snapshots *snapshots, const struct snapshot_situation *now,
                          struct snapshot_info *ret)
{
    struct buffer conf;
    struct snapshot_info info = {.cluster_id = *snapshots->config.cluster_id,
                                 .conf_index = now->conf_index,
                                 .created_ms = clock_read_wall_ms(snapshots->config.clock)};
    buffer_init(&conf, sizeof info.conf);
    raft_conf_encode(now->conf, &conf);
    if (conf.failed == STATUS_OK) {
        memcpy(info.conf, conf.data, conf.size);
        info.conf_size = (uint32_t)conf.size;
    }
    buffer_deinit(&conf);
    (void)snprintf(info.node, sizeof info.node, "%s", snapshots->config.node_id);
    *ret = info;
}

/* Do not write it again: the new file would differ, and this one may be in transfer to another node. */
static bool is_there(const struct taking *taking, uint64_t known_index)
{
    return known_index != 0 && known_index == taking->info.last.index && access(taking->path, R_OK) == 0;
}

bool snapshots_expire(struct snapshots *snapshots, uint64_t now_ns)
{
    struct taking *taking = &snapshots->taking;
    if (taking->stage != TAKE_WANTED)
        return false;
    if (taking->deadline_ns > now_ns)
        return true;
    answer_waiters(taking, STATUS_NOT_READY,
                   "a membership change is not committed yet, or this node is receiving a snapshot: try again "
                   "after that");
    return false;
}

/* The newest configuration of the log is in force. It is also the one of the view, once its entry is applied. */
static void begin(struct snapshots *snapshots, const struct snapshot_situation *now)
{
    struct taking *taking = &snapshots->taking;
    if (taking->stage != TAKE_WANTED || now->applied_index < now->conf_index || !now->may_begin)
        return;
    taking->state = applier_state_ref(snapshots->config.applier);
    taking->status = state_view_begin(taking->state, &taking->view, &taking->err);
    if (taking->status != STATUS_OK) {
        applier_state_unref(snapshots->config.applier, taking->state);
        fail(snapshots, taking);
        return;
    }
    taking->began_ms = clock_read_monotonic_ms(snapshots->config.clock);
    describe_self(snapshots, now, &taking->info);
    taking->info.last = taking->view.applied;
    snapshots_path(snapshots, taking->view.applied.index, taking->path);
    if (is_there(taking, now->known_index)) {
        let_go(snapshots, taking);
        answer_waiters(taking, STATUS_OK, "");
        return;
    }
    taking->stage = TAKE_HASH;
    if (log_read(snapshots->config.log, SNAPSHOT_LOG_READER, taking->view.applied.index + 1, 1) == STATUS_OK)
        return;
    taking->status = error_no_memory(&taking->err);
    let_go(snapshots, taking);
    fail(snapshots, taking);
}

/* The log's running hash at the view's index. */
void snapshots_fetched(struct snapshots *snapshots, const struct log_fetch *fetch)
{
    struct taking *taking = &snapshots->taking;
    struct log_stats log;
    if (taking->stage != TAKE_HASH || fetch->from != taking->info.last.index + 1)
        return;
    log_stats(snapshots->config.log, &log);
    snapshots->taken_offset = log.log_offset;
    taking->info.hash = fetch->previous_hash;
    taking->stage = TAKE_WRITING;
    if (fetch->previous_hash == 0)
        taking->status = error_set(&taking->err, STATUS_CONFLICT, "the log was compacted meanwhile; try again");
    else if (!task_start(&taking->task, wake, snapshots, write_file, on_written))
        taking->status = error_set(&taking->err, STATUS_NO_MEMORY, "cannot start a thread");
    else
        return;
    let_go(snapshots, taking);
    fail(snapshots, taking);
}

enum status snapshots_want(struct snapshots *snapshots, struct waiter waiter, uint64_t deadline_ns, struct error *err)
{
    struct taking *taking = &snapshots->taking;
    if (waiter.done != NULL && taking->waiter_count == SNAPSHOT_WAITERS_MAX)
        return error_set(err, STATUS_OVERLOADED, "%d requests already wait for a snapshot; try again in a second",
                         SNAPSHOT_WAITERS_MAX);
    if (waiter.done != NULL)
        taking->waiters[taking->waiter_count++] = waiter;
    if (taking->stage == TAKE_NONE) {
        taking->stage = TAKE_WANTED;
        taking->deadline_ns = deadline_ns;
    }
    wake(snapshots); /* the callback never runs before this call returns */
    return STATUS_OK;
}

/* --- automatic snapshots --- */

bool snapshots_is_idle(const struct snapshots *snapshots)
{
    return snapshots->taking.stage == TAKE_NONE &&
           clock_read_monotonic_ms(snapshots->config.clock) >= snapshots->retry_ms;
}

static struct snapshot_file newest_of(const struct snapshots *snapshots)
{
    return snapshots->kept_count > 0 ? snapshots->kept[snapshots->kept_count - 1]
                                     : (struct snapshot_file){.created_ms = snapshots->made_ms};
}

bool snapshots_has_room(const struct snapshots *snapshots)
{
    struct log_stats log;
    log_stats(snapshots->config.log, &log);
    return !log.is_state_disk_low || (uint64_t)log.state_disk_free_bytes > newest_of(snapshots).size;
}

bool snapshots_is_due(struct snapshots *snapshots, uint64_t applied_index)
{
    bool is_time = snapshots->is_time;
    const struct snapshot_file newest = newest_of(snapshots);
    struct log_stats log;
    /* After a crash the state can be behind its snapshot. */
    uint64_t since = applied_index > newest.index ? applied_index - newest.index : 0;
    snapshots->is_time = false;
    log_stats(snapshots->config.log, &log);
    if (log.reclaim_index > newest.index && log.reclaim_index <= applied_index && log.reclaim_bytes > newest.size)
        return true;
    if (since == 0 || !is_time || log.is_state_disk_low)
        return false;
    /* Early while the snapshot has less than half of all entries: the first one comes soon, and they get rare. */
    const int64_t age_ms = clock_read_wall_ms(snapshots->config.clock) - newest.created_ms;
    if (age_ms >= snapshots->config.interval_ms || (age_ms >= EARLY_MS && since >= newest.index))
        return true;
    const uint64_t bytes = log.log_offset - snapshots->taken_offset, state = applier_bytes(snapshots->config.applier);
    /* A large state is written only after as much log. So snapshots are a bounded part of all writing, and a rebuild
     * reads at most about twice the state. */
    return (since >= snapshots->config.threshold || bytes >= TRAILING_BYTES) &&
           (state <= SNAPSHOT_CHEAP_BYTES || bytes >= state);
}

void snapshots_step(struct snapshots *snapshots, const struct snapshot_situation *now)
{
    struct log_stats log;
    if (atomic_load(&snapshots->is_stopping))
        return;
    log_stats(snapshots->config.log, &log);
    if (log.is_state_disk_low)
        prune(snapshots, 1, now->known_index);
    begin(snapshots, now);
}

static void on_timer(uv_timer_t *timer)
{
    struct snapshots *snapshots = timer->data;
    snapshots->is_time = true;
    snapshots->config.look(snapshots->config.arg);
}

static void on_wakeup(uv_async_t *async)
{
    struct snapshots *snapshots = async->data;
    task_look(&snapshots->taking.task);
    snapshots->config.look(snapshots->config.arg);
    snapshots_look_for_end(snapshots);
}

/* --- open and close --- */

/* Files of an interrupted write: snapshot-<index>.<16 hexadecimal digits>.tmp (lib/base/file.h). */
static bool is_leftover(const char *name)
{
    static const char digits[] = "0123456789", hex[] = "0123456789abcdef";
    if (strncmp(name, prefix, sizeof prefix - 1) != 0)
        return strcmp(name, "incoming") == 0; /* of an interrupted transfer */
    const char *rest = name + sizeof prefix - 1;
    size_t size = strspn(rest, digits);
    if (size == 0 || rest[size] != '.' || strspn(rest + size + 1, hex) != 16)
        return false;
    return strcmp(rest + size + 1 + 16, ".tmp") == 0;
}

static void note_file(struct snapshots *snapshots, const char *name, int folder)
{
    struct snapshot_info info;
    struct error err;
    struct stat file;
    char path[DATA_DIR_PATH_SIZE], own_path[DATA_DIR_PATH_SIZE];
    if (name[0] == '.')
        return;
    if (is_leftover(name)) {
        (void)unlinkat(folder, name, 0);
        return;
    }
    if (path_join(path, sizeof path, snapshots->folder, name, &err) != STATUS_OK || stat(path, &file) != 0 ||
        snapshot_read_info(path, &info, &err) != STATUS_OK) {
        LOG_WARN("ignoring a file among the snapshots: not a valid snapshot", LOG_STRING("file", name),
                 LOG_ERROR_FIELD(&err));
        return;
    }
    if (id_compare(&info.cluster_id, snapshots->config.cluster_id) != 0) {
        LOG_WARN("ignoring a snapshot of another cluster; delete it if you do not need it", LOG_STRING("file", path));
        return; /* its index belongs to another log */
    }
    if (info.last.index > log_last(snapshots->config.log)->index)
        return; /* it was received, but has not replaced the log: the log must not be cut up to it */
    snapshots_path(snapshots, info.last.index, own_path);
    if (strcmp(path, own_path) != 0) {
        LOG_WARN("ignoring a snapshot with a changed name; delete it if you do not need it", LOG_STRING("file", path));
        return;
    }
    if (snapshots->kept_count < SNAPSHOTS_KEPT_MAX)
        snapshots->kept[snapshots->kept_count++] = describe(&info, (uint64_t)file.st_size);
}

static enum status read_folder(struct snapshots *snapshots, struct error *err)
{
    DIR *directory = opendir(snapshots->folder);
    const struct dirent *entry;
    if (directory == NULL)
        return error_set_errno(err, STATUS_IO, errno, "open %s", snapshots->folder);
    while ((entry = readdir(directory)) != NULL)
        note_file(snapshots, entry->d_name, dirfd(directory));
    (void)closedir(directory); /* only read, so nothing can be lost */
    qsort(snapshots->kept, snapshots->kept_count, sizeof snapshots->kept[0], by_index);
    return STATUS_OK;
}

enum status snapshots_open(const struct snapshots_config *config, struct snapshots **ret, struct error *err)
{
    struct snapshots *snapshots = calloc(1, sizeof *snapshots);
    char longest[DATA_DIR_PATH_SIZE];
    if (snapshots == NULL)
        return error_no_memory(err);
    snapshots->config = *config;
    enum status status = data_dir_make(config->data_dir, "snapshots", snapshots->folder, err);
    if (status == STATUS_OK)
        status = path_join(longest, sizeof longest, snapshots->folder,
                           "snapshot-18446744073709551615.0123456789abcdef.tmp", err);
    if (status == STATUS_OK)
        status = path_join(snapshots->incoming, sizeof snapshots->incoming, snapshots->folder, "incoming", err);
    if (status == STATUS_OK)
        status = read_folder(snapshots, err);
    if (status != STATUS_OK) {
        free(snapshots);
        return status;
    }
    *ret = snapshots;
    return STATUS_OK;
}

void snapshots_free(struct snapshots *snapshots)
{
    free(snapshots);
}

void snapshots_start(struct snapshots *snapshots)
{
    struct log_stats log;
    log_stats(snapshots->config.log, &log);
    snapshots->taken_offset = log.log_offset;
    snapshots->made_ms = data_dir_made_ms(snapshots->config.data_dir, clock_read_wall_ms(snapshots->config.clock));
    (void)uv_timer_init(snapshots->config.loop, &snapshots->timer); /* cannot fail */
    if (uv_async_init(snapshots->config.loop, &snapshots->wakeup, on_wakeup) != 0)
        abort(); /* the loop already has the descriptors that this needs */
    snapshots->timer.data = snapshots->wakeup.data = snapshots;
    snapshots->open_handles = 2;
    uv_unref((uv_handle_t *)&snapshots->timer);
    uv_unref((uv_handle_t *)&snapshots->wakeup);
    timer_start(&snapshots->timer, on_timer, LOOK_MS, LOOK_MS);
}

static void on_closed(uv_handle_t *handle)
{
    struct snapshots *snapshots = handle->data;
    if (--snapshots->open_handles == 0)
        snapshots->closed(snapshots->closed_arg);
}

static bool is_busy(const struct snapshots *snapshots)
{
    bool busy = snapshots->taking.task.is_running || snapshots->storing.is_busy;
    for (uint32_t i = 0; i < RAFT_MEMBERS_MAX; i++)
        busy |= snapshots->sending[i].is_busy;
    return busy;
}

void snapshots_look_for_end(struct snapshots *snapshots)
{
    if (snapshots->closed == NULL || uv_is_closing((uv_handle_t *)&snapshots->wakeup))
        return;
    if (snapshots->taking.stage == TAKE_HASH) { /* the log writer has ended and will not answer */
        snapshots->taking.stage = TAKE_WANTED;
        let_go(snapshots, &snapshots->taking); /* a replaced state can be deleted */
    }
    if (is_busy(snapshots))
        return;
    if (snapshots->taking.stage != TAKE_NONE)
        answer_waiters(&snapshots->taking, STATUS_SHUTTING_DOWN, shutting_down);
    uv_close((uv_handle_t *)&snapshots->timer, on_closed);
    uv_close((uv_handle_t *)&snapshots->wakeup, on_closed);
}

bool snapshots_is_closing(const struct snapshots *snapshots)
{
    return atomic_load(&snapshots->is_stopping);
}

void snapshots_close(struct snapshots *snapshots, void (*closed)(void *arg), void *arg)
{
    atomic_store(&snapshots->is_stopping, true);
    snapshots->closed = closed;
    snapshots->closed_arg = arg;
    uv_ref((uv_handle_t *)&snapshots->wakeup); /* keeps the loop running until the handle is closed */
    (void)uv_async_send(&snapshots->wakeup);
}
