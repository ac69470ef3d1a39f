/* The marks in a crontab line, with real shells: they show what its guards have decided, and change nothing else. */
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agent/supervisor/guards.h"
#include "exec/attempt/guard_notice.h"
#include "lib/base/cleanup.h"
#include "lib/shell/guard_script.h"
#include "machine.h"
#include "state/watched/decline.h"

enum verdict { SUCCEEDS, FAILS, DECLINES };
struct ended {
    enum verdict verdict;
    int code;
    char output[2048];
};

static const char *const shells[] = {"/bin/sh", "/bin/bash"};
static char folder[] = "/tmp/chronos-guards-XXXXXX";

static void copy_text(const char *text, struct buffer *out)
{
    buffer_append_string(out, text);
}

static struct ended run(const char *shell, const char *script, bool observes)
{
    auto_json cJSON *argv = cJSON_CreateStringArray((const char *const[]){shell, "-c", script}, 3);
    if (observes)
        guards_observe(argv, &(struct account){.uid = getuid()}, copy_text);

    FILE *output = tmpfile();
    assert_non_null(output);
    const pid_t child = fork();
    if (child == 0) {
        if (dup2(fileno(output), 1) >= 0 && dup2(1, 2) >= 0)
            execl(shell, shell, "-c", cJSON_GetArrayItem(argv, 2)->valuestring, (char *)NULL);
        _exit(127);
    }
    int status = 0;
    assert_int_equal(waitpid(child, &status, 0), child);

    struct ended ended = {.code = WEXITSTATUS(status)};
    struct run_report report = {.outcome = ended.code == 0 ? RUN_SUCCESS : RUN_FAILED, .exit_code = ended.code};
    report.output_bytes = (uint64_t)pread(fileno(output), ended.output, sizeof ended.output - 1, 0);
    (void)fclose(output);
    if (observes)
        guards_judge(&report);
    if (report.outcome == RUN_FAILED)
        ended.verdict = FAILS;
    else
        ended.verdict = cause_is_decline(report.cause) ? DECLINES : SUCCEEDS;
    return ended;
}

/* Removes each line from the place on at which it has this text. False: the output does not have the text. */
static bool remove_lines(char *output, const char *text)
{
    const bool has_text = strstr(output, text) != NULL;
    for (char *line; (line = strstr(output, text)) != NULL;) {
        const char *next = strchr(line, '\n') + 1;
        memmove(line, next, strlen(next) + 1);
    }
    return has_text;
}

/* As a job with observe_guards. */
static struct ended run_with_notices(const char *shell, const char *script)
{
    auto_buffer struct buffer text = {.limit = 16384};
    (void)guard_script_write_notices(script, shell, &text);
    struct ended ended = run(shell, text.data, false);

    (void)remove_lines(ended.output, GUARD_NOTICE_OF_PROBE);
    const bool has_notice = remove_lines(ended.output, GUARD_NOTICE);
    const bool has_printed = remove_lines(ended.output, GUARD_NOTICE_WITH_OUTPUT);
    if (ended.code == 1 && (has_printed || (has_notice && ended.output[0] == '\0')))
        ended.verdict = DECLINES;
    (void)remove_lines(ended.output, GUARD_PIPE_LINE);
    return ended;
}

static void check(const char *script, enum verdict wanted)
{
    for (size_t i = 0; i < 2; i++) {
        const struct ended ended = run(shells[i], script, true);
        if (ended.verdict != wanted)
            fail_msg("%s -c '%s': %d, not %d: %s", shells[i], script, ended.verdict, wanted, ended.output);

        const struct ended noticed = run_with_notices(shells[i], script);
        const bool is_excused = wanted != FAILS && ended.code == 1;
        if (noticed.code != ended.code || (noticed.verdict == DECLINES) != is_excused)
            fail_msg("%s -c '%s' with notices: exit code %d: %s", shells[i], script, noticed.code, noticed.output);
    }
}

static void a_guard_declines_or_its_command_decides(void **state)
{
    static const char *const lines[] = {
        "test -x $THERE && $WORK",
        "sleep 0 && test -x $GONE || ( cd / && $WORK --report /etc/cron.daily )",
        "sleep $(( ( RANDOM % 1 ) + 0 ))m && test -x $GONE || ( cd / && $WORK --report /etc/cron.monthly )",
        "test -x $GONE || { cd / && $WORK; }",
        "[ -x $THERE ] && if [ ! -e $GONE ]; then $WORK; fi",
        "command -v $THERE >/dev/null && $WORK 1 1",
        "flock -n lock $WORK",
        "flock -sn . flock -n lock $WORK",
        "flock -n lock flock -sn . $WORK",
        "flock -s . flock -n lock -c $WORK",
        "flock -xw0 -E 75 lock $WORK",
        "flock --nb --conflict-exit-code=75 -- lock $WORK",
        "cd . && /usr/bin/flock -w 0 lock -c \"$WORK\" >/dev/null 2>&1",
        "( flock -n 9 || exit 1; $WORK ) 9>lock",
    };
    (void)state;
    FILE *lock = fopen("lock", "we");
    assert_non_null(lock);
    for (enum verdict wanted = SUCCEEDS; wanted <= DECLINES; wanted++) {
        setenv("THERE", wanted == DECLINES ? "/absent" : "/bin/sh", 1);
        setenv("GONE", wanted == DECLINES ? "/bin/sh" : "/absent", 1);
        setenv("WORK", wanted == FAILS ? "/bin/false" : "/bin/true", 1);
        assert_int_equal(flock(fileno(lock), wanted == DECLINES ? LOCK_EX : LOCK_UN), 0);
        for (size_t i = 0; i < sizeof lines / sizeof *lines; i++)
            check(lines[i], wanted);
    }
    (void)fclose(lock);
}

static void no_other_failure_is_green(void **state)
{
    (void)state;
    check("cd /absent 2>/dev/null && /bin/true", FAILS);
    check("cd / && /bin/false", FAILS);
    check(". /dev/null && /bin/false", FAILS);
    check("/bin/false && /bin/true", FAILS);
    check("/bin/cat /dev/null && test -s /absent && /bin/true", FAILS);
    check("flock -n /absent/lock /bin/true 2>/dev/null", FAILS);
    check("/bin/false && echo a | grep b", FAILS);
    check("echo a | grep -iq b", FAILS);
    check("echo a | grep b >/dev/null", FAILS);
    check("echo a | grep b", SUCCEEDS);
}

static void marks_change_nothing(void **state)
{
    static const char *const commands[] = {"test -d /",
                                           "[ -e /absent ]",
                                           "echo \"$? a;b\"",
                                           "/bin/false",
                                           "cd .",
                                           "exit 3",
                                           "echo a | grep b",
                                           "flock -n lock echo 'x  y'",
                                           "flock -n lock -c 'exit 4'",
                                           "( test -e /absent && echo c )",
                                           "{ test -d / || echo d; }",
                                           "if test -e /absent; then echo e; fi",
                                           "! test -d /",
                                           "set -e",
                                           "cmp /bin/sh /dev/null",
                                           "! grep -q a /dev/null",
                                           "{ test -e /absent || cmp -s /dev/null /dev/null; }",
                                           "flock -n $LOCK echo f",
                                           "flock -n $LOCK_AND_COMMAND g",
                                           "flock -n $LOCK echo h | grep h",
                                           "flock -n taken echo i | grep i",
                                           "flock -n $TAKEN echo j",
                                           "flock -n lock -c 'test -e /absent && echo \"k  l\"'",
                                           "flock -n lock -c \"echo 'm  n' | grep m\"",
                                           "( test -e /absent && echo o ) | grep o",
                                           "{ flock -n taken true || echo p; } | grep p",
                                           "/bin/false | grep q",
                                           "command -v sh"};
    static const char *const joints[] = {" && ", " || ", "; "};
    (void)state;
    FILE *taken = fopen("taken", "we");
    assert_non_null(taken);
    assert_int_equal(flock(fileno(taken), LOCK_EX), 0);
    setenv("TAKEN", "taken", 1);
    setenv("LOCK", "lock", 1);
    setenv("LOCK_AND_COMMAND", "lock echo", 1);
    for (uint64_t seed = 1; seed <= 300; seed++) {
        struct random random;
        auto_buffer struct buffer script = {.limit = 1024};
        random_seed(&random, seed);
        for (uint64_t left = 1 + random_below(&random, 4); left > 0; left--) {
            buffer_append_string(&script, commands[random_below(&random, sizeof commands / sizeof *commands)]);
            buffer_append_string(&script, left > 1 ? joints[random_below(&random, 3)] : "");
        }
        const struct ended plain = run(shells[seed % 2], script.data, false),
                           marked = run(shells[seed % 2], script.data, true);
        if (plain.code != marked.code || strcmp(plain.output, marked.output) != 0)
            fail_msg("seed %d: %s", (int)seed, script.data);

        const struct ended noticed = run_with_notices(shells[seed % 2], script.data);
        if (plain.code != noticed.code || strcmp(plain.output, noticed.output) != 0)
            fail_msg("seed %d with notices: %s", (int)seed, script.data);
    }
    (void)fclose(taken);
}

static void a_line_about_a_failure_may_come_in_pieces(void **state)
{
    static const char output[] =
        "chronos" GUARD_PIPE_LINE "24" GUARD_PIPE_DOUBT "\nc" GUARD_PIPE_LINE "123\n" GUARD_PIPE_LINE "2\n";
    (void)state;
    for (size_t cut = 0; cut < sizeof output; cut++) {
        struct guard_notices notices = {.has_declined = false};
        assert_int_equal(guard_notices_read(&notices, (struct bytes){output, cut}), 0);
        assert_int_equal(guard_notices_read(&notices, (struct bytes){output + cut, sizeof output - 1 - cut}), 0);
        assert_int_equal(notices.failed_code, 123);
        assert_int_equal(notices.doubtful_code, 24);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_guard_declines_or_its_command_decides),
        cmocka_unit_test(no_other_failure_is_green),
        cmocka_unit_test(marks_change_nothing),
        cmocka_unit_test(a_line_about_a_failure_may_come_in_pieces),
    };
    if (mkdtemp(folder) == NULL || chdir(folder) != 0)
        return 1;
    const int failures = cmocka_run_group_tests(tests, NULL, NULL);
    (void)unlink("lock");
    (void)unlink("taken");
    (void)rmdir(folder);
    return failures;
}
