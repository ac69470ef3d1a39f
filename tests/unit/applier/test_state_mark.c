/* When a state counts as lost. */
#include "replication/applier/state_mark.h"

#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/base/file.h"
#include "stores.h"

enum { NODE = 7, OTHER = 8 };

static char *folder, boot[512];

static void boot_anew(const char *id)
{
    OK(file_write_atomic(boot, id, strlen(id), 0600, &failure));
}

static int setup(void **state)
{
    (void)state;
    folder = folder_new();
    (void)snprintf(boot, sizeof boot, "%s/boot", folder);
    boot_anew("0d9b\n");
    state_mark_boot_file = boot;
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    folder_free(folder);
    return 0;
}

static bool is_lost(void)
{
    const char *lost;
    OK(state_mark_look(folder, NODE, &lost, &failure));
    return lost != NULL;
}

static void test_only_another_boot_loses_it(void **state)
{
    (void)state;
    assert_false(is_lost());
    OK(state_mark_set(folder, NODE, &failure));
    assert_false(is_lost()); /* the process alone ended */
    boot_anew("1e3f\n");
    assert_true(is_lost());
    assert_true(is_lost());
    OK(state_mark_set(folder, NODE, &failure)); /* it was rebuilt */
    assert_false(is_lost());
}

/* systemd gives a service mounts of its own at each start, and a container has its own ones, too. The pages in memory
 * belong to the file system. */
static void test_other_mounts(void **state)
{
    int status;
    (void)state;
    OK(state_mark_set(folder, NODE, &failure));
    pid_t child = fork();
    assert_true(child >= 0);
    if (child == 0)
        _exit(unshare(CLONE_NEWNS) != 0 && unshare(CLONE_NEWUSER | CLONE_NEWNS) != 0 ? 2 : is_lost());
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFEXITED(status));
    if (WEXITSTATUS(status) == 2)
        skip(); /* not permitted here */
    assert_int_equal(WEXITSTATUS(status), 0);
}

/* The process was killed because the disk is full, say, and starts again. */
static void test_it_needs_no_space_again(void **state)
{
    struct rlimit before, none;
    struct error err;
    (void)state;
    OK(state_mark_set(folder, NODE, &failure));
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &before), 0);
    none = (struct rlimit){.rlim_cur = 0, .rlim_max = before.rlim_max};
    (void)signal(SIGXFSZ, SIG_IGN);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &none), 0);
    enum status same = state_mark_set(folder, NODE, &err), other = state_mark_set(folder, OTHER, &err);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &before), 0);
    assert_int_equal(same, STATUS_OK);
    assert_int_not_equal(other, STATUS_OK);
}

static void test_a_clean_end(void **state)
{
    (void)state;
    OK(state_mark_set(folder, NODE, &failure));
    state_mark_clear(folder);
    boot_anew("1e3f\n");
    assert_false(is_lost());
    state_mark_clear(folder); /* there is none */
}

static void test_damage(void **state)
{
    (void)state;
    OK(state_mark_set(folder, NODE, &failure));
    state_mark_damaged(folder);
    assert_true(is_lost());
    state_mark_damaged(folder);
    assert_true(is_lost());
}

/* Otherwise a log disk that is not mounted after a power failure would make an empty node. */
static void test_another_log(void **state)
{
    struct error err;
    const char *lost;
    (void)state;
    OK(state_mark_set(folder, OTHER, &failure));
    for (int round = 0; round < 3; round++) {
        assert_int_equal(state_mark_look(folder, NODE, &lost, &err), STATUS_CONFLICT);
        if (round == 0)
            boot_anew("1e3f\n");
        else
            state_mark_damaged(folder);
    }
    OK(state_mark_look(folder, OTHER, &lost, &failure));
    assert_string_equal(lost, "it is damaged");
}

/* systemd's ProcSubset=pid hides it. */
static void test_an_unknown_boot(void **state)
{
    (void)state;
    assert_int_equal(unlink(boot), 0);
    OK(state_mark_set(folder, NODE, &failure));
    assert_true(is_lost());
    state_mark_clear(folder);
    assert_false(is_lost());
}

int main(void)
{
#define TEST(function) cmocka_unit_test_setup_teardown(function, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(test_only_another_boot_loses_it),
        TEST(test_other_mounts),
        TEST(test_it_needs_no_space_again),
        TEST(test_a_clean_end),
        TEST(test_damage),
        TEST(test_another_log),
        TEST(test_an_unknown_boot),
    };
    return cmocka_run_group_tests_name("state mark", tests, NULL, NULL);
}
