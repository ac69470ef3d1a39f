/* How the applier divides batches of entries into transactions. */
#include "replication/applier/worker.h"

#include <stdlib.h>
#include <string.h>

#include "jobs.h"
#include "lib/base/limits.h"
#include "lib/base/wake.h"
#include "stores.h"

struct applying {
    char *folder;
    struct store *store;
    struct state *state;
    struct apply_worker *worker;
    struct wake wake;
    uint64_t index;
};

static void on_applied(void *arg)
{
    struct applying *a = arg;
    wake_lock(&a->wake);
    wake_signal(&a->wake);
    wake_unlock(&a->wake);
}

static void applying_start(struct applying *a)
{
    *a = (struct applying){.folder = folder_new()};
    wake_init(&a->wake);
    a->store = store_of("lmdb", a->folder, CHRONOS_STORAGE_STATE);
    OK(state_new(a->store, &a->state, &failure));
    static _Atomic uint64_t running_write;
    struct apply_worker_config config = {.directory = a->folder,
                                         .running_write = &running_write,
                                         .state = a->state,
                                         .clock = &clock_system,
                                         .notify = on_applied,
                                         .notify_arg = a};
    OK(apply_worker_start(&config, &a->worker, &failure));
}

static void applying_stop(struct applying *a)
{
    apply_worker_stop(a->worker);
    state_free(a->state);
    store_close(a->store);
    wake_deinit(&a->wake);
    folder_free(a->folder);
}

static void submit(struct applying *a, uint32_t count, struct bytes command)
{
    struct entry_batch *batch = NULL;
    struct batch_queue queue;
    batch_queue_init(&queue);
    OK(entry_batch_new(&batch, &failure));
    for (uint32_t i = 0; i < count; i++)
        OK(entry_batch_add(
            batch, &(struct log_entry){.index = ++a->index, .term = 1, .type = LOG_ENTRY_NORMAL, .data = command},
            &failure));
    batch_queue_push(&queue, batch);
    apply_worker_submit(a->worker, &queue);
}

/* Returns the number of entries in the next transaction. */
static uint32_t next_transaction(struct applying *a)
{
    struct applied *applied;
    wake_lock(&a->wake);
    for (int tries = 0; (applied = apply_worker_take(a->worker)) == NULL; tries++) {
        assert_in_range(tries, 0, 300);
        wake_wait(&a->wake, 100);
    }
    wake_unlock(&a->wake);
    uint32_t count = applied->count;
    apply_worker_recycle(a->worker, applied);
    return count;
}

/* Entries submitted together are applied in transactions of at most APPLY_ENTRIES_MAX entries and APPLY_BYTES_MAX
 * bytes. */
static void test_transactions_have_limits(void **state)
{
    struct applying a;
    struct buffer command;
    (void)state;
    applying_start(&a);
    submit(&a, APPLY_ENTRIES_MAX + 1, (struct bytes){"", 0}); /* as the first entry of a leader */
    assert_int_equal(next_transaction(&a), APPLY_ENTRIES_MAX);
    assert_int_equal(next_transaction(&a), 1);

    enum { FIT = 32 };
    job_command(2, 20, &command);
    size_t head = command.size - 20;
    buffer_deinit(&command);
    for (size_t extra = 0; extra <= 1; extra++) {
        job_command(2 + extra, (uint32_t)(APPLY_BYTES_MAX / FIT - head + extra), &command);
        assert_int_equal(command.size, APPLY_BYTES_MAX / FIT + extra);
        submit(&a, FIT + 1, buffer_bytes(&command));
        buffer_deinit(&command);
        assert_int_equal(next_transaction(&a), extra == 0 ? FIT : FIT - 1);
        assert_int_equal(next_transaction(&a), extra == 0 ? 1 : 2);
    }
    applying_stop(&a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_transactions_have_limits)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
