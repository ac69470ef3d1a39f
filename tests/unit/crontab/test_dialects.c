/* Random crontabs of --jobs in all dialects. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "../seeds.h"
#include "dialect_laws.h"

#define PICK(state, list) (list)[(size_t)rand_r(state) % (sizeof(list) / sizeof *(list))]

static void append_line(unsigned *state, const char *user, struct buffer *out)
{
    static const char *const others[] = {"A=1", "A = '2'", "B=\"x y\"", "SHELL=/bin/bash", "# note", ""};
    static const char *const fields[] = {"*", "*", "*", "*", "*", "1", "2-5", "*/2", "1,3", "1-6/2"};
    static const char *const last[] = {"*", "*", "MON", "5L", "* 2030", "* * 2030-2040/3", "5-1"};
    static const char *const commands[] = {"date",     "date",      "a=1 env",   "date +%F",
                                           "echo \\%", "echo \\\\", "x ${env:A}"};
    static const char *const ends[] = {"\n", "\r\n", " \n"};
    if (rand_r(state) % 20 == 0) {
        buffer_appendf(out, "@daily %sdate", user);
    } else if (rand_r(state) % 3 == 0) {
        buffer_append_string(out, PICK(state, others));
    } else {
        for (int i = 0; i < 4; i++)
            buffer_appendf(out, "%s ", PICK(state, fields));
        buffer_appendf(out, "%s\t%s", PICK(state, last), user);
        buffer_append_string(out, PICK(state, commands));
    }
    buffer_append_string(out, PICK(state, ends));
}

static void a_text_without_a_dialect_has_one_reading(void **unused)
{
    (void)unused;
    for (struct seeds seeds = seeds_of(3); seeds_next(&seeds);) {
        unsigned state = (unsigned)seeds.current, accepted = 0;
        for (int round = 0; round < 300; round++) {
            auto_buffer struct buffer text = {.limit = 4096};
            for (int i = 0; i < 3; i++)
                append_line(&state, "", &text);
            assert_true(check_dialects(buffer_bytes(&text)));

            auto_json cJSON *documents = read_dialect(CRON_DIALECT_UNNAMED, buffer_bytes(&text));
            accepted += cJSON_GetArraySize(documents) > 0;
        }
        assert_in_range(accepted, 20, 280);
    }
}

static cJSON *read_with_user(unsigned state, const char *user, enum cron_dialect dialect)
{
    auto_buffer struct buffer text = {.limit = 4096};
    for (int i = 0; i < 3; i++)
        append_line(&state, user, &text);
    return read_dialect(dialect, buffer_bytes(&text));
}

static void a_column_with_the_own_user_changes_no_job(void **unused)
{
    (void)unused;
    for (struct seeds seeds = seeds_of(300); seeds_next(&seeds);) {
        const enum cron_dialect dialect = (enum cron_dialect)(seeds.current % 3);
        auto_json cJSON *without = read_with_user((unsigned)seeds.current, "", dialect);
        auto_json cJSON *with = read_with_user((unsigned)seeds.current, "root \t", dialect);
        assert_true(without == NULL ? with == NULL : cJSON_Compare(without, with, true));
    }
}

static void no_byte_of_a_comment_costs_a_job(void **unused)
{
    (void)unused;
    for (int byte = 0; byte < 256; byte++) {
        char text[] = "# a_b\n@daily x # caf\xe9\n";
        text[3] = (char)(byte == '\n' ? ' ' : byte);
        for (enum cron_dialect dialect = CRON_DIALECT_UNNAMED; dialect <= CRON_DIALECT_BUSYBOX; dialect++) {
            auto_json cJSON *documents = read_dialect(dialect, (struct bytes){text, sizeof text - 1});
            assert_int_equal(cJSON_GetArraySize(documents), 1);
        }
    }

    static const char *const refused[] = {"# a\r@daily x\r", "@daily x caf\xe9\n", "A=x # caf\xe9\n@daily x\n"};
    for (size_t i = 0; i < sizeof refused / sizeof *refused; i++)
        assert_null(read_dialect(CRON_DIALECT_CRON, (struct bytes){refused[i], strlen(refused[i])}));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_text_without_a_dialect_has_one_reading),
                                       cmocka_unit_test(a_column_with_the_own_user_changes_no_job),
                                       cmocka_unit_test(no_byte_of_a_comment_costs_a_job)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
