/* The keys of secrets.key_file, and what they encrypt. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "lib/base/limits.h"
#include "lib/secrets/keyring.h"

#define ONE "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
#define TWO "FEDCBA9876543210fedcba9876543210fedcba9876543210fedcba9876543210"

static struct error err;

static struct bytes text_of(const char *text)
{
    return (struct bytes){text, strlen(text)};
}

static struct keyring *ring_of(const char *text)
{
    struct keyring *keyring = keyring_new();
    assert_non_null(keyring);
    assert_int_equal(keyring_parse(keyring, "keys", text_of(text), &err), STATUS_OK);
    return keyring;
}

static void texts_come_back(void **state)
{
    struct keyring *keyring = ring_of(ONE);
    char key[SECRET_KEY_NAME_SIZE], current[SECRET_KEY_NAME_SIZE];
    struct buffer sealed, again, plain;
    (void)state;
    buffer_init(&sealed, 2 * PLUGIN_SECRET_MAX);
    buffer_init(&again, 2 * PLUGIN_SECRET_MAX);
    buffer_init(&plain, PLUGIN_SECRET_MAX);
    for (size_t size = 0; size <= PLUGIN_SECRET_MAX; size = size < 20 ? size + 1 : size < 1000 ? 1000 : size + 64536) {
        char *text = malloc(size + 1);
        assert_non_null(text);
        memset(text, 'x', size);
        buffer_clear(&sealed);
        buffer_clear(&again);
        buffer_clear(&plain);
        assert_int_equal(keyring_seal(keyring, "A", (struct bytes){text, size}, key, &sealed, &err), STATUS_OK);
        assert_int_equal(keyring_seal(keyring, "A", (struct bytes){text, size}, key, &again, &err), STATUS_OK);
        assert_string_not_equal(sealed.data, again.data);
        assert_int_equal(keyring_open(keyring, key, "A", buffer_bytes(&sealed), &plain, &err), STATUS_OK);
        assert_int_equal(plain.size, size);
        assert_true(size == 0 || memcmp(plain.data, text, size) == 0);
        free(text);
    }
    assert_true(keyring_current(keyring, current));
    assert_string_equal(current, key);
    buffer_deinit(&sealed);
    buffer_deinit(&again);
    buffer_deinit(&plain);
    keyring_free(keyring);
}

static void changes_are_noticed(void **state)
{
    struct keyring *keyring = ring_of(ONE);
    char key[SECRET_KEY_NAME_SIZE];
    struct buffer sealed, plain;
    (void)state;
    buffer_init(&sealed, 1000);
    buffer_init(&plain, 1000);
    assert_int_equal(keyring_seal(keyring, "A", text_of("secret"), key, &sealed, &err), STATUS_OK);
    assert_int_equal(keyring_open(keyring, key, "B", buffer_bytes(&sealed), &plain, &err), STATUS_CORRUPT);
    for (size_t i = 0; i < sealed.size; i++) {
        char before = sealed.data[i];
        sealed.data[i] = before == 'A' ? 'B' : 'A';
        assert_int_equal(keyring_open(keyring, key, "A", buffer_bytes(&sealed), &plain, &err), STATUS_CORRUPT);
        sealed.data[i] = before;
    }
    for (size_t size = 0; size < sealed.size; size++)
        assert_int_equal(keyring_open(keyring, key, "A", (struct bytes){sealed.data, size}, &plain, &err),
                         STATUS_CORRUPT);
    assert_int_equal(plain.size, 0);
    buffer_deinit(&sealed);
    buffer_deinit(&plain);
    keyring_free(keyring);
}

/* The new key stands first, and the old one stays until everything is encrypted anew. */
static void keys_can_be_exchanged(void **state)
{
    struct keyring *keyring = ring_of(ONE);
    char old[SECRET_KEY_NAME_SIZE], new[SECRET_KEY_NAME_SIZE];
    struct buffer sealed, plain;
    (void)state;
    buffer_init(&sealed, 1000);
    buffer_init(&plain, 1000);
    assert_int_equal(keyring_seal(keyring, "A", text_of("secret"), old, &sealed, &err), STATUS_OK);
    assert_int_equal(keyring_parse(keyring, "keys", text_of("# new\n" TWO "\r\n\n  " ONE "\n"), &err), STATUS_OK);
    assert_int_equal(keyring_open(keyring, old, "A", buffer_bytes(&sealed), &plain, &err), STATUS_OK);
    assert_string_equal(plain.data, "secret");
    assert_true(keyring_current(keyring, new));
    assert_string_not_equal(new, old);
    assert_int_equal(keyring_parse(keyring, "keys", text_of(TWO), &err), STATUS_OK);
    assert_int_equal(keyring_open(keyring, old, "A", buffer_bytes(&sealed), &plain, &err), STATUS_NOT_FOUND);
    assert_non_null(strstr(err.message, old));
    buffer_deinit(&sealed);
    buffer_deinit(&plain);
    keyring_free(keyring);
}

static void nothing_works_without_a_key(void **state)
{
    struct keyring *empty = keyring_new();
    const struct keyring *rings[] = {NULL, empty};
    char key[SECRET_KEY_NAME_SIZE] = "0123456789abcdef";
    struct buffer out;
    (void)state;
    buffer_init(&out, 1000);
    for (int i = 0; i < 2; i++) {
        assert_false(keyring_current(rings[i], key));
        assert_int_equal(keyring_seal(rings[i], "A", text_of("x"), key, &out, &err), STATUS_NOT_FOUND);
        assert_int_equal(keyring_open(rings[i], key, "A", text_of("AAAA"), &out, &err), STATUS_NOT_FOUND);
        assert_non_null(strstr(err.message, "secrets.key_file"));
    }
    keyring_free(empty);
}

static void files_are_checked(void **state)
{
    char many[(SECRET_KEYS_MAX + 1) * 65 + 1] = "";
    struct keyring *keyring = ring_of(ONE);
    char before[SECRET_KEY_NAME_SIZE], after[SECRET_KEY_NAME_SIZE];
    static const struct {
        const char *text, *words;
    } wrong[] = {
        {"", "there is no key"},
        {"# nothing\n", "there is no key"},
        {"\n0123\n", "keys:2: a key has 64 hexadecimal digits"},
        {ONE "0\n", "keys:1:"},
        {"x123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef", "keys:1:"},
    };
    (void)state;
    assert_true(keyring_current(keyring, before));
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        assert_int_equal(keyring_parse(keyring, "keys", text_of(wrong[i].text), &err), STATUS_INVALID);
        assert_non_null(strstr(err.message, wrong[i].words));
    }
    for (int i = 0; i < SECRET_KEYS_MAX; i++)
        strcat(many, TWO "\n");
    assert_int_equal(keyring_parse(keyring, "keys", text_of(many), &err), STATUS_OK);
    assert_int_equal(keyring_parse(keyring, "keys", text_of(ONE), &err), STATUS_OK);
    strcat(many, TWO "\n");
    assert_int_equal(keyring_parse(keyring, "keys", text_of(many), &err), STATUS_TOO_LARGE);
    assert_true(keyring_current(keyring, after)); /* the keys stay after an error */
    assert_string_equal(after, before);
    assert_int_equal(keyring_load(keyring, "/nowhere/keys", &err), STATUS_NOT_FOUND);
    keyring_free(keyring);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(texts_come_back),       cmocka_unit_test(changes_are_noticed),
        cmocka_unit_test(keys_can_be_exchanged), cmocka_unit_test(nothing_works_without_a_key),
        cmocka_unit_test(files_are_checked),
    };
    return cmocka_run_group_tests_name("keyring", tests, NULL, NULL);
}
