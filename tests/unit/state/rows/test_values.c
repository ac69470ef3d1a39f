/* Lists of values. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "state/rounds/values.h"

#define LIST(text) ((struct bytes){text, sizeof text})

static void assert_list(const struct buffer *list, struct bytes expected)
{
    assert_int_equal(list->size, expected.size);
    assert_memory_equal(list->data, expected.data, expected.size);
}

static void add_sorts_replaces_and_keeps_the_limit(void **state)
{
    struct buffer list;
    struct value found;
    (void)state;
    buffer_init(&list, 24);
    values_add(&list, "m", VALUE_TEXT, "long text");
    values_add(&list, "z", VALUE_JSON, "1");
    values_add(&list, "a", VALUE_TEXT, "");
    values_add(&list, "m", VALUE_TEXT, "x");
    values_add(&list, "a", VALUE_JSON, "true");
    assert_list(&list, LIST("a\0jtrue\0m\0tx\0z\0j1"));
    assert_true(values_find(buffer_bytes(&list), "m", &found));
    assert_string_equal(found.text, "x");
    assert_false(values_find(buffer_bytes(&list), "b", &found));
    values_add(&list, "b", VALUE_TEXT, "too long");
    assert_int_equal(list.failed, STATUS_TOO_LARGE);
    buffer_deinit(&list);
}

static void the_first_list_wins_a_merge(void **state)
{
    struct buffer list;
    (void)state;
    buffer_init(&list, 100);
    values_merge(LIST("b\0t1\0d\0t1"), LIST("a\0t2\0b\0t2\0e\0t2"), &list);
    assert_list(&list, LIST("a\0t2\0b\0t1\0d\0t1\0e\0t2"));
    assert_true(values_include(buffer_bytes(&list), LIST("b\0t1\0e\0t2")));
    assert_false(values_include(buffer_bytes(&list), LIST("b\0t2")));
    buffer_deinit(&list);
}

static void damaged_lists_are_not_valid(void **state)
{
    const struct bytes damaged[] = {LIST("a"),          LIST("a\0"),        LIST("a\0x1"),  LIST("\0t1"),
                                    LIST("b\0t\0a\0t"), LIST("a\0t\0a\0t"), LIST("a\0j1,"), LIST("a\0j"),
                                    LIST("a\0t\xff"),   LIST("a\0t1\0b"),   {"a\0t1", 4},   LIST("a\0j\xef\xbb\xbf[]")};
    (void)state;
    assert_true(values_are_valid((struct bytes){NULL, 0}));
    assert_true(values_are_valid(LIST("a\0t\0b\0j{\"x\":[1]}")));
    for (size_t i = 0; i < sizeof damaged / sizeof *damaged; i++)
        assert_false(values_are_valid(damaged[i]));
}

static void text_is_escaped_and_json_is_not(void **state)
{
    struct buffer out;
    (void)state;
    buffer_init(&out, 100);
    struct json_writer w = json_writer_on(&out);
    json_object_begin(&w);
    values_write(&w, "none", (struct bytes){NULL, 0});
    values_write(&w, "params", LIST("a\0t\"\n\0b\0j[1]"));
    json_object_end(&w);
    assert_string_equal(out.data, "{\"params\":{\"a\":\"\\\"\\n\",\"b\":[1]}}");
    buffer_deinit(&out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(add_sorts_replaces_and_keeps_the_limit), cmocka_unit_test(the_first_list_wins_a_merge),
        cmocka_unit_test(damaged_lists_are_not_valid), cmocka_unit_test(text_is_escaped_and_json_is_not)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
