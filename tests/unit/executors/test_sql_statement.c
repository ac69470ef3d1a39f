/* Where the statements of a SQL text end, and whether one of them controls transactions. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>

#include "executor_sql/statement.h"

static void test_kinds(void **state)
{
    static const struct {
        const char *text;
        enum statement_kind kind;
    } cases[] = {{"VACUUM", STATEMENT_SINGLE},
                 {"; CALL p(); ; -- done", STATEMENT_SINGLE},
                 {"SELECT CASE WHEN true THEN 1 END", STATEMENT_SINGLE},
                 {"SELECT 'open; COMMIT", STATEMENT_SINGLE},
                 {"SELECT $a$ open; COMMIT", STATEMENT_SINGLE},
                 {"SELECT 1; SELECT 2", STATEMENT_ONE_TRANSACTION},
                 {"/* all */ Copy t TO STDOUT", STATEMENT_ONE_TRANSACTION},
                 {"SELECT 1; beginning", STATEMENT_ONE_TRANSACTION},
                 {"SELECT 1;\r\nrollback", STATEMENT_OWN_TRANSACTIONS},
                 {"SELECT '\\'; END", STATEMENT_OWN_TRANSACTIONS}};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
        if (statement_read(cases[i].text, false).kind != cases[i].kind)
            fail_msg("%s", cases[i].text);
    assert_int_equal(statement_read("SELECT '\\'; END'", true).kind, STATEMENT_SINGLE);
    assert_true(statement_read("-- all\nCALL p();", false).is_routine);
    assert_false(statement_read("CALL p(); CALL q()", false).is_routine);
    assert_true(statement_read("BEGIN; set role x; COMMIT", false).sets_session);
    assert_false(statement_read("SET LOCAL a = 1; SET TRANSACTION READ ONLY; UPDATE t SET a = 1", false).sets_session);
}

/* Each piece is whole, so no sequence of them ends a statement, or hides the end that follows. */
static void test_pieces_hide_only_what_is_in_them(void **state)
{
    static const char *const pieces[] = {"'a;''END'", "E'\\'; END'", "e'a'\n'\\';'", "\"a;\"\"'\"",
                                         "$$;'$$",    "$t$ $$; $t$", "$1",           "/* /*;*/ ' */",
                                         "-- ; '\n",  "a$b$",        "1 - 2",        "type"};
    unsigned seed = 1;
    (void)state;
    for (int round = 0; round < 2000; round++) {
        char text[400];
        int size = snprintf(text, sizeof text, "SELECT");
        for (int count = rand_r(&seed) % 12; count > 0; count--)
            size += snprintf(text + size, sizeof text - (size_t)size, ",%s",
                             pieces[(size_t)rand_r(&seed) % (sizeof pieces / sizeof pieces[0])]);
        const enum statement_kind alone = statement_read(text, false).kind;
        (void)snprintf(text + size, sizeof text - (size_t)size, ";COMMIT");
        if (alone != STATEMENT_SINGLE || statement_read(text, false).kind != STATEMENT_OWN_TRANSACTIONS)
            fail_msg("%s", text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_kinds),
                                       cmocka_unit_test(test_pieces_hide_only_what_is_in_them)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
