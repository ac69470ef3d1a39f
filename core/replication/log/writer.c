#include "replication/log/writer.h"

#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/array.h"
#include "lib/base/clock.h"
#include "lib/base/data_dir.h"
#include "lib/base/fatal.h"
#include "lib/base/file.h"
#include "lib/base/limits.h"
#include "lib/base/logging.h"
#include "lib/base/wake.h"

enum {
    TRANSACTION_ENTRIES_MAX = 8192,
    TRANSACTION_BYTES_MAX = 8 << 20,
    IDLE_MS = 1000,           /* longest sleep between two looks at the disk */
    FULL_RETRY_MS = 200,      /* between two tries while the disk is full */
    DISK_LOOK_MS = 100,       /* shortest time between two looks at the disk */
    CUT_SLACK_ENTRIES = 4096, /* the log is cut when it has so much more than it keeps */
    CUT_SLACK_BYTES = 16 << 20,
};

struct log_writer {
    struct log_writer_config config;
    pthread_t thread;
    struct wake wake;
    /* Protected by the mutex of `wake`. */
    struct batch_queue submitted, done;
    struct log_fetch *wanted, *fetched; /* at most one for each peer */
    uint64_t kept, cut;
    bool stopping;
    struct log_stats stats;
    /* Used by the thread only. */
    struct log_entry *entries;
    uint64_t looked_at_ns;
    uint64_t writes;
    int directory; /* of the log, as it was at the start; -1: it could not be opened */
    bool is_low;   /* the disk of the log */
};

/* Returns the directory whose files the next start would not find, or NULL. Open files keep working without it. */
static const char *find_missing_directory(const struct log_writer *writer)
{
    if (!data_dir_has_marker(writer->config.directories[1]))
        return writer->config.directories[1];

    struct stat opened, named;
    if (fstat(writer->directory, &opened) != 0)
        return NULL;
    if (stat(writer->config.directories[0], &named) != 0)
        return writer->config.directories[0];
    const bool is_same = opened.st_dev == named.st_dev && opened.st_ino == named.st_ino;
    return is_same ? NULL : writer->config.directories[0];
}

/* Shows that the thread has moved on to its next write. */
static void note_progress(struct log_writer *writer)
{
    *writer->config.running_write = ++writer->writes;
}

/* The file system with the least free space counts. */
static int64_t least_free(const struct log_writer *writer, const char **ret_directory)
{
    int64_t least = -1;
    for (int i = 0; i < 2; i++) {
        int64_t left = disk_free_bytes(writer->config.directories[i]);
        if (left < 0 || (least >= 0 && left >= least))
            continue;
        least = left;
        *ret_directory = writer->config.directories[i];
    }
    return least;
}

static bool is_low(const struct log_writer *writer, int64_t free_bytes)
{
    return free_bytes >= 0 && free_bytes < writer->config.min_free_bytes;
}

static void adjust_reserves(const struct log_writer *writer)
{
    if (writer->config.own_directory != NULL)
        reserve_adjust(writer->config.own_directory, writer->config.min_free_bytes);
    reserve_adjust(writer->config.directories[1], writer->config.min_free_bytes);
}

static void look_at_disk(struct log_writer *writer)
{
    const char *directory = writer->config.directories[0];
    uint64_t now = clock_read_monotonic_ns(writer->config.clock);
    if (writer->looked_at_ns != 0 && now - writer->looked_at_ns < (uint64_t)DISK_LOOK_MS * 1000000)
        return;
    writer->looked_at_ns = now;
    adjust_reserves(writer);
    int64_t free_bytes = least_free(writer, &directory), of_state = disk_free_bytes(writer->config.directories[1]);
    writer->is_low = is_low(writer, disk_free_bytes(writer->config.directories[0]));
    const bool lacks_inodes =
        disk_lacks_inodes(writer->config.directories[0]) || disk_lacks_inodes(writer->config.directories[1]);
    const char *missing = find_missing_directory(writer);
    wake_lock(&writer->wake);
    writer->stats.missing_directory = missing;
    writer->is_low |= writer->config.log_bytes_max > 0 && writer->stats.log_bytes > writer->config.log_bytes_max;
    writer->stats.state_disk_free_bytes = of_state;
    writer->stats.is_state_disk_low = is_low(writer, of_state);
    const bool has_changed = writer->stats.disk_free_bytes != free_bytes || writer->stats.lacks_inodes != lacks_inodes;
    writer->stats.lacks_inodes = lacks_inodes;
    writer->stats.disk_free_bytes = free_bytes;
    writer->stats.disk = directory;
    wake_unlock(&writer->wake);
    if (has_changed)
        writer->config.notify(writer->config.notify_arg);
}

static void publish_log(struct log_writer *writer)
{
    const struct log_position *last = log_store_last(writer->config.log);
    const struct log_position *base = &log_store_hard(writer->config.log)->base;
    writer->stats.first_index = base->index + 1;
    writer->stats.last_index = last->index;
    writer->stats.log_bytes = (int64_t)(last->offset - base->offset);
    writer->stats.log_offset = last->offset;
}

/* Collects as many whole batches as fit into one write; returns the number of entries and *ret_batches. A
 * batch that drops entries starts a new transaction. */
static uint32_t gather(const struct entry_batch *first, uint32_t *ret_batches)
{
    uint32_t count = 0, batches = 0;
    size_t bytes = 0;
    for (const struct entry_batch *batch = first; batch != NULL; batch = batch->next) {
        if (batches > 0 && (batch->truncate_from != 0 || batch->removed != REMOVED_SAME || batch->install != NULL ||
                            first->install != NULL || count + batch->count > TRANSACTION_ENTRIES_MAX ||
                            bytes + batch->bytes.size > TRANSACTION_BYTES_MAX))
            break;
        bytes += batch->bytes.size;
        batches++;
        count += batch->count;
    }
    *ret_batches = batches;
    return count;
}

static struct log_entry *list_entries(struct log_writer *writer, struct entry_batch *first, uint32_t batches,
                                      uint32_t count)
{
    struct log_entry *entries = count <= TRANSACTION_ENTRIES_MAX ? writer->entries : calloc(count, sizeof *entries);
    uint32_t n = 0;
    if (entries == NULL)
        fatal("out of memory for a batch of the log", NULL);
    for (struct entry_batch *batch = first; batches > 0; batch = batch->next, batches--)
        for (uint32_t i = 0; i < batch->count; i++)
            entries[n++] = entry_batch_entry(batch, i);
    return entries;
}

static bool set_out_of_space(struct log_writer *writer, bool out_of_space)
{
    wake_lock(&writer->wake);
    bool changed = writer->stats.out_of_space != out_of_space;
    writer->stats.out_of_space = out_of_space;
    bool stopping = writer->stopping;
    if (out_of_space && !stopping)
        wake_wait(&writer->wake, FULL_RETRY_MS);
    note_progress(writer); /* a full disk responds, and has its own alert */
    wake_unlock(&writer->wake);
    if (changed && out_of_space)
        LOG_ERROR("disk full: the log cannot grow; writes are held until space returns",
                  LOG_STRING("directory", writer->config.directories[0]));
    if (changed && !out_of_space)
        LOG_INFO("disk space has returned: the log grows again",
                 LOG_STRING("directory", writer->config.directories[0]));
    if (changed)
        writer->config.notify(writer->config.notify_arg);
    return !stopping;
}

/* The newest term, vote and cluster of the batches; false: none has any. */
static bool newest_hard(const struct log_writer *writer, const struct entry_batch *first, uint32_t batches,
                        struct log_hard_state *ret)
{
    bool changed = false;
    *ret = *log_store_hard(writer->config.log);
    for (const struct entry_batch *batch = first; batches > 0; batch = batch->next, batches--) {
        if (!id_is_zero(&batch->cluster_id)) {
            changed = true;
            ret->cluster_id = batch->cluster_id;
        }
        if (!batch->hard_changed)
            continue;
        changed = true;
        ret->term = batch->hard.term;
        ret->vote = batch->hard.vote;
        ret->suspect_until = batch->hard.suspect_until;
    }
    return changed;
}

/* True: the batches are durable. False: the disk is full and the writer is stopping. */
static bool write_batches(struct log_writer *writer, const struct entry_batch *first, uint32_t batches,
                          const struct log_entry *entries, uint32_t count)
{
    struct error err;
    struct log_hard_state hard;
    bool hard_changed = newest_hard(writer, first, batches, &hard);
    for (const struct entry_batch *batch = first; batches > 0; batch = batch->next, batches--)
        log_store_commit(writer->config.log, batch->committed);
    for (;;) {
        uint64_t began = clock_read_monotonic_ns(writer->config.clock);
        enum status status = first->install != NULL
                                 ? log_store_install(writer->config.log, first->install, &err)
                                 : log_store_replace(writer->config.log, first->truncate_from, entries, count,
                                                     hard_changed ? &hard : NULL, &err);
        if (status == STATUS_OK) {
            wake_lock(&writer->wake);
            writer->stats.commit_ns += clock_read_monotonic_ns(writer->config.clock) - began;
            writer->stats.commits++;
            writer->stats.entries += count;
            note_progress(writer);
            publish_log(writer);
            bool was_full = writer->stats.out_of_space;
            wake_unlock(&writer->wake);
            if (was_full)
                (void)set_out_of_space(writer, false);
            return true;
        }
        if (status != STATUS_NO_SPACE)
            fatal("the log cannot be written", &err);
        if (!set_out_of_space(writer, true))
            return false;
        look_at_disk(writer);
    }
}

/* In a write of its own: if it is lost, the cluster tells this node again. */
static void note_removed(struct log_writer *writer, const struct entry_batch *batch)
{
    struct error err;
    if (batch->removed == REMOVED_SAME)
        return;
    enum status status = log_store_set_removed(writer->config.log, batch->removed == REMOVED_YES, &err);
    if (status != STATUS_OK && status != STATUS_NO_SPACE)
        fatal("the log cannot be written", &err);
}

/* Writes the batches of `queue`, one write after the other, and moves them to `done`. */
static bool write_queue(struct log_writer *writer, struct batch_queue *queue)
{
    while (queue->head != NULL) {
        uint32_t batches, count = gather(queue->head, &batches);
        struct log_entry *entries = list_entries(writer, queue->head, batches, count);
        bool written = write_batches(writer, queue->head, batches, entries, count);
        if (entries != writer->entries)
            free(entries);
        if (!written)
            return false;
        note_removed(writer, queue->head);
        wake_lock(&writer->wake);
        for (; batches > 0; batches--)
            batch_queue_push(&writer->done, batch_queue_pop(queue));
        wake_unlock(&writer->wake);
        writer->config.notify(writer->config.notify_arg);
    }
    return true;
}

/* --- entries for peers that are far behind --- */

void log_fetch_free(struct log_fetch *fetch)
{
    if (fetch == NULL)
        return;
    buffer_deinit(&fetch->bytes);
    free(fetch->entries);
    free(fetch);
}

/* False: enough, or no memory; the peer gets what was collected. */
static bool gather_entry(void *arg, const struct log_entry *entry)
{
    struct log_fetch *fetch = arg;
    size_t cost = fetch->bytes.size + entry->data.size + (fetch->count + 1) * sizeof fetch->entries[0];
    if (fetch->count > 0 && cost > fetch->max_bytes)
        return false;
    if (!ARRAY_RESERVE(&fetch->entries, &fetch->capacity, fetch->count + 1))
        return false;
    buffer_append(&fetch->bytes, entry->data.data, entry->data.size);
    if (fetch->bytes.failed != STATUS_OK)
        return false;
    fetch->entries[fetch->count++] = (struct raft_entry){.id = {entry->index, entry->term},
                                                         .hash = entry->hash,
                                                         .size = (uint32_t)entry->data.size,
                                                         .type = (uint8_t)entry->type};
    return true;
}

static void read_entries(struct log_writer *writer, struct log_fetch *fetch)
{
    struct log_position before;
    struct error err;
    enum status status = log_store_position(writer->config.log, fetch->from - 1, &before, &err);
    if (status == STATUS_OK)
        status = log_store_read(writer->config.log, fetch->from, gather_entry, fetch, &err);
    if (status != STATUS_OK && status != STATUS_NOT_FOUND)
        fatal("the log cannot be read", &err);
    if (status == STATUS_NOT_FOUND || (fetch->count > 0 && fetch->entries[0].id.index != fetch->from))
        fetch->count = 0; /* cut meanwhile: the peer needs a snapshot */
    fetch->previous_hash = status == STATUS_OK ? before.hash : 0;
    const char *data = fetch->bytes.data;
    for (uint32_t i = 0; i < fetch->count; data += fetch->entries[i].size, i++)
        fetch->entries[i].data = fetch->entries[i].size > 0 ? data : NULL;
}

static void serve_fetches(struct log_writer *writer)
{
    for (;;) {
        wake_lock(&writer->wake);
        struct log_fetch *fetch = writer->wanted;
        if (fetch != NULL)
            writer->wanted = fetch->next;
        wake_unlock(&writer->wake);
        if (fetch == NULL)
            return;
        read_entries(writer, fetch);
        wake_lock(&writer->wake);
        fetch->next = writer->fetched;
        writer->fetched = fetch;
        wake_unlock(&writer->wake);
        writer->config.notify(writer->config.notify_arg);
    }
}

enum status log_writer_fetch(struct log_writer *writer, uint64_t peer, uint64_t from, uint32_t max_bytes)
{
    struct log_fetch *fetch = calloc(1, sizeof *fetch);
    if (fetch == NULL)
        return STATUS_NO_MEMORY;
    *fetch = (struct log_fetch){.peer = peer, .from = from, .max_bytes = max_bytes};
    buffer_init(&fetch->bytes, (size_t)max_bytes + ENTRY_SIZE_MAX);
    wake_lock(&writer->wake);
    fetch->next = writer->wanted;
    writer->wanted = fetch;
    wake_signal(&writer->wake);
    wake_unlock(&writer->wake);
    return STATUS_OK;
}

struct log_fetch *log_writer_take_fetch(struct log_writer *writer)
{
    wake_lock(&writer->wake);
    struct log_fetch *fetch = writer->fetched;
    if (fetch != NULL)
        writer->fetched = fetch->next;
    wake_unlock(&writer->wake);
    return fetch;
}

static void free_fetches(struct log_fetch *fetch)
{
    while (fetch != NULL) {
        struct log_fetch *next = fetch->next;
        log_fetch_free(fetch);
        fetch = next;
    }
}

/* Returns the index up to which a low disk wants the log cut; 0: none. */
static uint64_t tighten(struct log_writer *writer)
{
    struct error err;
    uint64_t index = 0, bytes = 0;
    enum status status = writer->is_low ? log_store_tighten(writer->config.log, &index, &bytes, &err) : STATUS_OK;
    if (status != STATUS_OK && status != STATUS_NO_SPACE)
        fatal("the log cannot be written", &err);
    wake_lock(&writer->wake);
    const bool news = writer->stats.reclaim_index != index;
    writer->stats.reclaim_index = index;
    writer->stats.reclaim_bytes = bytes;
    wake_unlock(&writer->wake);
    if (news)
        writer->config.notify(writer->config.notify_arg);
    return index;
}

/* Once the log is long enough, asks the loop how far it may be cut: the core may still need some entries. */
static void want_cut(struct log_writer *writer, uint64_t kept)
{
    struct log_store *log = writer->config.log;
    const struct log_position *last = log_store_last(log), *base = &log_store_hard(log)->base;
    struct error err;
    uint64_t target = tighten(writer);
    if (target != 0) {
        target = target < kept ? target : kept;
        target = target > base->index ? target : 0;
    } else if (last->index - base->index >= TRAILING_ENTRIES + CUT_SLACK_ENTRIES ||
               last->offset - base->offset >= (uint64_t)TRAILING_BYTES + CUT_SLACK_BYTES) {
        if (log_store_cut_target(log, kept, &target, &err) != STATUS_OK)
            fatal("the log cannot be read", &err);
        target = target > base->index ? target : 0;
    }
    wake_lock(&writer->wake);
    bool news = writer->stats.cut_wanted != target && target != 0;
    writer->stats.cut_wanted = target;
    wake_unlock(&writer->wake);
    if (news)
        writer->config.notify(writer->config.notify_arg);
}

static void cut_step(struct log_writer *writer, uint64_t kept, uint64_t cut)
{
    if (cut > log_store_hard(writer->config.log)->base.index)
        log_store_cut(writer->config.log, cut);
    want_cut(writer, kept);
    wake_lock(&writer->wake);
    publish_log(writer);
    wake_unlock(&writer->wake);
}

/* There is nothing to write. */
static void seal(struct log_writer *writer)
{
    struct error err;
    enum status status = log_store_seal(writer->config.log, &err);
    if (status != STATUS_OK && status != STATUS_NO_SPACE)
        fatal("the log cannot be written", &err);
}

static void *run(void *arg)
{
    struct log_writer *writer = arg;
    struct batch_queue queue;
    (void)pthread_setname_np(pthread_self(), "log-writer");
    batch_queue_init(&queue);
    writer->directory = open(writer->config.directories[0], O_PATH | O_DIRECTORY | O_CLOEXEC);
    for (;;) {
        wake_lock(&writer->wake);
        *writer->config.running_write = 0;
        if (writer->submitted.head == NULL && writer->wanted == NULL && !writer->stopping)
            wake_wait(&writer->wake, IDLE_MS);
        note_progress(writer);
        batch_queue_move(&queue, &writer->submitted);
        uint64_t kept = writer->kept, cut = writer->cut;
        bool stopping = writer->stopping;
        wake_unlock(&writer->wake);
        if (queue.head == NULL)
            seal(writer);
        if (queue.head == NULL && stopping)
            break;
        if (!write_queue(writer, &queue))
            break;
        serve_fetches(writer);
        look_at_disk(writer);
        cut_step(writer, kept, cut);
    }
    *writer->config.running_write = 0;
    entry_batch_free(queue.head); /* only after a stop on a full disk; the node never acknowledged these entries */
    if (writer->directory >= 0)
        (void)close(writer->directory);
    return NULL;
}

enum status log_writer_start(const struct log_writer_config *config, struct log_writer **ret, struct error *err)
{
    struct log_writer *writer = calloc(1, sizeof *writer);
    if (writer == NULL)
        return error_no_memory(err);
    writer->config = *config;
    writer->entries = calloc(TRANSACTION_ENTRIES_MAX, sizeof *writer->entries);
    if (writer->entries == NULL) {
        free(writer);
        return error_no_memory(err);
    }
    batch_queue_init(&writer->submitted);
    batch_queue_init(&writer->done);
    wake_init(&writer->wake);
    writer->stats.disk = config->directories[0];
    writer->stats.state_disk_free_bytes = -1;
    writer->stats.disk_free_bytes = least_free(writer, &writer->stats.disk);
    publish_log(writer);
    int failed = pthread_create(&writer->thread, NULL, run, writer);
    if (failed != 0) {
        free(writer->entries);
        free(writer);
        return error_set_errno(err, STATUS_NO_MEMORY, failed, "start the log writer");
    }
    *ret = writer;
    return STATUS_OK;
}

void log_writer_submit(struct log_writer *writer, struct entry_batch *batch)
{
    wake_lock(&writer->wake);
    batch_queue_push(&writer->submitted, batch);
    wake_signal(&writer->wake);
    wake_unlock(&writer->wake);
}

void log_writer_take(struct log_writer *writer, struct batch_queue *out)
{
    wake_lock(&writer->wake);
    batch_queue_move(out, &writer->done);
    wake_unlock(&writer->wake);
}

void log_writer_allow_cut(struct log_writer *writer, uint64_t kept, uint64_t cut)
{
    wake_lock(&writer->wake);
    writer->kept = kept;
    writer->cut = cut;
    wake_unlock(&writer->wake);
}

void log_writer_stats_get(struct log_writer *writer, struct log_stats *ret)
{
    wake_lock(&writer->wake);
    *ret = writer->stats;
    wake_unlock(&writer->wake);
}

void log_writer_stop(struct log_writer *writer)
{
    wake_lock(&writer->wake);
    writer->stopping = true;
    wake_signal(&writer->wake);
    wake_unlock(&writer->wake);
    (void)pthread_join(writer->thread, NULL); /* cannot fail: the thread is joined only here */
    entry_batch_free(writer->submitted.head);
    entry_batch_free(writer->done.head);
    free_fetches(writer->wanted);
    free_fetches(writer->fetched);
    wake_deinit(&writer->wake);
    free(writer->entries);
    free(writer);
}
