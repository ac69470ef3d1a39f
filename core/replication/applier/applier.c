#include "replication/applier/applier.h"

#include <assert.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "lib/base/data_dir.h"
#include "lib/base/fatal.h"
#include "lib/base/file.h"
#include "lib/base/logging.h"
#include "lib/base/task.h"
#include "replication/applier/replay.h"
#include "replication/applier/state_mark.h"
#include "replication/applier/worker.h"
#include "state/snapshot/snapshot.h"

/* A state and its store. */
struct stored_state {
    struct store *store;
    struct state *state; /* NULL: none */
    uint32_t readers;
    char path[DATA_DIR_PATH_SIZE];
};

struct applier {
    struct state_store_config store;
    char data_dir[DATA_DIR_PATH_SIZE];
    uint64_t live;
    struct stored_state used;
    struct apply_worker *worker; /* NULL: not started */
    _Atomic uint64_t running_write;
    void (*notify)(void *arg);
    void *notify_arg;
    bool is_stopped; /* do not call `notify` any more */
    bool is_synced;

    struct loading {
        struct task task;
        struct apply_worker *worker; /* stop it before loading */
        struct applier_snapshot snapshot;
        struct stored_state made;
        enum status status;
        struct error err;
        bool has_ended; /* the result has not been taken yet */
    } loading;

    struct retired {
        struct task task;
        struct stored_state old;
    } retired;
};

/* --- open and close --- */

static void run_retire(struct task *task);

static void close_state(struct stored_state *stored)
{
    state_free(stored->state);
    store_close(stored->store);
    stored->state = NULL;
    stored->store = NULL;
}

/* Not EXIT_DATA: the supervisor is to start the node again, which rebuilds the state. Any thread. */
static void on_damage(void *arg, const struct error *err)
{
    const struct applier *applier = arg;
    state_mark_damaged(applier->data_dir);
    LOG_ERROR("the state is damaged; the next start rebuilds it", LOG_ERROR_FIELD(err));
    fatal("the state is damaged", NULL);
}

static enum status open_state(struct applier *applier, uint64_t node, struct error *err)
{
    struct stored_state *used = &applier->used;
    enum status status = state_store_path(applier->data_dir, applier->live, used->path, sizeof used->path, err);
    /* A power failure can leave some pages of a new store, and opening that can crash the process. */
    if (status == STATUS_OK && access(used->path, F_OK) != 0)
        status = state_mark_set(applier->data_dir, node, err);
    if (status == STATUS_OK)
        status = directory_make(used->path, 0700, err);
    if (status != STATUS_OK)
        return status;
    if (used->store == NULL)
        status = state_store_open(&applier->store, used->path, &used->store, err);
    if (status == STATUS_OK)
        status = state_new(used->store, &used->state, err);
    if (status == STATUS_OK)
        store_on_damage(used->store, on_damage, applier);
    return status == STATUS_OK ? status : error_wrap(err, "open the state in %s", used->path);
}

enum status applier_open(const struct applier_config *config, struct applier **ret, struct error *err)
{
    struct applier *applier = calloc(1, sizeof *applier);
    if (applier == NULL)
        return error_no_memory(err);
    applier->store = config->store;
    applier->live = config->live;
    applier->used.store = config->opened;
    (void)snprintf(applier->data_dir, sizeof applier->data_dir, "%s",
                   config->data_dir); /* data_dir_open has checked its length */
    enum status status = open_state(applier, config->node, err);
    if (status != STATUS_OK) {
        applier_close(applier);
        return status;
    }
    applier->is_synced = true;
    *ret = applier;
    return STATUS_OK;
}

void applier_close(struct applier *applier)
{
    if (applier == NULL)
        return;
    assert(applier->worker == NULL && !applier->loading.task.is_running);
    task_wait(&applier->retired.task);
    if (applier->retired.old.state != NULL) /* the last holder released it */
        run_retire(&applier->retired.task);
    close_state(&applier->loading.made);
    close_state(&applier->used);
    free(applier);
}

enum status applier_replay(struct applier *applier, struct log *log, uint64_t until, struct error *err)
{
    applier->is_synced = applier->is_synced && state_applied(applier->used.state).index >= until;
    return replay_log(applier->used.state, log, until, err);
}

bool applier_is_synced(const struct applier *applier)
{
    return applier->is_synced;
}

enum status applier_start(struct applier *applier, void (*notify)(void *arg), void *arg, struct error *err)
{
    struct apply_worker_config worker = {.directory = applier->used.path,
                                         .running_write = &applier->running_write,
                                         .state = applier->used.state,
                                         .clock = applier->store.clock,
                                         .notify = notify,
                                         .notify_arg = arg};
    applier->notify = notify;
    applier->notify_arg = arg;
    applier->is_stopped = applier->is_synced = false;
    return apply_worker_start(&worker, &applier->worker, err);
}

void applier_stop(struct applier *applier)
{
    applier->is_synced = apply_worker_stop(applier->worker);
    applier->worker = NULL;
    applier->is_stopped = true;
    task_wait(&applier->retired.task); /* its thread would still call `notify` */
}

bool applier_is_started(const struct applier *applier)
{
    return applier->worker != NULL;
}

/* --- applying --- */

void applier_submit(struct applier *applier, struct batch_queue *batches)
{
    apply_worker_submit(applier->worker, batches);
}

void applier_take_free(struct applier *applier, struct batch_queue *out)
{
    apply_worker_take_free(applier->worker, out);
}

struct applied *applier_take(struct applier *applier)
{
    return applier->worker != NULL ? apply_worker_take(applier->worker) : NULL;
}

void applier_recycle(struct applier *applier, struct applied *applied)
{
    apply_worker_recycle(applier->worker, applied);
}

void applier_stats(const struct applier *applier, struct applier_stats *ret)
{
    *ret = (struct applier_stats){.batches = 0};
    if (applier->worker != NULL)
        apply_worker_stats_get(applier->worker, ret);
}

uint64_t applier_running_write(const struct applier *applier)
{
    return applier->running_write;
}

/* --- deleting the previous state --- */

static void run_retire(struct task *task)
{
    struct retired *retired = (struct retired *)((char *)task - offsetof(struct retired, task));
    struct error err;
    close_state(&retired->old);
    if (directory_remove(retired->old.path, &err) != STATUS_OK)
        LOG_WARN("the state that was replaced cannot be removed; the next start tries again", LOG_ERROR_FIELD(&err));
}

static void on_retired(struct task *task)
{
    (void)task;
}

static void retire_step(struct applier *applier)
{
    struct retired *retired = &applier->retired;
    if (retired->task.is_running || retired->old.state == NULL || retired->old.readers > 0)
        return;
    if (applier->is_stopped)
        return; /* applier_close deletes it */
    if (!task_start(&retired->task, applier->notify, applier->notify_arg, run_retire, on_retired))
        fatal("cannot start a thread", NULL);
}

/* --- loading --- */

static struct applier *of_loading(struct task *task)
{
    struct loading *loading = (struct loading *)((char *)task - offsetof(struct loading, task));
    return (struct applier *)((char *)loading - offsetof(struct applier, loading));
}

static enum status load(const struct applier *applier, struct loading *loading)
{
    struct stored_state *made = &loading->made;
    struct error *err = &loading->err;
    struct snapshot_info info;
    struct snapshot_summary summary;
    enum status status = directory_remove(made->path, err); /* left by an earlier try */
    if (status == STATUS_OK)
        status = directory_make(made->path, 0700, err);
    if (status == STATUS_OK)
        status = state_store_open(&applier->store, made->path, &made->store, err);
    if (status == STATUS_OK)
        status = snapshot_load(loading->snapshot.file, made->store, NULL, &info, &summary, err);
    if (status == STATUS_OK)
        status = state_new(made->store, &made->state, err);
    if (status == STATUS_OK)
        store_on_damage(made->store, on_damage, (void *)(uintptr_t)applier);
    if (status == STATUS_OK && (info.last.index != loading->snapshot.index || info.hash != loading->snapshot.hash))
        status = error_set(err, STATUS_CORRUPT, "the file has changed since it was received");
    return status;
}

static void run_load(struct task *task)
{
    struct applier *applier = of_loading(task);
    struct loading *loading = &applier->loading;
    struct error ignored;
    (void)apply_worker_stop(loading->worker); /* the state is replaced, or used again */
    loading->status = load(applier, loading);
    if (loading->status == STATUS_OK) /* before the log follows it: the state could not be rebuilt otherwise */
        loading->status = file_move(loading->snapshot.file, loading->snapshot.kept, &loading->err);
    if (loading->status == STATUS_OK)
        return;
    close_state(&loading->made);
    if (directory_remove(loading->made.path, &ignored) != STATUS_OK)
        LOG_DEBUG("what was loaded stays until the next try", LOG_ERROR_FIELD(&ignored));
}

static void on_loaded(struct task *task)
{
    of_loading(task)->loading.has_ended = true;
}

bool applier_may_load(struct applier *applier)
{
    task_look(&applier->retired.task);
    return !applier->retired.task.is_running && applier->retired.old.state == NULL;
}

void applier_load(struct applier *applier, const struct applier_snapshot *snapshot)
{
    struct loading *loading = &applier->loading;
    loading->snapshot = *snapshot;
    loading->worker = applier->worker;
    applier->worker = NULL;
    if (state_store_path(applier->data_dir, applier->live + 1, loading->made.path, sizeof loading->made.path,
                         &loading->err) != STATUS_OK)
        fatal("the path of the data directory is too long", &loading->err);
    if (!task_start(&loading->task, applier->notify, applier->notify_arg, run_load, on_loaded))
        fatal("cannot start a thread", NULL);
}

bool applier_take_loaded(struct applier *applier, enum status *ret, struct error *err)
{
    struct loading *loading = &applier->loading;
    task_look(&loading->task);
    if (!loading->has_ended)
        return false;
    loading->has_ended = false;
    *ret = loading->status;
    if (loading->status != STATUS_OK)
        *err = loading->err;
    return true;
}

void applier_switch(struct applier *applier)
{
    assert(applier->retired.old.state == NULL && applier->loading.made.state != NULL);
    applier->retired.old = applier->used;
    applier->used = applier->loading.made;
    applier->loading.made = (struct stored_state){.state = NULL};
    applier->live++;
    retire_step(applier);
}

uint64_t applier_live(const struct applier *applier)
{
    return applier->live;
}

uint64_t applier_bytes(const struct applier *applier)
{
    struct applier_stats stats;
    applier_stats(applier, &stats);
    return stats.file_bytes;
}

/* --- reading --- */

const struct state *applier_state(const struct applier *applier)
{
    return applier->used.state;
}

const struct state *applier_state_ref(struct applier *applier)
{
    applier->used.readers++;
    return applier->used.state;
}

void applier_state_unref(struct applier *applier, const struct state *state)
{
    if (state == applier->used.state)
        applier->used.readers--;
    else
        applier->retired.old.readers--;
    retire_step(applier);
}
