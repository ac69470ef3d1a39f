#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "exec/attempt/assignment.h"

static struct error err;

static struct run_assignment sample(void)
{
    return (struct run_assignment){
        .execution = {{1}},
        .job_id = {{2}},
        .attempt = 3,
        .max_attempts = 4,
        .job_version = 5,
        .trigger = TRIGGER_BACKFILL,
        .scheduled_ms = 6,
        .fencing_number = 7,
        .is_on_all = true,
        .job_name = "job",
        .executor = "shell",
        .team = "web",
        .team_user = "www",
        .timeout_ms = 8,
        .grace_ms = 9,
        .lease_grace_ms = 10,
        .replicated_output_bytes = 11,
        .captured_output_bytes = 12,
        .trace_sample_rate = 13,
        .facts = {{{16, -18000}, {15, -14400}}, "America/Lima", -18000, 14, "dump", -1, false},
        .config = {"{}", 2},
        .variables = {"A\0sx", 5}};
}

static void a_decoded_assignment_has_the_same_bytes(void **state)
{
    struct run_assignment made = sample(), read;
    struct buffer first, second;
    (void)state;
    buffer_init(&first, RUN_ASSIGNMENT_MAX);
    buffer_init(&second, RUN_ASSIGNMENT_MAX);
    run_assignment_encode(&made, &first);
    const size_t size = first.size;
    buffer_append_string(&first, "a later field");
    assert_int_equal(run_assignment_decode(buffer_bytes(&first), &read, &err), STATUS_OK);
    assert_true(read.is_on_all && !read.outlives_lease && read.lease_grace_ms == 10);
    assert_string_equal(read.team_user, "www");
    run_assignment_encode(&read, &second);
    assert_int_equal(second.size, size);
    assert_memory_equal(first.data, second.data, size);
    assert_string_equal(read.facts.failed_step, "dump");

    /* The assignment of an older node ends before the facts, or before the period. */
    int accepted = 0;
    for (size_t cut = 0; cut < size; cut++)
        accepted += run_assignment_decode((struct bytes){first.data, cut}, &read, &err) == STATUS_OK;
    assert_int_equal(accepted, 2);
    assert_int_equal(read.facts.period.original.at_ms, 0);
    buffer_deinit(&first);
    buffer_deinit(&second);
}

static void values_out_of_range_are_refused(void **state)
{
    struct run_assignment bad[] = {sample(), sample(), sample(), sample(), sample()}, read;
    (void)state;
    bad[0].attempt = 0;
    bad[1].timeout_ms = INT64_MAX;
    bad[2].captured_output_bytes = UINT32_MAX;
    bad[3].variables.size = 4; /* no NUL at the end */
    bad[4].variables.size = 2; /* a name without a value */
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        struct buffer encoded;
        buffer_init(&encoded, RUN_ASSIGNMENT_MAX);
        run_assignment_encode(&bad[i], &encoded);
        assert_int_equal(run_assignment_decode(buffer_bytes(&encoded), &read, &err), STATUS_INVALID);
        buffer_deinit(&encoded);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_decoded_assignment_has_the_same_bytes),
        cmocka_unit_test(values_out_of_range_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
