/* The notes of a process that a plugin ends, as the next process reads them. */
#include "fixture.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "exec/attempt/crash_notes.h"

static char directory[256];
static const struct plugin_component ftp = {.id = "ftp", .plugin_version = "1.2"};
static const struct plugin_component mail = {.id = "mail", .plugin_version = "3"};
static const struct id runs[] = {{{1}}, {{2}}, {{3}}};
enum { SLOT_BITS = 20 };

static int setup(void **state)
{
    (void)state;
    temporary_directory(directory);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    remove_directory(directory);
    return 0;
}

/* Another process with runs of both executors; `end` says how it ends. */
static void live(void (*end)(void))
{
    pid_t child = fork();
    int status = 0;
    assert_true(child >= 0);
    if (child == 0) {
        crash_notes_open(directory);
        crash_notes_begin(&ftp, 1 << SLOT_BITS, &runs[0]);
        crash_notes_begin(&mail, 1 << SLOT_BITS | 1, &runs[1]);
        crash_notes_begin(&ftp, 1 << SLOT_BITS | 2, &runs[2]);
        end();
        _exit(0);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
}

static void in_start(void)
{
    crash_notes_write(&ftp, "start", &runs[2], 11);
}

static void in_a_thread(void)
{
    struct id found;
    crash_notes_end(1 << SLOT_BITS | 2);
    crash_notes_begin(&ftp, 2 << SLOT_BITS | 2, &runs[1]);
    crash_notes_end(1 << SLOT_BITS | 2); /* of a run that has ended before */
    if (!crash_notes_find(2 << SLOT_BITS | 2, &found) || crash_notes_find(1 << SLOT_BITS | 2, &found))
        _exit(1);
    crash_notes_write(&ftp, "", NULL, 6);
}

static void in_drain(void)
{
    static const struct id none;
    crash_notes_write(&ftp, "drain", &none, 6);
}

static void killed(void)
{
}

static void the_run_that_was_called(void **state)
{
    struct earlier_crash crash, again;
    (void)state;
    live(in_start);
    crash_notes_open(directory);
    assert_true(crash_notes_take(&crash));
    assert_string_equal(crash.executor, "ftp");
    assert_string_equal(crash.version, "1.2");
    assert_string_equal(crash.function, "start");
    assert_int_equal(crash.count, 1);
    assert_memory_equal(crash.executions, &runs[2], sizeof runs[2]);
    crash_notes_open(directory); /* another start, before the cluster was told */
    assert_true(crash_notes_take(&again));
    assert_memory_equal(&again.id, &crash.id, sizeof crash.id);
    crash_notes_forget();
    assert_false(crash_notes_take(&again));
    free(crash.executions);
    free(again.executions);
}

static void all_runs_of_the_plugin(void **state)
{
    struct earlier_crash crash;
    (void)state;
    live(in_a_thread);
    crash_notes_open(directory);
    assert_true(crash_notes_take(&crash));
    assert_string_equal(crash.function, "");
    assert_int_equal(crash.count, 2);
    assert_memory_equal(&crash.executions[0], &runs[0], sizeof runs[0]);
    assert_memory_equal(&crash.executions[1], &runs[1], sizeof runs[1]);
    free(crash.executions);
}

static void no_run_is_to_blame(void **state)
{
    struct earlier_crash crash;
    (void)state;
    live(in_drain);
    crash_notes_open(directory);
    assert_false(crash_notes_take(&crash));
    live(killed);
    crash_notes_open(directory);
    assert_false(crash_notes_take(&crash));
}

/* Each byte of the head in turn has another value: the file is read or ignored. */
static void damaged_files(void **state)
{
    enum { HEAD = 300 };
    char path[300];
    (void)state;
    (void)snprintf(path, sizeof path, "%s/plugin-calls", directory);
    for (off_t at = 0; at < HEAD; at += 7) {
        struct earlier_crash crash;
        unsigned char byte = 0xff;
        live(in_a_thread);
        int fd = open(path, O_WRONLY);
        assert_int_equal(pwrite(fd, &byte, 1, at), 1);
        (void)close(fd);
        crash_notes_open(directory);
        if (crash_notes_take(&crash))
            free(crash.executions);
        crash_notes_forget();
    }
    live(in_start);
    assert_int_equal(truncate(path, 100), 0);
    crash_notes_open(directory);
    assert_false(crash_notes_take(&(struct earlier_crash){.count = 0}));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(the_run_that_was_called),
        TEST(all_runs_of_the_plugin),
        TEST(no_run_is_to_blame),
        TEST(damaged_files),
    };
    return cmocka_run_group_tests_name("notes of a crash", tests, NULL, NULL);
}
