/* Cells of a CSV file: no spreadsheet takes them for formulas, and each run stays one line. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "lib/base/json.h"
#include "node/api/runs/csv.h"
#include "node/views/run_member.h"

/* The cell `error`, which is the last one. */
static void expect_cell(const char *text, const char *cell)
{
    struct buffer json, line;
    struct error err;
    char expected[256];
    buffer_init(&json, 4096);
    buffer_init(&line, 4096);
    struct json_writer w = json_writer_on(&json);
    json_object_begin(&w);
    json_member_string(&w, "error", text);
    json_object_end(&w);
    assert_int_equal(csv_append(run_csv_columns(false), buffer_bytes(&json), &line, &err), STATUS_OK);
    (void)snprintf(expected, sizeof expected, ",,,,,,,,,,,,,,,%s\r\n", cell);
    assert_string_equal(line.data, expected);
    buffer_deinit(&json);
    buffer_deinit(&line);
}

static void test_cells(void **state)
{
    static const struct {
        const char *text, *cell;
    } rows[] = {
        {"plain", "plain"},
        {"two words", "\"two words\""},
        {"a \"b\"", "\"a \"\"b\"\"\""},
        {"a\r\nb\tc", "\"a  b c\""},
        {"a\xc2\x9b"
         "b\x1b",
         "\"a b \""},
        {"x=y a-b", "\"x=y a-b\""},
        {"f\xc3\xbcr", "\"f\xc3\xbcr\""},
        {"a\xe2\x80\xae"
         "b\xe2\x80\xa8",
         "\"a\\u{202e}b\\u{2028}\""},
        /* formulas */
        {"=1+1", "\"'=1+1\""},
        {"+1", "\"'+1\""},
        {"-1", "\"'-1\""},
        {"@SUM(A1)", "\"'@SUM(A1)\""},
        {" =1", "\" '=1\""},
        {"\t=1", "\" '=1\""},
        {"\"=1", "\"\"\"'=1\""},
        {"\xef\xbc\x9d", "\"'\xef\xbc\x9d\""},
        /* behind what another locale takes for the end of a cell or line */
        {"a;=1", "\"a;'=1\""},
        {"a, -1", "\"a, '-1\""},
        {"a\n=1", "\"a '=1\""},
        {"a;\"=1\"", "\"a;\"\"'=1\"\"\""},
        {"a|@b", "\"a|'@b\""},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        expect_cell(rows[i].text, rows[i].cell);
}

static void test_members(void **state)
{
    static const char json[] = "{\"id\":\"a\",\"status\":\"failed\",\"reason\":null,\"node_id\":\"n-1\",\"attempts\":[{"
                               "\"attempt\":12,\"node_id\":\"n-2\"}],\"context\":{\"a\":1,\"reason\":\"x\"}}";
    const struct bytes all = {json, sizeof json - 1};
    struct bytes node = run_member(all, "node_id");
    (void)state;
    assert_int_equal(node.size, 3);
    assert_memory_equal(node.data, "n-1", 3);
    assert_int_equal(run_member(all, "reason").size, 0);
    assert_int_equal(run_member(all, "other").size, 0);
    assert_int_equal(run_member((struct bytes){json, 50}, "node_id").size, 0); /* cut inside */
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_cells), cmocka_unit_test(test_members)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
