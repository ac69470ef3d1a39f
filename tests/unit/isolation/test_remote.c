/* Executors in processes of their own, with the real chronos-plugin-host: what the node hears of their runs and ends.
 */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "exec/isolation/isolated.h"
#include "fixture.h"
#include "lib/base/file.h"
#include "lib/base/process/cgroup.h"
#include "lib/base/wake.h"
#include "lib/plugin/instance.h"

enum { WAIT_MS = 20000 };

struct events {
    struct wake wake;
    int completed, ended, resumed;
    uint64_t token;
    _Atomic uint64_t output_bytes;
    int32_t outcome;
    char function[16], message[512];
    uint64_t ended_token;
    bool is_fault;
};

struct bench {
    char *folder;
    struct isolated_file *file;
    struct plugin_instance *instance;
    struct events events;
    struct caught_log log;
    struct error err;
};

static int32_t on_complete(void *arg, uint64_t token, const struct chronos_result *result)
{
    struct events *events = arg;
    wake_lock(&events->wake);
    events->completed++;
    events->token = token;
    events->outcome = result->outcome;
    wake_signal_all(&events->wake);
    wake_unlock(&events->wake);
    return CHRONOS_OK;
}

static int32_t on_output(void *arg, uint64_t token, int32_t stream, const void *data, uint64_t size)
{
    struct events *events = arg;
    (void)token, (void)stream, (void)data;
    events->output_bytes += size; /* before the completion, on the same thread */
    return CHRONOS_OK;
}

static void on_ended(void *arg, const struct plugin_end *end)
{
    struct events *events = arg;
    wake_lock(&events->wake);
    events->ended++;
    events->ended_token = end->run_token;
    events->is_fault = end->is_fault;
    (void)snprintf(events->function, sizeof events->function, "%s", end->function != NULL ? end->function : "");
    (void)snprintf(events->message, sizeof events->message, "%s", end->message);
    wake_signal_all(&events->wake);
    wake_unlock(&events->wake);
}

static void on_resumed(void *arg)
{
    struct events *events = arg;
    wake_lock(&events->wake);
    events->resumed++;
    wake_signal_all(&events->wake);
    wake_unlock(&events->wake);
}

static void on_name(void *arg, uint64_t token, char *out, size_t out_size)
{
    (void)arg, (void)token;
    (void)snprintf(out, out_size, "%s", "");
}

/* New output renews the deadline, because 256 MiB take long on a busy machine. */
static void wait_for(struct events *events, const int *count, int wanted)
{
    uint64_t since_ns = clock_system.monotonic_ns(NULL);
    wake_lock(&events->wake);
    while (*count < wanted && clock_system.monotonic_ns(NULL) - since_ns < (uint64_t)WAIT_MS * 1000000) {
        const uint64_t bytes_before = events->output_bytes;
        wake_wait(&events->wake, 100);
        if (events->output_bytes != bytes_before)
            since_ns = clock_system.monotonic_ns(NULL);
    }
    bool is_there = *count >= wanted;
    wake_unlock(&events->wake);
    assert_true(is_there);
}

static int setup(void **state)
{
    struct bench *bench = calloc(1, sizeof *bench);
    assert_non_null(bench);
    wake_init(&bench->events.wake);
    bench->folder = folder_new();
    fixture_copy("executor_careless", bench->folder, "plugin.so");
    if (isolated_file_read(bench->folder, "plugin.so", NULL, &bench->file, &bench->err) != STATUS_OK)
        fail_msg("%s", bench->err.message);
    log_catch(&bench->log);
    *state = bench;
    return 0;
}

static int teardown(void **state)
{
    struct bench *bench = *state;
    plugin_instance_free(bench->instance);
    log_release(&bench->log);
    isolated_file_free(bench->file);
    folder_free(bench->folder);
    wake_deinit(&bench->events.wake);
    free(bench);
    return 0;
}

static const struct plugin_component *component(const struct bench *bench, const char *id)
{
    for (size_t i = 0; i < isolated_file_count(bench->file); i++)
        if (strcmp(isolated_file_component(bench->file, i)->id, id) == 0)
            return isolated_file_component(bench->file, i);
    fail_msg("no component %s", id);
    return NULL;
}

static void create(struct bench *bench, const char *id)
{
    const struct plugin_sink sink = {.complete = on_complete,
                                     .output = on_output,
                                     .arg = &bench->events,
                                     .ended = on_ended,
                                     .resumed = on_resumed,
                                     .name_job = on_name};
    if (plugin_instance_new(component(bench, id), id, NULL, &clock_system, &sink, &bench->instance, &bench->err) !=
        STATUS_OK)
        fail_msg("%s", bench->err.message);
}

static int32_t call(struct bench *bench, bool is_start, uint64_t token, struct chronos_error *err)
{
    const struct chronos_run run = {.struct_size = sizeof run,
                                    .run_token = token,
                                    .job_id = "",
                                    .job_name = "nightly",
                                    .execution_id = "",
                                    .node_id = "",
                                    .trigger = "",
                                    .traceparent = "",
                                    .idempotency_key = "",
                                    .output_limit = 1 << 20};
    const struct chronos_executor_ops *ops = &bench->instance->component->ops.executor;
    *err = (struct chronos_error){.struct_size = sizeof *err};
    return is_start ? ops->start(bench->instance->self, &run, err) : ops->validate(bench->instance->self, &run, err);
}

static void test_a_run(void **state)
{
    struct bench *bench = *state;
    struct chronos_error err;
    create(bench, "bad_huge_output");
    assert_int_equal(bench->events.resumed, 1);
    assert_string_equal(bench->instance->component->plugin_name, "executor_careless");
    assert_int_equal(call(bench, false, 0, &err), CHRONOS_OK);
    assert_int_equal(call(bench, true, 42, &err), CHRONOS_OK);
    wait_for(&bench->events, &bench->events.completed, 1);
    assert_int_equal(bench->events.token, 42);
    assert_int_equal(bench->events.outcome, CHRONOS_OUTCOME_SUCCESS);
    assert_int_equal(bench->events.output_bytes, 256 << 20);
    plugin_instance_free(bench->instance);
    bench->instance = NULL;
    assert_int_equal(bench->events.ended, 0);
}

static void test_a_crash_in_start(void **state)
{
    struct bench *bench = *state;
    struct chronos_error err;
    create(bench, "bad_abort_start");
    assert_int_equal(call(bench, true, 42, &err), CHRONOS_OK); /* the sink has lost the run */
    assert_int_equal(bench->events.ended, 1);
    assert_string_equal(bench->events.function, "start");
    assert_int_equal(bench->events.ended_token, 42);
    assert_true(bench->events.is_fault);
    assert_non_null(strstr(bench->events.message, "executor_careless 1.0.0, start() of job nightly"));
    assert_non_null(strstr(bench->events.message, "signal 6"));
    assert_int_equal(call(bench, true, 43, &err), CHRONOS_SHUTDOWN);
    assert_int_equal(call(bench, false, 0, &err), CHRONOS_BUSY);
    assert_non_null(strstr(err.msg, "signal 6"));
    wait_for(&bench->events, &bench->events.resumed, 2);
    assert_int_equal(call(bench, false, 0, &err), CHRONOS_OK);
}

static void test_a_crash_in_a_thread(void **state)
{
    struct bench *bench = *state;
    struct chronos_error err;
    create(bench, "bad_abort_thread");
    assert_int_equal(call(bench, true, 42, &err), CHRONOS_OK);
    wait_for(&bench->events, &bench->events.ended, 1);
    assert_string_equal(bench->events.function, "");
    assert_int_equal(bench->events.ended_token, 0);
}

static void test_a_crash_in_validate(void **state)
{
    struct bench *bench = *state;
    struct chronos_error err;
    create(bench, "bad_validate_segv");
    assert_int_equal(call(bench, false, 0, &err), CHRONOS_INVALID);
    assert_non_null(strstr(err.msg, "validate() of job nightly"));
    assert_string_equal(bench->events.function, "validate");
}

static void test_a_reported_failure(void **state)
{
    struct bench *bench = *state;
    struct chronos_error err;
    create(bench, "bad_reports_failure");
    (void)call(bench, true, 42, &err); /* the process may end before the return */
    wait_for(&bench->events, &bench->events.ended, 1);
    assert_false(bench->events.is_fault);
    assert_non_null(strstr(bench->events.message, "the connection is gone for good"));
}

static void test_a_create_that_fails(void **state)
{
    struct bench *bench = *state;
    create(bench, "bad_create_error");
    assert_int_equal(bench->events.resumed, 0);
    assert_string_equal(bench->events.function, "create");
    assert_non_null(strstr(bench->events.message, "the queue server is not reachable"));
}

/* A program that has left the process group ends only where the system allows cgroups. */
static void test_children_end(void **state)
{
    struct bench *bench = *state;
    struct process_cgroup probe;
    struct chronos_error err;
    pid_t idle = fork();
    if (idle == 0)
        for (;;)
            (void)pause();
    bool has_cgroups = process_cgroup_new(&probe, idle);
    process_cgroup_end(&probe);
    (void)kill(idle, SIGKILL);
    if (!has_cgroups)
        skip();
    assert_int_equal(prctl(PR_SET_CHILD_SUBREAPER, 1), 0); /* process 1 of a container may reap no orphans */
    create(bench, "bad_leaves_child");
    assert_int_equal(call(bench, true, 42, &err), CHRONOS_OK);
    const char *said = strstr(log_caught(&bench->log), "\"child ");
    assert_non_null(said);
    pid_t child = atoi(said + strlen("\"child "));
    assert_true(child > 0);
    for (int i = 0; i < WAIT_MS / 10 && kill(child, 0) == 0; i++) {
        usleep(10000);
        (void)waitpid(child, NULL, WNOHANG);
    }
    assert_int_equal(kill(child, 0), -1);
}

/* --- files --- */

static void test_a_truncated_file(void **state)
{
    struct bench *bench = *state;
    struct isolated_file *file = NULL;
    struct stat facts;
    char *path = folder_path(bench->folder, "cut.so");
    fixture_copy("executor_careless", bench->folder, "cut.so");
    assert_int_equal(stat(path, &facts), 0);
    for (off_t size = facts.st_size - 1000; size > 0; size -= facts.st_size / 6) {
        assert_int_equal(truncate(path, size), 0);
        if (isolated_file_read(bench->folder, "cut.so", NULL, &file, &bench->err) == STATUS_OK) {
            isolated_file_free(file); /* only names of sections were cut off */
            continue;
        }
        assert_non_null(strstr(bench->err.message, "cut.so"));
    }
    assert_int_equal(isolated_file_read(bench->folder, "cut.so", NULL, &file, &bench->err), STATUS_INVALID);
    free(path);
}

static void test_a_replaced_file_changes_nothing(void **state)
{
    struct bench *bench = *state;
    char *path = folder_path(bench->folder, "plugin.so");
    assert_int_equal(unlink(path), 0);
    fixture_copy("good_executor", bench->folder, "plugin.so");
    free(path);
    create(bench, "bad_good");
    assert_int_equal(bench->events.resumed, 1);
}

static void test_an_overwritten_file_is_refused(void **state)
{
    struct bench *bench = *state;
    fixture_copy("good_executor", bench->folder, "other.so");
    char *path = folder_path(bench->folder, "plugin.so"), *other = folder_path(bench->folder, "other.so");
    struct buffer content = {.limit = 64 << 20};
    assert_int_equal(file_read(other, &content, &bench->err), STATUS_OK);
    FILE *file = fopen(path, "we");
    assert_non_null(file);
    assert_int_equal(fwrite(content.data, content.size, 1, file), 1);
    assert_int_equal(fclose(file), 0);
    buffer_deinit(&content);
    free(path);
    free(other);

    create(bench, "bad_good");
    assert_int_equal(bench->events.resumed, 0);
    assert_non_null(strstr(bench->events.message, "has changed since the start of the node"));
}

static void test_a_file_that_others_can_change_is_refused(void **state)
{
    struct bench *bench = *state;
    char *path = folder_path(bench->folder, "plugin.so");
    assert_int_equal(chmod(path, 0666), 0);
    free(path);
    create(bench, "bad_good");
    assert_int_equal(bench->events.resumed, 0);
    assert_non_null(strstr(bench->events.message, "chmod go-w"));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(test_a_run),
        TEST(test_a_crash_in_start),
        TEST(test_a_crash_in_a_thread),
        TEST(test_a_crash_in_validate),
        TEST(test_a_reported_failure),
        TEST(test_a_create_that_fails),
        TEST(test_children_end),
        TEST(test_a_truncated_file),
        TEST(test_a_replaced_file_changes_nothing),
        TEST(test_an_overwritten_file_is_refused),
        TEST(test_a_file_that_others_can_change_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
