/* Batches of entries and their queue. */
#include "replication/log/batch.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/limits.h"
#include "stores.h"

static enum status add_entry(struct entry_batch *batch, uint64_t index, uint64_t term, enum log_entry_type type,
                             struct bytes data, struct error *err)
{
    return entry_batch_add(batch, &(struct log_entry){.index = index, .term = term, .type = type, .data = data}, err);
}

static void test_batch_keeps_entries(void **state)
{
    struct entry_batch *batch = NULL;
    (void)state;
    OK(entry_batch_new(&batch, &failure));
    for (int round = 0; round < 2; round++) {
        for (uint64_t i = 0; i < 3000; i++)
            OK(add_entry(batch, i + 1, 2, LOG_ENTRY_NORMAL, (struct bytes){&i, sizeof i}, &failure));
        OK(add_entry(batch, 3001, 2, LOG_ENTRY_NOOP, (struct bytes){NULL, 0}, &failure));
        assert_int_equal(batch->count, 3001);
        for (uint64_t i = 0; i < 3000; i++) {
            struct bytes data = entry_batch_data(batch, (uint32_t)i);
            assert_int_equal(data.size, sizeof i);
            assert_memory_equal(data.data, &i, sizeof i);
            assert_int_equal(batch->items[i].index, i + 1);
        }
        assert_int_equal(entry_batch_data(batch, 3000).size, 0);
        entry_batch_clear(batch); /* frees the memory of a burst; the batch can be used again */
        assert_int_equal(batch->count, 0);
        assert_int_equal(batch->capacity, 0);
    }
    entry_batch_free(batch);
}

static void test_batch_has_a_limit(void **state)
{
    struct entry_batch *batch = NULL;
    struct error err;
    size_t half = PROPOSAL_BYTES_MAX / 2 + 1;
    char *data = calloc(1, half);
    (void)state;
    OK(entry_batch_new(&batch, &failure));
    OK(add_entry(batch, 1, 1, LOG_ENTRY_NORMAL, (struct bytes){data, half}, &failure));
    assert_int_equal(add_entry(batch, 2, 1, LOG_ENTRY_NORMAL, (struct bytes){data, half}, &err), STATUS_OVERLOADED);
    assert_int_equal(batch->count, 1);
    OK(add_entry(batch, 2, 1, LOG_ENTRY_NORMAL, (struct bytes){data, 10}, &failure)); /* a small entry still fits */
    assert_int_equal(batch->items[1].offset, half);
    entry_batch_free(batch);
    free(data);
}

static void test_queue_is_first_in_first_out(void **state)
{
    struct batch_queue queue, other;
    struct entry_batch *batches[5];
    (void)state;
    batch_queue_init(&queue);
    batch_queue_init(&other);
    assert_null(batch_queue_pop(&queue));
    batch_queue_move(&queue, &other); /* both queues are empty */
    for (int i = 0; i < 5; i++) {
        OK(entry_batch_new(&batches[i], &failure));
        batch_queue_push(i < 2 ? &queue : &other, batches[i]);
    }
    batch_queue_move(&queue, &other);
    assert_null(batch_queue_pop(&other));
    for (int i = 0; i < 4; i++) {
        assert_ptr_equal(batch_queue_pop(&queue), batches[i]);
        entry_batch_free(batches[i]);
    }
    assert_ptr_equal(batch_queue_pop(&queue), batches[4]);
    batch_queue_push(&queue, batches[4]); /* an emptied queue can be filled again */
    assert_ptr_equal(batch_queue_pop(&queue), batches[4]);
    assert_null(batch_queue_pop(&queue));
    entry_batch_free(batches[4]);
}

/* Committed entries leave at the front; entries that a new leader replaced leave at the end. */
static void test_batch_is_split_and_shortened(void **state)
{
    struct entry_batch *batch = NULL, *front = NULL;
    (void)state;
    OK(entry_batch_new(&batch, &failure));
    OK(entry_batch_new(&front, &failure));
    for (uint64_t i = 11; i <= 20; i++)
        OK(add_entry(batch, i, 3, LOG_ENTRY_NORMAL, (struct bytes){&i, sizeof i}, &failure));
    OK(entry_batch_split(batch, 4, front, &failure));
    assert_int_equal(entry_batch_first(front), 11);
    assert_int_equal(entry_batch_last(front), 14);
    assert_int_equal(entry_batch_first(batch), 15);
    entry_batch_keep(batch, 3);
    entry_batch_keep(batch, 7); /* more than the batch has */
    assert_int_equal(entry_batch_last(batch), 17);
    OK(entry_batch_split(batch, 1, front, &failure));
    for (uint32_t i = 0; i < front->count; i++)
        assert_int_equal(*(const uint64_t *)entry_batch_data(front, i).data, 11 + i);
    for (uint32_t i = 0; i < batch->count; i++)
        assert_int_equal(*(const uint64_t *)entry_batch_data(batch, i).data, 16 + i);
    OK(entry_batch_split(batch, 2, front, &failure));
    assert_int_equal(batch->count, 0);
    entry_batch_free(batch);
    entry_batch_free(front);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_batch_keeps_entries),
        cmocka_unit_test(test_batch_has_a_limit),
        cmocka_unit_test(test_queue_is_first_in_first_out),
        cmocka_unit_test(test_batch_is_split_and_shortened),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
