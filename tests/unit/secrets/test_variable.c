/* Variables as the state has them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "lib/base/limits.h"
#include "lib/secrets/variable.h"

static const char keys[] = "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef";
static struct error err;
static struct keyring *keyring;
static struct buffer document, value;

static int begin(void **state)
{
    (void)state;
    keyring = keyring_new();
    buffer_init(&document, ENTRY_SIZE_MAX);
    buffer_init(&value, PLUGIN_SECRET_MAX);
    return keyring == NULL || keyring_parse(keyring, "keys", (struct bytes){keys, sizeof keys - 1}, &err) != STATUS_OK;
}

static int end(void **state)
{
    (void)state;
    keyring_free(keyring);
    buffer_deinit(&document);
    buffer_deinit(&value);
    return 0;
}

static void plain_values_stand_there(void **state)
{
    struct variable variable;
    (void)state;
    assert_int_equal(variable_write(NULL, "A", "1 \"x\"\n", false, &document, &err), STATUS_OK);
    assert_string_equal(document.data, "{\"name\":\"A\",\"value\":\"1 \\\"x\\\"\\n\",\"secret\":false}");
    assert_int_equal(variable_read(NULL, "A", buffer_bytes(&document), &variable, &value, &err), STATUS_OK);
    assert_string_equal(value.data, "1 \"x\"\n");
    assert_false(variable.is_secret);
}

static void secret_values_do_not(void **state)
{
    struct variable variable;
    (void)state;
    assert_int_equal(variable_write(keyring, "A", "s3cret", true, &document, &err), STATUS_OK);
    assert_null(strstr(document.data, "s3cret"));
    assert_int_equal(variable_look("A", buffer_bytes(&document), &variable, &err), STATUS_OK);
    assert_true(variable.is_secret);
    assert_int_equal(strlen(variable.key), 16);
    assert_int_equal(variable_read(keyring, "A", buffer_bytes(&document), &variable, &value, &err), STATUS_OK);
    assert_string_equal(value.data, "s3cret");
    assert_int_equal(variable_read(NULL, "A", buffer_bytes(&document), &variable, &value, &err), STATUS_NOT_FOUND);
    assert_string_equal(err.message, "the variable \"A\": this node has no secrets.key_file");
    assert_int_equal(variable_read(keyring, "B", buffer_bytes(&document), &variable, &value, &err), STATUS_CORRUPT);
}

static void damaged_rows_are_refused(void **state)
{
    static const char *const wrong[] = {"",
                                        "{",
                                        "[]",
                                        "{}",
                                        "{\"value\":1}",
                                        "{\"value\":\"x\",\"secret\":true}",
                                        "{\"value\":\"x\",\"secret\":true,\"key\":\"0123456789abcdef0\"}"};
    struct variable variable;
    (void)state;
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++)
        assert_int_not_equal(
            variable_read(keyring, "A", (struct bytes){wrong[i], strlen(wrong[i])}, &variable, &value, &err),
            STATUS_OK);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(plain_values_stand_there, begin, end),
        cmocka_unit_test_setup_teardown(secret_values_do_not, begin, end),
        cmocka_unit_test_setup_teardown(damaged_rows_are_refused, begin, end),
    };
    return cmocka_run_group_tests_name("variable", tests, NULL, NULL);
}
