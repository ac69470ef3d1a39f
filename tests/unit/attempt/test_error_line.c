/* The error line of an output, and which errors count as the same. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "lib/base/text/error_line.h"

#define COUNT(array) (sizeof(array) / sizeof *(array))
#define FRAMES "Traceback (most recent call last):\n  File \"a.py\", line 7, in main\n    fail(error)\n"
#define GAP "\n... 4000 bytes left out ...\n"

static struct bytes bytes_of(const char *text)
{
    return (struct bytes){text, strlen(text)};
}

static void the_error_wins_over_later_lines(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"", ""},
        {"one\n  two  \n\n", "two"},
        {"ERROR: disk full\ncleaning up\n", "ERROR: disk full"},
        {"cannot lock\n\x1b[31mFATAL: no access\x1b[0m\r\n0 failed\n", "FATAL: no access"},
        {"10%\r50%\r", "50%"},
        {"done\n[chronos: log lost: the engine broke off the output]\n", "done"},
        {FRAMES "KeyError: 'id'\ncould not clean up\n", "KeyError: 'id'"},
        {FRAMES "KeyError: 1\n\nDuring handling of the above exception, another exception occurred:\n\n" FRAMES
                "app.Blocked\nbye\n",
         "app.Blocked"},
        {FRAMES GAP "in(x)\n    rows[name]\nKeyError: 'id'\nbye\n", "KeyError: 'id'"},
        {FRAMES GAP "ed 5\nbye\n", "fail(error)"},
        {"app | Traceback (most recent call last):\napp | KeyError: 'id'\napp | bye\n", "app | KeyError: 'id'"},
        {"TypeError: x is null\n    at main (/a.js:1:2)\n    at error (/a.js:3:4)\n\nNode.js v26.0.0\n",
         "TypeError: x is null"},
        {"app.Failed: load\n\tat app.Main.run(Main.java:3)\nCaused by: app.Locked\n\tat app.Db.open(Db.java:9)\n",
         "Caused by: app.Locked"},
        {"panic: nil map\n\ngoroutine 1 [running]:\nmain.main()\nexit status 2\n", "panic: nil map"},
        {"one\n" ERROR_NOTE_BEGIN "ERROR: a[1]]" GAP "cannot clean up\n", "ERROR: a[1]"},
        {ERROR_NOTE_BEGIN "of another run]\ncannot clean up\n", "cannot clean up"},
    };
    for (size_t i = 0; i < COUNT(cases); i++) {
        char line[ERROR_LINE_SIZE];
        error_line_find(bytes_of(cases[i][0]), line);
        assert_string_equal(line, cases[i][1]);
    }
}

static void a_closing_line_gives_way(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"tar: a: Cannot stat: No such file or directory",
         "tar: Removing leading `/' from hard link targets\ntar: Exiting with failure status due to previous errors"},
        {"tar: /dev/full: Cannot write: No space left on device", "tar: Error is not recoverable: exiting now"},
        {"gzip: stdin: not in gzip format",
         "tar: Child returned status 1\ntar: Error is not recoverable: exiting now\ncleaning up"},
        {"rsync: [sender] link_stat \"/a\" failed: No such file or directory (2)",
         "rsync error: some files/attrs were not transferred (see previous errors) (code 23) at main.c(1338)"},
        {"ssh: connect to host a port 22: Connection refused",
         "rsync: connection unexpectedly closed\nrsync error: unexplained error (code 255) at io.c(232)"},
        {"a.c:1:1: error: unknown type name", "make[1]: *** [Makefile:2: a] Error 1\nmake: *** [all] Error 2"},
        {"pg_restore: error: could not execute query", "pg_restore: warning: errors ignored on restore: 3"},
        {"dpkg: error processing archive a.deb", "E: Sub-process /usr/bin/dpkg returned an error code (1)"},
        {"ERROR: unknown article", "finished with 3 errors\nimport failed with exit code 1"},
        {"make[1]: *** [Makefile:2: check] Error 1", "make: *** [Makefile:9: all] Error 2\ncleaning up"},
    };
    for (size_t i = 0; i < COUNT(cases); i++) {
        char output[OUTPUT_LINE_SIZE], line[ERROR_LINE_SIZE];
        (void)snprintf(output, sizeof output, "starting\n%s\n%s\n", cases[i][0], cases[i][1]);
        error_line_find(bytes_of(output), line);
        assert_string_equal(line, cases[i][0]);
    }
}

static void numbers_times_and_ids_do_not_count(void **state)
{
    (void)state;
    static const char *const same[][2] = {
        {"order 4711: unknown article", "order 12: unknown article"},
        {"2027-01-31T23:59:01.5Z [812] down", "2027-02-01T00:00:07Z [9] down"},
        {"Sun Jan 31 11:59:01 PM CET 2027: down", "Mon Mar  1 12:00:07 AM CEST 2027: down"},
        {"gave up after 900 ms and 1 row", "gave up after 1.2s and 1,024 rows"},
        {"request 3f2a9c1b-beef-4c1d-a0b1-0123456789ab failed", "request abcdefab-12c4-4fff-bbbb-ba9876543210 failed"},
        {"exec_01mb8a0vxb00000006shkzv31d failed", "exec_01mb8zzzzz0000000qqqqqqqqq failed"},
        {"cannot write /tmp/tmp.XkQzPwabcd/a", "cannot write /tmp/tmp.9fK2mQ7xLp/a"},
        {"find: '/tmp/systemd-logind.service-kQzPwa': denied", "find: '/tmp/systemd-logind.service-Z3bYcd': denied"},
        {"shop1001 is blocked, id=kqz", "shop7 is blocked, id=w4x"},
        {"error: 404 rows are bad, status: 350 left", "error: 500 rows are bad, status: 410 left"},
        {"HTTP 503 for order 404 after 301 ms", "HTTP 503 for order 500 after 422 ms"},
    };
    static const char *const different[][2] = {
        {"order 4711: unknown article", "order 4711: customer is blocked"},
        {"KeyError: 'name'", "KeyError: 'date'"},
        {"cannot load app.Backup", "cannot load app.Export"},
        {"/dev/sda1 is full", "/dev/sdb1 is full"},
        {"table feed is missing", "table face is missing"},
        {"curl: (22) The requested URL returned error: 500", "curl: (22) The requested URL returned error: 503"},
        {"2027-01-31 23:59:01 ERROR 520: (no description).", "2027-01-31 23:59:01 ERROR 521: (no description)."},
        {"HTTPError: 502 Server Error:  for url: http://a/", "HTTPError: 503 Server Error:  for url: http://a/"},
        {"urllib.error.HTTPError: HTTP Error 401: ", "urllib.error.HTTPError: HTTP Error 403: "},
        {"Request failed with status code 404", "Request failed with status code 429"},
        {"нет места", "нет доступа"},
    };
    for (size_t i = 0; i < COUNT(same); i++)
        if (error_fingerprint(same[i][0]) != error_fingerprint(same[i][1]))
            fail_msg("counts as different: %s", same[i][1]);
    for (size_t i = 0; i < COUNT(different); i++)
        if (error_fingerprint(different[i][0]) == error_fingerprint(different[i][1]))
            fail_msg("counts as the same: %s", different[i][1]);
}

static void an_output_is_the_set_of_its_lines(void **state)
{
    (void)state;
    const uint32_t two = output_fingerprint(bytes_of("row 1\nend\n"));
    assert_int_equal(output_fingerprint(bytes_of("end\nrow 2\nrow 3")), two);
    assert_int_not_equal(output_fingerprint(bytes_of("row 1\nlate\nend\n")), two);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_error_wins_over_later_lines),
        cmocka_unit_test(a_closing_line_gives_way),
        cmocka_unit_test(numbers_times_and_ids_do_not_count),
        cmocka_unit_test(an_output_is_the_set_of_its_lines),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
