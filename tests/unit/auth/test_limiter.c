/* Requests a second, waits after wrong tokens, and what happens when the table is full. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "lib/auth/limiter.h"

#define SECOND UINT64_C(1000000000)
#define START (1000 * SECOND)

static int setup(void **state)
{
    *state = limiter_new();
    return *state != NULL ? 0 : -1;
}

static int teardown(void **state)
{
    limiter_free(*state);
    return 0;
}

static void requests_come_evenly(void **state)
{
    const struct limiter_key ci = limiter_key_name("ci"), other = limiter_key_name("other");
    uint64_t at = START;
    for (int i = 0; i < 5; i++)
        assert_int_equal(limiter_take(*state, &ci, 5, at), 0);
    assert_int_equal(limiter_take(*state, &ci, 5, at), SECOND / 5);
    assert_int_equal(limiter_take(*state, &other, 5, at), 0);
    /* A refused request does not count: the time that it was told is enough. */
    at += SECOND / 5;
    assert_int_equal(limiter_take(*state, &ci, 5, at), 0);
    assert_true(limiter_take(*state, &ci, 5, at) > 0);
    uint32_t taken = 0;
    for (uint64_t until = at + 10 * SECOND; at < until; at += SECOND / 1000)
        taken += limiter_take(*state, &ci, 5, at) == 0;
    assert_in_range(taken, 49, 51);
}

static void wrong_tokens_make_him_wait(void **state)
{
    static const uint8_t address[16] = {[10] = 0xff, [11] = 0xff, [12] = 10, [15] = 1};
    const struct limiter_key key = limiter_key_address(address), socket = limiter_key_address(NULL);
    uint64_t at = START;
    for (int i = 0; i < WRONG_TOKENS_MAX; i++)
        assert_int_equal(limiter_take_wrong(*state, &key, at), 0);
    for (uint64_t wait = 1; wait < 2000; wait *= 2) {
        const uint64_t expected = (wait < 300 ? wait : 300) * SECOND;
        assert_int_equal(limiter_take_wrong(*state, &key, at), expected);
        assert_int_equal(limiter_take_wrong(*state, &key, at + expected - 1), 1);
        assert_int_equal(limiter_take_wrong(*state, &socket, at), 0);
        at += expected;
        assert_int_equal(limiter_take_wrong(*state, &key, at), 0);
    }
    at += 600 * SECOND;
    for (int i = 0; i < WRONG_TOKENS_MAX; i++)
        assert_int_equal(limiter_take_wrong(*state, &key, at), 0);
    assert_int_equal(limiter_take_wrong(*state, &key, at), SECOND);
}

/* One less in each minute never makes anybody wait. */
static void few_mistakes_are_free(void **state)
{
    const struct limiter_key key = limiter_key_address(NULL);
    for (uint64_t at = START; at < START + 600 * SECOND; at += 60 * SECOND)
        for (int i = 1; i < WRONG_TOKENS_MAX; i++)
            assert_int_equal(limiter_take_wrong(*state, &key, at), 0);
}

static void addresses_of_one_client_are_one(void **state)
{
    uint8_t address[16] = {0x20, 0x01, 0x0d, 0xb8, 0, 0, 0, 1};
    struct limiter_key key = limiter_key_address(address);
    for (int i = 0; i < WRONG_TOKENS_MAX; i++, address[15]++) {
        key = limiter_key_address(address);
        assert_int_equal(limiter_take_wrong(*state, &key, START), 0);
    }
    assert_int_equal(limiter_take_wrong(*state, &key, START), SECOND);
    address[7]++;
    key = limiter_key_address(address);
    assert_int_equal(limiter_take_wrong(*state, &key, START), 0);
}

/* Returns how many of `count` wrong passwords for this person are checked. */
static int guess(struct limiter *limiter, int person, int count, uint64_t now_ns)
{
    char name[32];
    int checked = 0;
    (void)snprintf(name, sizeof name, "%d", person);
    for (int i = 0; i < count; i++) {
        const struct limiter_key key = limiter_assign_sign_in(limiter, NULL, name, now_ns);
        checked += limiter_take_wrong(limiter, &key, now_ns) == 0;
    }
    return checked;
}

static void wrong_passwords_lock_out_nobody_else(void **state)
{
    char name[32];
    for (int person = 0; person < 15; person++)
        assert_int_equal(guess(*state, person, 100, START), WRONG_TOKENS_MAX);
    for (int i = 0; i < 1000; i++) {
        (void)snprintf(name, sizeof name, "other-%d", i);
        const struct limiter_key key = limiter_assign_sign_in(*state, NULL, name, START);
        assert_int_equal(limiter_take_wrong(*state, &key, START), 0);
        limiter_forgive(*state, &key, START);
    }
    for (int person = 0; person < 15; person++)
        assert_int_equal(guess(*state, person, 1, START), 0);
}

static void names_share_few_keys(void **state)
{
    int checked = 0;
    for (int person = 0; person < 1000; person++)
        checked += guess(*state, person, 1, START);
    assert_int_equal(checked, 16 * WRONG_TOKENS_MAX);
}

static void a_free_counter_resets_no_wait(void **state)
{
    for (int person = 0; person < 16; person++)
        assert_int_equal(guess(*state, person, 1, START), 1);
    assert_int_equal(guess(*state, 16, 100, START), WRONG_TOKENS_MAX - 1);
    assert_int_equal(guess(*state, 16, 100, START + 61 * SECOND), 1);
}

static void right_ones_do_not_count(void **state)
{
    const struct limiter_key key = limiter_assign_sign_in(*state, NULL, "ana", START);
    for (int i = 0; i < 3 * WRONG_TOKENS_MAX; i++) {
        assert_int_equal(limiter_take_wrong(*state, &key, START), 0);
        limiter_forgive(*state, &key, START);
    }
}

/* LIMITED_CLIENTS_MAX: others take the places of those that were quiet, and never of one that goes on. */
static void a_full_table_forgets_the_oldest(void **state)
{
    const struct limiter_key busy = limiter_key_name("busy");
    char name[32];
    uint64_t at = START;
    assert_int_equal(limiter_take(*state, &busy, 1, at), 0);
    for (int i = 0; i < 4 * LIMITED_CLIENTS_MAX; i++) {
        (void)snprintf(name, sizeof name, "client-%d", i);
        const struct limiter_key key = limiter_key_name(name);
        assert_int_equal(limiter_take(*state, &key, 1, ++at), 0);
        assert_true(limiter_take(*state, &busy, 1, ++at) > 0);
    }
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(requests_come_evenly),
        TEST(wrong_tokens_make_him_wait),
        TEST(few_mistakes_are_free),
        TEST(names_share_few_keys),
        TEST(wrong_passwords_lock_out_nobody_else),
        TEST(a_free_counter_resets_no_wait),
        TEST(right_ones_do_not_count),
        TEST(addresses_of_one_client_are_one),
        TEST(a_full_table_forgets_the_oldest),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
