/* Hashes of passwords: which ones are taken, and who matches. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "lib/auth/password.h"

static const char bcrypt[] = "$2a$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW"; /* of "U*U" */
static const char yescrypt[] = "$y$j9T$OjFsfbA5sQLKo1eY7/ARM/$q0JbcX80/dKvZTnev8Q6e7hvy1dYURtmsMAoEFNG6OB"; /* "x" */

static void test_form(void **state)
{
    static const char *const wrong[][2] = {
        {"", "is not a bcrypt or yescrypt hash"},
        {"secret", "is not a bcrypt or yescrypt hash"},
        {"$6$salt$hash", "is not a bcrypt or yescrypt hash"},
        {"$2x$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW", "is not a bcrypt or yescrypt hash"},
        {"$2b$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOe", "is not a complete bcrypt hash"},
        {"$2b$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeWW", "is not a complete bcrypt hash"},
        {"$2b$03$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW", "is not a complete bcrypt hash"},
        {"$2b$", "is not a complete bcrypt hash"},
        {"$2b$15$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW", "takes too long to check"},
        {"$y$jCT$OjFsfbA5sQLKo1eY7/ARM/$q0JbcX80/dKvZTnev8Q6e7hvy1dYURtmsMAoEFNG6OB", "cost above 7"},
        {"$y$j9T$OjFsfbA5sQLKo1eY7/ARM/$q0JbcX80", "is not a complete yescrypt hash"},
        {"$y$j9T$$q0JbcX80/dKvZTnev8Q6e7hvy1dYURtmsMAoEFNG6OB", "is not a complete yescrypt hash"},
        {"$y$j9T", "cost above 7"},
    };
    (void)state;
    assert_null(password_hash_check(bcrypt));
    assert_null(password_hash_check(yescrypt));
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        const char *says = password_hash_check(wrong[i][0]);
        if (says == NULL || strstr(says, wrong[i][1]) == NULL)
            fail_msg("%s: %s", wrong[i][0], says);
    }
    assert_int_equal(BCRYPT_ROUNDS_MAX, 14); /* the message names it */
}

static bool matches(const char *password, const char *hash)
{
    struct error err;
    bool is_same = false;
    assert_int_equal(password_matches(password, hash, &is_same, &err), STATUS_OK);
    return is_same;
}

static void test_matches(void **state)
{
    char made[PASSWORD_HASH_SIZE], again[PASSWORD_HASH_SIZE];
    struct error err;
    (void)state;
    assert_true(matches("U*U", bcrypt));
    assert_false(matches("U*V", bcrypt));
    assert_true(matches("x", yescrypt));
    assert_false(matches("", yescrypt));
    assert_int_equal(password_hash("correct horse", made, &err), STATUS_OK);
    assert_int_equal(password_hash("correct horse", again, &err), STATUS_OK);
    assert_string_not_equal(made, again);
    assert_null(password_hash_check(made));
    assert_true(matches("correct horse", made));
    assert_false(matches("correct horse ", made));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_form), cmocka_unit_test(test_matches)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
