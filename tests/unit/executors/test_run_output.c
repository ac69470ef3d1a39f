/* Labels of separate streams: however the output of two streams is split, each stream can be extracted from the text
 * again. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "run_output.h"

enum { TEXT_MAX = 1 << 20, ROUNDS = 400 };

static char kept[TEXT_MAX];
static size_t kept_size;
static int32_t last_stream;

static int32_t take_output(const struct chronos_host *host, uint64_t token, int32_t stream, const void *data,
                           uint64_t size)
{
    (void)host;
    (void)token;
    assert_true(stream == CHRONOS_STREAM_STDOUT || stream == CHRONOS_STREAM_STDERR);
    last_stream = stream;
    assert_true(kept_size + size <= TEXT_MAX);
    memcpy(kept + kept_size, data, size);
    kept_size += size;
    return CHRONOS_OK;
}

static const void *no_extension(const struct chronos_host *host, const char *id)
{
    (void)host;
    (void)id;
    return NULL;
}

static const struct chronos_host_ops ops = {
    .struct_size = sizeof(ops), .output = take_output, .get_extension = no_extension};
static const struct chronos_host host = {.ops = &ops};

static unsigned draw(unsigned below)
{
    static uint64_t state = 1;

    state = state * UINT64_C(6364136223846793005) + 1442695040888963407;
    return (unsigned)(state >> 33) % below;
}

/* Writes lines of `letter`; some are longer than the stored part of an incomplete line. */
static size_t write_lines(char *out, char letter, bool has_long)
{
    size_t size = 0;

    for (unsigned lines = draw(20); lines > 0; lines--) {
        size_t length = has_long && draw(8) == 0 ? 7990 + draw(9000) : draw(60);
        memset(out + size, letter, length);
        size += length;
        out[size++] = '\n';
    }
    return size;
}

/* Passes the streams in random pieces and a random order. */
static void feed(struct run_output *output, const char *const texts[2], const size_t sizes[2])
{
    size_t at[2] = {0, 0};

    while (at[0] < sizes[0] || at[1] < sizes[1]) {
        unsigned stream = draw(2);
        size_t left = sizes[stream] - at[stream], size = 1 + draw(draw(2) == 0 ? 10 : 10000);
        size = size < left ? size : left;
        run_output_write(output, stream == 0 ? CHRONOS_STREAM_STDOUT : CHRONOS_STREAM_STDERR, 0,
                         texts[stream] + at[stream], size);
        at[stream] += size;
    }
    run_output_end(output, 0, true);
}

/* Extracts the text of a stream, without labels, and for `joined` without line ends. */
static size_t take_stream(int stream, bool joined, char *out)
{
    size_t size = 0, label = strlen(STDERR_LABEL);

    for (size_t at = 0, next; at < kept_size; at = next) {
        const char *newline = memchr(kept + at, '\n', kept_size - at);
        next = newline == NULL ? kept_size : (size_t)(newline + 1 - kept);
        bool is_error = next - at >= label && memcmp(kept + at, STDERR_LABEL, label) == 0;
        at += is_error ? label : 0;
        if (is_error == (stream == 1)) {
            size_t length = next - at - (joined && newline != NULL ? 1 : 0);
            memcpy(out + size, kept + at, length);
            size += length;
        }
    }
    return size;
}

static size_t without_newlines(char *text, size_t size)
{
    size_t left = 0;

    for (size_t i = 0; i < size; i++) {
        if (text[i] != '\n') {
            text[left++] = text[i];
        }
    }
    return left;
}

static void check_round(bool has_long)
{
    static char texts[2][TEXT_MAX], taken[TEXT_MAX];
    size_t sizes[2] = {write_lines(texts[0], 'o', has_long), write_lines(texts[1], 'e', has_long)};
    struct run_output output = {.host = &host, .is_separate = true, .begun = -1};

    kept_size = 0;
    feed(&output, (const char *const[]){texts[0], texts[1]}, sizes);
    run_output_deinit(&output);
    for (int stream = 0; stream < 2; stream++) {
        size_t size = take_stream(stream, has_long, taken);
        sizes[stream] = has_long ? without_newlines(texts[stream], sizes[stream]) : sizes[stream];
        assert_int_equal(size, sizes[stream]);
        assert_memory_equal(taken, texts[stream], size);
    }
}

static void test_streams_can_be_taken_apart(void **state)
{
    (void)state;
    for (int i = 0; i < ROUNDS; i++) {
        check_round(false);
    }
}

/* A long line may be interrupted by a line of the other stream, which adds one line end and nothing else. */
static void test_long_lines(void **state)
{
    (void)state;
    for (int i = 0; i < ROUNDS; i++) {
        check_round(true);
    }
}

/* A part of a long line never ends inside a character. */
static void test_characters(void **state)
{
    static char text[30001];
    struct run_output output = {.host = &host, .is_separate = true, .begun = -1};

    (void)state;
    for (size_t i = 0; i + 3 <= sizeof(text) - 1; i += 3) {
        memcpy(text + i, "\xe2\x82\xac", 3);
    }
    kept_size = 0;
    run_output_write(&output, CHRONOS_STREAM_STDOUT, 0, text, 8500);
    assert_true(kept_size > 7990 && kept_size % 3 == 0);
    run_output_write(&output, CHRONOS_STREAM_STDERR, 0, "x\n", 2);
    run_output_write(&output, CHRONOS_STREAM_STDOUT, 0, text + 8500, 21500);
    run_output_end(&output, 0, true);
    run_output_deinit(&output);
    assert_int_equal(kept_size, 30000 + strlen("\nstderr: x\n"));
}

static void test_each_piece_has_its_stream(void **state)
{
    struct run_output output = {.host = &host, .is_separate = true, .begun = -1};

    (void)state;
    run_output_write(&output, CHRONOS_STREAM_STDERR, 0, "x\n", 2);
    assert_int_equal(last_stream, CHRONOS_STREAM_STDERR);
    run_output_write(&output, CHRONOS_STREAM_STDOUT, 0, "y\n", 2);
    assert_int_equal(last_stream, CHRONOS_STREAM_STDOUT);
    run_output_end(&output, 0, true);
    run_output_deinit(&output);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_streams_can_be_taken_apart),
        cmocka_unit_test(test_long_lines),
        cmocka_unit_test(test_characters),
        cmocka_unit_test(test_each_piece_has_its_stream),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
