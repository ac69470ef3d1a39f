/* The files for commands with an interpreter. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "guardian/command_file.h"

static char *make(const char *name)
{
    char *path = NULL;

    assert_int_equal(command_file_make(name, "echo", &path), 0);
    assert_int_equal(access(path, R_OK), 0);

    struct stat file;
    assert_int_equal(stat(path, &file), 0);
    assert_int_equal(file.st_mode & 077, 0);
    return path;
}

/* The directory of a file; free it with free(). */
static char *folder_of(const char *path)
{
    return strndup(path, (size_t)(strrchr(path, '/') - path));
}

static void test_one_folder(void **state)
{
    char *first = make("a"), *second = make("a"), *one = folder_of(first), *other = folder_of(second);

    (void)state;
    assert_string_equal(one, other);
    assert_string_not_equal(first, second);
    command_file_remove(first);
    command_file_remove(second);
    free(one);
    free(other);
}

/* A cleaner of old files has deleted the directory, and another user creates one with the same name. */
static void test_folder_of_somebody_else(void **state)
{
    char *path = make("a"), *before = folder_of(path);

    (void)state;
    command_file_remove(path);
    assert_int_equal(rmdir(before), 0);
    assert_int_equal(mkdir(before, 0777), 0);
    assert_int_equal(chmod(before, 0777), 0);
    path = make("b");
    char *after = folder_of(path);
    assert_string_not_equal(before, after);
    command_file_remove(path);
    assert_int_equal(rmdir(before), 0);
    free(before);
    free(after);
}

static void test_folder_is_gone(void **state)
{
    char *path = make("a"), *before = folder_of(path);

    (void)state;
    command_file_remove(path);
    assert_int_equal(rmdir(before), 0);
    command_file_remove(make("b"));
    command_files_end();
    free(before);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_one_folder),
        cmocka_unit_test(test_folder_of_somebody_else),
        cmocka_unit_test(test_folder_is_gone),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
