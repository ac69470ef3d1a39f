/* Parts of a search: the text in windows, and the messages. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "node/search/part.h"

enum { OUTPUT_MAX = 4 << 20, WINDOW = 256 * 1024 };

static enum status read_output(void *arg, uint32_t index, uint64_t offset, size_t max, struct buffer *out,
                               bool *ret_is_cut)
{
    const struct bytes *output = arg;
    const size_t left = output->size - (size_t)offset;
    assert_int_equal(index, 0);
    buffer_append(out, (const char *)output->data + offset, left < max ? left : max);
    *ret_is_cut = false;
    return STATUS_OK;
}

/* Each reading is a slice later, so that a part ends after each window. */
static uint64_t racing_ns(void *arg)
{
    return *(uint64_t *)arg += SEARCH_SLICE_NS;
}

/* Asks for parts until the output has ended; writes "line:start+length:text|" for each match. */
static uint8_t search_all(struct bytes output, const char *text, bool ignores_case, uint32_t per_output,
                          struct buffer *found)
{
    static struct search_part part, received;
    uint64_t now_ns = 0;
    const struct clock clock = {.monotonic_ns = racing_ns, .arg = &now_ns};
    struct buffer message;
    struct search_item item, end = {.kind = ITEM_MATCH};
    part = (struct search_part){.text = {.ignores_case = ignores_case, .per_output = per_output}, .count = 1};
    memcpy(part.text.bytes, text, strlen(text));
    buffer_init(&message, SEARCH_ANSWER_MAX);
    while (end.kind != ITEM_END) {
        buffer_clear(&message);
        search_part_encode(&part, &message);
        assert_false(search_part_decode((struct bytes){message.data, message.size - 1}, &received));
        assert_true(search_part_decode(buffer_bytes(&message), &received));
        buffer_clear(&message);
        search_part_run(&received, read_output, &output, &clock, &message);
        assert_int_equal(message.failed, STATUS_OK);
        for (struct reader r = reader_of(message.data, message.size); !reader_done(&r);) {
            assert_true(search_item_take(&r, &item));
            if (item.kind == ITEM_MATCH)
                buffer_appendf(found, "%u:%u+%u:%.*s|", item.match.line, item.match.start, item.match.length,
                               (int)item.match.text.size, (const char *)item.match.text.data);
            end = item.kind == ITEM_END ? item : end;
            part.position = item.position;
        }
    }
    buffer_deinit(&message);
    return end.flags;
}

static void expect(const char *output, const char *text, bool ignores_case, const char *expected)
{
    struct buffer found;
    buffer_init(&found, OUTPUT_MAX);
    assert_int_equal(search_all((struct bytes){output, strlen(output)}, text, ignores_case, 0, &found), 0);
    assert_string_equal(found.size > 0 ? found.data : "", expected);
    buffer_deinit(&found);
}

static void test_lines_and_case(void **state)
{
    (void)state;
    expect("a\nno no\r\n\n\xc3\xa4\tno", "no", false, "2:0+2:no no|4:2+2:\xc3\xa4 no|");
    expect("the Disk is FULL, and that is bad\n", "disk is full", false, "");
    expect("the Disk is FULL, and that is bad\n", "disk is full", true, "1:4+12:the Disk is FULL, and that is bad|");
    expect("{x} and some more text behind it\n", "[x]", true, "");
    expect("", "x", false, "");
}

static void test_escapes_neither_hide_nor_match(void **state)
{
    const char *output =
        "\033[1;31merror\033[0m: \033]8;;http://a\033\\link\033]8;;\a\033(B\n\033]open\nerror: link\033";
    (void)state;
    expect(output, "error: link", false, "1:0+11:error: link|3:0+11:error: link|");
    expect(output, "31m", false, "");
}

static void test_a_text_at_the_edge_of_a_window(void **state)
{
    static const size_t widths[] = {7, 5000, OUTPUT_MAX};
    static char output[WINDOW + 9000];
    struct buffer found;
    (void)state;
    buffer_init(&found, OUTPUT_MAX);
    for (size_t i = 0; i < sizeof widths / sizeof *widths; i++)
        for (size_t at = WINDOW - 7; at <= WINDOW + 1; at += 2) {
            memset(output, '.', sizeof output);
            for (size_t end = widths[i]; end < at; end += widths[i])
                output[end] = '\n';
            memcpy(output + at, "needle", 6);
            memcpy(output + at - SEARCH_OVERLAP / 2, widths[i] == OUTPUT_MAX ? "needle" : "",
                   widths[i] == OUTPUT_MAX ? 6 : 0);
            buffer_clear(&found);
            assert_int_equal(search_all((struct bytes){output, sizeof output}, "needle", false, 0, &found), 0);
            assert_int_equal(strtoul(found.data, NULL, 10), 1 + (at - 1) / widths[i]);
            assert_ptr_equal(strchr(found.data, '|'), found.data + found.size - 1);
            assert_in_range(found.size, SEARCH_LINE_MAX, SEARCH_LINE_MAX + 24);
            assert_non_null(strstr(found.data, "\xe2\x80\xa6|"));
        }
    buffer_deinit(&found);
}

static void test_more_matches_than_an_answer_holds(void **state)
{
    struct buffer output, found, expected;
    (void)state;
    buffer_init(&output, OUTPUT_MAX);
    buffer_init(&found, OUTPUT_MAX);
    buffer_init(&expected, OUTPUT_MAX);
    for (int line = 1; line <= 30000; line++) {
        buffer_appendf(&output, "line %05d\n", line);
        buffer_appendf(&expected, "%d:0+4:line %05d|", line, line);
    }
    assert_int_equal(search_all(buffer_bytes(&output), "line", false, 30000, &found), 0);
    assert_string_equal(found.data, expected.data);
    buffer_clear(&found);
    assert_int_equal(search_all(buffer_bytes(&output), "line", false, 29999, &found), END_HAS_MORE);
    assert_int_equal(found.size, expected.size - strlen("30000:0+4:line 30000|"));
    buffer_deinit(&output);
    buffer_deinit(&found);
    buffer_deinit(&expected);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_lines_and_case),
        cmocka_unit_test(test_escapes_neither_hide_nor_match),
        cmocka_unit_test(test_a_text_at_the_edge_of_a_window),
        cmocka_unit_test(test_more_matches_than_an_answer_holds),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
