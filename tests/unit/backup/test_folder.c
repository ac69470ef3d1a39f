/* Names of backups, and which files of a folder are deleted. */
#include <dirent.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "node/backup/folder.h"

enum { DAY_MS = 24 * 60 * 60 * 1000 };

static const struct id cluster = {{0x47, 0x30, 0xcd, 0x7f}}, other = {{0x47, 0x30, 0xcd, 0x7e}};

struct fixture {
    char folder[64];
    char deleted[1024];
};

static int set_up(void **state)
{
    static struct fixture fixture;
    fixture = (struct fixture){.folder = "/tmp/chronos-test-XXXXXX"};
    *state = &fixture;
    return mkdtemp(fixture.folder) != NULL ? 0 : -1;
}

static int tear_down(void **state)
{
    const struct fixture *fixture = *state;
    DIR *directory = opendir(fixture->folder);
    const struct dirent *entry;
    while ((entry = readdir(directory)) != NULL)
        (void)unlinkat(dirfd(directory), entry->d_name, 0);
    (void)closedir(directory);
    return rmdir(fixture->folder);
}

static void add(const struct fixture *fixture, const char *name)
{
    char path[256];
    (void)snprintf(path, sizeof path, "%s/%s", fixture->folder, name);
    int fd = open(path, O_CREAT | O_EXCL | O_WRONLY, 0600);
    assert_true(fd >= 0);
    (void)close(fd);
}

static bool has(const struct fixture *fixture, const char *name)
{
    char path[256];
    (void)snprintf(path, sizeof path, "%s/%s", fixture->folder, name);
    return access(path, F_OK) == 0;
}

static void on_deleted(void *arg, const char *name)
{
    struct fixture *fixture = arg;
    size_t size = strlen(fixture->deleted);
    (void)snprintf(fixture->deleted + size, sizeof fixture->deleted - size, "%.8s ", name + 17);
}

static void test_names(void **state)
{
    char name[BACKUP_NAME_SIZE];
    (void)state;
    backup_name(&cluster, INT64_C(1799982900214), name);
    assert_string_equal(name, "chronos-4730cd7f-20270115T031500Z.snapshot");
}

static void test_the_oldest_go(void **state)
{
    struct fixture *fixture = *state;
    static const char *const kept[] = {"notes.txt", "chronos-4730cd7f-20270115.snapshot",
                                       "chronos-4730cd7f-20270101T000000Z.snapshot.gz",
                                       "chronos-4730cd7e-20270101T000000Z.snapshot.0123456789abcdef.tmp"};
    static const char rest[] = "chronos-4730cd7f-20270101T000000Z.snapshot.0123456789abcdef.tmp";
    char name[BACKUP_NAME_SIZE], foreign[BACKUP_NAME_SIZE];
    struct error err;
    for (size_t i = 0; i < sizeof kept / sizeof *kept; i++)
        add(fixture, kept[i]);
    add(fixture, rest);
    backup_name(&other, 0, foreign);
    add(fixture, foreign);
    for (int day = 9; day >= 0; day--) { /* 1970-01-10 to 1970-01-01 */
        backup_name(&cluster, day * INT64_C(1) * DAY_MS, name);
        add(fixture, name);
    }
    assert_int_equal(backup_prune(fixture->folder, name, 7, on_deleted, fixture, &err), STATUS_OK);
    assert_string_equal(fixture->deleted, "19700101 19700102 19700103 ");
    assert_false(has(fixture, rest));
    assert_true(has(fixture, foreign));
    for (size_t i = 0; i < sizeof kept / sizeof *kept; i++)
        assert_true(has(fixture, kept[i]));
    assert_int_equal(backup_prune(fixture->folder, name, 7, on_deleted, fixture, &err), STATUS_OK);
    assert_string_equal(fixture->deleted, "19700101 19700102 19700103 ");
    assert_int_equal(backup_prune("/nowhere", name, 7, on_deleted, fixture, &err), STATUS_IO);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_names),
        cmocka_unit_test_setup_teardown(test_the_oldest_go, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
