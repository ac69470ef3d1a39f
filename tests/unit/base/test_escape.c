/* Escape sequences of terminals. */
#include "check.h"
#include "lib/base/escape.h"

static const struct {
    const char *output, *text;
} cases[] = {
    {"plain", "plain"},         {"a\033[1;31mred\033[0m.", "ared."},      {"a\033(Bb\0337c", "abc"},
    {"a\033 [b", "ab"}, /* after an intermediate byte, [ ends the sequence */
    {"a\033]0;title\ab", "ab"}, {"a\033]8;;http://x\033\\link", "alink"}, {"a\033Pno end\nb", "a\nb"},
    {"a\033[12\nb", "a\nb"},    {"a\033[1\xc3\xa4", "a\xc3\xa4"},         {"a\033\033[mb\033", "ab"},
};

static void test_each_split_gives_the_same_text(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        const size_t size = strlen(cases[i].output);
        for (size_t split = 0; split <= size; split++) {
            enum escape_state escape = ESCAPE_NONE;
            char text[64];
            size_t kept = escape_strip(&escape, cases[i].output, split, text);
            kept += escape_strip(&escape, cases[i].output + split, size - split, text + kept);
            text[kept] = '\0';
            assert_string_equal(text, cases[i].text);
        }
    }
}

static void test_in_place(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        enum escape_state escape = ESCAPE_NONE;
        char text[64];
        strcpy(text, cases[i].output);
        text[escape_strip(&escape, text, strlen(text), text)] = '\0';
        assert_string_equal(text, cases[i].text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_each_split_gives_the_same_text),
                                       cmocka_unit_test(test_in_place)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
