#include "lib/base/loop/budget.h"

#include "check.h"
#include "lib/base/limits.h"

enum { QUESTIONS = 3 * LOOP_SLICE_MS };

static uint64_t now_ms;

static uint64_t read_ns(void *arg)
{
    (void)arg;
    return now_ms * 1000000;
}

static int start(void **state)
{
    static const struct turn_clock clock = {read_ns, read_ns, NULL};
    static struct turn_stats stats;
    (void)state;
    now_ms = 0;
    turn_start(&clock, &stats);
    return 0;
}

/* Takes a millisecond. */
static int add(const void *arg, struct bytes text)
{
    now_ms++;
    return *(const int *)arg + *(const uint8_t *)text.data;
}

/* Returns the number of answers. */
static int ask_all(int rules)
{
    for (uint8_t i = 0; i < QUESTIONS; i++) {
        int answer;
        if (!budget_ask((uint64_t)rules, (struct bytes){&i, 1}, add, &rules, &answer))
            return i;
        assert_int_equal(answer, rules + i);
    }
    return QUESTIONS;
}

static void each_try_gets_one_slice_further(void **state)
{
    struct budget budget = {.count = 0};
    (void)state;
    for (int slices = 1; slices <= 3; slices++) {
        budget_enter(&budget);
        assert_int_equal(ask_all(100), slices * LOOP_SLICE_MS);
        assert_int_equal(budget_leave(&budget), slices < 3);
        assert_true(budget.has_progress);
    }
    assert_int_equal(now_ms, QUESTIONS);
    budget_enter(&budget);
    assert_int_equal(ask_all(200), LOOP_SLICE_MS); /* answers for other rules do not count */
    assert_true(budget_leave(&budget));
    budget_deinit(&budget);
}

static void nothing_gives_up_without_a_budget(void **state)
{
    (void)state;
    assert_int_equal(ask_all(100), QUESTIONS);
    assert_false(budget_is_spent());
}

static void an_inner_budget_is_its_own(void **state)
{
    struct budget outer = {.count = 0}, inner = {.count = 0};
    (void)state;
    budget_enter(&outer);
    budget_enter(&inner);
    assert_false(budget_is_spent());
    now_ms += LOOP_SLICE_MS;
    assert_true(budget_is_spent());
    assert_true(budget_leave(&inner));
    assert_false(inner.has_progress);
    assert_false(budget_is_spent());
    assert_false(budget_leave(&outer));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test_setup(each_try_gets_one_slice_further, start),
                                       cmocka_unit_test_setup(nothing_gives_up_without_a_budget, start),
                                       cmocka_unit_test_setup(an_inner_budget_is_its_own, start)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
