/* A log that is read through streams which break anywhere comes out whole and once. */
#include "log_cursor.h"

#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <cmocka.h>

enum { ROUNDS = 500, LINES = 30, TEXT_MAX = 20, LOG_SIZE = LINES * 64, SEED = 37 };

struct line {
    time_t second;
    int ns;
    char text[TEXT_MAX + 2];
};

/* Times repeat, go back a little, and leap further than the overlap. */
static void invent(struct line *lines, char *whole)
{
    time_t second = 1000000000 + rand() % 1000000000;

    for (int i = 0; i < LINES; i++) {
        int size = rand() % TEXT_MAX;

        second += rand() % 4 == 0 ? rand() % (3 * LOG_OVERLAP_S) : 0;
        lines[i] = (struct line){.second = second - rand() % 2, .ns = rand() % 2};
        for (int k = 0; k < size; k++) {
            lines[i].text[k] = "ab 2-\r"[rand() % 6];
        }
        lines[i].text[size] = '\n';
        whole = stpcpy(whole, lines[i].text);
    }
}

static size_t serve(const struct line *lines, int64_t since, char *stream)
{
    size_t size = 0;

    for (int i = 0; i < LINES; i++) {
        struct tm parts;

        if (lines[i].second >= since) {
            size += strftime(stream + size, 32, "%Y-%m-%dT%H:%M:%S", gmtime_r(&lines[i].second, &parts));
            size += (size_t)sprintf(stream + size, ".%09dZ %s", lines[i].ns, lines[i].text);
        }
    }
    return size;
}

static void read_in_parts(struct log_cursor *cursor, char *stream, size_t size, char *seen)
{
    for (size_t at = 0, part; at < size; at += part) {
        bool has_gap = false;

        part = 1 + (size_t)rand() % (size - at);
        size_t new_size = log_cursor_read(cursor, stream + at, part, &has_gap);
        memcpy(seen + strlen(seen), stream + at, new_size);
        assert_false(has_gap);
    }
}

static void test_streams_that_break_anywhere(void **state)
{
    (void)state;
    srand(SEED);
    for (int round = 0; round < ROUNDS; round++) {
        struct log_cursor cursor = {.has_anchor = false};
        struct line lines[LINES];
        char whole[LOG_SIZE], seen[LOG_SIZE] = "", stream[LOG_SIZE];

        invent(lines, whole);
        for (int left = rand() % 8; left >= 0; left--) {
            size_t size = serve(lines, log_cursor_begin(&cursor), stream);

            read_in_parts(&cursor, stream, left > 0 ? (size_t)rand() % size : size, seen);
        }
        assert_string_equal(seen, whole);
        assert_null(log_cursor_complaint(&cursor));
    }
}

static void expect(struct log_cursor *cursor, const char *stream, const char *output, bool wants_gap)
{
    char *data = strdup(stream);
    bool has_gap = false;

    (void)log_cursor_begin(cursor);
    data[log_cursor_read(cursor, data, strlen(stream), &has_gap)] = '\0';
    assert_string_equal(data, output);
    assert_int_equal(has_gap, wants_gap);
    free(data);
}

static void test_the_time_zone_of_the_kubelet(void **state)
{
    struct log_cursor cursor = {.has_anchor = false};

    (void)state;
    expect(&cursor, "2024-02-29T23:30:00.5-01:30 a\n", "a\n", false);
    assert_int_equal(log_cursor_begin(&cursor), 1709254800 - LOG_OVERLAP_S);
    expect(&cursor, "2024-03-01T02:00:00.500+01:00 a\n2024-03-01T01:00:01Z b\n", "b\n", false);
}

static void test_lines_without_a_time(void **state)
{
    struct log_cursor cursor = {.has_anchor = false};
    char endless[3 * LOG_COMPLAINT_SIZE] = "";

    (void)state;
    expect(&cursor, "2030-01-01T00:00:00Z a\nfailed to watch\n", "a\n", false);
    assert_string_equal(log_cursor_complaint(&cursor), "failed to watch");
    expect(&cursor, "the rest of a long line\n2030-01-01T00:00:00Z a\n", "", false);
    assert_null(log_cursor_complaint(&cursor));
    expect(&cursor, "2030-01-01T00:00:00Z a\nbroken\n2030-01-01T00:00:01Z b\n", "b\n", true);
    memset(endless, 'x', sizeof(endless) - 1);
    expect(&cursor, endless, "", false);
    assert_int_equal(strlen(log_cursor_complaint(&cursor)), LOG_COMPLAINT_SIZE - 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_streams_that_break_anywhere),
        cmocka_unit_test(test_the_time_zone_of_the_kubelet),
        cmocka_unit_test(test_lines_without_a_time),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
