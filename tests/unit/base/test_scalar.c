#include "lib/base/scalar.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "check.h"
#include "lib/base/json.h"

static cJSON *read_json(const char *text)
{
    cJSON *value = NULL;
    struct error err;
    if (json_parse(text, strlen(text), &value, &err) != STATUS_OK)
        fail_msg("%s: %s", text, err.message);
    return value;
}

static void assert_text(const char *json, const char *expected)
{
    cJSON *value = read_json(json);
    assert_true(scalar_make_text(value));
    assert_true(cJSON_IsString(value));
    assert_string_equal(value->valuestring, expected);
    cJSON_Delete(value);
}

static void text_is_as_it_was_written(void **state)
{
    (void)state;
    static const char *const numbers[] = {
        "8080",  "1.10", "1.0", "0", "-0", "1e3", "1E+3", "0.1", "12345678901234567890", "0.000012", "123456789012345",
        "-12.50"};
    for (size_t i = 0; i < COUNT_OF(numbers); i++)
        assert_text(numbers[i], numbers[i]);
    assert_text("true", "true");
    assert_text("false", "false");
    assert_text("\"x\"", "x");
    cJSON *list = read_json("[1]");
    assert_true(scalar_make_text(list));
    assert_true(cJSON_IsArray(list));
    cJSON_Delete(list);
}

/* Numbers are printed as they were written, each in its place. */
static void numbers_keep_their_text(void **state)
{
    (void)state;
    srand(2);
    for (int i = 0; i < 20000; i++) {
        char text[400] = "[";
        for (int count = rand() % 5 + 1; count > 0; count--) {
            char number[60], whole[40];
            (void)snprintf(whole, sizeof whole, "%s%d%0*d", rand() % 2 ? "-" : "", rand() % 9 + 1, rand() % 18 + 1,
                           rand() % 10);
            (void)snprintf(number, sizeof number, rand() % 2 ? "%s" : "%s.%d%s", whole, rand() % 1000,
                           rand() % 2 ? "" : "0e-2");
            (void)sprintf(text + strlen(text), rand() % 2 ? "{\"1\\\"2\":%s}%s" : "%s%s", number,
                          count > 1 ? "," : "]");
        }
        cJSON *value = read_json(text), *copy = cJSON_Duplicate(value, true);
        struct buffer out;
        buffer_init(&out, 1000);
        json_print(&out, copy);
        assert_string_equal(out.data, text);
        buffer_deinit(&out);
        cJSON_Delete(copy);
        cJSON_Delete(value);
    }
}

static void numbers_can_be_normalised(void **state)
{
    (void)state;
    cJSON *value = read_json("1.50");
    struct buffer out;
    buffer_init(&out, 100);
    scalar_normalise_number(value);
    json_print(&out, value);
    assert_string_equal(out.data, "1.5");
    buffer_deinit(&out);
    cJSON_Delete(value);
}

static void numbers_that_json_does_not_have(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        double value;
    } numbers[] = {{"+5", 5}, {"+1.5e2", 150}, {"0x1F", 31}, {"0o17", 15}, {".5", 0.5}, {"-.50", -0.5},
                   {"5.", 5}, {"+.5", 0.5},    {"5", 5},     {"0", 0},     {"-5", -5},  {"1.50", 1.5}};
    static const char *const others[] = {"",   "+",   "022",   "+05",    "+-5", "+5-", "+49 30",
                                         "0x", "0xg", "0o8",   " 5",     "x",   "1,5", "9007199254740993",
                                         ".",  "-",   "1.2.3", "+1.2.3", "05."};
    double value;
    for (size_t i = 0; i < COUNT_OF(numbers); i++) {
        cJSON *json = cJSON_CreateString(numbers[i].text);
        scalar_make_number(json);
        assert_true(cJSON_IsNumber(json) && json->valuedouble == numbers[i].value && json->valuestring == NULL);
        cJSON_Delete(json);
    }
    for (size_t i = 0; i < COUNT_OF(others); i++)
        assert_false(scalar_read_number(others[i], &value));
}

static void truth_has_many_words(void **state)
{
    (void)state;
    static const char *const words[][2] = {{"true", "false"}, {"True", "FALSE"}, {"yes", "no"}, {"ON", "Off"}};
    for (size_t i = 0; i < COUNT_OF(words); i++)
        for (int k = 0; k < 2; k++) {
            bool value = k != 0;
            assert_true(scalar_read_bool(words[i][k], &value));
            assert_int_equal(value, k == 0);
            cJSON *json = cJSON_CreateString(words[i][k]);
            scalar_make_bool(json);
            assert_int_equal(json->type, k == 0 ? cJSON_True : cJSON_False);
            cJSON_Delete(json);
        }
    bool value;
    assert_false(scalar_read_bool("", &value));
    assert_false(scalar_read_bool("1", &value));
    assert_false(scalar_read_bool("truely", &value));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(text_is_as_it_was_written), cmocka_unit_test(numbers_keep_their_text),
        cmocka_unit_test(numbers_can_be_normalised), cmocka_unit_test(numbers_that_json_does_not_have),
        cmocka_unit_test(truth_has_many_words),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
