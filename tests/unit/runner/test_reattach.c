/* Runs that go on while the node's process is away (node/runner/reattach.h). */
#include "fixture.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

static char directory[256];

static int setup(void **state)
{
    (void)state;
    temporary_directory(directory);
    return setenv("CHRONOS_TEST_SECRET", "sesame", 1);
}

static int teardown(void **state)
{
    (void)state;
    remove_directory(directory);
    return 0;
}

static uint32_t kept_rows(struct node *node)
{
    uint32_t count = 0;
    OK(local_read_kept(node->runner->local, count_row, &count, &failure));
    return count;
}

/* Starts a run, tells its id once it is kept, and waits to be killed. */
static void live(int to_parent, bool is_cancelled)
{
    struct node node;
    char gate[300], members[500];
    node_open(&node, directory, &node_defaults);
    gate_path(&node, "end", gate);
    (void)snprintf(members, sizeof members,
                   "\"executor\":\"probe\",\"config\":{\"act\":\"detached\",\"gate\":\"%s\","
                   "\"text\":\"${env:CHRONOS_TEST_SECRET}\"}",
                   gate);
    struct id job = node_job(&node, "job", members), run = node_trigger(&node, &job, NULL);
    node_wait(&node, run_in_phase(&node, &run, PHASE_RUNNING) && kept_rows(&node) == 1);
    if (is_cancelled)
        node_cancel(&node, &run);
    if (write(to_parent, &run, sizeof run) != (ssize_t)sizeof run)
        _exit(2);
    for (;;)
        (void)pause();
}

static struct id run_and_crash(bool is_cancelled)
{
    int ends[2], status;
    struct id run;
    assert_int_equal(pipe(ends), 0);
    pid_t child = fork();
    assert_true(child >= 0);
    if (child == 0)
        live(ends[1], is_cancelled);
    (void)close(ends[1]);
    assert_int_equal(read(ends[0], &run, sizeof run), sizeof run);
    (void)close(ends[0]);
    assert_int_equal(kill(child, SIGKILL), 0);
    assert_int_equal(waitpid(child, &status, 0), child);
    return run;
}

static void expect_output(struct node *node, const struct id *run, const char *text)
{
    struct buffer out;
    uint64_t total;
    bool is_done;
    buffer_init(&out, 100);
    OK(runner_output(node->runner, run, 1, 0, 99, &out, &total, &is_done, &failure));
    assert_string_equal(out.data, text);
    buffer_deinit(&out);
}

static void test_a_run_goes_on(void **state)
{
    struct node node;
    (void)state;
    struct id run = run_and_crash(false);
    node_open(&node, directory, &node_defaults);
    assert_int_equal(journal_count(&node, "start "), 1);
    assert_true(journal_has(&node, " attempt=1 version=7"));
    struct open_run open = run_open(&node, &run);
    assert_int_equal(open.session, node.runner->session);
    assert_int_equal(open.attempt, 1);
    expect_output(&node, &run, "********");
    gate_open(&node, "end");
    node_wait(&node, run_ended(&node, &run));
    assert_int_equal(run_outcome(&node, &run), RUN_SUCCESS);
    node_wait(&node, kept_rows(&node) == 0);
    node_close(&node);
}

static void test_a_run_is_gone(void **state)
{
    struct node node;
    char gone[300 + 8];
    (void)state;
    struct id run = run_and_crash(false);
    (void)snprintf(gone, sizeof gone, "%s/gate-end.gone", directory);
    FILE *file = fopen(gone, "w");
    assert_non_null(file);
    assert_int_equal(fclose(file), 0);
    node_open(&node, directory, &node_defaults);
    assert_true(journal_has(&node, "reattach "));
    assert_int_not_equal(run_open(&node, &run).session, node.runner->session); /* the leader closes the attempt */
    assert_int_equal(node.runner->active, 0);
    node_wait(&node, kept_rows(&node) == 0);
    node_close(&node);
}

static void test_a_run_is_not_wanted(void **state)
{
    struct node node;
    (void)state;
    (void)run_and_crash(true);
    node_open(&node, directory, &node_defaults);
    node_wait(&node, journal_has(&node, "discard version=7") && kept_rows(&node) == 0);
    assert_false(journal_has(&node, "reattach "));
    node_close(&node);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_a_run_goes_on, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_run_is_gone, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_run_is_not_wanted, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
