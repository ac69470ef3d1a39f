#include "lib/base/text/json_slice.h"

#include <stdlib.h>

#include "check.h"
#include "lib/base/cleanup.h"

static const char page[] =
    " { \"jobs_left\" : 7,\"x\":{\"jobs\":[0]},\n \"jobs\" : [ {\"a\":\"],\\\"\"}, [1,2] ],\"n\":12}";

static struct bytes text_of(const char *text)
{
    return (struct bytes){text, strlen(text)};
}

static void expect_text(struct bytes found, const char *wanted)
{
    assert_int_equal(found.size, strlen(wanted));
    assert_memory_equal(found.data, wanted, found.size);
}

static void walks_an_array_with_blanks(void **state)
{
    (void)state;
    struct json_items items;
    struct bytes item;
    assert_true(json_items_of_member(text_of(page), "jobs", &items));
    assert_true(json_items_next(&items, &item));
    expect_text(item, "{\"a\":\"],\\\"\"}");
    assert_true(json_items_next(&items, &item));
    expect_text(item, "[1,2] ");
    assert_false(json_items_next(&items, &item));

    assert_false(json_items_of_member(text_of(page), "x", &items));
    assert_false(json_items_of_member(text_of(page), "job", &items));
}

static void finds_only_members_of_the_top_level(void **state)
{
    (void)state;
    expect_text(json_member_text(text_of(page), "x"), "{\"jobs\":[0]}");
    assert_null(json_member_text(text_of(page), "a").data);
    assert_null(json_member_text(text_of("[\"a\",1]"), "a").data);
    assert_int_equal(json_member_number(text_of(page), "jobs_left"), 7);
    assert_int_equal(json_member_number(text_of(page), "x"), -1);

    auto_buffer struct buffer out = {.limit = sizeof page};
    json_append_chosen(text_of(page), (const char *const[]){"n", "x", "a", NULL}, &out);
    expect_text(buffer_bytes(&out), "\"x\":{\"jobs\":[0]},\"n\":12");
}

/* Each copy has its exact size, so that a sanitizer sees a read behind it. */
static void stays_within_a_cut_text(void **state)
{
    (void)state;
    for (size_t size = 1; size < sizeof page; size++) {
        char *copy = malloc(size);
        assert_non_null(copy);
        const struct bytes cut = {memcpy(copy, page, size), size};

        const struct bytes value = json_member_text(cut, "jobs");
        assert_true(value.data == NULL || (const char *)value.data + value.size <= copy + size);

        auto_buffer struct buffer out = {.limit = sizeof page};
        json_append_members(cut, (const char *const[]){"jobs", NULL}, &out);
        assert_true(out.size < size);
        free(copy);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(walks_an_array_with_blanks),
        cmocka_unit_test(finds_only_members_of_the_top_level),
        cmocka_unit_test(stays_within_a_cut_text),
    };
    return cmocka_run_group_tests_name("json_slice", tests, NULL, NULL);
}
