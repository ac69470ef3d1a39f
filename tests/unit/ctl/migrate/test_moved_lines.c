/* The markers of import-cron, on random crontabs with many equal lines. */
#include "migrate.h"

#include <stdlib.h>

#include "ctl/migrate/machine/lines.h"
#include "lib/base/cleanup.h"
#include "lib/base/codec.h"

enum { CRONTABS = 2000, LINES_MAX = 12, TEXT_MAX = 1 << 16 };

#define auto_lines __attribute__((cleanup(free_lines)))

static void free_lines(struct moved_lines *lines)
{
    free(lines->all);
}

static uint32_t pick(uint32_t below)
{
    static uint64_t count;
    count++;
    return (uint32_t)(hash64(1, &count, sizeof count) % below);
}

/* Here, each line that begins with "@" is an entry. */
static struct moved_lines read_lines(const struct buffer *text)
{
    struct moved_lines lines;
    assert_true(moved_lines_read(buffer_bytes(text), &lines));
    for (struct moved_line *line = lines.all; line < lines.all + lines.count; line++)
        line->is_entry = *(const char *)line->text.data == '@';
    moved_lines_assign_keys(&lines, 7);
    return lines;
}

static void assert_undone(const struct buffer *marked, const char *expected)
{
    auto_lines struct moved_lines lines = read_lines(marked);
    auto_buffer struct buffer out = {.limit = TEXT_MAX};
    for (size_t i = 0; i < lines.count; i++)
        lines.all[i].wants_marker = false;
    moved_lines_write(&lines, &out);
    assert_string_equal(out.data, expected);
}

static void mark_entries(const struct buffer *text, struct buffer *out)
{
    auto_lines struct moved_lines lines = read_lines(text);
    for (size_t i = 0; i < lines.count; i++)
        lines.all[i].wants_marker = lines.all[i].is_entry;
    moved_lines_write(&lines, out);
}

static void test_there_and_back(void **state)
{
    static const char *const pieces[] = {"@daily a\n",
                                         "@daily b\n",
                                         "\n",
                                         "A=b\r\n",
                                         "#moved: @daily a\n",
                                         "#moved:12\n",
                                         "#moved:0123456789xy @daily a\n"};
    (void)state;
    for (int round = 0; round < CRONTABS; round++) {
        auto_buffer struct buffer text = {.limit = TEXT_MAX};
        auto_buffer struct buffer marked = {.limit = TEXT_MAX};
        for (uint32_t count = 1 + pick(LINES_MAX); count > 0; count--)
            buffer_append_string(&text, pieces[pick(sizeof pieces / sizeof *pieces)]);
        mark_entries(&text, &marked);

        auto_lines struct moved_lines before = read_lines(&text);
        auto_lines struct moved_lines after = read_lines(&marked);
        assert_int_equal(before.count, after.count);
        for (size_t i = 0; i < before.count; i++) {
            assert_int_equal(after.all[i].is_marked, before.all[i].is_entry);
            assert_string_equal(after.all[i].key, before.all[i].key);
            for (size_t k = 0; k < i && before.all[i].is_entry; k++)
                assert_string_not_equal(before.all[i].key, before.all[k].key);
        }
        assert_undone(&marked, text.data);
    }
}

static void test_a_line_that_was_written_again_comes_back_once(void **state)
{
    auto_buffer struct buffer text = {.limit = TEXT_MAX};
    auto_buffer struct buffer marked = {.limit = TEXT_MAX};
    (void)state;
    buffer_append_string(&text, "#moved:0123456789ab @daily a\n# by a tool\n@daily a\n");
    assert_undone(&text, "# by a tool\n@daily a\n");

    mark_entries(&text, &marked);
    assert_string_equal(marked.data, "#moved:0123456789ab @daily a\n# by a tool\n#moved:0123456789ab @daily a\n");
    assert_undone(&marked, "# by a tool\n@daily a\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_there_and_back),
                                       cmocka_unit_test(test_a_line_that_was_written_again_comes_back_once)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
