/* Members are found by name in small and large mappings, in both uses of the reader. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "lib/base/buffer.h"
#include "lib/yaml/read.h"

static void keep_first(void *arg, const struct yaml_fault *fault)
{
    char *first = arg;
    if (*first == '\0')
        (void)snprintf(first, 200, "%u:%u: %s", fault->line, fault->column, fault->sentence);
}

static void append_members(struct buffer *text, int count)
{
    for (int i = 0; i < count; i++)
        buffer_appendf(text, "k%d: v%d\n", i, i);
}

static void test_members_by_name(void **state)
{
    (void)state;
    for (int count = 0; count <= 40; count++) {
        char name[16], value[16], first[200] = "";
        struct buffer text;
        buffer_init(&text, 4096);
        buffer_append_string(&text, "{}\n---\n");
        append_members(&text, count);
        struct tree *documents = yaml_read(text.data, text.size, YAML_JOBS, keep_first, first);
        assert_non_null(documents);
        const struct tree *mapping = documents->last;
        for (int i = 0; i < count; i++) {
            (void)snprintf(name, sizeof name, "k%d", i);
            (void)snprintf(value, sizeof value, "v%d", i);
            assert_non_null(tree_member(mapping, name));
            assert_string_equal(tree_member(mapping, name)->text, value);
            assert_int_equal(tree_member(mapping, name)->line, 3 + i);
        }
        assert_null(tree_member(mapping, "k40"));
        tree_free(documents);
        buffer_deinit(&text);
    }
}

static void test_second_key(void **state)
{
    (void)state;
    for (int count = 1; count <= 40; count++) {
        char first[200] = "", expected[200];
        struct buffer text;
        buffer_init(&text, 4096);
        append_members(&text, count);
        buffer_appendf(&text, "k%d: again\n", count - 1);
        assert_null(yaml_read(text.data, text.size, YAML_JOBS, keep_first, first));
        (void)snprintf(expected, sizeof expected, "%d:1: the key \"k%d\" is repeated in the same object", count + 1,
                       count - 1);
        assert_string_equal(first, expected);
        first[0] = '\0';
        tree_free(yaml_read(text.data, text.size, YAML_CONFIGURATION, keep_first, first));
        (void)snprintf(expected, sizeof expected, "%d:1: the key is repeated, first in line %d", count + 1, count);
        assert_string_equal(first, expected);
        buffer_deinit(&text);
    }
}

/* The caller owns a removed member; the others are still found. */
static void test_take_first(void **state)
{
    char first[200] = "";
    struct buffer text;
    (void)state;
    buffer_init(&text, 4096);
    append_members(&text, 30);
    struct tree *documents = yaml_read(text.data, text.size, YAML_CONFIGURATION, keep_first, first);
    assert_non_null(documents);
    struct tree *mapping = documents->first;
    for (int i = 0; i < 30; i++) {
        struct tree *member = tree_take_first(mapping);
        assert_null(tree_member(mapping, member->key));
        assert_int_equal(mapping->count, 29 - i);
        assert_int_equal(tree_member(mapping, "k29") != NULL, i < 29);
        tree_free(member);
    }
    assert_null(tree_take_first(mapping));
    tree_free(documents);
    buffer_deinit(&text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_members_by_name),
        cmocka_unit_test(test_second_key),
        cmocka_unit_test(test_take_first),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
