/* What import-cron reads from the text of a crontab: its edits and its comments; and the command that sends its mail.
 */
#include "migrate.h"

#include <stdlib.h>

#include "ctl/migrate/machine/comments.h"
#include "ctl/migrate/machine/edits.h"
#include "ctl/migrate/machine/sendmail.h"
#include "lib/base/cleanup.h"
#include "lib/base/codec.h"
#include "lib/base/json_get.h"

enum { TEXT_MAX = 1 << 16, CRONTABS = 2000 };

#define A "#moved:aaaaaaaaaaaa "
#define B "#moved:bbbbbbbbbbbb "
#define IMPORTED "TARGET=old\n" A "@daily a\n" B "@daily b\n@reboot c\n"

static struct bytes bytes_of(const char *text)
{
    return (struct bytes){text, strlen(text)};
}

static cJSON *find_edits(const char *imported, const char *now)
{
    struct moved_lines before, after;
    auto_json cJSON *baseline = cJSON_CreateObject();
    assert_true(moved_lines_read(bytes_of(imported), &before));
    assert_true(moved_lines_read(bytes_of(now), &after));
    assert_true(baseline_add_lines(baseline, &before));

    auto_free char *stored = cJSON_PrintUnformatted(baseline);
    assert_null(strstr(stored, "old"));
    assert_null(strstr(stored, "daily"));

    cJSON *edits = baseline_find_edits(baseline, &after);
    free(before.all);
    free(after.all);
    assert_non_null(edits);
    return edits;
}

/* `expected` has the first letter of the key, and the kind or the variable, for each edit. */
static void assert_edits(const char *imported, const char *now, const char *expected)
{
    static const char *const kinds[] = {"back", "replaced", "deleted", "edited"};
    auto_json cJSON *edits = find_edits(imported, now);
    auto_buffer struct buffer found = {.limit = TEXT_MAX};
    const cJSON *edit;
    cJSON_ArrayForEach(edit, edits) {
        const int64_t kind = json_get_int(edit, "kind", 0);
        buffer_appendf(&found, "%s%.1s:%s", found.size > 0 ? " " : "", json_get_text(edit, "key"),
                       kind == EDIT_VARIABLE ? json_get_text(edit, "variable") : kinds[kind]);
    }
    assert_string_equal(found.size > 0 ? found.data : "", expected);
}

static void test_kinds_of_edits(void **state)
{
    (void)state;
    assert_edits(IMPORTED, "TARGET=old\n@daily a\n@daily b\n@reboot c\n", "a:back b:back");
    assert_edits(IMPORTED, "TARGET=new\n@daily a\n" B "@daily b\n", "b:TARGET a:back");
    assert_edits(IMPORTED, IMPORTED "@daily b\n", "b:back");
    assert_edits(IMPORTED, "TARGET=old\n@weekly a\n" B "@daily b\n@reboot c\n", "a:replaced");
    assert_edits(IMPORTED, "TARGET=old\n" B "@daily b\n@reboot c\n", "a:deleted");
    assert_edits(IMPORTED, "TARGET=old\n#" A "@daily a\n" B "@daily b\n", "a:deleted");
    assert_edits(IMPORTED, "", "a:deleted b:deleted");
    assert_edits(IMPORTED, "TARGET=old\n" A "@weekly a\n" B "@daily b\n", "a:edited");
    assert_edits(IMPORTED, "TARGET=old\n" A "@daily a\nMAILTO=\"\"\n" B "@daily b\n", "b:MAILTO");
    assert_edits(IMPORTED, A "@daily a\nTARGET=old\n" B "@daily b\n", "a:TARGET");
    assert_edits(A "@daily a\n", A "@weekly a\n@weekly a\n", "a:edited a:back");
    assert_edits(A "@daily a\n" B "@daily a\n", A "@daily a\n@daily a\n", "b:back");
}

static void test_a_new_line_succeeds_one_line(void **state)
{
    (void)state;
    assert_edits(IMPORTED, "TARGET=old\n5 0 * * * a\n@reboot c\n", "a:replaced b:deleted");
    assert_edits(IMPORTED, "TARGET=old\n5 0 * * * b\n@reboot c\n", "b:replaced a:deleted");
    assert_edits(A "1 0 * * * a\n" B "2 0 * * * b\n", "2 0 * * * other\n", "b:replaced a:deleted");
    assert_edits(IMPORTED, "@weekly x\n@weekly y\n", "a:replaced b:replaced");
}

static void test_what_is_no_edit(void **state)
{
    (void)state;
    assert_edits(IMPORTED, "# new\n\n TARGET = \"old\"\n" B "@daily b\n" A "@daily a", "");
    assert_edits(IMPORTED, IMPORTED "@hourly new\nTARGET=other\n@daily a\n", "");
    assert_edits(IMPORTED, IMPORTED A "@daily a\n", "");
}

static void test_a_further_edit_has_another_id(void **state)
{
    (void)state;
    auto_json cJSON *first = find_edits("X=old\n" A "@daily a\n", "X=1\n" A "@daily a\n");
    auto_json cJSON *same = find_edits("X=old\n" A "@daily a\n", "# why\nX=1\n" A "@daily a\n@daily new\n");
    auto_json cJSON *second = find_edits("X=old\n" A "@daily a\n", "X=2\n" A "@daily a\n");
    assert_string_equal(json_get_text(first->child, "id"), json_get_text(same->child, "id"));
    assert_string_not_equal(json_get_text(first->child, "id"), json_get_text(second->child, "id"));
}

/* A crontab equals itself, new lines of cron change nothing, and each moved line that has gone is one edit. */
static void test_random_crontabs(void **state)
{
    static const char *const pieces[] = {"X=1\n", "X=2\n",    "'a b'=c\n",     "Y=\n",
                                         "\n",    "# text\n", "@daily kept\n", "=\n"};
    uint64_t count = 0;
    (void)state;
    for (int round = 0; round < CRONTABS; round++) {
        auto_buffer struct buffer text = {.limit = TEXT_MAX};
        auto_buffer struct buffer edited = {.limit = TEXT_MAX};
        int gone = 0;
        for (int line = 0; line < 12; line++) {
            count++;
            const uint64_t choice = hash64(1, &count, sizeof count) % 12;
            if (choice < sizeof pieces / sizeof *pieces) {
                buffer_append_string(&text, pieces[choice]);
                buffer_appendf(&edited, "%s@hourly new\n", pieces[choice]);
                continue;
            }

            buffer_appendf(&text, "#moved:%012d @daily %d\n", line, (int)choice % 2);
            if (choice < 11)
                buffer_appendf(&edited, "#moved:%012d @daily %d\n", line, (int)choice % 2);
            gone += choice == 11;
        }

        assert_edits(text.data, text.data, "");
        auto_json cJSON *edits = find_edits(text.data, edited.data);
        assert_int_equal(cJSON_GetArraySize(edits), gone);
    }
}

static void test_tools(void **state)
{
    (void)state;
    assert_string_equal(crontab_find_tool(bytes_of("# managed\n#Ansible: a\n@daily a\n")), "Ansible");
    assert_string_equal(crontab_find_tool(bytes_of("# Begin Whenever generated tasks for: shop\n")), "");
    assert_string_equal(crontab_find_tool(bytes_of("@daily a\n  # Ansible managed")), "");
    assert_string_equal(crontab_find_tool(bytes_of("# AUTOGENERATED by Chef\n")), "");
    assert_null(crontab_find_tool(bytes_of("# unmanaged disks\n@daily /srv/generated/a # managed\n")));
    assert_null(crontab_find_tool(bytes_of("# DO NOT EDIT THIS FILE - edit the master and reinstall.\n"
                                           "# (/srv/generated/crontab installed on Mon Jan  4 15:00:00 2027)\n"
                                           "# (Cron version -- 2.13)\n@daily a\n")));
}

static void test_the_limit_of_cronie(void **state)
{
    (void)state;
    for (int has_variable = 0; has_variable < 2; has_variable++) {
        auto_buffer struct buffer text = {.limit = TEXT_MAX};
        for (int line = 0; line < 330; line++)
            buffer_appendf(&text, "%s#%97d\n\n", has_variable && line == 100 ? "PART=2\n" : "", line);
        assert_int_equal(crontab_overflows_cronie(buffer_bytes(&text)), !has_variable);
    }
}

static void assert_mailed(struct cron_mail mail, const char *header, const char *call)
{
    auto_buffer struct buffer command = {.limit = TEXT_MAX};
    assert_true(cron_mail_write_command(&mail, &command));
    assert_non_null(strstr(command.data, header));
    assert_string_equal(strrchr(command.data, '|') + 2, call);
}

static void test_the_command_for_mail(void **state)
{
    (void)state;
    assert_mailed((struct cron_mail){CRON_FLAVOUR_DEBIAN, NULL, "ann", "ann", NULL},
                  "'From: root (Cron Daemon)' 'To: ann'", "/usr/sbin/sendmail -FCronDaemon -i -B8BITMIME -oem ann");
    assert_mailed((struct cron_mail){CRON_FLAVOUR_CRONIE, NULL, "ann", "a,b", "c@d"},
                  "'From: \"(Cron Daemon)\" <c@d>' 'To: a,b'",
                  "/usr/sbin/sendmail -FCronDaemon -i -odi -oem -oi -t -f 'c@d'");
    assert_mailed((struct cron_mail){CRON_FLAVOUR_CRONIE, "/usr/bin/msmtp -t", "ann", "ann", NULL}, "<ann>",
                  "/usr/bin/msmtp -t");

    static const char *const odd[] = {"", "-oQ", "a -C/x", "a'b", "$USER", "a;b", "a\nb", "`a`", "a*"};
    for (size_t i = 0; i < sizeof odd / sizeof *odd; i++) {
        auto_buffer struct buffer command = {.limit = TEXT_MAX};
        assert_false(
            cron_mail_write_command(&(struct cron_mail){CRON_FLAVOUR_DEBIAN, NULL, "ann", odd[i], NULL}, &command));
        assert_false(
            cron_mail_write_command(&(struct cron_mail){CRON_FLAVOUR_CRONIE, NULL, "ann", "ann", odd[i]}, &command));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_kinds_of_edits),      cmocka_unit_test(test_a_new_line_succeeds_one_line),
        cmocka_unit_test(test_what_is_no_edit),     cmocka_unit_test(test_a_further_edit_has_another_id),
        cmocka_unit_test(test_random_crontabs),     cmocka_unit_test(test_tools),
        cmocka_unit_test(test_the_limit_of_cronie), cmocka_unit_test(test_the_command_for_mail)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
