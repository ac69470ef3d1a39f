/* ISO 8601 repeating intervals, and the search for the due time before an instant. */
#include "support.h"

#include <stdio.h>

static const struct schedule_options skip = {.dst_gap = DST_GAP_SKIP}, second = {.dst_overlap = DST_OVERLAP_SECOND};

static void test_counts_due_times_from_the_start(void **state)
{
    (void)state;
    assert_next("R3/2027-01-01T00:00:00Z/PT1H", "UTC", defaults, "2026-12-01T00:00:00Z", "2027-01-01T00:00:00Z",
                "2027-01-01T01:00:00Z", "2027-01-01T02:00:00Z");
    assert_next("r3/2027-01-01t00:00:00z/pt1h", "UTC", defaults, "2027-01-01T01:30:00Z", "2027-01-01T02:00:00Z");
    assert_next("R/2020-01-01T00:00:10+01:00/P1Y2M3DT4H", "UTC", defaults, "2020-01-01T00:00:00Z",
                "2021-03-04T03:00:10Z");
}

static void test_months_end_where_they_end(void **state)
{
    (void)state;
    assert_next("R/2027-01-31T12:00:00Z/P1M", "UTC", defaults, "2027-01-31T12:00:00Z", "2027-02-28T12:00:00Z",
                "2027-03-31T12:00:00Z", "2027-04-30T12:00:00Z");
    assert_next("R/2024-02-29T12:00:00Z/P1Y", "UTC", defaults, "2024-03-01T00:00:00Z", "2025-02-28T12:00:00Z",
                "2026-02-28T12:00:00Z", "2027-02-28T12:00:00Z", "2028-02-29T12:00:00Z");
}

static void test_days_follow_the_local_clock(void **state)
{
    static const char daily[] = "R/2024-03-29T02:30:00+01:00/P1D", autumn[] = "R/2024-10-26T02:30:00+02:00/P1D";
    (void)state;
    assert_next(daily, "Europe/Berlin", defaults, "2024-03-30T00:00:00Z", "2024-03-30T01:30:00Z",
                "2024-03-31T01:00:00Z", "2024-04-01T00:30:00Z");
    assert_next(daily, "Europe/Berlin", skip, "2024-03-30T00:00:00Z", "2024-03-30T01:30:00Z", "2024-04-01T00:30:00Z");
    assert_next(autumn, "Europe/Berlin", defaults, "2024-10-26T12:00:00Z", "2024-10-27T00:30:00Z",
                "2024-10-28T01:30:00Z");
    assert_next(autumn, "Europe/Berlin", second, "2024-10-26T12:00:00Z", "2024-10-27T01:30:00Z",
                "2024-10-28T01:30:00Z");
    assert_next("R/2024-03-30T02:30:00+01:00/PT24H", "Europe/Berlin", defaults, "2024-03-30T12:00:00Z",
                "2024-03-31T01:30:00Z", "2024-04-01T01:30:00Z");
}

static void test_refuses_with_the_form(void **state)
{
    static const struct {
        const char *text, *problem;
    } cases[] = {
        {"R0/2027-01-01T00:00:00Z/PT1H", "the number after R is from 1 to 1000000000"},
        {"R5/PT1H", "a start and a period are needed"},
        {"R5/PT1H/2027-01-01T00:00:00Z", "an end is not supported; write the start first"},
        {"R5/2027-01-01T00:00:00Z/2028-01-01T00:00:00Z", "the last part is not a period such as PT1H or P1D"},
        {"R5/2027-01-01T00:00:00Z/PT1.5H", "the period has a fraction; whole numbers are allowed"},
        {"R5/2027-01-01T00:00:00Z/PT0S", "the period is empty"},
        {"R5/2027-01-01T00:00:00Z/P1DT", "the period ends in T"},
        {"R5/2027-01-01T00:00:00Z/P1H", "the period is not understood; write PnYnMnWnDTnHnMnS"},
        {"R5/2027-01-01T00:00:00Z/P1D1M", "the period is not understood; write PnYnMnWnDTnHnMnS"},
        {"R5/2027-01-01T00:00:00Z/P11Y", "the longest period is 10 years"},
    };
    char message[256];
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        (void)snprintf(message, sizeof message,
                       "repeating interval: %s; the form is R5/2027-01-01T00:00:00Z/PT1H, or R/... without an end",
                       cases[i].problem);
        assert_refused(cases[i].text, message);
    }
}

static void test_knows_whether_it_ends(void **state)
{
    struct schedule *five = schedule_of("R5/2027-01-01T00:00:00Z/PT1H", "UTC", defaults);
    struct schedule *endless = schedule_of("R/2027-01-01T00:00:00Z/PT1H", "UTC", defaults);
    (void)state;
    assert_true(schedule_has_end(five));
    assert_false(schedule_has_end(endless));
    schedule_free(five);
    schedule_free(endless);
}

/* The due time before each instant is the last one that a walk from further back passes. */
static void test_previous_is_the_last_of_a_walk(void **state)
{
    static const char *const texts[] = {"* * * * *",    "* * * * * MON", "30 2 * * *",
                                        "0 0 29 2 *",   "@every 7m",     "R9/2024-02-10T11:00:00Z/P1DT1S",
                                        "0 12 L * FRI", "H H(1-5) * * *"};
    struct random random;
    (void)state;
    random_seed(&random, 18);
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        struct schedule *schedule = schedule_of(texts[i], "Europe/Berlin", defaults);
        for (int round = 0; round < 40; round++) {
            int64_t from = instant_of("2024-02-01T00:00:00Z"), found = 0, expected = 0, at = from;
            int64_t before = from + (int64_t)random_below(&random, INT64_C(20) * 86400000);
            while (schedule_next(schedule, at, &at) && at < before)
                expected = at;
            if (schedule_previous(schedule, before, &found) && expected != 0)
                assert_int_equal(found, expected);
            else
                assert_true(found < from || expected == 0);
        }
        schedule_free(schedule);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_counts_due_times_from_the_start), cmocka_unit_test(test_months_end_where_they_end),
        cmocka_unit_test(test_days_follow_the_local_clock),     cmocka_unit_test(test_refuses_with_the_form),
        cmocka_unit_test(test_knows_whether_it_ends),           cmocka_unit_test(test_previous_is_the_last_of_a_walk),
    };
    return cmocka_run_group_tests(tests, NULL, support_release);
}
