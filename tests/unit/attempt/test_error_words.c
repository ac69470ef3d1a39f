/* Error words: which lines have one, which parts of an output are read, and which lines belong to another warning. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <ctype.h>
#include <string.h>

#include "../seeds.h"
#include "lib/base/text/error_words.h"
#include "exec/attempt/script_hints.h"
#include "lib/base/cleanup.h"

#define COUNT(array) (sizeof(array) / sizeof *(array))
#define PICK(array) ((array)[(size_t)lrand48() % COUNT(array)])

#define MISSING "backup.sh: 3: mysqldump: not found\n"
#define DENIED "cp: cannot create regular file '/srv/a': Permission denied\n"
#define REFUSED "pg_dump: error: connection refused\n"
#define TRACEBACK                                                                                                      \
    "Traceback (most recent call last):\n  File \"a.py\", line 7\n    raise Exception(x)\nException: failed\n"

enum { END_BYTES = 8192, CAPTURED_BYTES = 64 * 1024, OUTPUT_BYTES_MAX = 4 * CAPTURED_BYTES };

/* clang-format off */
static const char *const words[] = {
    "error", "fatal", "failed", "failure", "denied", "refused", "cannot", "can't", "could not", "unable to", "not found",
    "no such", "does not exist", "exception", "traceback", "timed out", "no space left", "read-only file system",
    "Fehler", "fehlgeschlagen", "nicht gefunden", "keine Berechtigung", "kein Speicherplatz",
    "erreur", "échec", "Échec", "impossible", "introuvable", "aucun fichier", "aucun espace"};

static const char *const errors[] = {
    "mysqldump: Got error: 1045: Access denied", "[ERROR] x", "level=error msg=x", "Saving...failed", "It failed.",
    "10 failed", "12:00:00 ERROR x", "md-0 failed", "v1.0 failed", "failed: 1", "failed=10", "failed: 0.5",
    "error: 0 bytes written", "error: 0x8007", "error: none of the hosts responds", "0 failed, 1 error",
    "shard 0 could not start", "Erreur\xC2\xA0: x", "‘error’", "{\"error\": \"locked\"}",
    "error count 3", "error count: 10",
    "Backup finished with 3 errors", "Errors: 12", "errors=10", "{\"failures\": 2}", "1,000 errors.", "(2 erreurs)",
    "3 errors 0 warnings", "2 errors: a and b", "10 files failed", "shard 0 upload failed", "worker 0 has failed",
    "worker 0 process failed", "0 skipped 3 files failed", "0 copied, files failed", "0 rows error"};

static const char *const harmless[] = {
    "", "0 errors", "no errors", "No error", "failed: 0", "12 passed, 0 failed", "(0 failed)", "ok=3 failed=0 skipped=1",
    "Failed: 0 Passed: 3", "Failed:   0, Passed: 3", "failed: 0.", "{\"error\": null, \"failed\": false}", "error=\"\"",
    "done without error", "0 Fehler", "keine Fehler", "aucune erreur", "terror", "errorless", "Fehlerfrei", "méchec",
    "failedé", "/var/log/error", "error/a", "error.log", "app.error", "--on-failure", "on_error", "error-pages", "\xC3",
    "0 files failed", "0 loaded units failed", "no requests timed out", "Errors: 0", "Files: 12 Errors: 0 in total",
    "error count 0", "Failure count: 0",
    "sent 12 errors 0", "checking for errors", "12 files without errors", "12:00:01 errors are logged", "00 errors",
    "errors: 12:00:01", "max_errors=3", "3 errors.log", "{\"errors\": []}"};
/* clang-format on */

static void lines_are_judged_by_their_words(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT(errors); i++)
        if (!error_words_are_in(errors[i]))
            fail_msg("no error word in: %s", errors[i]);
    for (size_t i = 0; i < COUNT(harmless); i++)
        if (error_words_are_in(harmless[i]))
            fail_msg("an error word in: %s", harmless[i]);
}

/* Writes a word in a random case between two neighbours, of which the table says whether they make it a name. */
static void check_random_line(void)
{
    static const struct neighbour {
        const char *text;
        bool joins;
    } before[] = {{"", false},  {"dump: ", false}, {"[", false}, {"12 ", false}, {"\t", false}, {"«", false},
                  {"a/", true}, {"--", true},      {"a_", true}, {"a.", true},   {"x", true},   {"é", true}},
      after[] = {{"", false},  {": a", false}, {".", false}, {". Next", false}, {"]", false}, {"\r", false},
                 {"/a", true}, {"-a", true},   {"_a", true}, {".log", true},    {"x", true},  {"2", true}};
    const struct neighbour left = PICK(before), right = PICK(after);

    auto_buffer struct buffer line = {.limit = END_BYTES};
    buffer_append_string(&line, left.text);
    for (const char *at = PICK(words); *at != '\0'; at++)
        buffer_append_char(&line, lrand48() % 2 == 0 ? *at : (char)toupper((unsigned char)*at));
    buffer_append_string(&line, right.text);

    if (error_words_are_in(line.data) != (!left.joins && !right.joins))
        fail_msg("wrong for: %s", line.data);
}

static void each_word_counts_in_any_case_unless_it_is_part_of_a_name(void **state)
{
    (void)state;
    for (struct seeds seeds = seeds_of(4); seeds_next(&seeds);) {
        srand48((long)seeds.current);
        for (int i = 0; i < 2000; i++)
            check_random_line();
    }
}

/* --- whole outputs --- */

static struct error_lines scan_bytes(struct bytes output, enum warning_kind kind, bool is_closed)
{
    struct capture_budget budget = {.limit_bytes = OUTPUT_BYTES_MAX};
    struct capture *capture = NULL;
    struct error err;
    assert_int_equal(capture_new(&budget, CAPTURED_BYTES, END_BYTES, &capture, &err), STATUS_OK);
    const enum status status = capture_append(capture, 0, 1, output.data, output.size);
    assert_true(status == STATUS_OK || status == STATUS_TOO_LARGE);
    if (is_closed)
        capture_close(capture);

    const struct error_lines found = script_find_error_lines(capture, kind);
    capture_unref(capture);
    return found;
}

static struct error_lines scan(const char *output, enum warning_kind kind)
{
    return scan_bytes((struct bytes){output, strlen(output)}, kind, false);
}

static uint32_t hash_of(const char *output)
{
    return scan(output, WARNING_NONE).beyond_kind;
}

static void the_hash_has_only_the_lines_with_error_words(void **state)
{
    (void)state;
    assert_int_equal(hash_of("started\n0 failed\n"), 0);
    assert_int_not_equal(hash_of(REFUSED), 0);
    assert_int_equal(hash_of("Monday\n" REFUSED DENIED REFUSED), hash_of(DENIED "Tuesday\n" REFUSED));
    assert_int_not_equal(hash_of(REFUSED DENIED), hash_of(REFUSED));
    assert_int_equal(hash_of("3 failed\n"), hash_of("12 failed"));

    assert_int_not_equal(hash_of("\033[31mERROR\033[0m x\n"), 0);
    assert_int_equal(hash_of("\033[32m0\033[0m failed\n"), 0);
    static const char binary[] = "a\0b\n" REFUSED;
    assert_int_equal(scan_bytes((struct bytes){binary, strlen(REFUSED) + 4}, WARNING_NONE, false).beyond_kind,
                     hash_of(REFUSED));
}

static void assert_rest(const char *output, enum warning_kind kind, const char *beyond_kind, const char *beyond_id)
{
    const struct error_lines found = scan(output, kind);
    assert_int_equal(found.beyond_kind, hash_of(beyond_kind));
    assert_int_equal(found.beyond_id, hash_of(beyond_id));
}

static void the_lines_of_another_warning_do_not_count(void **state)
{
    (void)state;
    assert_rest(MISSING, WARNING_MISSING_COMMAND, "", "");
    assert_rest(MISSING REFUSED, WARNING_MISSING_COMMAND, REFUSED, REFUSED);
    assert_rest(MISSING DENIED, WARNING_MISSING_COMMAND, DENIED, "");
    assert_rest(MISSING DENIED, WARNING_ACCESS_DENIED, MISSING, "");
    assert_rest("cat: a: No such file or directory\n" REFUSED, WARNING_RELATIVE_PATH, REFUSED, REFUSED);
    assert_rest(DENIED, WARNING_EXECUTOR, DENIED, DENIED);
    assert_rest(TRACEBACK "\nDuring handling of the above exception, another exception occurred:\n\n" TRACEBACK REFUSED,
                WARNING_TRACEBACK, REFUSED, REFUSED);
}

/* A cut through the other lines would leave the word "error". */
static void check_random_output(void)
{
    static const size_t sizes[] = {END_BYTES, 2 * END_BYTES, CAPTURED_BYTES / 2, CAPTURED_BYTES, 3 * CAPTURED_BYTES};
    const size_t size = PICK(sizes) - 4000 + (size_t)lrand48() % 12000;
    const size_t distance = (size_t)lrand48() % (size < 12000 ? size : 12000);
    const size_t wanted = lrand48() % 2 == 0 ? distance : size - distance;

    auto_buffer struct buffer output = {.limit = OUTPUT_BYTES_MAX};
    while (output.size < wanted)
        buffer_append_string(&output, "terror errors\n");
    const size_t begin = output.size;
    buffer_append_string(&output, REFUSED);
    while (output.size < size)
        buffer_append_string(&output, "errors terror\n");

    const bool is_in_head = begin + strlen(REFUSED) <= END_BYTES, is_in_tail = output.size - begin < END_BYTES;
    const bool is_read = is_in_head || is_in_tail || output.size <= 2 * END_BYTES;
    const struct error_lines found = scan_bytes(buffer_bytes(&output), WARNING_NONE, lrand48() % 2 == 0);
    if (found.beyond_kind != (is_read ? hash_of(REFUSED) : 0))
        fail_msg("wrong for a line at %zu of %zu bytes", begin, output.size);
}

static void only_whole_lines_at_the_two_ends_are_read(void **state)
{
    (void)state;
    for (struct seeds seeds = seeds_of(4); seeds_next(&seeds);) {
        srand48((long)seeds.current);
        for (int i = 0; i < 200; i++)
            check_random_output();
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(lines_are_judged_by_their_words),
        cmocka_unit_test(each_word_counts_in_any_case_unless_it_is_part_of_a_name),
        cmocka_unit_test(the_hash_has_only_the_lines_with_error_words),
        cmocka_unit_test(the_lines_of_another_warning_do_not_count),
        cmocka_unit_test(only_whole_lines_at_the_two_ends_are_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
