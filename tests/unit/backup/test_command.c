/* The command that gets a backup: its input, output, end, and what a cancel does. */
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "node/backup/command.h"

struct fixture {
    char file[64];
    char output[4096];
    size_t size;
    struct backup_stop stop;
};

static int set_up(void **state)
{
    static struct fixture fixture;
    memset(&fixture, 0, sizeof fixture);
    (void)snprintf(fixture.file, sizeof fixture.file, "/tmp/chronos-test-XXXXXX");
    int fd = mkstemp(fixture.file);
    *state = &fixture;
    return fd >= 0 && write(fd, "snapshot", 8) == 8 ? close(fd) : -1;
}

static int tear_down(void **state)
{
    return unlink(((const struct fixture *)*state)->file);
}

/* A command says "ready" when it can be cancelled. */
static void on_output(void *arg, const char *data, size_t size)
{
    struct fixture *fixture = arg;
    assert_true(fixture->size + size < sizeof fixture->output);
    memcpy(fixture->output + fixture->size, data, size);
    fixture->size += size;
    if (strstr(fixture->output, "ready") != NULL)
        atomic_store(&fixture->stop.is_wanted, true);
}

static enum status run(struct fixture *fixture, const char *text, int *ret_code, struct error *err)
{
    const struct backup_command command = {
        .what = "backup.command",
        .words = (const char *[]){"/bin/sh", "-c", text, NULL},
        .variables = (const char *[]){"BACKUP_NAME=a.snapshot", "BACKUP_SIZE=8", NULL},
        .file = fixture->file,
        .stop = &fixture->stop,
        .output = on_output,
        .arg = fixture};
    return backup_command_run(&command, ret_code, err);
}

static void test_input_and_output(void **state)
{
    struct fixture *fixture = *state;
    struct error err;
    int code;
    assert_int_equal(run(fixture, "cat; echo \" $BACKUP_NAME $BACKUP_SIZE\" >&2", &code, &err), STATUS_OK);
    assert_string_equal(fixture->output, "snapshot a.snapshot 8\n");
    assert_int_equal(code, 0);
}

static void test_failures(void **state)
{
    struct fixture *fixture = *state;
    struct error err;
    int code;
    assert_int_equal(run(fixture, "exit 3", &code, &err), STATUS_IO);
    assert_string_equal(err.message, "backup.command ended with exit code 3");
    assert_int_equal(code, 3);
    assert_int_equal(run(fixture, "kill -9 $$", &code, &err), STATUS_IO);
    assert_string_equal(err.message, "backup.command was ended by signal 9");
    assert_int_equal(code, -1);
}

/* The program in the background holds the output open, and goes on. */
static void test_a_program_in_the_background(void **state)
{
    struct fixture *fixture = *state;
    struct error err;
    int code;
    assert_int_equal(run(fixture, "sleep 60 & echo $!", &code, &err), STATUS_OK);
    int pid = atoi(fixture->output);
    assert_true(pid > 1);
    assert_int_equal(kill(pid, SIGKILL), 0);
}

static void test_cancel(void **state)
{
    struct fixture *fixture = *state;
    struct error err;
    int code;
    atomic_store(&fixture->stop.grace_ms, 60000);
    assert_int_equal(run(fixture, "trap 'echo bye; exit 1' TERM; echo ready; while :; do :; done", &code, &err),
                     STATUS_CANCELLED);
    assert_string_equal(fixture->output, "ready\nbye\n");
    atomic_store(&fixture->stop.grace_ms, 1);
    assert_int_equal(run(fixture, "trap '' TERM; while :; do sleep 0.01; done", &code, &err), STATUS_CANCELLED);
    assert_int_equal(code, -1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_input_and_output, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_failures, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_program_in_the_background, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_cancel, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
