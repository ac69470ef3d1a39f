/* Hexadecimal and base64. */
#include <string.h>

#include "check.h"
#include "lib/base/encoding.h"
#include "lib/base/id.h"

static struct bytes bytes_of(const char *text)
{
    return (struct bytes){text, strlen(text)};
}

static void test_hexadecimal(void **state)
{
    static const char *const wrong[] = {"", "00fa9", "00fa9c0", "11fa9g", "11 a9c", "11fa9\xe1"};
    uint8_t bytes[3];
    char text[7];
    (void)state;
    assert_true(hex_parse(bytes_of("00Fa9C"), bytes, sizeof bytes));
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++)
        assert_false(hex_parse(bytes_of(wrong[i]), bytes, sizeof bytes));
    hex_format(bytes, sizeof bytes, text);
    assert_string_equal(text, "00fa9c");
}

static void test_base64_examples(void **state)
{
    static const char *const rows[][3] = {{"", "", ""},
                                          {"f", "Zg==", "Zg"},
                                          {"fo", "Zm8=", "Zm8"},
                                          {"foobar", "Zm9vYmFy", "Zm9vYmFy"},
                                          {"\xfb\xff", "+/8=", "-_8"}};
    char text[9];
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        assert_int_equal(base64_format(BASE64_STANDARD, rows[i][0], strlen(rows[i][0]), text), strlen(rows[i][1]));
        assert_string_equal(text, rows[i][1]);
        assert_int_equal(base64_format(BASE64_URL, rows[i][0], strlen(rows[i][0]), text), strlen(rows[i][2]));
        assert_string_equal(text, rows[i][2]);
    }
}

static void test_base64_round_trip(void **state)
{
    struct random random;
    (void)state;
    random_seed(&random, 7);
    for (int i = 0; i < 1000; i++) {
        const enum base64_form form = i % 2 ? BASE64_URL : BASE64_STANDARD;
        uint8_t bytes[64];
        struct buffer text, back;
        size_t size = 1 + random_below(&random, sizeof bytes), ignored;
        for (size_t at = 0; at < size; at++)
            bytes[at] = (uint8_t)random_next(&random);
        buffer_init(&text, 256);
        buffer_init(&back, size);
        base64_append(form, &text, bytes, size);
        assert_true(base64_read(form, buffer_bytes(&text), &back));
        assert_int_equal(back.size, size);
        assert_memory_equal(back.data, bytes, size);
        assert_false(base64_parse(form, buffer_bytes(&text), bytes, size - 1, &ignored));
        buffer_deinit(&text);
        buffer_deinit(&back);
    }
}

static void test_base64_refusals(void **state)
{
    static const char *const url[] = {"a", "aaaaa", "aQ==", "a+aa", "a/aa", "ab", "a\naa", " aaa"};
    static const char *const standard[] = {"aQ", "aQ=", "a===", "====", "ab==", "a-aa", "aQ==aaaa", "aaa\n"};
    uint8_t bytes[8];
    size_t size;
    (void)state;
    for (size_t i = 0; i < sizeof url / sizeof *url; i++)
        assert_false(base64_parse(BASE64_URL, bytes_of(url[i]), bytes, sizeof bytes, &size));
    for (size_t i = 0; i < sizeof standard / sizeof *standard; i++)
        assert_false(base64_parse(BASE64_STANDARD, bytes_of(standard[i]), bytes, sizeof bytes, &size));
    assert_false(base64_parse(BASE64_URL, (struct bytes){"aa\0a", 4}, bytes, sizeof bytes, &size));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_hexadecimal),
        cmocka_unit_test(test_base64_examples),
        cmocka_unit_test(test_base64_round_trip),
        cmocka_unit_test(test_base64_refusals),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
