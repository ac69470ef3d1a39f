/* The sorted set, compared with a plain array. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "lib/base/order.h"

enum { ITEMS_MAX = 4000 };

static struct order_item model[ITEMS_MAX];
static uint32_t model_count;

static uint32_t model_find(struct order_item item)
{
    uint32_t at = 0;
    while (at < model_count && order_compare(model[at], item) < 0)
        at++;
    return at;
}

static void model_change(struct order_item item, int adds)
{
    uint32_t at = model_find(item);
    int is_there = at < model_count && order_compare(model[at], item) == 0;
    if (adds && !is_there) {
        memmove(&model[at + 1], &model[at], (model_count++ - at) * sizeof item);
        model[at] = item;
    } else if (!adds && is_there) {
        memmove(&model[at], &model[at + 1], (--model_count - at) * sizeof item);
    }
}

static void expect_same(const struct order *order, struct order_item from)
{
    struct order_place place = order_find(order, from);
    const struct order_item *item;
    uint32_t at = model_find(from);
    for (; (item = order_at(order, place)) != NULL; order_step(order, &place)) {
        assert_true(at < model_count);
        assert_int_equal(order_compare(*item, model[at++]), 0);
    }
    assert_int_equal(at, model_count);
    assert_int_equal(order->count, model_count);
}

static void test_random_changes(void **state)
{
    struct order order;
    (void)state;
    order_init(&order);
    srand(1);
    for (int i = 0; i < 60000; i++) {
        /* First it grows, then it shrinks to nothing. */
        struct order_item item = {rand() % 200 - 100, (uint64_t)rand() % 20};
        int adds = rand() % 60000 > i;
        if (adds)
            assert_int_equal(order_add(&order, item), STATUS_OK);
        else
            order_remove(&order, item);
        model_change(item, adds);
        if (i % 500 == 0)
            expect_same(&order, (struct order_item){rand() % 220 - 110, (uint64_t)rand() % 20});
    }
    expect_same(&order, (struct order_item){INT64_MIN, 0});
    while (model_count > 0) {
        struct order_item item = model[model_count / 2];
        order_remove(&order, item);
        model_change(item, 0);
    }
    assert_int_equal(order.block_count, 0);
    expect_same(&order, (struct order_item){INT64_MIN, 0});
    order_deinit(&order);
}

/* Keys that only rise, as times do, while others stay behind: blocks with few pairs must not pile up. */
static void test_memory_of_rising_keys(void **state)
{
    struct order order;
    (void)state;
    order_init(&order);
    for (int64_t i = 0; i < 200000; i++) {
        assert_int_equal(order_add(&order, (struct order_item){i, 0}), STATUS_OK);
        if (i >= 1000 && i % 100 != 0)
            order_remove(&order, (struct order_item){i - 1000 + 1, 0});
    }
    assert_true(order.block_count < order.count / 30);
    order_deinit(&order);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_random_changes),
                                       cmocka_unit_test(test_memory_of_rising_keys)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
