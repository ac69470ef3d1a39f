/* Which runs get the cgroup of an ended one. A plain directory serves as well: only its links and the file
 * "cgroup.events" count. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "guardian/cgroup_spares.h"

static int folder;
static uint64_t cpu_us;

static void make(const char *name)
{
    assert_int_equal(mkdirat(folder, name, 0755), 0);
}

static bool exists(const char *name)
{
    return faccessat(folder, name, F_OK, 0) == 0;
}

/* Counts `count` starts at that time; true: the last one may have a spare cgroup. */
static bool begin(int64_t now_ms, int count)
{
    bool may_be_spare = false;

    for (int i = 0; i < count; i++) {
        may_be_spare = cgroup_spares_count_start(now_ms);
    }
    return may_be_spare;
}

static void test_only_with_many_starts(void **state)
{
    (void)state;
    assert_false(begin(10000, 49));
    assert_true(begin(10500, 1));
    assert_true(begin(11400, 1)); /* the second before had many */
    assert_false(begin(12500, 1));
    assert_true(begin(13600, 50));
    assert_false(begin(20000, 1)); /* after seconds without starts */
}

static void test_an_empty_one_serves_again(void **state)
{
    char first[CGROUP_NAME_SIZE], second[CGROUP_NAME_SIZE], again[CGROUP_NAME_SIZE];

    (void)state;
    assert_false(cgroup_spare_take(first, &cpu_us));
    assert_false(cgroup_spare_take(second, &cpu_us));
    assert_string_not_equal(first, second);
    make(first);
    make(second);
    assert_true(cgroup_spare_give(folder, second, 1234));
    assert_true(cgroup_spare_take(again, &cpu_us));
    assert_string_equal(again, second);
    assert_int_equal(cpu_us, 1234);
    assert_false(cgroup_spare_take(again, &cpu_us)); /* the first one is in use */
    assert_int_equal(cpu_us, 0);
    assert_true(cgroup_spare_give(folder, first, 0));
    assert_true(cgroup_spare_give(folder, second, 0));
    begin(30000, 50);
    cgroup_spares_tidy(folder, 30900);
    assert_true(exists(first) && exists(second));
    cgroup_spares_tidy(folder, 32900);
    assert_false(exists(first) || exists(second) || cgroup_spares_exist());
}

static void test_one_that_is_not_clean(void **state)
{
    char name[CGROUP_NAME_SIZE], path[CGROUP_NAME_SIZE * 2];

    (void)state;
    make("01a3-1"); /* of a run with its id */
    assert_false(cgroup_spare_give(folder, "01a3-1", 0));
    assert_false(cgroup_spare_take(name, &cpu_us));
    make(name);
    assert_true(snprintf(path, sizeof(path), "%s/below", name) > 0);
    make(path);
    assert_false(cgroup_spare_give(folder, name, 0)); /* a program has made a cgroup in it */
    assert_int_equal(unlinkat(folder, path, AT_REMOVEDIR), 0);
    assert_true(snprintf(path, sizeof(path), "%s/cgroup.events", name) > 0);
    int events = openat(folder, path, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
    assert_int_equal(write(events, "populated 1\n", 12), 12);
    assert_int_equal(close(events), 0);
    assert_false(cgroup_spare_give(folder, name, 0)); /* a program still runs in it */
    assert_int_equal(unlinkat(folder, path, 0), 0);
    assert_true(cgroup_spare_give(folder, name, 0));
    cgroup_spares_tidy(folder, 90000);
    assert_int_equal(unlinkat(folder, "01a3-1", AT_REMOVEDIR), 0);
}

int main(void)
{
    char path[] = "/tmp/cgroup-spares-XXXXXX";
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_with_many_starts),
        cmocka_unit_test(test_an_empty_one_serves_again),
        cmocka_unit_test(test_one_that_is_not_clean),
    };

    folder = mkdtemp(path) != NULL ? open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
    int failed = folder < 0 ? 1 : cmocka_run_group_tests(tests, NULL, NULL);
    return rmdir(path) != 0 || failed != 0;
}
