#include "ctl/terminal/table.h"

#include "../check.h"
#include "ctl/terminal/output.h"
#include "ctl/terminal/wrap.h"
#include "lib/base/cleanup.h"
#include "lib/base/id.h"

static void test_width(void **state)
{
    (void)state;
    assert_int_equal(text_width("abc", 3), 3);
    assert_int_equal(text_width("", 0), 0);
    assert_int_equal(text_width("caf\xc3\xa9", 5), 4);
    assert_int_equal(text_width("e\xcc\x81", 3), 1);                /* e and a combining accent */
    assert_int_equal(text_width("\xe6\x97\xa5\xe6\x9c\xac", 6), 4); /* two wide characters */
    assert_int_equal(text_width("\xff\xfe", 2), 2);                 /* each invalid byte counts as one column */
}

static void assert_safe(const char *text, size_t size, enum text_keep keep, const char *expected)
{
    struct buffer out;
    buffer_init(&out, 1 << 16);
    buffer_append_string(&out, "");
    text_append_safe(&out, text, size, keep);
    assert_string_equal(out.data, expected);
    buffer_deinit(&out);
}

static void test_safe(void **state)
{
    (void)state;
    assert_safe("a\nb\tc\r", 6, TEXT_ONE_LINE, "a\\nb\\tc\\r");
    assert_safe("a\nb\tc\r", 6, TEXT_KEEP_LINES, "a\nb\tc\\r");
    assert_safe("\x1b[2J\x07\x7f\0z", 8, TEXT_KEEP_LINES, "\\x1b[2J\\x07\\x7f\\x00z");
    assert_safe("\xc2\x9b"
                "31m",
                5, TEXT_ONE_LINE, "\\u{009b}31m"); /* C1's CSI */
    assert_safe("\xe2\x80\xae"
                "abc",
                6, TEXT_ONE_LINE, "\\u{202e}abc");              /* right-to-left override */
    assert_safe("\xe2\x80\xa8", 3, TEXT_ONE_LINE, "\\u{2028}"); /* line separator */
    assert_safe("\xff\xc3", 2, TEXT_ONE_LINE, "\\xff\\xc3");
    assert_safe("\xc3\xa9\xf0\x9f\x98\x80", 6, TEXT_ONE_LINE, "\xc3\xa9\xf0\x9f\x98\x80");
    assert_safe("\xed\xa0\x80", 3, TEXT_ONE_LINE, "\\xed\\xa0\\x80"); /* a surrogate */
}

/* However the stream is split, the result is the same. */
static void test_filter(void **state)
{
    static const char text[] = "a\xc3\xa9\xe2\x82\xac\xf0\x9f\x98\x80\x1b[m\xe2\x80\xae\xff\xf0\x9f"
                               "b\xe2\x82\n\xc3";
    const size_t size = sizeof text - 1;
    struct buffer whole, pieces;
    (void)state;
    buffer_init(&whole, 1 << 16);
    text_append_safe(&whole, text, size, TEXT_KEEP_LINES);
    for (size_t first = 0; first <= size; first++)
        for (size_t second = first; second <= size; second++) {
            struct text_filter filter = {.held_size = 0};
            buffer_init(&pieces, 1 << 16);
            text_filter_feed(&filter, &pieces, text, first, TEXT_KEEP_LINES);
            text_filter_feed(&filter, &pieces, text + first, second - first, TEXT_KEEP_LINES);
            text_filter_feed(&filter, &pieces, text + second, size - second, TEXT_KEEP_LINES);
            text_filter_end(&filter, &pieces);
            assert_string_equal(pieces.data, whole.data);
            buffer_deinit(&pieces);
        }
    struct text_filter filter = {.held_size = 0};
    buffer_init(&pieces, 1 << 16);
    for (size_t i = 0; i < size; i++)
        text_filter_feed(&filter, &pieces, text + i, 1, TEXT_KEEP_LINES);
    text_filter_end(&filter, &pieces);
    assert_string_equal(pieces.data, whole.data);
    buffer_deinit(&pieces);
    buffer_deinit(&whole);
}

static const char *const columns[] = {"NAME", "STATUS", "X", NULL};

static void test_table(void **state)
{
    struct table table;
    struct buffer out;
    (void)state;
    table_init(&table, columns);
    table_cell(&table, CELL_PLAIN, "caf\xc3\xa9");
    table_cell(&table, CELL_GOOD, "success");
    table_cell(&table, CELL_PLAIN, NULL);
    table_cell(&table, CELL_PLAIN, "\xe6\x97\xa5\xe6\x9c\xac\xe8\xaa\x9e");
    table_cell(&table, CELL_BAD, "a\nb");
    table_cellf(&table, CELL_PLAIN, "%d", 42);
    buffer_init(&out, 1 << 16);
    table_print(&table, false, &out);
    assert_string_equal(out.data, "NAME    STATUS   X\n"
                                  "caf\xc3\xa9    success  -\n"
                                  "\xe6\x97\xa5\xe6\x9c\xac\xe8\xaa\x9e  a\\nb     42\n");
    buffer_clear(&out);
    table_print(&table, true, &out);
    assert_contains(out.data, "\x1b[32msuccess\x1b[0m  -\n");
    assert_contains(out.data, "\x1b[31ma\\nb\x1b[0m     42\n");
    buffer_deinit(&out);
    table_deinit(&table);
}

static void test_cut(void **state)
{
    struct table table;
    struct buffer out;
    (void)state;
    table_init(&table, columns);
    table.cell_width_max = 6;
    table_cell(&table, CELL_PLAIN, "123456");
    table_cell(&table, CELL_PLAIN, "1234567");
    /* Eight columns have space for two and a half of these characters. */
    table_cell(&table, CELL_PLAIN, "\xe6\x97\xa5\xe6\x9c\xac\xe8\xaa\x9e\xe6\x97\xa5");
    buffer_init(&out, 1 << 16);
    table_print(&table, false, &out);
    assert_string_equal(out.data, "NAME    STATUS  X\n"
                                  "123456  12345\xe2\x80\xa6  \xe6\x97\xa5\xe6\x9c\xac\xe2\x80\xa6\n");
    buffer_deinit(&out);
    table_deinit(&table);
}

static void test_no_rows(void **state)
{
    struct table table;
    struct buffer out;
    (void)state;
    table_init(&table, columns);
    buffer_init(&out, 1 << 16);
    table_print(&table, true, &out);
    assert_string_equal(out.data, "NAME  STATUS  X\n");
    buffer_deinit(&out);
    table_deinit(&table);
}

static void assert_output(const char *text, bool colour, const char *expected)
{
    struct buffer out, plain;
    struct output_filter filter = {.colour = false};
    buffer_init(&out, 1 << 20);
    buffer_init(&plain, 1 << 20);
    output_append(&out, text, strlen(text), colour);
    style_make_safe(&out, colour);
    assert_string_equal(out.data, expected);
    buffer_clear(&out);
    output_append(&plain, text, strlen(text), false);
    for (const char *at = text; *at != '\0'; at++)
        output_filter_feed(&filter, &out, at, 1);
    output_filter_end(&filter, &out);
    assert_string_equal(out.data, plain.data);
    buffer_deinit(&out);
    buffer_deinit(&plain);
}

static void test_output(void **state)
{
    char endless[OUTPUT_SEQUENCE_MAX + 8] = "\x1b]";
    (void)state;
    assert_output("\x1b[31mx\ny\x1b[39mz", true, "\x1b[0;31mx\x1b[0m\n\x1b[0;31my\x1b[0mz");
    assert_output("\x1b[1;4;38;5;999;48:2::1:2:3mx\x1b[22;24;49my", true,
                  "\x1b[0;1;4;38;5;255;48;2;1;2;3mx\x1b[0m\x1b[0;38;5;255my\x1b[0m");
    assert_output("\x1b[5;7;8;58;5;1mx\x1b[?1my\x1b[38;2m", true, "xy");
    assert_output("\x1b[31mx\x1b[2J\x1b(By\x1b]8;;url\x1b\\z\x1b]0;t\a\xc3\xa4", false, "xyz\xc3\xa4");
    assert_output("x\r\ny\rz\b\xc2\x9b\xc3\x1b]open\nx\x1b[", false, "x\ny\\rz\\x08\\u{009b}\\xc3\nx");
    memset(endless + 2, 'x', OUTPUT_SEQUENCE_MAX + 1);
    assert_output(endless, false, "x");
}

static size_t count_in(const struct buffer *text, const char *part)
{
    size_t count = 0;
    for (const char *at = strstr(text->data, part); at != NULL; at = strstr(at + 1, part))
        count++;
    return count;
}

/* Each line fits, and each name, quotation and command stays whole. */
static void test_fitted_tables_lose_nothing(void **state)
{
    static const char *const headers[] = {"A", "BB", "CCCCCCCC", "D", "EEEE", "F", "GGGGGGGGG", "H", NULL};
    static const char *const parts[] = {"word",        "\xe6\x97\xa5",          "a-long-name-of-thirty-letters",
                                        "'0 4 * * *'", "chronosctl job get x;", "it's"};
    enum { PARTS = sizeof parts / sizeof *parts };
    (void)state;
    for (uint64_t seed = 1; seed <= 300; seed++) {
        struct random random;
        struct table table;
        random_seed(&random, seed);
        table_init(&table, headers + random_below(&random, 8));
        auto_buffer struct buffer all = {.limit = CELL_TEXT_MAX};
        for (size_t cell = 0; cell < 3 * table.column_count; cell++) {
            auto_buffer struct buffer text = {.limit = CELL_TEXT_MAX};
            for (uint64_t left = random_below(&random, 5); left > 0; left--)
                buffer_appendf(&text, "%s%s", parts[random_below(&random, PARTS)], left > 1 ? " " : "");
            table_cell(&table, cell % 2 == 0 ? CELL_BAD : CELL_PLAIN, text.data);
            buffer_appendf(&all, "%s\n", text.size > 0 ? text.data : "-");
        }

        const size_t width = 40 + random_below(&random, 80);
        auto_buffer struct buffer out = {.limit = CELL_TEXT_MAX};
        table_print_fitted(&table, width, true, &out);
        for (size_t i = 0; i < PARTS; i++)
            if (count_in(&out, parts[i]) != count_in(&all, parts[i]))
                fail_msg("seed %d breaks %s:\n%s", (int)seed, parts[i], out.data);
        for (const char *line = out.data; *line != '\0'; line += strcspn(line, "\n") + 1)
            if (wrap_width((struct bytes){line, strcspn(line, "\n")}) > width)
                fail_msg("seed %d exceeds %zu columns:\n%s", (int)seed, width, out.data);
        table_deinit(&table);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_output),  cmocka_unit_test(test_width),
        cmocka_unit_test(test_safe),    cmocka_unit_test(test_filter),
        cmocka_unit_test(test_table),   cmocka_unit_test(test_cut),
        cmocka_unit_test(test_no_rows), cmocka_unit_test(test_fitted_tables_lose_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
