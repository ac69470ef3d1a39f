/* Blocks arrive complete and in order, whichever side is slower, and either side can end early. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "lib/base/relay.h"

enum { BLOCKS = 20000, BLOCK_MAX = 64 };

struct sending {
    struct relay relay;
    int sent;
};

static void *send_all(void *arg)
{
    struct sending *sending = arg;
    struct buffer block;
    buffer_init(&block, BLOCK_MAX);
    for (; sending->sent < BLOCKS; sending->sent++) {
        buffer_appendf(&block, "%d", sending->sent);
        if (!relay_send(&sending->relay, &block))
            break;
        assert_int_equal(block.size, 0);
    }
    buffer_deinit(&block);
    relay_close(&sending->relay);
    return NULL;
}

static int receive(int most, int *ret_sent)
{
    struct sending sending = {.sent = 0};
    struct buffer block;
    char expected[16];
    pthread_t thread;
    int count = 0;
    relay_init(&sending.relay, BLOCK_MAX);
    buffer_init(&block, BLOCK_MAX);
    assert_int_equal(pthread_create(&thread, NULL, send_all, &sending), 0);
    while (count < most && relay_receive(&sending.relay, &block)) {
        (void)snprintf(expected, sizeof expected, "%d", count++);
        assert_string_equal(block.data, expected);
    }
    relay_stop(&sending.relay);
    assert_int_equal(pthread_join(thread, NULL), 0);
    buffer_deinit(&block);
    relay_deinit(&sending.relay);
    *ret_sent = sending.sent;
    return count;
}

static void all_blocks_arrive(void **state)
{
    int sent;
    (void)state;
    assert_int_equal(receive(BLOCKS + 1, &sent), BLOCKS);
    assert_int_equal(sent, BLOCKS);
}

static void the_receiver_can_stop(void **state)
{
    int sent;
    (void)state;
    assert_int_equal(receive(10, &sent), 10);
    assert_in_range(sent, 10, 10 + RELAY_BLOCKS + 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(all_blocks_arrive), cmocka_unit_test(the_receiver_can_stop)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
