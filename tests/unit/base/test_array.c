/* Arrays that grow, and the binary search. */
#include <stdlib.h>

#include "check.h"
#include "lib/base/array.h"

static void test_growth_keeps_the_items(void **state)
{
    uint64_t *items = NULL;
    uint32_t capacity = 0, growths = 0;
    (void)state;
    for (uint32_t count = 0; count < 1000; count++) {
        const uint32_t before = capacity;
        assert_true(ARRAY_RESERVE(&items, &capacity, count + 1));
        growths += capacity != before;
        items[count] = count;
    }
    assert_int_equal(growths, 9);
    assert_true(ARRAY_RESERVE(&items, &capacity, 5000));
    assert_int_equal(capacity, 5000);
    assert_true(ARRAY_RESIZE(&items, 1000));
    for (uint32_t i = 0; i < 1000; i++)
        assert_int_equal(items[i], i);
    free(items);
}

static void test_overflow_changes_nothing(void **state)
{
    uint64_t *items = NULL;
    uint32_t capacity = 0;
    (void)state;
    assert_true(ARRAY_RESERVE(&items, &capacity, 3));
    const uint64_t *before = items;
    assert_false(ARRAY_RESERVE(&items, &capacity, UINT64_C(1) << 32));
    assert_false(ARRAY_RESIZE(&items, SIZE_MAX / sizeof *items + 2));
    assert_ptr_equal(items, before);
    assert_int_equal(capacity, 4);
    free(items);
}

static void test_search_agrees_with_a_scan(void **state)
{
    static const int items[] = {1, 3, 3, 3, 4, 8, 9, 9};
    (void)state;
    for (size_t low = 0; low <= COUNT_OF(items); low++)
        for (size_t high = low; high <= COUNT_OF(items); high++)
            for (int wanted = 0; wanted <= 10; wanted++) {
                size_t at, scanned = low;
                while (scanned < high && items[scanned] < wanted)
                    scanned++;
                BINARY_SEARCH(at, low, high, items[at] >= wanted);
                assert_int_equal(at, scanned);
            }
}

static void test_search_near_the_largest_index(void **state)
{
    uint32_t at;
    (void)state;
    BINARY_SEARCH(at, 0, UINT32_MAX, at >= UINT32_MAX - 1);
    assert_int_equal(at, UINT32_MAX - 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_growth_keeps_the_items), cmocka_unit_test(test_overflow_changes_nothing),
        cmocka_unit_test(test_search_agrees_with_a_scan), cmocka_unit_test(test_search_near_the_largest_index)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
