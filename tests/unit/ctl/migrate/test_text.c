/* Files with the encodings of different editors. */
#include "migrate.h"

static void assert_refused(struct bytes file, enum migrate_form form, const char *message)
{
    struct migrate_text text;
    struct error err;
    assert_int_equal(migrate_text_decode(file.data, file.size, "file", form, &text, &err), STATUS_MALFORMED);
    assert_contains(err.message, message);
}
#define FILE_OF(literal) ((struct bytes){literal, sizeof(literal) - 1})

static void test_another_encoding_is_named(void **state)
{
    (void)state;
    assert_refused(FILE_OF("\xff\xfe#\0\n\0x\0"), MIGRATE_LINES, "file:1: this is UTF-16");
    assert_refused(FILE_OF("\xfe\xff\0#\0\n\0x"), MIGRATE_LINES, "file:1: this is UTF-16");
    assert_refused(FILE_OF("#\0\n\0x\0"), MIGRATE_LINES, "file:2: this is UTF-16");
    assert_refused(FILE_OF("{\0}\0"), MIGRATE_DOCUMENT, "file:1: this is UTF-16");
    assert_refused(FILE_OF("[global]\nx = caf\xe9\n"), MIGRATE_DOCUMENT, "file:2: this is not UTF-8 text");
}

static void test_a_line_that_is_not_utf8_is_left_out(void **state)
{
    struct migration migration = migrated_crontab("@daily rm caf\xe9\n@daily x\nA=caf\xe9\n@daily y\n",
                                                  (struct crontab_options){.format = CRONTAB_USER});
    (void)state;
    assert_int_equal(migration.count, 1);
    assert_int_equal(migration.left_out, 2);
    assert_member(&migration, 0, "command", "\"x\"");
    assert_warned(&migration, -1, "left out, as it is not UTF-8 text; save the file as UTF-8");
    assert_warned(&migration, -1, "left out, as a variable above it is not UTF-8 text");
    migration_deinit(&migration);
}

static void test_any_byte_in_a_comment_line(void **state)
{
    (void)state;
    for (int byte = 0; byte < 256; byte++) {
        char file[] = "# a_b_\n@daily x\n";
        file[3] = file[5] = (char)(byte == '\n' ? ' ' : byte);

        struct migration migration;
        struct migrate_text text;
        struct error err;
        assert_int_equal(migration_init(&migration, "file", &err), STATUS_OK);
        assert_int_equal(migrate_text_decode(file, sizeof file - 1, "file", MIGRATE_LINES, &text, &err), STATUS_OK);
        migrate_crontab(&migration, &text, &(struct crontab_options){.format = CRONTAB_USER, .timezone = "UTC"});
        assert_int_equal(migration.count, 1);
        assert_member(&migration, 0, "command", "\"x\"");
        assert_member(&migration, 0, "enabled", "");
        assert_true(utf8_valid(migration.jobs[0].comments.data, migration.jobs[0].comments.size, NULL));
        migrate_text_deinit(&text);
        migration_deinit(&migration);
    }
}

static void test_a_comment_after_the_command(void **state)
{
    static const char *const comments[] = {"@daily x # caf\xe9\n",
                                           "@daily x \"$(date +\\%F)\" '#' ${HOME}\t#\xe9 (\xfc)\n"};
    static const char *const arguments[] = {"@daily x#\xe9\n",
                                            "@daily x ' # \xe9'\n",
                                            "@daily x \" # \xe9\"\n",
                                            "@daily x \\ #\xe9\n",
                                            "@daily x \\\\ #\xe9\n",
                                            "@daily x `y #` \xe9\n",
                                            "@daily x ${A:- #\xe9}\n",
                                            "@daily x $'\\' #\xe9'\n",
                                            "@daily x \"$(y \" #\xe9\")\"\n",
                                            "@daily x # input%caf\xe9\n",
                                            "@daily x%input # \xe9\n",
                                            "@daily x \xe9 # y\n",
                                            "A=x # \xe9\n@daily x\n"};
    (void)state;
    for (size_t i = 0; i < sizeof comments / sizeof *comments; i++) {
        struct migration migration = migrated_crontab(comments[i], (struct crontab_options){.format = CRONTAB_USER});
        assert_int_equal(migration.count, 1);
        assert_member(&migration, 0, "enabled", "");
        if (i == 0)
            assert_member(&migration, 0, "command", "\"x # caf?\"");
        migration_deinit(&migration);
    }
    for (size_t i = 0; i < sizeof arguments / sizeof *arguments; i++) {
        struct migration migration = migrated_crontab(arguments[i], (struct crontab_options){.format = CRONTAB_USER});
        assert_int_equal(migration.count, 0);
        assert_warned(&migration, -1, "not UTF-8 text");
        migration_deinit(&migration);
    }
}

static void test_line_ends(void **state)
{
    struct migration migration =
        migrated_crontab("0 0 * * * x 2>&1\r\n\r\n0 1 * * * y\r", (struct crontab_options){.format = CRONTAB_USER});
    (void)state;
    assert_member(&migration, 0, "command", "\"x 2>&1\"");
    assert_member(&migration, 1, "command", "\"y\"");
    assert_warned(&migration, -1, "lines end in CR LF");
    assert_warned(&migration, -1, "the last line has no newline; Debian's cron ignores such a file");
    migration_deinit(&migration);
    migration = migrated_crontab("\xef\xbb\xbf"
                                 "0 0 * * * x\n",
                                 (struct crontab_options){.format = CRONTAB_USER});
    assert_member(&migration, 0, "schedule", "\"0 0 * * *\"");
    assert_warned(&migration, -1, "byte order mark");
    migration_deinit(&migration);
}

static void test_empty(void **state)
{
    struct migration migration = migrated_crontab("", (struct crontab_options){.format = CRONTAB_GUESS});
    (void)state;
    assert_int_equal(migration.count, 0);
    migration_deinit(&migration);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_another_encoding_is_named),
                                       cmocka_unit_test(test_a_line_that_is_not_utf8_is_left_out),
                                       cmocka_unit_test(test_any_byte_in_a_comment_line),
                                       cmocka_unit_test(test_a_comment_after_the_command),
                                       cmocka_unit_test(test_line_ends),
                                       cmocka_unit_test(test_empty)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
