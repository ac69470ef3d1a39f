#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <openssl/sha.h>

#include "exec/attempt/capture.h"
#include "exec/attempt/output_marks.h"
#include "lib/base/cleanup.h"

static struct capture_budget budget;
static struct error err;

static int setup(void **state)
{
    (void)state;
    memset(&budget, 0, sizeof budget);
    budget.limit_bytes = 1 << 20;
    return 0;
}

static struct capture *make(size_t limit, size_t tail)
{
    struct capture *capture = NULL;
    assert_int_equal(capture_new(&budget, limit, tail, &capture, &err), STATUS_OK);
    return capture;
}

#define OK_APPEND(capture, at_ms, stream, data, size)                                                                  \
    assert_int_equal(capture_append(capture, at_ms, stream, data, size), STATUS_OK)

static void assert_bytes(struct bytes bytes, const char *expected)
{
    assert_int_equal(bytes.size, strlen(expected));
    assert_memory_equal(bytes.data, expected, bytes.size);
}

static void check_digest(const struct run_report *report, const char *kept)
{
    uint8_t digest[SHA256_DIGEST_LENGTH];
    (void)SHA256((const unsigned char *)kept, strlen(kept), digest);
    assert_memory_equal(report->output_digest, digest, sizeof digest);
}

static void test_all_of_it(void **state)
{
    (void)state;
    struct capture *capture = make(100, 8);
    struct run_report report = {.output_bytes = 1};
    assert_int_equal(capture_append(capture, 0, 0, "hello ", 6), STATUS_OK);
    assert_int_equal(capture_append(capture, 0, 0, "", 0), STATUS_OK);
    assert_int_equal(capture_append(capture, 0, 0, "world", 5), STATUS_OK);
    capture_close(capture);
    assert_int_equal(capture_append(capture, 0, 0, "late", 4), STATUS_NOT_FOUND);
    assert_false(capture_exceeds(capture, 11));
    capture_report(capture, 11, false, &report);
    assert_bytes(report.output_head, "hello world");
    assert_int_equal(report.output_tail.size, 0);
    assert_false(report.output_truncated);
    assert_int_equal(report.output_bytes, 11);
    check_digest(&report, "hello world");
    capture_unref(capture);
    assert_int_equal(atomic_load(&budget.kept_bytes), 0);
}

static void test_head_and_tail(void **state)
{
    (void)state;
    struct capture *capture = make(100, 10);
    struct run_report report = {.output_bytes = 1}, unstored = {.output_bytes = 1};
    static const uint8_t none[sizeof report.output_digest];
    assert_int_equal(capture_append(capture, 0, 0, "0123456789abcdef", 16), STATUS_OK);
    capture_close(capture);
    assert_true(capture_exceeds(capture, 10));
    capture_report(capture, 10, true, &report);
    assert_bytes(report.output_head, "01234");
    assert_bytes(report.output_tail, "bcdef");
    assert_true(report.output_truncated);
    check_digest(&report, "0123456789abcdef");
    capture_report(capture, 10, false, &unstored); /* nothing else can be read later */
    assert_memory_equal(unstored.output_digest, none, sizeof none);
    capture_unref(capture);
}

/* "0000 0001 0002 ...": every part is different. */
static char *numbers(size_t size)
{
    char *text = malloc(size + 8);
    assert_non_null(text);
    for (size_t at = 0; at < size; at += 5)
        (void)snprintf(text + at, 8, "%04zu ", at / 5 % 10000);
    text[size] = '\0';
    return text;
}

/* Half of the limit from the start and half from the end, however the output was divided. */
static void test_first_and_last_part(void **state)
{
    enum { TOTAL = 20000, LIMIT = 1000 };
    static const size_t pieces[] = {1, 7, 499, 500, 547, 548, 549, 1047, 1049, 5000, TOTAL};
    static const char line[] = "\n... 19000 bytes left out ...\n";
    char *all = numbers(TOTAL), expected[LIMIT + sizeof line];
    (void)state;
    (void)snprintf(expected, sizeof expected, "%.500s%s%s", all, line, all + TOTAL - 500);
    for (size_t i = 0; i < sizeof pieces / sizeof *pieces; i++) {
        struct capture *capture = make(LIMIT, 100);
        struct run_report report = {.output_bytes = 1};
        uint64_t dropped = atomic_load(&budget.dropped_bytes);
        enum status status = STATUS_OK;
        for (size_t at = 0; at < TOTAL; at += pieces[i])
            status = capture_append(capture, 0, 0, all + at, TOTAL - at < pieces[i] ? TOTAL - at : pieces[i]);
        assert_int_equal(status, STATUS_TOO_LARGE);
        capture_close(capture);
        assert_bytes(capture_kept(capture), expected);
        assert_int_equal(capture_total(capture), TOTAL);
        assert_int_equal(atomic_load(&budget.dropped_bytes) - dropped, TOTAL - LIMIT);
        assert_int_equal(atomic_load(&budget.kept_bytes), strlen(expected));
        capture_report(capture, 100, true, &report);
        assert_int_equal(report.output_head.size, 50);
        assert_memory_equal(report.output_head.data, all, 50);
        assert_bytes(report.output_tail, all + TOTAL - 50);
        check_digest(&report, expected);
        capture_unref(capture);
        assert_int_equal(atomic_load(&budget.kept_bytes), 0);
    }
    free(all);
}

/* The "left out" line would be longer than the gap. The text must never be longer than the output, because the
 * stored row relies on that. */
static void test_hardly_beyond_the_limit(void **state)
{
    char *all = numbers(1100);
    (void)state;
    for (size_t total = 990; total < 1100; total++) {
        struct capture *capture = make(1000, 100);
        enum status status = capture_append(capture, 0, 0, all, total);
        capture_close(capture);
        assert_true(capture_kept(capture).size <= total);
        if (capture_kept(capture).size == total) {
            assert_int_equal(status, STATUS_OK);
            assert_memory_equal(capture_kept(capture).data, all, total);
            assert_true(total <= 1048);
        } else {
            assert_int_equal(status, STATUS_TOO_LARGE);
            assert_true(total > 1000);
        }
        capture_unref(capture);
    }
    free(all);
}

/* What was read once does not change its position. */
static void test_reading_before_the_end(void **state)
{
    char *all = numbers(3000);
    struct capture *capture = make(1000, 100);
    struct buffer out;
    (void)state;
    buffer_init(&out, 4000);
    for (size_t at = 0; at < 3000; at += 10) {
        assert_int_equal(capture_append(capture, 0, 0, all + at, 10), at + 10 <= 1040 ? STATUS_OK : STATUS_TOO_LARGE);
        size_t readable = at + 10 < 500 ? at + 10 : 500;
        assert_int_equal(capture_read(capture, out.size, 4000, &out), readable);
        assert_int_equal(out.size, readable);
    }
    capture_close(capture);
    assert_int_equal(capture_read(capture, out.size, 4000, &out), capture_kept(capture).size);
    assert_int_equal(out.size, capture_kept(capture).size);
    assert_memory_equal(out.data, capture_kept(capture).data, out.size);
    assert_memory_equal(out.data, all, 500);
    buffer_deinit(&out);
    capture_unref(capture);
    free(all);
}

/* The line is between whole characters, also for readers of live output. */
static void test_parts_end_with_a_character(void **state)
{
    static const char *const characters[] = {"\xc3\xa9", "\xe2\x82\xac", "\xf0\x9f\x98\x80"};
    (void)state;
    for (size_t i = 0; i < 3; i++)
        for (size_t shift = 0; shift < 4; shift++) {
            struct capture *capture = make(1000, 100);
            struct buffer out;
            buffer_init(&out, 4000);
            assert_int_equal(capture_append(capture, 0, 0, "abcd", shift), STATUS_OK);
            for (size_t at = 0; at < 3000; at++) {
                assert_int_not_equal(capture_append(capture, 0, 0, characters[i] + at % (i + 2), 1), STATUS_NOT_FOUND);
                (void)capture_read(capture, out.size, 4000, &out);
            }
            capture_close(capture);
            assert_true(capture_is_text(capture));
            assert_memory_equal(out.data, capture_kept(capture).data, out.size);
            assert_true(out.size >= 500 && out.size <= 503);
            buffer_deinit(&out);
            capture_unref(capture);
        }
}

/* Neither end is cut inside a character. */
static void test_characters_stay_whole(void **state)
{
    (void)state;
    struct capture *capture = make(100, 10);
    struct run_report report = {.output_bytes = 1};
    assert_int_equal(capture_append(capture, 0, 0,
                                    "aaaa\xc3\xa9 and \xe2\x82\xac"
                                    "bb",
                                    16),
                     STATUS_OK);
    capture_close(capture);
    capture_report(capture, 10, true, &report);
    assert_bytes(report.output_head, "aaaa");
    assert_bytes(report.output_tail, "\xe2\x82\xac"
                                     "bb");
    capture_report(capture, 8, true, &report);
    assert_bytes(report.output_tail, "bb");
    capture_unref(capture);
}

static void test_nothing_may_be_kept(void **state)
{
    (void)state;
    struct capture *capture = make(0, 0);
    struct run_report report = {.output_bytes = 1};
    assert_int_equal(capture_append(capture, 0, 0, "abc", 3), STATUS_TOO_LARGE);
    capture_close(capture);
    capture_report(capture, 0, true, &report);
    assert_int_equal(report.output_bytes, 3);
    assert_int_equal(report.output_head.size + report.output_tail.size, 0);
    assert_true(report.output_truncated);
    capture_unref(capture);
}

/* The budget is used up: the first part ends there, and the last part is just long enough for a report. */
static void test_budget(void **state)
{
    char *all = numbers(3000);
    (void)state;
    budget.limit_bytes = 900;
    struct capture *first = make(1000, 100), *second = make(1000, 100);
    assert_int_equal(capture_append(first, 0, 0, all, 800), STATUS_OK);
    assert_int_equal(capture_append(second, 0, 0, all, 60), STATUS_OK);
    assert_int_equal(capture_append(second, 0, 0, all + 60, 60), STATUS_OK);
    assert_int_equal(capture_append(second, 0, 0, all + 120, 2880), STATUS_TOO_LARGE);
    assert_true(atomic_load(&budget.kept_bytes) < 1100);
    capture_unref(first);
    capture_close(second);
    char expected[400];
    (void)snprintf(expected, sizeof expected, "%.60s\n... 2840 bytes left out ...\n%s", all, all + 2900);
    assert_bytes(capture_kept(second), expected);
    struct run_report report = {.output_bytes = 1};
    capture_report(second, 100, true, &report);
    assert_int_equal(report.output_bytes, 3000);
    assert_int_equal(report.output_head.size, 50);
    assert_bytes(report.output_tail, all + 2950);
    capture_unref(second);
    assert_int_equal(atomic_load(&budget.kept_bytes), 0);
    free(all);
}

/* The budget is used up after this output has its first part. */
static void test_budget_in_the_last_part(void **state)
{
    char *all = numbers(3000);
    (void)state;
    budget.limit_bytes = 700;
    struct capture *capture = make(1000, 100);
    assert_int_equal(capture_append(capture, 0, 0, all, 690), STATUS_OK);
    assert_int_equal(capture_append(capture, 0, 0, all + 690, 2310), STATUS_TOO_LARGE);
    capture_close(capture);
    char expected[800];
    (void)snprintf(expected, sizeof expected, "%.500s\n... 2358 bytes left out ...\n%s", all, all + 2858);
    assert_bytes(capture_kept(capture), expected);
    capture_unref(capture);
    free(all);
}

static unsigned draw(unsigned below)
{
    static uint64_t random = 1;
    random = random * UINT64_C(6364136223846793005) + 1442695040888963407;
    return (unsigned)(random >> 33) % below;
}

/* The text is the start of the output, and after the line, with the right number, its end. */
static void check_text(const struct capture *capture, const char *all, size_t total)
{
    struct bytes kept = capture_kept(capture);
    const char *text = kept.data, *line = memmem(text, kept.size, "\n... ", 5);
    unsigned long long missing = 0;
    int length = 0;
    assert_true(kept.size <= total);
    if (line == NULL) {
        assert_memory_equal(text, all, kept.size);
        return;
    }
    size_t first = (size_t)(line - text);
    assert_int_equal(sscanf(line, "\n... %llu bytes left out ...%n", &missing, &length), 1);
    size_t last = kept.size - first - (size_t)length - 1;
    assert_int_equal(first + missing + last, total);
    assert_memory_equal(text, all, first);
    assert_memory_equal(text + kept.size - last, all + total - last, last);
}

/* Random limits, budgets and parts. */
static void test_random(void **state)
{
    char *all = numbers(20000);
    (void)state;
    for (int i = 0; i < 3000; i++) {
        size_t limit = draw(4000), least = draw((unsigned)limit + 1), total = 1 + draw(20000);
        budget.limit_bytes = draw(3) == 0 ? draw(5000) : 1 << 20;
        struct capture *capture = make(limit, least);
        for (size_t at = 0, size; at < total; at += size) {
            size = 1 + draw(draw(2) == 0 ? 20 : 6000);
            size = size < total - at ? size : total - at;
            assert_int_not_equal(capture_append(capture, 0, 0, all + at, size), STATUS_NOT_FOUND);
        }
        capture_close(capture);
        if (limit > 0)
            check_text(capture, all, total);
        capture_unref(capture);
        assert_int_equal(atomic_load(&budget.kept_bytes), 0);
    }
    free(all);
}

static void test_reading(void **state)
{
    (void)state;
    struct capture *capture = make(100, 4);
    struct buffer out;
    buffer_init(&out, 100);
    assert_int_equal(capture_append(capture, 0, 0, "0123456789", 10), STATUS_OK);
    assert_int_equal(capture_read(capture, 3, 4, &out), 10);
    assert_bytes(buffer_bytes(&out), "3456");
    buffer_clear(&out);
    assert_int_equal(capture_read(capture, 8, 4, &out), 10);
    assert_bytes(buffer_bytes(&out), "89");
    buffer_clear(&out);
    assert_int_equal(capture_read(capture, 10, 4, &out), 10);
    assert_int_equal(capture_read(capture, UINT64_MAX, 4, &out), 10);
    assert_int_equal(out.size, 0);
    buffer_deinit(&out);
    capture_unref(capture);
}

enum { WRITES = 2000 };

static void *write_much(void *arg)
{
    enum status status = STATUS_OK;
    for (int i = 0; i < WRITES; i++)
        status = capture_append(arg, 0, 0, "0123456789", 10);
    if (status != STATUS_OK && status != STATUS_TOO_LARGE) /* cmocka's assertions only work in the main thread */
        abort();
    capture_unref(arg);
    return NULL;
}

static void test_many_threads(void **state)
{
    (void)state;
    pthread_t threads[4];
    struct capture *capture = make(30000, 10);
    struct buffer out;
    buffer_init(&out, 1 << 20);
    for (int i = 0; i < 4; i++)
        assert_int_equal(pthread_create(&threads[i], NULL, write_much, capture_ref(capture)), 0);
    for (int i = 0; i < 100; i++) {
        buffer_clear(&out);
        (void)capture_read(capture, 0, 1 << 20, &out);
        assert_int_equal(out.size % 10, 0);
    }
    for (int i = 0; i < 4; i++)
        assert_int_equal(pthread_join(threads[i], NULL), 0);
    capture_close(capture);
    assert_int_equal(capture_total(capture), 4 * WRITES * 10);
    assert_int_equal(capture_kept(capture).size, 30000 + strlen("\n... 50000 bytes left out ...\n"));
    buffer_deinit(&out);
    capture_unref(capture);
    assert_int_equal(atomic_load(&budget.kept_bytes), 0);
}

static struct output_marks marks_of(struct capture *capture)
{
    struct output_marks marks;
    struct buffer encoded;
    buffer_init(&encoded, OUTPUT_MARKS_ENCODED_MAX);
    capture_marks(capture, &encoded);
    assert_true(output_marks_decode(buffer_bytes(&encoded), &marks));
    buffer_deinit(&encoded);
    return marks;
}

static void assert_mark(const struct output_marks *marks, uint32_t index, uint64_t offset, int64_t at_ms,
                        uint8_t stream)
{
    assert_true(index < marks->count);
    assert_int_equal(marks->items[index].offset, offset);
    assert_int_equal(marks->items[index].at_ms, at_ms);
    assert_int_equal(marks->items[index].stream, stream);
}

/* Marks have offsets in the text, also behind the line about the bytes that are left out. */
static void test_marks(void **state)
{
    (void)state;
    struct capture *capture = make(100, 10);
    char block[90] = {0};
    OK_APPEND(capture, 1000, 1, "ab\n", 3);
    OK_APPEND(capture, 1000, 1, "cd\n", 3);
    OK_APPEND(capture, 1000, 2, "ef\n", 3);
    OK_APPEND(capture, 2000, 2, "gh\n", 3);
    struct output_marks marks = marks_of(capture);
    assert_int_equal(marks.count, 3);
    assert_mark(&marks, 0, 0, 1000, 1);
    assert_mark(&marks, 1, 6, 1000, 2);
    assert_mark(&marks, 2, 9, 2000, 2);
    output_marks_deinit(&marks);

    for (int i = 0; i < 9; i++)
        (void)!capture_append(capture, 3000 + i, 1, block, sizeof block);
    (void)!capture_append(capture, 4000, 2, block, 10);
    capture_close(capture);
    marks = marks_of(capture);
    size_t size = capture_kept(capture).size;
    assert_mark(&marks, 3, 12, 3000, 1);
    assert_mark(&marks, 4, 50, 0, 0);
    assert_mark(&marks, 5, size - 50, 3008, 1);
    assert_mark(&marks, 6, size - 10, 4000, 2);
    assert_int_equal(marks.count, 7);
    output_marks_deinit(&marks);
    capture_unref(capture);
    assert_int_equal(atomic_load(&budget.marks), 0);
}

/* However many pieces there are, the marks stay few, and are as exact as possible. */
static void test_many_marks(void **state)
{
    enum { PIECES = 100000 };
    (void)state;
    struct capture *capture = make(1 << 20, 10);
    for (int i = 0; i < PIECES; i++)
        OK_APPEND(capture, 1000 + i * 10, i % 100 == 99 ? 2 : 1, "x", 1);
    struct output_marks marks = marks_of(capture);
    assert_in_range(marks.count, OUTPUT_MARKS_MAX / 4, OUTPUT_MARKS_MAX);
    for (uint32_t i = 0; i < marks.count; i++) {
        const struct output_mark *mark = &marks.items[i];
        uint64_t next = i + 1 < marks.count ? marks.items[i + 1].offset : PIECES;
        assert_int_equal(mark->at_ms, 1000 + (int64_t)mark->offset * 10);
        assert_int_equal(mark->stream, mark->offset % 100 == 99 ? 2 : 1);
        assert_in_range(next - mark->offset, 1, 100);
    }
    output_marks_deinit(&marks);
    capture_unref(capture);
}

/* Streams that alternate too often become unknown. */
static void test_too_many_changes_of_the_stream(void **state)
{
    (void)state;
    struct capture *capture = make(1 << 20, 10);
    for (int i = 0; i < 50000; i++)
        OK_APPEND(capture, 1000 - i % 7, i % 2 + 1, "x", 1);
    struct output_marks marks = marks_of(capture);
    assert_in_range(marks.count, 1, OUTPUT_MARKS_MAX);
    assert_int_equal(marks.items[0].stream, 0);
    output_marks_deinit(&marks);
    capture_unref(capture);
}

static void test_damaged_marks(void **state)
{
    static const uint8_t rows[][18] = {{2}, {0}};
    struct output_marks marks;
    (void)state;
    for (size_t i = 0; i < 2; i++)
        assert_false(output_marks_decode((struct bytes){rows[i], sizeof rows[i]}, &marks));
    for (size_t size = 0; size < 18; size++)
        assert_false(output_marks_decode((struct bytes){"\1\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0", size}, &marks));
    assert_int_equal(marks.count, 0);
}

/* --- recent output --- */

static char byte_at(uint64_t position)
{
    return (char)('!' + position * 2654435761U / 7 % 90);
}

static void assert_ends_at(const struct buffer *piece, uint64_t end)
{
    for (size_t i = 0; i < piece->size; i++)
        assert_int_equal(piece->data[i], byte_at(end - piece->size + i));
}

static void append_next(struct capture *capture, size_t size)
{
    char data[2000];
    for (size_t i = 0; i < size; i++)
        data[i] = byte_at(capture_total(capture) + i);
    assert_int_not_equal(capture_append(capture, 0, 0, data, size), STATUS_NOT_FOUND);
}

/* Passes the text of the original to the copy, and then its recent output after *position. */
static void pass_on(struct capture *original, struct capture *copy, uint64_t *position, size_t piece_max)
{
    auto_buffer struct buffer piece = {.limit = 2000};
    (void)capture_read(original, capture_total(copy), piece.limit, &piece);
    assert_int_equal(capture_append(copy, 0, 0, piece.data, piece.size), STATUS_OK);
    for (;;) {
        buffer_clear(&piece);
        const uint64_t end = capture_read_recent(original, *position, piece_max, &piece);
        if (piece.size == 0)
            return;
        assert_ends_at(&piece, end);
        capture_copy_recent(copy, end - piece.size, buffer_bytes(&piece));
        *position = end;
    }
}

/* In odd seeds the job can be faster than its readers. In the others, a reader of the copy must miss no byte. */
static void test_recent_output_reaches_the_readers_of_a_copy(void **state)
{
    (void)state;
    for (unsigned seed = 1; seed <= 200; seed++) {
        unsigned random = seed;
        struct capture *original = make(1000, 10), *copy = make(1000, 10);
        uint64_t sent = 0, seen = 500;
        while (capture_total(original) < 6000) {
            append_next(original, 1 + (size_t)rand_r(&random) % (seed % 2 == 1 ? 2000 : 500));
            pass_on(original, copy, &sent, 1 + (size_t)rand_r(&random) % 700);
            assert_true(budget.kept_bytes <= (int64_t)2 * (1000 + CAPTURE_GAP_LINE_MAX));

            while (seen < capture_total(original)) {
                auto_buffer struct buffer piece = {.limit = 300};
                const uint64_t end = capture_read_copied_recent(copy, seen, piece.limit, &piece);
                assert_true(piece.size > 0 && end - piece.size >= seen);
                assert_true(seed % 2 == 1 || end - piece.size == seen);
                assert_ends_at(&piece, end);
                seen = end;
            }
        }

        capture_close(original);
        pass_on(original, copy, &sent, 1);
        assert_true(budget.kept_bytes <= (int64_t)2 * (1000 + CAPTURE_GAP_LINE_MAX));
        capture_close_copy(copy, capture_total(original), (struct bytes){NULL, 0});
        assert_memory_equal(capture_kept(copy).data, capture_kept(original).data, capture_kept(original).size);
        capture_unref(original);
        capture_unref(copy);
        assert_int_equal(budget.kept_bytes, 0);
    }
}

static void test_a_copy_says_that_it_gets_no_recent_output(void **state)
{
    (void)state;
    struct capture *copy = make(1000, 10);
    auto_buffer struct buffer piece = {.limit = 100};
    append_next(copy, 499);
    assert_int_equal(capture_read_copied_recent(copy, 499, 100, &piece), 499);
    append_next(copy, 1);
    assert_int_equal(capture_read_copied_recent(copy, 500, 100, &piece), 0);
    capture_close_copy(copy, 7000, (struct bytes){NULL, 0});
    assert_int_equal(capture_read_copied_recent(copy, 500, 100, &piece), 7000);
    assert_int_equal(piece.size, 0);
    capture_unref(copy);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(test_recent_output_reaches_the_readers_of_a_copy, setup),
        cmocka_unit_test_setup(test_a_copy_says_that_it_gets_no_recent_output, setup),
        cmocka_unit_test_setup(test_all_of_it, setup),
        cmocka_unit_test_setup(test_head_and_tail, setup),
        cmocka_unit_test_setup(test_first_and_last_part, setup),
        cmocka_unit_test_setup(test_hardly_beyond_the_limit, setup),
        cmocka_unit_test_setup(test_reading_before_the_end, setup),
        cmocka_unit_test_setup(test_parts_end_with_a_character, setup),
        cmocka_unit_test_setup(test_characters_stay_whole, setup),
        cmocka_unit_test_setup(test_nothing_may_be_kept, setup),
        cmocka_unit_test_setup(test_budget, setup),
        cmocka_unit_test_setup(test_budget_in_the_last_part, setup),
        cmocka_unit_test_setup(test_random, setup),
        cmocka_unit_test_setup(test_reading, setup),
        cmocka_unit_test_setup(test_many_threads, setup),
        cmocka_unit_test_setup(test_marks, setup),
        cmocka_unit_test_setup(test_many_marks, setup),
        cmocka_unit_test_setup(test_too_many_changes_of_the_stream, setup),
        cmocka_unit_test_setup(test_damaged_marks, setup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
