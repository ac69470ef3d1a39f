/* The members of a JSON object, by type. */
#include "check.h"
#include "lib/base/json_get.h"

static void test_members(void **state)
{
    cJSON *object = cJSON_Parse("{\"text\":\"a\",\"none\":null,\"number\":-2.9,\"huge\":1e300,\"yes\":true,"
                                "\"time\":\"1970-01-01T00:00:01Z\"}");
    int64_t ms = 7;
    (void)state;
    assert_true(cJSON_IsNull(json_get(object, "none")));
    assert_null(json_get_given(object, "none"));
    assert_true(cJSON_IsString(json_get_given(object, "text")));
    assert_string_equal(json_get_string(object, "text"), "a");
    assert_null(json_get_string(object, "TEXT"));
    assert_null(json_get_string(object, "number"));
    assert_string_equal(json_get_text(object, "text"), "a");
    assert_string_equal(json_get_text(object, "number"), "");
    assert_int_equal(json_get_int(object, "number", 5), -2);
    assert_int_equal(json_get_int(object, "huge", 5), 5);
    assert_int_equal(json_get_int(object, "text", 5), 5);
    assert_false(json_get_time(object, "text", &ms));
    assert_int_equal(ms, 7);
    assert_true(json_get_time(object, "time", &ms));
    assert_int_equal(ms, 1000);
    assert_true(json_has_true(object, "yes"));
    assert_false(json_has_true(object, "text"));
    assert_true(json_has_string(object, "text", "a"));
    assert_false(json_has_string(object, "none", ""));
    cJSON_Delete(object);
}

static void test_other_values_have_no_members(void **state)
{
    cJSON *array = cJSON_Parse("[\"a\"]");
    (void)state;
    assert_null(json_get(array, "a"));
    assert_null(json_get(NULL, "a"));
    assert_string_equal(json_get_text(NULL, "a"), "");
    cJSON_Delete(array);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_members),
                                       cmocka_unit_test(test_other_values_have_no_members)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
