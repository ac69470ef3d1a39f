#include "node/runner/local_writer.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "exec/attempt/output_marks.h"
#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "lib/base/codec.h"
#include "lib/base/logging.h"
#include "lib/base/wake.h"
#include "node/runner/output/journal.h"
#include "node/runner/output_files.h"
#include "state/retention/history.h"

enum {
    TRANSACTION_BYTES_MAX = 16 << 20,
    SWEEP_ROWS_MAX = 128,                 /* deleted in one transaction; a row has up to one chunk */
    SWEEP_KEPT_EVERY_MS = 60 * 60 * 1000, /* output that was kept is looked at again */
    /* Time until written data is synced; a power failure only loses output since then. */
    SYNC_EVERY_MS = 30 * 1000,
    HELD_MAX = 64, /* so many operations do not wait for the next sync, because each keeps its capture in memory */
    MARKS_WAIT_MS = 100, /* marks still wait so long, so that a busy node has few transactions */
    MARKS_REST_MS = 1,   /* between two passes over the marks, for each that stays: a long history costs no more CPU */
    OPERATION_BYTES_MAX = 128 << 20,
    QUEUE_ROWS_BYTES_MAX = 128 << 20, /* for waiting rows; CAPTURED_TOTAL_MAX limits the captures */
    FULL_RETRY_MS = 60 * 1000,        /* after this time output is stored again to test the disk */
    /* Waiting output may take this fraction of the free space. A store may write it twice, to its journal and to its
     * place, and half of the space is still free then. */
    FREE_SHARE = 4,
    SLACK_BYTES = 1 << 20, /* above the floor, for the log and the state */
    REST_FACTOR = 100,     /* after a search for output to delete that was in vain, the rest is so many times as long */
    NS_PER_MS = 1000000,
};

enum operation_kind { PUT_OUTPUT, PUT_MARKS, PUT_OUTBOX, PUT_KEPT, DELETE_OUTBOX };

struct operation {
    struct operation *next;
    enum operation_kind kind;
    struct local_key key; /* for PUT_OUTPUT and PUT_MARKS */
    struct id run;        /* for PUT_OUTPUT */
    struct capture *capture;
    struct buffer rows;          /* for the other kinds */
    struct stored_waiter waiter; /* done NULL: none */
    bool is_journaled, is_stored;
};

struct local_writer {
    struct local_writer_config config;
    pthread_t thread;
    struct wake wake;
    /* Protected by the mutex. The first operation stays in the list until it is committed, so that readers find it. */
    struct operation *head, **tail;
    struct operation *ended; /* with a waiter that is not called yet */
    bool stopping, full, broken, has_given_way;
    uint64_t commits, running_write;
    size_t rows_bytes, output_bytes; /* of waiting operations */
    uint32_t held, urgent;           /* waiting operations: see is_held */
    const struct state *sweep_state; /* of local_writer_sweep; NULL: its pass is over */
    /* Used by the thread only. */
    uint64_t writes, full_at_ns;
    uint64_t swept_at_ns, swept_all_at_ns, synced_at_ns;
    struct id sweep_from; /* older output was deleted or kept */
    struct pruning_place pruning;
    uint64_t marks_rest_until_ns;
    uint64_t pruned_at_ns, rests_until_ns; /* the second after output could not free enough */
    bool dirty, sweep_again, prune_again, has_orphans, has_journal;
};

static void free_operation(struct operation *operation)
{
    capture_unref(operation->capture);
    buffer_deinit(&operation->rows);
    free(operation);
}

/* --- operations in a transaction --- */

static enum status put_rows(struct local_writer *writer, struct store_txn *txn, enum operation_kind kind,
                            const struct buffer *rows, struct error *err)
{
    struct reader r = reader_of(rows->data, rows->size);
    enum status status = STATUS_OK;
    while (status == STATUS_OK && r.at < r.end) {
        struct local_key key;
        take_raw(&r, key.bytes, sizeof key.bytes);
        struct bytes row = take_blob(&r);
        if (r.failed)
            return error_set(err, STATUS_INTERNAL, "rows for the outbox are incomplete");
        struct bytes name = {key.bytes, sizeof key.bytes};
        status = kind == PUT_KEPT ? local_put_kept(writer->config.local, txn, name, row, err)
                                  : local_put_outbox(writer->config.local, txn, name, row, err);
    }
    return status;
}

static enum status delete_outbox_rows(struct local_writer *writer, struct store_txn *txn, const struct buffer *keys,
                                      struct error *err)
{
    enum status status = STATUS_OK;
    for (size_t at = 0; at + LOCAL_KEY_SIZE <= keys->size && status == STATUS_OK; at += LOCAL_KEY_SIZE)
        status = local_delete_outbox(writer->config.local, txn, (struct bytes){keys->data + at, LOCAL_KEY_SIZE}, err);
    return status;
}

static enum status put_marks(struct local_writer *writer, struct store_txn *txn, const struct operation *operation,
                             struct error *err)
{
    struct buffer marks;
    buffer_init(&marks, OUTPUT_MARKS_ENCODED_MAX);
    capture_marks(operation->capture, &marks);
    enum status status = STATUS_OK; /* without memory, the lines have no times */
    if (marks.failed == STATUS_OK)
        status = local_put_marks(writer->config.local, txn, &operation->key, buffer_bytes(&marks), err);
    buffer_deinit(&marks);
    return status;
}

static enum status put_output(struct local_writer *writer, struct store_txn *txn, const struct operation *operation,
                              struct error *err)
{
    const struct stored_output stored = {.run = operation->run,
                                         .total = capture_total(operation->capture),
                                         .stored_ms = clock_read_wall_ms(writer->config.clock)};
    TRY(local_put_stored(writer->config.local, txn, &operation->key, stored, capture_kept(operation->capture),
                         operation->waiter.done != NULL, err));
    return put_marks(writer, txn, operation, err);
}

static enum status write_one(struct local_writer *writer, struct store_txn *txn, const struct operation *operation,
                             struct error *err)
{
    switch (operation->kind) {
    case PUT_OUTPUT:
        return put_output(writer, txn, operation, err);
    case PUT_MARKS:
        return put_marks(writer, txn, operation, err);
    case PUT_OUTBOX:
    case PUT_KEPT:
        return put_rows(writer, txn, operation->kind, &operation->rows, err);
    case DELETE_OUTBOX:
        return delete_outbox_rows(writer, txn, &operation->rows, err);
    }
    return STATUS_OK;
}

/* A write to a full disk omits first output, then rows of the outbox, whose reports are sent as long as the
 * node runs. */
enum effort { WRITE_ALL, WRITE_NO_OUTPUT, WRITE_DELETES };

static bool is_left_out(const struct operation *operation, enum effort effort)
{
    return (effort >= WRITE_NO_OUTPUT && operation->capture != NULL) ||
           (effort >= WRITE_DELETES && operation->kind != DELETE_OUTBOX);
}

/* A report that is lost in a power failure repeats its run, and a host deletes output that a node has confirmed. So
 * these do not wait for the next sync. */
static bool is_durable(const struct operation *operation)
{
    return operation->kind == PUT_OUTBOX || operation->waiter.done != NULL;
}

static bool has_durable(const struct operation *operation, uint32_t count)
{
    for (; !is_durable(operation) && count > 1; count--)
        operation = operation->next;
    return is_durable(operation);
}

static enum status write_some(struct local_writer *writer, const struct operation *first, uint32_t count,
                              enum effort effort, struct error *err)
{
    struct store_txn txn = {0};
    enum status status = local_begin(writer->config.local, has_durable(first, count), &txn, err);
    const struct operation *operation = first;
    for (uint32_t i = 0; i < count && status == STATUS_OK; i++) {
        if (i > 0)
            operation = operation->next; /* not the last one, because the loop may be appending to it */
        if (!is_left_out(operation, effort))
            status = write_one(writer, &txn, operation, err);
    }
    if (status == STATUS_OK)
        status = store_commit(&txn, err);
    store_abort(&txn);
    return status;
}

static void note_outcome(struct local_writer *writer, enum status status, bool dropped, const struct error *err)
{
    bool failed = status != STATUS_OK && status != STATUS_NO_SPACE;
    wake_lock(&writer->wake);
    bool was_full = writer->full, was_broken = writer->broken;
    if (dropped)
        writer->full_at_ns = clock_read_monotonic_ns(writer->config.clock);
    writer->full = dropped || (was_full && clock_read_monotonic_ns(writer->config.clock) - writer->full_at_ns <
                                               (uint64_t)FULL_RETRY_MS * NS_PER_MS);
    bool returned = was_full && !writer->full;
    writer->broken = failed;
    writer->commits++;
    wake_unlock(&writer->wake);
    if (failed && !was_broken)
        LOG_ERROR(
            "the store for output failed: runs continue, but their output and outbox are not kept until a restart",
            LOG_ERROR_FIELD(err));
    else if (dropped && !was_full)
        LOG_WARN("disk full: the output of runs is not kept until space returns", LOG_ERROR_FIELD(err));
    else if (returned)
        LOG_INFO("the output of runs is kept again");
}

/* True if the output of the batch is stored. */
static bool write_batch(struct local_writer *writer, const struct operation *first, uint32_t count)
{
    struct error err = {.code = STATUS_OK};
    enum status status = STATUS_NO_SPACE;
    enum effort effort = WRITE_ALL;
    if (writer->broken) /* only this thread sets it */
        return false;
    for (; status == STATUS_NO_SPACE && effort <= WRITE_DELETES; effort++)
        status = write_some(writer, first, count, effort, &err);
    writer->dirty = true;
    writer->has_orphans |= effort > WRITE_ALL + 1;
    note_outcome(writer, status, effort > WRITE_ALL + 1, &err);
    return status == STATUS_OK && effort == WRITE_ALL + 1;
}

/* --- retention --- */

static bool passed(const struct local_writer *writer, uint64_t since_ns, int64_t ms)
{
    return clock_read_monotonic_ns(writer->config.clock) - since_ns >= (uint64_t)ms * NS_PER_MS;
}

static void note_failure(struct local_writer *writer, enum status status, const struct error *err)
{
    if (status != STATUS_OK && status != STATUS_NO_SPACE) /* a full disk is tried again next time */
        note_outcome(writer, status, false, err);
}

static bool keeps_output(void *view, const struct id *execution)
{
    struct error ignored; /* the next write of the state reports it */
    bool is_kept = true;
    return history_keeps_output(view, execution, &is_kept, &ignored) != STATUS_OK || is_kept;
}

/* `view` NULL: no old output stays. */
static void sweep(struct local_writer *writer, struct state_view *view)
{
    struct store_txn txn = {0};
    struct error err;
    uint64_t count = 0;
    bool has_more = false;
    writer->swept_at_ns = clock_read_monotonic_ns(writer->config.clock);
    if (view == NULL || (!writer->sweep_again && passed(writer, writer->swept_all_at_ns, SWEEP_KEPT_EVERY_MS))) {
        writer->sweep_from = (struct id){{0}};
        writer->swept_all_at_ns = writer->swept_at_ns;
    }
    struct local_sweep step = {
        .before_ms = clock_read_wall_ms(writer->config.clock) - writer->config.output_retention_ms,
        .from = writer->sweep_from,
        .keeps = view != NULL ? keeps_output : NULL,
        .arg = view};
    enum status status = local_begin(writer->config.local, false, &txn, &err);
    if (status == STATUS_OK)
        status = local_sweep_output(writer->config.local, &txn, &step, SWEEP_ROWS_MAX, &count, &has_more, &err);
    if (status == STATUS_OK && count > 0)
        status = store_commit(&txn, &err);
    store_abort(&txn);
    if (status == STATUS_OK)
        writer->sweep_from = step.from;
    writer->sweep_again = status == STATUS_OK && has_more;
    writer->dirty |= count > 0;
    note_failure(writer, status, &err);
}

static void prune(struct local_writer *writer, struct state_view *view)
{
    if (!writer->prune_again)
        writer->pruning = (struct pruning_place){.is_in_marks = false};
    const uint64_t now_ns = clock_read_monotonic_ns(writer->config.clock);
    struct output_pruning pruning = {.local = writer->config.local,
                                     .view = view,
                                     .now_ms = clock_read_wall_ms(writer->config.clock),
                                     .retention_ms = writer->config.output_retention_ms,
                                     .keeps_newest = writer->config.keeps_newest,
                                     .skips_marks = now_ns < writer->marks_rest_until_ns,
                                     .place = writer->pruning};
    struct error err;
    note_failure(writer, output_prune(&pruning, &writer->prune_again, &err), &err);
    writer->pruning = pruning.place;
    if (pruning.place.is_in_marks && !writer->prune_again) {
        const uint64_t rest_ms = (uint64_t)pruning.place.kept_marks * MARKS_REST_MS;
        writer->marks_rest_until_ns =
            now_ns + (rest_ms < SWEEP_KEPT_EVERY_MS ? rest_ms : SWEEP_KEPT_EVERY_MS) * NS_PER_MS;
    }
}

static void give_way(struct local_writer *writer, struct state_view *view)
{
    const uint64_t now_ns = clock_read_monotonic_ns(writer->config.clock);
    if (now_ns < writer->rests_until_ns)
        return;

    struct error err;
    uint64_t bytes = 0;
    note_failure(writer, output_give_way(writer->config.local, view, writer->config.space, &bytes, &err), &err);
    if (bytes == 0) {
        const uint64_t took_ns = clock_read_monotonic_ns(writer->config.clock) - now_ns;
        writer->rests_until_ns = now_ns + REST_FACTOR * took_ns;
        return;
    }

    wake_lock(&writer->wake);
    const bool is_first = !writer->has_given_way;
    writer->has_given_way = true;
    wake_unlock(&writer->wake);
    writer->dirty = true;
    if (is_first)
        LOG_WARN("the disk is getting low, so the oldest output of runs is deleted early", LOG_U64("bytes", bytes));
}

static void sweep_with(struct local_writer *writer, struct state_view *view)
{
    give_way(writer, view);

    /* A low disk asks more often than the rest is needed. */
    const bool is_due = writer->pruned_at_ns == 0 || passed(writer, writer->pruned_at_ns, SWEEP_EVERY_MS / 2);
    const bool begins = is_due && !writer->prune_again;
    if (begins)
        writer->pruned_at_ns = clock_read_monotonic_ns(writer->config.clock);

    const bool sweeps = writer->config.keeps_newest && writer->config.output_retention_ms > 0;
    if (sweeps && (begins || writer->sweep_again))
        sweep(writer, view);
    if (begins || writer->prune_again)
        prune(writer, view);
}

/* One step of the pass that local_writer_sweep has asked for. */
static void sweep_as_asked(struct local_writer *writer)
{
    struct state_view view;
    struct error ignored; /* the next pass tries again */
    wake_lock(&writer->wake);
    const struct state *state = writer->sweep_state;
    wake_unlock(&writer->wake);

    const bool can_sweep = state != NULL && !writer->broken && state_view_begin(state, &view, &ignored) == STATUS_OK;
    if (can_sweep) {
        sweep_with(writer, &view);
        state_view_end(&view);
    }
    writer->prune_again &= can_sweep;
    if (writer->config.keeps_newest)
        writer->sweep_again &= can_sweep && writer->config.output_retention_ms > 0;
    if (state == NULL || writer->sweep_again || writer->prune_again)
        return;

    wake_lock(&writer->wake);
    writer->sweep_state = NULL;
    wake_unlock(&writer->wake);
}

static void sync_store(struct local_writer *writer)
{
    struct error err;
    writer->synced_at_ns = clock_read_monotonic_ns(writer->config.clock);
    writer->dirty = false;
    enum status status = local_sync(writer->config.local, &err);
    note_failure(writer, status, &err);
}

static void sweep_by_age(struct local_writer *writer)
{
    if (writer->broken || writer->config.output_retention_ms == 0)
        writer->sweep_again = false; /* otherwise the thread would never sleep */
    else if (writer->sweep_again || passed(writer, writer->swept_at_ns, SWEEP_EVERY_MS))
        sweep(writer, NULL);
}

static void set_running_write(struct local_writer *writer, uint64_t number)
{
    wake_lock(&writer->wake);
    writer->running_write = number;
    wake_unlock(&writer->wake);
}

static void keep_house(struct local_writer *writer)
{
    if (writer->has_orphans && !writer->broken) {
        set_running_write(writer, 0); /* a healthy disk can need minutes for many files */
        local_tidy_files(writer->config.local);
    }
    writer->has_orphans = false;
    set_running_write(writer, ++writer->writes);

    if (!writer->config.keeps_newest)
        sweep_by_age(writer);
    sweep_as_asked(writer);
}

/* --- the thread --- */

static size_t output_size(const struct operation *operation)
{
    return operation->capture != NULL ? capture_kept(operation->capture).size : 0;
}

/* True if the operation can wait for the next sync. A commit writes at least four pages for a few bytes of marks, and
 * about ten for short output, which would multiply what a small node writes. */
static bool is_held(const struct operation *operation)
{
    if (operation->kind != PUT_OUTPUT)
        return operation->kind == PUT_MARKS;
    return !is_durable(operation) && output_size(operation) < OUTPUT_FILE_BYTES_MIN;
}

/* Collects as many operations from the front as fit into one transaction. Call it with the mutex held. */
static uint32_t gather(const struct local_writer *writer)
{
    uint32_t count = 0;
    size_t bytes = 0;
    for (const struct operation *operation = writer->head; operation != NULL; operation = operation->next) {
        bytes += output_size(operation) + operation->rows.size;
        if (count > 0 && bytes > TRANSACTION_BYTES_MAX)
            break;
        count++;
    }
    return count;
}

static struct operation *take_done(struct local_writer *writer, uint32_t count)
{
    struct operation *done = writer->head, **end = &done;
    while (count-- > 0)
        end = &(*end)->next;
    writer->head = *end;
    if (writer->head == NULL)
        writer->tail = &writer->head;
    *end = NULL;
    return done;
}

static void end_operations(struct local_writer *writer, struct operation *operation, bool is_stored)
{
    bool has_waiter = false;
    for (struct operation *next; operation != NULL; operation = next) {
        next = operation->next;
        if (operation->waiter.done == NULL) {
            free_operation(operation);
            continue;
        }
        has_waiter = true;
        operation->is_stored = is_stored;
        wake_lock(&writer->wake);
        operation->next = writer->ended;
        writer->ended = operation;
        wake_unlock(&writer->wake);
    }
    if (has_waiter)
        writer->config.stored(writer->config.stopped_arg);
}

static void write_waiting(struct local_writer *writer)
{
    uint32_t count = gather(writer);
    const struct operation *first = writer->head;
    writer->running_write = ++writer->writes;
    wake_unlock(&writer->wake);
    bool is_stored = write_batch(writer, first, count);
    /* Journaled operations are the first ones, and fit into one batch. After a failure, a restart may store them. */
    if (is_stored && writer->has_journal) {
        local_remove_journal(writer->config.local);
        writer->has_journal = false;
    }
    wake_lock(&writer->wake);
    struct operation *done = take_done(writer, count);
    for (const struct operation *operation = done; operation != NULL; operation = operation->next) {
        writer->rows_bytes -= operation->rows.size;
        writer->output_bytes -= output_size(operation);
        writer->held -= is_held(operation);
        writer->urgent -= !is_held(operation);
    }
    wake_unlock(&writer->wake);
    end_operations(writer, done, is_stored);
}

static bool needs_journal(const struct operation *operation)
{
    return operation->kind == PUT_OUTPUT && !operation->is_journaled;
}

/* True if a crash would lose the text of a waiting operation. Call it with the mutex held. */
static bool has_unsaved_output(const struct local_writer *writer)
{
    for (const struct operation *operation = writer->head; operation != NULL; operation = operation->next)
        if (needs_journal(operation))
            return true;
    return false;
}

static void encode_for_journal(const struct local_writer *writer, const struct operation *operation, struct buffer *out)
{
    auto_buffer struct buffer marks = {.limit = OUTPUT_MARKS_ENCODED_MAX};
    capture_marks(operation->capture, &marks);
    if (marks.failed != STATUS_OK)
        buffer_clear(&marks); /* without memory, the lines have no times */

    const struct journal_record record = {.key = operation->key,
                                          .total = capture_total(operation->capture),
                                          .stored_ms = clock_read_wall_ms(writer->config.clock),
                                          .text = capture_kept(operation->capture),
                                          .marks = buffer_bytes(&marks)};
    output_journal_encode(&record, out);
}

/* Appends the new output to the journal, or commits it if that fails. All waiting operations must be held. Call it with
 * the mutex held, which it releases. */
static void journal_waiting(struct local_writer *writer)
{
    const uint32_t count = writer->held;
    struct operation *operation = writer->head;
    writer->running_write = ++writer->writes;
    wake_unlock(&writer->wake);

    auto_buffer struct buffer records = {.limit = OUTPUT_JOURNAL_BYTES_MAX};
    for (uint32_t i = 0; i < count; i++) {
        if (i > 0)
            operation = operation->next; /* not the last one, because the loop may be appending to it */
        if (needs_journal(operation))
            encode_for_journal(writer, operation, &records);
        operation->is_journaled = true;
    }

    writer->has_journal = true;
    if (records.failed == STATUS_OK && local_append_journal(writer->config.local, buffer_bytes(&records)))
        return;
    wake_lock(&writer->wake);
    write_waiting(writer);
}

/* Writes the operations that have waited for the periodic sync, and syncs. */
static void sync_if_due(struct local_writer *writer)
{
    if (!passed(writer, writer->synced_at_ns, SYNC_EVERY_MS))
        return;

    wake_lock(&writer->wake);
    if (writer->head != NULL)
        write_waiting(writer);
    else
        wake_unlock(&writer->wake);

    if (writer->dirty && !writer->broken)
        sync_store(writer);
}

/* True if the waiting operations must be written before the next sync. Call it with the mutex held. */
static bool must_write(const struct local_writer *writer)
{
    if (writer->stopping)
        return writer->head != NULL;
    if (writer->urgent > 0 || writer->held >= HELD_MAX)
        return true;

    /* The output of a rare run needs no journal. */
    return has_unsaved_output(writer) && passed(writer, writer->synced_at_ns, SYNC_EVERY_MS);
}

/* Returns how long the thread may sleep if no operation arrives. Call it with the mutex held. */
static int64_t sleep_ms(const struct local_writer *writer)
{
    const bool needs_sync = writer->dirty && !writer->broken;
    if (writer->head == NULL && !needs_sync)
        return SWEEP_EVERY_MS;

    const uint64_t since_ms = (clock_read_monotonic_ns(writer->config.clock) - writer->synced_at_ns) / NS_PER_MS;
    return since_ms < SYNC_EVERY_MS ? SYNC_EVERY_MS - (int64_t)since_ms : 1;
}

static void *run(void *arg)
{
    struct local_writer *writer = arg;
    (void)pthread_setname_np(pthread_self(), "local writer"); /* a name for debugging tools */
    for (;;) {
        keep_house(writer);
        sync_if_due(writer);
        wake_lock(&writer->wake);
        writer->running_write = 0;
        const bool is_sweeping = writer->sweep_again || writer->sweep_state != NULL;
        const bool has_work = must_write(writer) || has_unsaved_output(writer) || is_sweeping;
        if (!has_work && !writer->stopping)
            wake_wait(&writer->wake, sleep_ms(writer));
        const bool has_only_marks_to_save = writer->urgent == 0 && !has_unsaved_output(writer);
        if (must_write(writer) && has_only_marks_to_save && !writer->stopping)
            wake_wait(&writer->wake, MARKS_WAIT_MS);
        bool done = writer->head == NULL && writer->stopping;
        if (must_write(writer))
            write_waiting(writer);
        else if (has_unsaved_output(writer))
            journal_waiting(writer);
        else
            wake_unlock(&writer->wake);
        if (done)
            break;
    }
    if (writer->dirty && !writer->broken)
        sync_store(writer);
    writer->config.stopped(writer->config.stopped_arg);
    return NULL;
}

/* --- start and stop --- */

enum status local_writer_start(const struct local_writer_config *config, struct local_writer **ret, struct error *err)
{
    struct local_writer *writer = calloc(1, sizeof *writer);
    if (writer == NULL)
        return error_no_memory(err);
    writer->config = *config;
    writer->tail = &writer->head;
    writer->has_orphans = true;
    writer->sweep_again = true; /* look for old output at once */
    writer->synced_at_ns = clock_read_monotonic_ns(writer->config.clock);
    wake_init(&writer->wake);
    int failed = pthread_create(&writer->thread, NULL, run, writer);
    if (failed != 0) {
        wake_deinit(&writer->wake);
        free(writer);
        return error_set_errno(err, STATUS_NO_MEMORY, failed, "start the writer of output");
    }
    *ret = writer;
    return STATUS_OK;
}

void local_writer_stop(struct local_writer *writer)
{
    wake_lock(&writer->wake);
    writer->stopping = true;
    wake_signal(&writer->wake);
    wake_unlock(&writer->wake);
}

void local_writer_free(struct local_writer *writer)
{
    if (writer == NULL)
        return;
    local_writer_stop(writer);
    (void)pthread_join(writer->thread, NULL); /* cannot fail: the thread is joined only here */
    for (struct operation *next; writer->ended != NULL; writer->ended = next) {
        next = writer->ended->next;
        free_operation(writer->ended);
    }
    wake_deinit(&writer->wake);
    free(writer);
}

/* --- calls of the loop --- */

void local_writer_sweep(struct local_writer *writer, const struct state *state)
{
    wake_lock(&writer->wake);
    writer->sweep_state = state;
    wake_signal(&writer->wake);
    wake_unlock(&writer->wake);
}

bool local_writer_is_sweeping(struct local_writer *writer)
{
    wake_lock(&writer->wake);
    bool is_sweeping = writer->sweep_state != NULL;
    wake_unlock(&writer->wake);
    return is_sweeping;
}

bool local_writer_has_given_way(struct local_writer *writer)
{
    wake_lock(&writer->wake);
    const bool has_given_way = writer->has_given_way;
    wake_unlock(&writer->wake);
    return has_given_way;
}

static struct operation *new_operation(enum operation_kind kind)
{
    struct operation *operation = calloc(1, sizeof *operation);
    if (operation == NULL) {
        LOG_ERROR("out of memory: output or outbox of a run is not stored");
        return NULL;
    }
    operation->kind = kind;
    buffer_init(&operation->rows, OPERATION_BYTES_MAX);
    return operation;
}

static void submit(struct local_writer *writer, struct operation *operation)
{
    wake_lock(&writer->wake);
    bool is_wanted = operation->kind != PUT_MARKS || (!writer->full && !writer->broken);
    bool fits = writer->rows_bytes + operation->rows.size <= QUEUE_ROWS_BYTES_MAX;
    if (fits && is_wanted) {
        writer->rows_bytes += operation->rows.size;
        writer->output_bytes += output_size(operation);
        writer->held += is_held(operation);
        writer->urgent += !is_held(operation);
        const bool changes_sleep = writer->head == NULL || writer->held == HELD_MAX;
        if (operation->kind != PUT_MARKS || changes_sleep)
            wake_signal(&writer->wake);
        *writer->tail = operation;
        writer->tail = &operation->next;
    }
    wake_unlock(&writer->wake);
    if (!fits)
        LOG_WARN("the store for output is too slow: a part of the outbox is not stored");
    if (!fits || !is_wanted)
        free_operation(operation);
}

static void submit_capture(struct local_writer *writer, enum operation_kind kind, const struct local_key *key,
                           struct capture *capture)
{
    struct operation *operation = new_operation(kind);
    if (operation == NULL)
        return;
    operation->key = *key;
    memcpy(operation->run.bytes, key->bytes, sizeof operation->run.bytes);
    operation->capture = capture_ref(capture);
    submit(writer, operation);
}

void local_writer_put_output(struct local_writer *writer, const struct local_key *key, struct capture *capture)
{
    submit_capture(writer, PUT_OUTPUT, key, capture);
}

bool local_writer_put_durable(struct local_writer *writer, const struct local_key *key, const struct id *run,
                              struct capture *capture, struct stored_waiter waiter)
{
    struct operation *operation = new_operation(PUT_OUTPUT);
    if (operation == NULL)
        return false;
    operation->key = *key;
    operation->capture = capture_ref(capture);
    operation->run = *run;
    operation->waiter = waiter;
    submit(writer, operation); /* it has no rows, so it fits */
    return true;
}

void local_writer_tell_stored(struct local_writer *writer)
{
    wake_lock(&writer->wake);
    struct operation *operation = writer->ended;
    writer->ended = NULL;
    wake_unlock(&writer->wake);
    for (struct operation *next; operation != NULL; operation = next) {
        next = operation->next;
        operation->waiter.done(operation->waiter.arg, operation->waiter.token, operation->is_stored);
        free_operation(operation);
    }
}

void local_writer_put_marks(struct local_writer *writer, const struct local_key *key, struct capture *capture)
{
    submit_capture(writer, PUT_MARKS, key, capture);
}

static void submit_rows(struct local_writer *writer, enum operation_kind kind, struct buffer *rows)
{
    struct operation *operation = rows->size > 0 && rows->failed == STATUS_OK ? new_operation(kind) : NULL;
    if (operation != NULL) {
        struct buffer empty = operation->rows;
        operation->rows = *rows;
        *rows = empty;
        submit(writer, operation);
    } else {
        buffer_clear(rows);
    }
}

void local_writer_put_outbox(struct local_writer *writer, struct buffer *rows)
{
    submit_rows(writer, PUT_OUTBOX, rows);
}

void local_writer_put_kept(struct local_writer *writer, const struct local_key *key, struct bytes row)
{
    struct buffer rows;
    buffer_init(&rows, OPERATION_BYTES_MAX);
    buffer_append(&rows, key->bytes, sizeof key->bytes);
    put_blob(&rows, row.data, row.size);
    submit_rows(writer, PUT_KEPT, &rows);
    buffer_deinit(&rows);
}

void local_writer_delete_outbox(struct local_writer *writer, struct buffer *keys)
{
    submit_rows(writer, DELETE_OUTBOX, keys);
}

struct capture *local_writer_find_output(struct local_writer *writer, const struct local_key *key, bool for_marks)
{
    struct capture *found = NULL;
    wake_lock(&writer->wake);
    for (struct operation *operation = writer->head; operation != NULL && found == NULL; operation = operation->next)
        if ((operation->kind == PUT_OUTPUT || (for_marks && operation->kind == PUT_MARKS)) &&
            memcmp(&operation->key, key, sizeof *key) == 0)
            found = capture_ref(operation->capture);
    wake_unlock(&writer->wake);
    return found;
}

bool local_writer_takes_output(struct local_writer *writer, size_t size)
{
    wake_lock(&writer->wake);
    bool takes = !writer->full && !writer->broken;
    uint64_t wanted = (uint64_t)writer->output_bytes + size;
    wake_unlock(&writer->wake);
    if (!takes)
        return false;
    /* Read after the queue: what is written in between counts twice instead of not at all. */
    int64_t free_bytes = local_free_bytes(writer->config.local);
    if (free_bytes < 0)
        return true;

    /* Output must not be the reason why edits are refused. */
    const bool reaches_floor = (int64_t)wanted > free_bytes - writer->config.space.floor_bytes - SLACK_BYTES;
    if (size >= OUTPUT_FILE_BYTES_MIN && reaches_floor)
        return false;
    return wanted <= (uint64_t)free_bytes / FREE_SHARE;
}

uint64_t local_writer_commits(struct local_writer *writer)
{
    wake_lock(&writer->wake);
    uint64_t commits = writer->commits;
    wake_unlock(&writer->wake);
    return commits;
}

uint64_t local_writer_running_write(struct local_writer *writer)
{
    wake_lock(&writer->wake);
    const uint64_t number = writer->running_write;
    wake_unlock(&writer->wake);
    return number;
}
