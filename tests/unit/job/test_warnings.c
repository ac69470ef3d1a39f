/* The list of warnings in an answer. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "node/job/warnings.h"

static void expect_object(const struct job_warnings *warnings, const char *before, const char *after)
{
    struct buffer object;
    buffer_init(&object, 1 << 20);
    buffer_append_string(&object, before);
    job_warnings_append(warnings, &object);
    assert_int_equal(object.failed, STATUS_OK);
    assert_string_equal(object.data, after);
    buffer_deinit(&object);
}

static void test_list(void **state)
{
    struct job_warnings warnings;
    (void)state;
    job_warnings_init(&warnings);
    expect_object(&warnings, "{}", "{\"warnings\":[]}");
    job_warnings_add(&warnings, "", "a \"%s\"", "b");
    job_warnings_add(&warnings, "/config/timeout", "%s is longer than the job's", "5m");
    expect_object(&warnings, "{\"x\":1}",
                  "{\"x\":1,\"warnings\":[\"a \\\"b\\\"\",\"config/timeout: 5m is longer than the job's\"]}");
    job_warnings_deinit(&warnings);
}

static void test_once_each(void **state)
{
    struct job_warnings warnings;
    (void)state;
    job_warnings_init(&warnings);
    job_warnings_add(&warnings, "", "one and two");
    job_warnings_add(&warnings, "", "two"); /* a part of another warning */
    job_warnings_add(&warnings, "", "one and two");
    expect_object(&warnings, "{}", "{\"warnings\":[\"one and two\",\"two\"]}");
    job_warnings_deinit(&warnings);
}

/* If there is no space for further warnings, the list stays valid. */
static void test_limit(void **state)
{
    struct job_warnings warnings;
    struct buffer object;
    (void)state;
    job_warnings_init(&warnings);
    for (int i = 0; i < 1000; i++)
        job_warnings_add(&warnings, "", "%0500d", i);
    buffer_init(&object, 1 << 20);
    buffer_append_string(&object, "{}");
    job_warnings_append(&warnings, &object);
    assert_int_equal(object.failed, STATUS_OK);
    assert_in_range(object.size, 60 * 1024, 66 * 1024);
    assert_string_equal(object.data + object.size - 3, "\"]}");
    buffer_deinit(&object);
    job_warnings_deinit(&warnings);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_list),
        cmocka_unit_test(test_once_each),
        cmocka_unit_test(test_limit),
    };
    return cmocka_run_group_tests_name("job warnings", tests, NULL, NULL);
}
