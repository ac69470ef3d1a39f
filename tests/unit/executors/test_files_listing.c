/* The listing of the executor `files`. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <fcntl.h>
#include <ftw.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "executor_files/listing.h"
#include "lib/base/cleanup.h"
#include "lib/base/jobs/file_pattern.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"

static char directory[64];
static struct listing listing;
static struct error err;

static int make_directory(void **state)
{
    (void)state;
    (void)snprintf(directory, sizeof directory, "/tmp/chronos-listing-XXXXXX");
    listing = (struct listing){.json = {.limit = 1 << 20}, .warning = {.limit = 512}};
    return mkdtemp(directory) != NULL ? chdir(directory) : -1;
}

static int remove_entry(const char *path, const struct stat *facts, int type, struct FTW *walk)
{
    (void)facts;
    (void)type;
    (void)walk;
    return remove(path);
}

static int remove_directory(void **state)
{
    (void)state;
    buffer_deinit(&listing.json);
    buffer_deinit(&listing.warning);
    return nftw(directory, remove_entry, 4, FTW_DEPTH | FTW_PHYS);
}

static void make_file(const char *name, time_t modified_s)
{
    const int fd = open(name, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    assert_int_equal(write(fd, "abc", 3), 3);
    assert_int_equal(futimens(fd, (struct timespec[]){{modified_s, 0}, {modified_s, 0}}), 0);
    assert_int_equal(close(fd), 0);
}

static enum status list(const char *end, uint32_t files_max)
{
    char pattern[128];
    (void)snprintf(pattern, sizeof pattern, "%s%s", directory, end);
    buffer_clear(&listing.json);
    buffer_clear(&listing.warning);
    return listing_make(pattern, files_max, &listing, &err);
}

static void assert_names(const char *end, const char *expected)
{
    auto_json cJSON *files = NULL;
    auto_buffer struct buffer names = {.limit = 1024};
    assert_int_equal(list(end, 100), STATUS_OK);
    assert_int_equal(json_parse(listing.json.data, listing.json.size, &files, &err), STATUS_OK);

    buffer_append_char(&names, '|');
    for (const cJSON *file = files->child; file != NULL; file = file->next)
        buffer_appendf(&names, "%s|", json_get_text(file, "path") + strlen(directory) + 1);
    assert_string_equal(names.data, expected);
}

static void test_it_lists_regular_files_oldest_first(void **state)
{
    (void)state;
    assert_names("/*", "|");

    make_file("b.csv", 2000);
    make_file("a b.csv", 2000);
    make_file("$(touch \"x\\\").csv", 3000);
    make_file("-rf", 1000);
    make_file(".part.csv", 1000);
    assert_int_equal(mkdir("directory.csv", 0700), 0);
    assert_int_equal(mkfifo("pipe.csv", 0600), 0);
    assert_int_equal(symlink("b.csv", "link.csv"), 0);
    assert_names("/*.csv", "|a b.csv|b.csv|$(touch \"x\\\").csv|");
    assert_names("/", "|-rf|a b.csv|b.csv|$(touch \"x\\\").csv|");
    assert_names("/ready", "|");

    assert_names("/-r[f]", "|-rf|");
    assert_non_null(strstr(listing.json.data, "-rf\",\"size\":3,\"modified\":\"1970-01-01T00:16:40.000000000Z\"}]"));
    assert_int_equal(listing.warning.size, 0);
}

static void test_it_warns_of_names_that_it_leaves_out(void **state)
{
    (void)state;
    make_file("good.csv", 1);
    make_file("two\nlines.csv", 1);
    make_file("caf\xe9.csv", 1);
    make_file("other\x1b.txt", 1);
    assert_names("/*.csv", "|good.csv|");
    assert_string_equal(listing.warning.data,
                        "\"caf\\xe9.csv\" and 1 more are not listed; a name must be UTF-8 without control characters");
}

static void test_it_never_gives_a_part(void **state)
{
    (void)state;
    make_file("a", 1);
    make_file("b", 1);
    assert_int_equal(list("/*", 2), STATUS_OK);
    assert_int_equal(list("/*", 1), STATUS_TOO_MANY);
    assert_int_equal(list("/missing/*", 2), STATUS_IO);
    assert_non_null(strstr(err.message, "/missing/: No such file"));
    assert_int_equal(list("/a/*", 2), STATUS_IO);
    assert_int_equal(list("", 2), STATUS_INVALID);

    buffer_deinit(&listing.json);
    buffer_init(&listing.json, 100);
    assert_int_equal(list("/*", 2), STATUS_TOO_LARGE);
}

static void test_a_pattern_that_cannot_match_is_refused(void **state)
{
    (void)state;
    static const char *const wrong[] = {"", "in/*", "~/in/*", "/srv/*/a", "/srv/**/*.csv", "/srv/.*", "/srv/*.{a,b}"};
    struct file_pattern pattern;
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++)
        assert_non_null(file_pattern_split(wrong[i], &pattern));
    assert_null(file_pattern_split("/.srv/[old]/{a}*", &pattern));
    assert_string_equal(pattern.names, "{a}*");
}

#define IN_DIRECTORY(test) cmocka_unit_test_setup_teardown(test, make_directory, remove_directory)

int main(void)
{
    const struct CMUnitTest tests[] = {
        IN_DIRECTORY(test_it_lists_regular_files_oldest_first),
        IN_DIRECTORY(test_it_warns_of_names_that_it_leaves_out),
        IN_DIRECTORY(test_it_never_gives_a_part),
        cmocka_unit_test(test_a_pattern_that_cannot_match_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
