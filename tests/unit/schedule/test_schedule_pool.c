/* Equal schedules are kept once. */
#include <stdio.h>

#include "support.h"

static struct schedule *keep(struct schedule_pool *pool, const char *text, const char *zone)
{
    return schedule_pool_keep(pool, schedule_of(text, zone, defaults));
}

static void equal_ones_are_shared(void **state)
{
    struct schedule_pool pool;
    (void)state;
    schedule_pool_init(&pool);
    struct schedule *first = keep(&pool, "0 2 * * *", "UTC");
    assert_ptr_equal(keep(&pool, "0  2 * * *", "UTC"), first);
    assert_ptr_not_equal(keep(&pool, "0 2 * * *", "Europe/Berlin"), first);
    assert_ptr_not_equal(keep(&pool, "0 3 * * *", "UTC"), first);
    schedule_pool_unref(&pool, first);
    assert_ptr_equal(keep(&pool, "0 2 * * *", "UTC"), first);
    schedule_pool_deinit(&pool);
}

static void a_job_keeps_its_anchor(void **state)
{
    struct schedule_pool pool;
    int64_t next;
    (void)state;
    schedule_pool_init(&pool);
    struct schedule *a = keep(&pool, "@every 10m", "UTC"), *b = keep(&pool, "@every 10m", "UTC");
    assert_ptr_not_equal(a, b);
    assert_true(schedule_next(a, instant_of("2024-01-01T00:05:00Z"), &next));
    assert_int_equal(next, instant_of("2024-01-01T00:10:00Z"));
    schedule_pool_unref(&pool, a);
    schedule_pool_unref(&pool, b);
    schedule_pool_unref(&pool, NULL);
    assert_int_equal(pool.count, 0);
    schedule_pool_deinit(&pool);
}

/* Many come and go in another order than they came: the rest is still found. */
static void the_rest_is_found_after_releases(void **state)
{
    enum { COUNT = 1440, STEP = 7 };
    static struct schedule *kept[COUNT];
    struct schedule_pool pool;
    char text[32];
    (void)state;
    schedule_pool_init(&pool);
    for (int round = 0; round < 2; round++)
        for (int i = 0; i < COUNT; i++) {
            (void)snprintf(text, sizeof text, "%d %d * * *", i % 60, i / 60);
            struct schedule *schedule = keep(&pool, text, "UTC");
            assert_true(round == 0 || schedule == kept[i]);
            kept[i] = schedule;
        }
    assert_int_equal(pool.count, COUNT);
    for (int i = 0; i < COUNT; i++)
        if (i % STEP != 0) {
            schedule_pool_unref(&pool, kept[i]);
            schedule_pool_unref(&pool, kept[i]);
        }
    assert_int_equal(pool.count, (COUNT + STEP - 1) / STEP);
    for (int i = 0; i < COUNT; i += STEP) {
        (void)snprintf(text, sizeof text, "%d %d * * *", i % 60, i / 60);
        assert_ptr_equal(keep(&pool, text, "UTC"), kept[i]);
    }
    schedule_pool_deinit(&pool);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(equal_ones_are_shared),
        cmocka_unit_test(a_job_keeps_its_anchor),
        cmocka_unit_test(the_rest_is_found_after_releases),
    };
    return cmocka_run_group_tests(tests, NULL, support_release);
}
