/* H: values that are picked for a job. */
#include "lib/base/codec.h"
#include "support.h"

static struct id id_of(uint64_t n)
{
    struct id id = {{0}};
    store_be64(id.bytes + 8, n);
    return id;
}

static int64_t next_for(const char *text, const struct id *job, const char *from)
{
    struct schedule *schedule =
        schedule_of(text, "UTC", (struct schedule_options){.job = job, .dst_gap = DST_GAP_FIRE});
    int64_t next;
    assert_true(schedule_next(schedule, instant_of(from), &next));
    schedule_free(schedule);
    return next;
}

static void test_a_job_keeps_its_value(void **state)
{
    enum { FIELD_MINUTE = 1, MINUTES = 60 };
    (void)state;
    for (uint64_t n = 1; n < 50; n++) {
        struct id job = id_of(n);
        int64_t minute = (int64_t)(hash64(FIELD_MINUTE, job.bytes, sizeof job.bytes) % MINUTES);
        assert_int_equal(next_for("H * * * *", &job, "2024-05-01T00:00:00Z") - 1,
                         instant_of("2024-05-01T00:00:00Z") + minute * 60000 - 1 + (minute == 0 ? 3600000 : 0));
    }
}

static void test_jobs_are_spread(void **state)
{
    uint32_t per_minute[60] = {0};
    (void)state;
    for (uint64_t n = 1; n <= 6000; n++) {
        struct id job = id_of(n);
        per_minute[next_for("H 0 * * *", &job, "2024-04-30T23:59:59Z") / 60000 % 60]++;
    }
    for (int i = 0; i < 60; i++)
        assert_in_range(per_minute[i], 60, 140);
}

static void test_ranges_and_steps(void **state)
{
    (void)state;
    for (uint64_t n = 1; n < 200; n++) {
        struct id job = id_of(n);
        struct schedule *schedule = schedule_of("H/15 H(9-12) H * *", "UTC", (struct schedule_options){.job = &job});
        int64_t at = instant_of("2024-01-31T23:59:59Z"), first = 0;
        for (int i = 0; i < 4; i++) {
            assert_true(schedule_next(schedule, at, &at));
            first = i == 0 ? at : first;
            assert_int_equal(at, first + i * INT64_C(900000));
            assert_in_range(at / 3600000 % 24, 9, 12);
        }
        assert_true(first < instant_of("2024-02-29T00:00:00Z")); /* H never picks a day that a month lacks */
        schedule_free(schedule);
    }
}

static void test_refuses_other_forms(void **state)
{
    (void)state;
    assert_refused("H-5 * * * *", "minute: \"H-5\" is not a form of H; use H, H(a-b), H/n or H(a-b)/n");
    assert_refused("H(5) * * * *", "minute: \"H(5)\" is not a form of H; use H, H(a-b), H/n or H(a-b)/n");
    assert_refused("H(0-75) * * * *", "minute: 75 is out of range 0-59");
    assert_refused("H(9-5) * * * *", "minute: H(9-5) begins after its end");
    assert_refused("H(0-9)/20 * * * *", "minute: step 20 is larger than the range 0-9");
    assert_refused("0~30 * * * *", "minute: \"~\" is not supported; write H for a value picked for the job, or H(a-b) "
                                   "for one from a range");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_job_keeps_its_value),
        cmocka_unit_test(test_jobs_are_spread),
        cmocka_unit_test(test_ranges_and_steps),
        cmocka_unit_test(test_refuses_other_forms),
    };
    return cmocka_run_group_tests(tests, NULL, support_release);
}
