/* Records of the log's files: what is written is read, and nothing else is. */
#include "replication/log/record.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

enum { ROUNDS = 2000, BODY = 300 };

static uint64_t next_random(uint64_t *seed)
{
    *seed = *seed * 6364136223846793005U + 1442695040888963407U;
    return *seed >> 33;
}

static struct record make(uint64_t *seed, const char body[BODY])
{
    uint64_t number = 2 + next_random(seed);
    return (struct record){.number = number,
                           .synced = number - 1,
                           .committed = next_random(seed),
                           .node = next_random(seed),
                           .previous = (uint32_t)next_random(seed),
                           .type = (enum record_type)(RECORD_BEGIN + next_random(seed) % RECORD_SEAL),
                           .body = {body, next_random(seed) % BODY}};
}

static void test_round_trip(void **state)
{
    uint64_t seed = 21;
    char body[BODY];
    (void)state;
    for (int i = 0; i < BODY; i++)
        body[i] = (char)next_random(&seed);
    for (int i = 0; i < ROUNDS; i++) {
        struct buffer out;
        struct record record = make(&seed, body), read;
        buffer_init(&out, 4096);
        uint32_t checksum = record_append(&out, &record);
        assert_int_equal(out.size, record_size(record.body.size));
        assert_true(record_read(buffer_bytes(&out), &read));
        assert_true(read.number == record.number && read.synced == record.synced && read.checksum == checksum);
        assert_true(read.committed == record.committed && read.node == record.node &&
                    read.previous == record.previous && read.type == record.type);
        assert_int_equal(read.body.size, record.body.size);
        assert_memory_equal(read.body.data, body, record.body.size);
        /* One changed byte, or one byte less. */
        assert_false(record_read((struct bytes){out.data, out.size - 1}, &read));
        out.data[next_random(&seed) % (RECORD_HEADER_SIZE + record.body.size)] ^= 0x40;
        assert_false(record_read(buffer_bytes(&out), &read));
        buffer_deinit(&out);
    }
}

static void test_find_synced(void **state)
{
    struct buffer out;
    (void)state;
    buffer_init(&out, 4096);
    buffer_append(&out, "                ", 16);
    (void)record_append(&out, &(struct record){.number = 7, .synced = 5, .node = 3, .type = RECORD_SEAL});
    size_t second = out.size;
    (void)record_append(&out, &(struct record){.number = 8, .synced = 7, .node = 3, .type = RECORD_SEAL});
    assert_int_equal(record_find_synced(buffer_bytes(&out), 3, 5), 16);
    assert_int_equal(record_find_synced(buffer_bytes(&out), 3, 6), second);
    assert_int_equal(record_find_synced(buffer_bytes(&out), 3, 8), out.size);
    assert_int_equal(record_find_synced(buffer_bytes(&out), 0, 5), 16);
    assert_int_equal(record_find_synced(buffer_bytes(&out), 4, 5), out.size);
    buffer_deinit(&out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_round_trip), cmocka_unit_test(test_find_synced)};
    return cmocka_run_group_tests_name("records of the log", tests, NULL, NULL);
}
