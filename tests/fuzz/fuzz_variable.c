/* Any data as a file of keys, and behind a NUL as the row of a variable. Keys that are accepted encrypt and decrypt,
 * and a row gives a value or a message with its name. */
#include <string.h>

#include "check.h"
#include "lib/base/limits.h"
#include "lib/secrets/variable.h"

static void check_keys(const struct keyring *keyring, struct bytes text)
{
    char key[SECRET_KEY_NAME_SIZE];
    struct buffer sealed, plain;
    struct error err;
    buffer_init(&sealed, 2 * text.size + 1000);
    buffer_init(&plain, text.size + 1);
    CHECK(keyring_seal(keyring, "A", text, key, &sealed, &err) == STATUS_OK);
    CHECK(keyring_open(keyring, key, "A", buffer_bytes(&sealed), &plain, &err) == STATUS_OK);
    CHECK(plain.size == text.size && (text.size == 0 || memcmp(plain.data, text.data, text.size) == 0));
    buffer_deinit(&sealed);
    buffer_deinit(&plain);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const uint8_t *end = size > 0 ? memchr(data, '\0', size) : NULL;
    struct bytes keys = {data, end != NULL ? (size_t)(end - data) : size};
    struct bytes row = {data + keys.size + (end != NULL), size - keys.size - (end != NULL)};
    struct keyring *keyring = keyring_new();
    struct variable variable;
    struct buffer value;
    struct error err = {.message = ""};
    CHECK(keyring != NULL);
    if (keyring_parse(keyring, "keys", keys, &err) == STATUS_OK)
        check_keys(keyring, row);
    else
        CHECK(strncmp(err.message, "keys:", 5) == 0);
    buffer_init(&value, size + 1);
    if (variable_read(keyring, "A", row, &variable, &value, &err) != STATUS_OK)
        CHECK(strncmp(err.message, "the variable \"A\": ", 18) == 0);
    buffer_deinit(&value);
    keyring_free(keyring);
    return 0;
}
