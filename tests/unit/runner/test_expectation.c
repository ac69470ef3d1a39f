/* The rules of `expect` against output in any pieces. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "exec/attempt/expectation.h"
#include "lib/base/codec.h"

#define BOTH "{\"output_contains\": [\"saved\"], \"output_lacks\": [\"ERROR\"]}"
#define MISSING "the output does not contain \"saved\" (expect.output_contains)"
#define PRESENT "the output contains \"ERROR\" (expect.output_lacks)"

static struct buffer rules;
static struct attempt_facts facts;

static int end(void **state)
{
    (void)state;
    output_watch_unref(facts.watch);
    buffer_deinit(&rules);
    facts = (struct attempt_facts){.watch = NULL};
    return 0;
}

static void begin(const char *json)
{
    cJSON *expect = cJSON_Parse(json);
    (void)end(NULL);
    buffer_init(&rules, 1 << 20);
    expectation_encode(expect, &rules);
    cJSON_Delete(expect);
    assert_true(expectation_is_valid(buffer_bytes(&rules)));
    assert_true(output_watch_new(buffer_bytes(&rules), &facts.watch));
}

static void print(int32_t stream, const char *text, size_t piece)
{
    for (size_t size = strlen(text), at = 0; at < size; at += piece)
        output_watch_write(facts.watch, stream, (struct bytes){text + at, size - at < piece ? size - at : piece});
}

static const char *verdict(void)
{
    static char error[ERROR_TEXT_SIZE];
    return expectation_is_broken(buffer_bytes(&rules), &facts, error) ? error : "";
}

static void test_texts_are_found_in_any_pieces_and_colours(void **state)
{
    static const char *const cases[][2] = {
        {"", MISSING},
        {"it is sasaved\n", ""},
        {"Saved sav\ned", MISSING},
        {"saved ERERROR", PRESENT},
        {"sa\033[1;31mve\033[0md", ""},
        {"saved E\033(B\033[mRR\033=OR", PRESENT},
        {"sa\033]8;;http://ERROR\033\\ve\033]0;ERROR\ad", ""},
        {"\033]0;never ends\nsaved", ""},
        {"\033[31\nsaved", ""},
        {"sav\033[\ned", MISSING},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        for (size_t piece = 1; piece < 50; piece++) {
            begin(BOTH);
            print(1, cases[i][0], piece);
            assert_string_equal(verdict(), cases[i][1]);
        }
}

static void test_streams_do_not_mix(void **state)
{
    (void)state;
    begin(BOTH);
    print(1, "ERR", 9);
    print(2, "OR sa", 9);
    print(1, "\n", 9);
    print(2, "ved", 9);
    assert_string_equal(verdict(), "");
}

static void test_the_longest_text_is_found_across_long_pieces(void **state)
{
    static char output[9000], json[400];
    (void)state;
    memset(stpcpy(json, "{\"output_contains\": [\""), 'x', EXPECT_TEXT_MAX);
    memcpy(json + strlen(json), "\"]}", 4);
    for (size_t at = 8192 - EXPECT_TEXT_MAX - 1; at <= 8193; at++)
        for (size_t size = EXPECT_TEXT_MAX - 1; size <= EXPECT_TEXT_MAX; size++) {
            memset(output, '.', sizeof output - 1);
            memset(output + at, 'x', size);
            begin(json);
            print(3, output, sizeof output);
            assert_int_equal(verdict()[0] == '\0', size == EXPECT_TEXT_MAX);
        }
}

static void test_lost_output_proves_only_what_was_seen(void **state)
{
    (void)state;
    begin("{\"output_contains\": [\"saved\"]}");
    facts.is_output_lost = true;
    assert_non_null(strstr(verdict(), "is lost, and may or may not contain \"saved\""));
    print(1, "saved", 9);
    assert_string_equal(verdict(), "");
    begin(BOTH);
    facts.is_output_lost = true;
    print(1, "saved", 9);
    assert_non_null(strstr(verdict(), "is lost, and may or may not contain \"ERROR\" (expect.output_lacks)"));
    print(1, "ERROR", 9);
    assert_string_equal(verdict(), PRESENT);
}

static void test_min_duration(void **state)
{
    (void)state;
    begin("{\"min_duration\": \"10m\"}");
    assert_null(facts.watch);
    facts = (struct attempt_facts){.duration_ms = 599999, .is_output_lost = true};
    assert_string_equal(verdict(), "the run took less than 10m (expect.min_duration)");
    facts.duration_ms++;
    assert_string_equal(verdict(), "");
}

static void test_damaged_rules_are_refused(void **state)
{
    (void)state;
    begin("{}");
    for (int i = 0; i <= 2 * EXPECT_TEXTS_MAX; i++) {
        put_u8(&rules, 1);
        put_blob(&rules, "a", 1);
        assert_int_equal(expectation_is_valid(buffer_bytes(&rules)), i < 2 * EXPECT_TEXTS_MAX);
        assert_false(expectation_is_valid((struct bytes){rules.data, rules.size - 1}));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_texts_are_found_in_any_pieces_and_colours),
        cmocka_unit_test(test_streams_do_not_mix),
        cmocka_unit_test(test_the_longest_text_is_found_across_long_pieces),
        cmocka_unit_test(test_lost_output_proves_only_what_was_seen),
        cmocka_unit_test(test_min_duration),
        cmocka_unit_test(test_damaged_rules_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, end);
}
