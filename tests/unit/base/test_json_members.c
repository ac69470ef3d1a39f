#include "lib/base/json_members.h"

#include <stdio.h>

#include "check.h"
#include "lib/base/json.h"

static cJSON *parse(const char *text)
{
    struct error err;
    cJSON *json = NULL;
    assert_int_equal(json_parse(text, strlen(text), &json, &err), STATUS_OK);
    return json;
}

static void expect_equal(const char *a, const char *b, bool equal)
{
    cJSON *left = parse(a), *right = parse(b);
    assert_int_equal(json_equal(left, right), equal);
    assert_int_equal(json_equal(right, left), equal);
    cJSON_Delete(left);
    cJSON_Delete(right);
}

static void compares(void **state)
{
    (void)state;
    expect_equal("{\"a\":1,\"b\":[true,{\"c\":null}]}", "{\"b\":[true,{\"c\":null}],\"a\":1}", true);
    expect_equal("{\"a\":1}", "{\"a\":1,\"b\":2}", false);
    expect_equal("{\"a\":1}", "{\"b\":1}", false);
    expect_equal("{\"a\":1}", "{\"A\":1}", false);
    expect_equal("{}", "{}", true);
    expect_equal("{}", "[]", false);
    expect_equal("[1,2]", "[2,1]", false);
    expect_equal("[1,2]", "[1]", false);
    expect_equal("\"a\"", "\"a\"", true);
    expect_equal("\"1\"", "1", false);
    assert_false(json_equal(NULL, NULL));
}

/* Names in another order than in the object, in small and large objects. */
static void finds_members(void **state)
{
    (void)state;
    for (int count = 0; count <= 64; count += 8) {
        cJSON *object = cJSON_CreateObject();
        struct json_finder finder;
        char name[16];
        for (int i = 0; i < count; i++) {
            (void)snprintf(name, sizeof name, "m%d", i);
            assert_non_null(cJSON_AddNumberToObject(object, name, i));
        }
        json_finder_init(&finder, object);
        for (int i = 0; i < count; i++) {
            int wanted = i % 2 == 0 ? i : count - i;
            (void)snprintf(name, sizeof name, "m%d", wanted);
            assert_int_equal(json_finder_get(&finder, name)->valueint, wanted);
            assert_null(json_finder_get(&finder, "other"));
        }
        assert_null(json_finder_get(&finder, "m"));
        json_finder_deinit(&finder);
        cJSON_Delete(object);
    }
}

static void nothing_has_no_members(void **state)
{
    struct json_finder finder;
    cJSON *array = parse("[1]");
    (void)state;
    json_finder_init(&finder, NULL);
    assert_null(json_finder_get(&finder, "a"));
    json_finder_deinit(&finder);
    json_finder_init(&finder, array);
    assert_null(json_finder_get(&finder, "a"));
    json_finder_deinit(&finder);
    cJSON_Delete(array);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(compares),
        cmocka_unit_test(finds_members),
        cmocka_unit_test(nothing_has_no_members),
    };
    return cmocka_run_group_tests_name("json_members", tests, NULL, NULL);
}
