/* Compares schedule_count with a walk over each due time. */
#include "support.h"

#include "lib/schedule/count.h"

enum { HOUR_MS = 3600 * 1000, SPANS = 12 };

static void assert_count(const struct schedule *schedule, int64_t from_ms, int64_t until_ms)
{
    int64_t first_ms, at_ms;
    uint64_t walked = 0;
    assert_true(schedule_next(schedule, from_ms, &first_ms));
    for (at_ms = first_ms; at_ms < until_ms; walked++)
        assert_true(schedule_next(schedule, at_ms, &at_ms));
    const struct due_time_count counted = schedule_count(schedule, first_ms, until_ms);
    assert_int_equal(counted.count, walked);
    assert_int_equal(counted.next_ms, at_ms);
    assert_false(counted.is_estimate);
}

static void spans_around_changes_of_the_clock(void **state)
{
    static const char *const texts[] = {"* * * * *",   "*/20 * 1-3 * * *", "30 2 * * *", "0,15,45 1,2,3 * * *",
                                        "* 2 * * SUN", "7 */5 * * *",      "@every 97s"};
    static const char *const changes[][2] = {{"Europe/Berlin", "2024-03-31T01:00:00Z"},
                                             {"Europe/Berlin", "2024-10-27T01:00:00Z"},
                                             {"Australia/Lord_Howe", "2024-10-05T15:30:00Z"},
                                             {"America/Havana", "2024-11-03T05:00:00Z"}};
    uint64_t seed = 1;
    (void)state;
    for (size_t i = 0; i < sizeof texts / sizeof *texts * 4 * SPANS; i++) {
        const struct schedule_options options = {.dst_gap = i % 2, .dst_overlap = i % 3};
        const char *const *change = changes[i / SPANS % 4];
        struct schedule *schedule = schedule_of(texts[i / SPANS / 4], change[0], options);
        seed = seed * UINT64_C(6364136223846793005) + 1;
        const int64_t from_ms = instant_of(change[1]) - (int64_t)(seed >> 40) * 7 % (30 * HOUR_MS);
        assert_count(schedule, from_ms, from_ms + (int64_t)(seed >> 8) % (60 * HOUR_MS));
        schedule_free(schedule);
    }
}

static void a_year_of_seconds_takes_a_step_for_each_day(void **state)
{
    struct schedule *schedule = schedule_of("* * * * * *", "UTC", defaults);
    const struct due_time_count counted =
        schedule_count(schedule, instant_of("2024-01-01T00:00:00Z"), instant_of("2025-01-01T00:00:00Z"));
    (void)state;
    assert_int_equal(counted.count, 366 * 86400);
    assert_int_equal(counted.steps, 366);
    schedule_free(schedule);
}

static void a_sample_stands_for_other_dense_schedules(void **state)
{
    struct schedule *schedule = schedule_of("R/2024-01-01T00:00:00Z/PT2S", "UTC", defaults);
    const struct due_time_count counted =
        schedule_count(schedule, instant_of("2024-01-02T00:00:00Z"), instant_of("2024-01-03T00:00:00Z"));
    (void)state;
    assert_int_equal(counted.count, 43200);
    assert_true(counted.is_estimate);
    assert_in_range(counted.steps, 24, 24 * 62);
    schedule_free(schedule);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(spans_around_changes_of_the_clock),
                                       cmocka_unit_test(a_year_of_seconds_takes_a_step_for_each_day),
                                       cmocka_unit_test(a_sample_stands_for_other_dense_schedules)};
    return cmocka_run_group_tests(tests, NULL, support_release);
}
