#include "ctl/terminal/name_ranges.h"

#include <stdio.h>

#include "../check.h"

static cJSON *expanded(const char *text)
{
    struct error err;
    cJSON *names = cJSON_CreateArray();
    if (name_ranges_expand(text, names, &err) != STATUS_OK)
        fail_msg("%s: %s", text, err.message);
    return names;
}

static void assert_folds(const char *text, const char *expected)
{
    struct buffer out;
    cJSON *names = expanded(text);
    buffer_init(&out, 1024);
    name_ranges_fold(names, &out);
    assert_string_equal(out.data, expected);
    buffer_deinit(&out);
    cJSON_Delete(names);
}

static void test_fold(void **state)
{
    (void)state;
    assert_folds("web-1", "web-1");
    assert_folds("web-[001-500],db-1", "db-1,web-[001-500]");
    assert_folds("web-10, web-9,web-8,web-12,web-", "web-,web-[8-10,12]");
    assert_folds("a099,a100,a9,a010", "a[9,010,099-100]");
    assert_folds("web-[1-3].dc2.example.com", "web-[1-3].dc2.example.com");
    assert_folds("dc2-web-[1-3]", "dc2-web-[1-3]");
    assert_folds("n1234567890123456789,n1234567890123456788", "n1234567890123456788,n1234567890123456789");
}

static bool has_name(const cJSON *names, const char *wanted)
{
    const cJSON *name;
    cJSON_ArrayForEach(name, names)
        if (strcmp(name->valuestring, wanted) == 0)
            return true;
    return false;
}

static void test_expanding_undoes_folding(void **state)
{
    unsigned seed = 1;
    (void)state;
    for (int round = 0; round < 200; round++) {
        cJSON *names = cJSON_CreateArray();
        const cJSON *item;
        struct buffer out;
        for (int i = 0; i < 30; i++) {
            char name[64];
            const int rack = rand_r(&seed) % 2, width = rand_r(&seed) % 4;
            (void)snprintf(name, sizeof name, "r%d-%0*d", rack, width, round % 2 * 90 + rand_r(&seed) % 14);
            if (!has_name(names, name))
                assert_true(cJSON_AddItemToArray(names, cJSON_CreateString(name)));
        }
        buffer_init(&out, 4096);
        name_ranges_fold(names, &out);
        cJSON *again = expanded(out.data);
        assert_int_equal(cJSON_GetArraySize(again), cJSON_GetArraySize(names));
        cJSON_ArrayForEach(item, names)
            assert_true(has_name(again, item->valuestring));
        cJSON_Delete(again);
        cJSON_Delete(names);
        buffer_deinit(&out);
    }
}

static void test_refused(void **state)
{
    static const char *const cases[][2] = {
        {"", "empty name"},         {"a,", "empty name"},      {"a[", "write a range"},
        {"a]", "write a range"},    {"a[]", "write a range"},  {"a[3-1]", "write a range"},
        {"a[1,]", "write a range"}, {"a[x]", "write a range"}, {"a[1][2]", "write a range"},
        {"]a[1", "write a range"},  {"\xff", "not UTF-8"},     {"a[0-100000]", "more than 100000"}};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct error err;
        cJSON *names = cJSON_CreateArray();
        assert_int_equal(name_ranges_expand(cases[i][0], names, &err), STATUS_INVALID);
        assert_contains(err.message, cases[i][1]);
        cJSON_Delete(names);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_fold), cmocka_unit_test(test_expanding_undoes_folding),
                                       cmocka_unit_test(test_refused)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
