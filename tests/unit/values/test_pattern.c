/* Patterns of parameters: their syntax, their limits, and their time. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <regex.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "lib/base/limits.h"
#include "state/values/pattern.h"

static bool matches(const char *text, const char *value)
{
    struct pattern *pattern = NULL;
    struct error err;
    if (pattern_compile(text, &pattern, &err) != STATUS_OK)
        fail_msg("%s: %s", text, err.message);
    const bool is_match = pattern_matches(pattern, (struct bytes){value, strlen(value)});
    free(pattern);
    return is_match;
}

static void assert_refused(const char *text, const char *part)
{
    struct pattern *pattern = NULL;
    struct error err;
    if (pattern_compile(text, &pattern, &err) != STATUS_INVALID || strstr(err.message, part) == NULL)
        fail_msg("%s is not refused with \"%s\"", text, part);
}

static void test_syntax(void **state)
{
    static const char *const cases[][3] = {
        /* pattern, a match, no match */
        {"[a-z]+", "abc", "abc\n"},
        {"^eu|us$", "us", "eu-west"},
        {"\\d{4}-\\d\\d", "2027-01", "227-01"},
        {".{1,3}", "äö€", "a\nb"},
        {"[^/]*", "😀 x", "a/b"},
        {"[à-ü]\\W", "é€", "€é"},
        {"[]a-]+", "]-a", "b"},
        {"[\\w.]+@(?:a|b)\\.org", "x.y@b.org", "x.y@b-org"},
        {"\\S\\s\\D\\$\\n", "a\tb$\n", "a\t1$\n"},
        {"a+?(){9999}", "aa", ""},
        {"", "", "a"},
        {".*", "", "\xff"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        if (!matches(cases[i][0], cases[i][1]) || matches(cases[i][0], cases[i][2]))
            fail_msg("%s", cases[i][0]);
}

static void test_refusals(void **state)
{
    static const char *const cases[][2] = {
        {"(a", "lacks a )"},  {"a)", "lacks a ("}, {"[a", "lacks a ]"},         {"[a-", "ends too early"},
        {"a\\", "too early"}, {"[z-a]", "range"},  {"*.csv", "wrong place"},    {"a$b", "wrong place"},
        {"(a)\\1", "escape"}, {"[\\D]", "escape"}, {"(?=a)", "only (?:"},       {"[[:alpha:]]", "a-z"},
        {"a{3,2}", "count"},  {"a{0}", "count"},   {"a{99999999999}", "count"}, {"((a{99}){99}){99}", "256"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        assert_refused(cases[i][0], cases[i][1]);
}

static void test_limits(void **state)
{
    char text[PARAM_PATTERN_MAX + 2] = "";
    (void)state;
    memset(text, 'a', PARAM_PATTERN_MAX);
    assert_true(matches(text, text));
    assert_true(matches("a{1,256}", text));
    assert_refused("a{257}", "more than 256");
    text[PARAM_PATTERN_MAX] = '?';
    assert_refused(text, "longer");
}

static uint32_t pick(uint32_t *seed, uint32_t count)
{
    *seed = *seed * 1664525 + 1013904223;
    return (*seed >> 16) % count;
}

static void append_random(struct buffer *out, uint32_t *seed, int depth)
{
    static const char *const atoms[] = {"a", "b", "c", ".", "[ab]", "[^a]"};
    static const char *const counts[] = {"", "", "", "*", "+", "?", "{2}", "{0,2}", "{2,3}", "{2,}"};
    for (uint32_t left = 1 + pick(seed, 3); left > 0; left--) {
        if (depth > 0 && pick(seed, 3) == 0) {
            buffer_append_char(out, '(');
            append_random(out, seed, depth - 1);
            buffer_append_char(out, ')');
        } else {
            buffer_append_string(out, atoms[pick(seed, 6)]);
        }
        buffer_append_string(out, counts[pick(seed, 10)]);
        buffer_append_string(out, left > 1 && pick(seed, 4) == 0 ? "|" : "");
    }
}

static void compare_with_libc(const char *text, uint32_t *seed)
{
    char whole[PARAM_PATTERN_MAX + 8];
    struct pattern *pattern = NULL;
    struct error err;
    regex_t other;
    (void)snprintf(whole, sizeof whole, "^(%s)$", text);
    assert_int_equal(regcomp(&other, whole, REG_EXTENDED | REG_NOSUB), 0);
    assert_int_equal(pattern_compile(text, &pattern, &err), STATUS_OK);
    for (int i = 0; i < 40; i++) {
        char value[8] = "";
        for (uint32_t at = pick(seed, sizeof value); at-- > 0;)
            value[at] = (char)('a' + pick(seed, 3));
        if (pattern_matches(pattern, (struct bytes){value, strlen(value)}) != (regexec(&other, value, 0, NULL, 0) == 0))
            fail_msg("%s on \"%s\"", text, value);
    }
    free(pattern);
    regfree(&other);
}

static void test_agrees_with_libc(void **state)
{
    struct buffer text;
    uint32_t seed = 1;
    (void)state;
    buffer_init(&text, PARAM_PATTERN_MAX);
    for (int i = 0; i < 500; i++) {
        buffer_clear(&text);
        append_random(&text, &seed, 1);
        compare_with_libc(text.data, &seed);
    }
    buffer_deinit(&text);
}

/* Their positions lie in several words of a set. */
static void test_copies_keep_their_classes(void **state)
{
    char value[300] = "";
    (void)state;
    for (size_t count = 1; count <= 86; count++) {
        memcpy(value + 3 * (count - 1), count % 2 ? "\xc3\xa9x" : "abx", 3);
        assert_int_equal(matches("((a[^a]|\xc3\xa9)x){50,64}", value), count >= 50 && count <= 64);
        assert_int_equal(matches("(((a[^a]|\xc3\xa9)x){21}){1,3}", value), count % 21 == 0 && count <= 63);
    }
}

/* A search with backtracking would not end on these. */
static void test_time_is_linear(void **state)
{
    static const char *const patterns[] = {"[a-z0-9-]+b", "(a+)+b", "(a|a?)+b", "(.*){255}b"};
    static char value[RUN_PARAMS_BYTES_MAX];
    (void)state;
    memset(value, 'a', sizeof value - 1);
    for (size_t i = 0; i < sizeof patterns / sizeof *patterns; i++) {
        const clock_t begin = clock();
        assert_false(matches(patterns[i], value));
        print_message("%s: %.0f ns for each byte\n", patterns[i],
                      (double)(clock() - begin) * 1e9 / CLOCKS_PER_SEC / sizeof value);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_syntax),
                                       cmocka_unit_test(test_refusals),
                                       cmocka_unit_test(test_limits),
                                       cmocka_unit_test(test_agrees_with_libc),
                                       cmocka_unit_test(test_copies_keep_their_classes),
                                       cmocka_unit_test(test_time_is_linear)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
