#include "replication/applier/worker.h"

#include <pthread.h>
#include <stdlib.h>

#include "lib/base/clock.h"
#include "lib/base/fatal.h"
#include "lib/base/file.h"
#include "lib/base/limits.h"
#include "lib/base/logging.h"
#include "lib/base/wake.h"

enum {
    APPLIED_BATCHES = 4, /* transactions whose changes the loop has not read yet */
    FULL_RETRY_MS = 200,
    MEASURE_EVERY_MS = 1000,
};

struct apply_worker {
    struct apply_worker_config config;
    pthread_t thread;
    struct wake wake;
    /* Protected by the mutex of `wake`. */
    struct batch_queue submitted, free_batches;
    struct applied *done_head, **done_tail, *idle;
    bool stopping;
    struct applier_stats stats;
    /* Used by the thread only. */
    struct state_entry *entries;
    uint64_t writes;
    int64_t measure_at_ms; /* monotonic */
    bool is_synced;        /* at the end of the thread */
};

static bool sync_state(struct apply_worker *worker)
{
    struct error err;
    enum status status = state_sync(worker->config.state, &err);
    if (status != STATUS_OK && status != STATUS_NO_SPACE)
        fatal("the state cannot be synced", &err);
    return status == STATUS_OK;
}

/* Collects as many entries of the queue as fit into one transaction, from entry `skip` of the first batch on. */
static uint32_t gather(struct apply_worker *worker, const struct entry_batch *batch, uint32_t skip)
{
    uint32_t count = 0;
    size_t bytes = 0;
    for (; batch != NULL; batch = batch->next, skip = 0)
        for (uint32_t i = skip; i < batch->count; i++) {
            struct bytes data = log_entry_command(batch->items[i].type, entry_batch_data(batch, i));
            bytes += data.size;
            if (count == APPLY_ENTRIES_MAX || (count > 0 && bytes > APPLY_BYTES_MAX))
                return count;
            worker->entries[count++] =
                (struct state_entry){.index = batch->items[i].index, .term = batch->items[i].term, .command = data};
        }
    return count;
}

static bool hold_for_space(struct apply_worker *worker, const struct error *cause)
{
    wake_lock(&worker->wake);
    bool first = !worker->stats.out_of_space;
    worker->stats.out_of_space = true;
    bool stopping = worker->stopping;
    if (!stopping)
        wake_wait(&worker->wake, FULL_RETRY_MS);
    wake_unlock(&worker->wake);
    if (first) {
        LOG_ERROR("disk full: the state cannot grow; committed entries are held until space returns",
                  LOG_ERROR_FIELD(cause));
        worker->config.notify(worker->config.notify_arg);
    }
    return !stopping;
}

/* The loop must not do this, because it would stop with a disk that hangs. */
static void measure_files(struct apply_worker *worker)
{
    const int64_t now_ms = clock_read_monotonic_ms(worker->config.clock);
    if (now_ms < worker->measure_at_ms)
        return;
    worker->measure_at_ms = now_ms + MEASURE_EVERY_MS;

    const uint64_t bytes = directory_bytes(worker->config.directory);
    wake_lock(&worker->wake);
    worker->stats.file_bytes = bytes;
    wake_unlock(&worker->wake);
}

/* False: the disk is full and the applier is stopping. The log keeps the entries. */
static bool apply_entries(struct apply_worker *worker, struct applied *applied, uint32_t count)
{
    struct error err;
    for (;;) {
        uint64_t began = clock_read_monotonic_ns(worker->config.clock);
        *worker->config.running_write = ++worker->writes;
        enum status status =
            state_apply(worker->config.state, worker->entries, count, applied->results, &applied->changes, &err);
        measure_files(worker);
        *worker->config.running_write = 0;
        if (status == STATUS_OK) {
            applied->count = count;
            applied->position = state_applied(worker->config.state);
            applied->last_stamp_ms = state_last_stamp(worker->config.state);
            applied->feature_level = state_feature_level(worker->config.state);
            wake_lock(&worker->wake);
            bool was_full = worker->stats.out_of_space;
            worker->stats.out_of_space = false;
            worker->stats.batches++;
            worker->stats.entries += count;
            worker->stats.apply_ns += clock_read_monotonic_ns(worker->config.clock) - began;
            wake_unlock(&worker->wake);
            if (was_full)
                LOG_INFO("disk space has returned: the state grows again");
            return true;
        }
        if (status != STATUS_NO_SPACE)
            fatal("an entry cannot be applied", &err);
        state_changes_clear(&applied->changes);
        if (!hold_for_space(worker, &err))
            return false;
    }
}

/* Returns space for results; waits while the loop has not read the earlier ones. NULL: stopping, and no space is
 * left. */
static struct applied *take_idle(struct apply_worker *worker)
{
    wake_lock(&worker->wake);
    while (worker->idle == NULL && !worker->stopping)
        wake_wait(&worker->wake, 1000);
    struct applied *applied = worker->idle;
    if (applied != NULL)
        worker->idle = applied->next;
    wake_unlock(&worker->wake);
    return applied;
}

static void reserve_results(struct applied *applied, uint32_t count)
{
    if (applied->capacity >= count)
        return;
    free(applied->results);
    applied->results = calloc(count, sizeof *applied->results);
    if (applied->results == NULL)
        fatal("out of memory for the results of a batch", NULL);
    applied->capacity = count;
}

static void publish(struct apply_worker *worker, struct applied *applied)
{
    applied->next = NULL;
    wake_lock(&worker->wake);
    *worker->done_tail = applied;
    worker->done_tail = &applied->next;
    wake_unlock(&worker->wake);
    worker->config.notify(worker->config.notify_arg);
}

/* Drops `count` entries from the front of the queue and returns finished batches to the loop. The result is the
 * number of entries to skip in the new first batch. */
static uint32_t consume(struct apply_worker *worker, struct batch_queue *queue, uint32_t skip, uint32_t count)
{
    while (count > 0) {
        uint32_t left = queue->head->count - skip;
        if (count < left)
            return skip + count;
        count -= left;
        skip = 0;
        wake_lock(&worker->wake);
        batch_queue_push(&worker->free_batches, batch_queue_pop(queue));
        wake_unlock(&worker->wake);
    }
    return skip;
}

static bool apply_queue(struct apply_worker *worker, struct batch_queue *queue)
{
    uint32_t skip = 0;
    while (queue->head != NULL) {
        uint32_t count = gather(worker, queue->head, skip);
        struct applied *applied = take_idle(worker);
        if (applied == NULL)
            return false;
        reserve_results(applied, count);
        if (!apply_entries(worker, applied, count)) {
            apply_worker_recycle(worker, applied);
            return false;
        }
        skip = consume(worker, queue, skip, count);
        publish(worker, applied);
    }
    return true;
}

static void *run(void *arg)
{
    struct apply_worker *worker = arg;
    struct batch_queue queue;
    (void)pthread_setname_np(pthread_self(), "applier");
    batch_queue_init(&queue);
    measure_files(worker);
    for (;;) {
        wake_lock(&worker->wake);
        while (worker->submitted.head == NULL && !worker->stopping)
            wake_wait(&worker->wake, -1);
        batch_queue_move(&queue, &worker->submitted);
        bool stopping = worker->stopping;
        wake_unlock(&worker->wake);
        if (queue.head == NULL && stopping)
            break;
        if (!apply_queue(worker, &queue))
            break;
    }
    entry_batch_free(queue.head);
    worker->is_synced = sync_state(worker);
    return NULL;
}

static void free_applied(struct applied *applied)
{
    while (applied != NULL) {
        struct applied *next = applied->next;
        state_changes_deinit(&applied->changes);
        free(applied->results);
        free(applied);
        applied = next;
    }
}

static void free_all(struct apply_worker *worker)
{
    entry_batch_free(worker->submitted.head);
    entry_batch_free(worker->free_batches.head);
    free_applied(worker->done_head);
    free_applied(worker->idle);
    wake_deinit(&worker->wake);
    free(worker->entries);
    free(worker);
}

enum status apply_worker_start(const struct apply_worker_config *config, struct apply_worker **ret, struct error *err)
{
    struct apply_worker *worker = calloc(1, sizeof *worker);
    if (worker == NULL)
        return error_no_memory(err);
    worker->config = *config;
    worker->done_tail = &worker->done_head;
    batch_queue_init(&worker->submitted);
    batch_queue_init(&worker->free_batches);
    wake_init(&worker->wake);
    worker->entries = calloc(APPLY_ENTRIES_MAX, sizeof *worker->entries);
    bool complete = worker->entries != NULL;
    for (int i = 0; i < APPLIED_BATCHES && complete; i++) {
        struct applied *applied = calloc(1, sizeof *applied);
        complete = applied != NULL;
        if (!complete)
            break;
        state_changes_init(&applied->changes);
        applied->next = worker->idle;
        worker->idle = applied;
    }
    int failed = complete ? pthread_create(&worker->thread, NULL, run, worker) : 0;
    if (!complete || failed != 0) {
        free_all(worker);
        return error_set_errno(err, STATUS_NO_MEMORY, failed, "start the applier");
    }
    *ret = worker;
    return STATUS_OK;
}

void apply_worker_submit(struct apply_worker *worker, struct batch_queue *batches)
{
    wake_lock(&worker->wake);
    batch_queue_move(&worker->submitted, batches);
    wake_signal(&worker->wake);
    wake_unlock(&worker->wake);
}

struct applied *apply_worker_take(struct apply_worker *worker)
{
    wake_lock(&worker->wake);
    struct applied *applied = worker->done_head;
    if (applied != NULL) {
        worker->done_head = applied->next;
        if (worker->done_head == NULL)
            worker->done_tail = &worker->done_head;
    }
    wake_unlock(&worker->wake);
    return applied;
}

void apply_worker_recycle(struct apply_worker *worker, struct applied *applied)
{
    state_changes_clear(&applied->changes);
    applied->count = 0;
    wake_lock(&worker->wake);
    applied->next = worker->idle;
    worker->idle = applied;
    wake_signal(&worker->wake);
    wake_unlock(&worker->wake);
}

void apply_worker_take_free(struct apply_worker *worker, struct batch_queue *out)
{
    wake_lock(&worker->wake);
    batch_queue_move(out, &worker->free_batches);
    wake_unlock(&worker->wake);
}

void apply_worker_stats_get(struct apply_worker *worker, struct applier_stats *ret)
{
    wake_lock(&worker->wake);
    *ret = worker->stats;
    wake_unlock(&worker->wake);
}

bool apply_worker_stop(struct apply_worker *worker)
{
    wake_lock(&worker->wake);
    worker->stopping = true;
    wake_signal(&worker->wake);
    wake_unlock(&worker->wake);
    (void)pthread_join(worker->thread, NULL); /* cannot fail: the thread is joined only here */
    const bool is_synced = worker->is_synced;
    free_all(worker);
    return is_synced;
}
