/* What the runner does for attempts on hosts: assignments, and their output. */
#include "fixture.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "exec/attempt/output_marks.h"
#include "exec/attempt/variable_values.h"
#include "lib/base/codec.h"
#include "lib/secrets/variable.h"

enum { CAPTURED = 1000 };

static char directory[256];
static struct node node;
static struct buffer stream, out;
static uint64_t stored_token;

static int setup(void **state)
{
    struct node_options options = node_defaults;
    (void)state;
    options.captured_bytes = CAPTURED;
    temporary_directory(directory);
    buffer_init(&stream, 1 << 20);
    buffer_init(&out, 1 << 20);
    node_open(&node, directory, &options);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    node_close(&node);
    buffer_deinit(&stream);
    buffer_deinit(&out);
    remove_directory(directory);
    return 0;
}

static void add_record(uint32_t size, uint8_t to, const char *text)
{
    put_u32(&stream, size);
    put_i64(&stream, 5000);
    put_u8(&stream, to);
    buffer_append_string(&stream, text);
}

static struct id begin(void)
{
    buffer_clear(&stream);
    return id_next(&node.ids, clock_system.wall_ms(NULL));
}

static enum status send_part(const struct id *id, size_t from, size_t to)
{
    return runner_host_output_append(node.runner, id, 1, from, (struct bytes){stream.data + from, to - from}, &failure);
}

static void assert_output(const struct id *id, const char *expected, bool is_done)
{
    uint64_t total;
    bool done;
    buffer_clear(&out);
    OK(runner_output(node.runner, id, 1, 0, CAPTURED, &out, &total, &done, &failure));
    assert_string_equal(out.data, expected);
    assert_int_equal(done, is_done);
}

static void on_stored(void *arg, uint64_t token, bool is_stored)
{
    assert_ptr_equal(arg, &node);
    assert_true(is_stored);
    stored_token = token;
}

static void test_output_is_live_and_then_stored(void **state)
{
    struct output_marks marks;
    const struct id id = begin();
    (void)state;
    add_record(4, 1, "one\n");
    add_record(4, 2, "two\n");
    OK(send_part(&id, 0, 20));
    assert_output(&id, "one\n", false);
    assert_int_equal(send_part(&id, 21, stream.size), STATUS_INVALID);
    OK(send_part(&id, 0, stream.size)); /* as after a new link */
    /* The state lacks this run. If it had the id of the output, the next sweep would take it for a deleted one. */
    const struct id run = id_next(&node.ids, clock_system.wall_ms(NULL));
    OK(runner_host_output_store(node.runner, &id, 1, &run, on_stored, &node, 7, &failure));
    assert_int_equal(stored_token, 0);
    node_wait(&node, stored_token == 7);
    assert_output(&id, "one\ntwo\n", true);
    buffer_clear(&out);
    OK(runner_output_marks(node.runner, &id, 1, &out, &failure));
    assert_true(output_marks_decode(buffer_bytes(&out), &marks));
    assert_true(marks.count == 2 && marks.items[1].offset == 4 && marks.items[1].stream == 2 &&
                marks.items[1].at_ms == 5000);
    output_marks_deinit(&marks);
    assert_int_equal(atomic_load(&node.runner->host_outputs.budget.kept_bytes), 0);
}

static void test_bad_streams_are_refused(void **state)
{
    static const struct {
        uint32_t size;
        uint8_t stream;
    } bad[] = {{0, 1}, {1, 4}, {CAPTURED + CAPTURE_GAP_LINE_MAX, 1}, {UINT32_MAX, 1}};
    (void)state;
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        const struct id id = begin();
        add_record(1, 1, "a");
        add_record(bad[i].size, bad[i].stream, "b");
        assert_int_equal(send_part(&id, 0, stream.size), STATUS_INVALID);
        assert_int_equal(send_part(&id, stream.size - 1, stream.size), STATUS_INVALID);
        assert_output(&id, "a", false);
        runner_host_output_drop(node.runner, &id, 1);
        assert_int_equal(runner_host_output_store(node.runner, &id, 1, &id, on_stored, &node, 1, &failure),
                         STATUS_NOT_FOUND);
    }
    assert_int_equal(node.runner->host_outputs.count, 0);
}

static void test_open_outputs_have_a_limit(void **state)
{
    const struct id id = begin();
    const struct bytes nothing = {"", 0};
    (void)state;
    for (uint32_t i = 1; i <= HOST_OUTPUTS_MAX; i++)
        OK(runner_host_output_append(node.runner, &id, i, 0, nothing, &failure));
    assert_int_equal(runner_host_output_append(node.runner, &id, 0, 0, nothing, &failure), STATUS_TOO_MANY);
    runner_host_output_drop(node.runner, &id, 2);
    OK(runner_host_output_append(node.runner, &id, 0, 0, nothing, &failure)); /* the runner frees the others */
}

static void test_an_assignment_has_config_and_overrides(void **state)
{
    struct run_assignment assignment;
    struct buffer memory;
    (void)state;
    const struct id job =
        node_job(&node, "job", "\"executor\":\"probe\",\"timeout\":\"90s\",\"config\":{\"output\":5}");
    const struct id id = node_trigger(&node, &job, NULL);
    struct open_run run = run_open(&node, &id);
    run.overrides = (struct bytes){"{\"a\":1}", 7};
    OK(runner_assignment(node.runner, &run, 3, false, &assignment, &memory, &failure));
    assert_true(assignment.attempt == 3 && assignment.timeout_ms == 90000 &&
                assignment.captured_output_bytes == CAPTURED);
    assert_string_equal(assignment.executor, "probe");
    assert_true(assignment.config.size == 12 && assignment.overrides.size == 7 && assignment.variables.size == 0);
    assert_memory_equal(assignment.config.data, "{\"output\":5}", 12);
    assert_memory_equal(assignment.overrides.data, "{\"a\":1}", 7);
    runner_assignment_deinit(&memory);
    run.job_version = 99;
    assert_int_equal(runner_assignment(node.runner, &run, 1, false, &assignment, &memory, &failure), STATUS_NOT_FOUND);
}

static void add_variable(const struct keyring *keys, const char *name, const char *value, bool is_secret)
{
    buffer_append(&stream, name, strlen(name) + 1);
    OK(variable_write(keys, name, value, is_secret, &stream, &failure));
    buffer_append_char(&stream, '\0');
}

static void test_variables_are_assigned_decrypted(void **state)
{
    static const char key[] = "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef\n";
    static const char expected[] = "W\0-\0P\0p{plain\0S\0shidden";
    struct keyring *keys = keyring_new();
    (void)state;
    OK(keyring_parse(keys, "keys", (struct bytes){key, strlen(key)}, &failure));
    buffer_clear(&stream);
    buffer_clear(&out);
    run_assignment_add_variable(&stream, "W", ASSIGNED_WITHHELD, "");
    add_variable(keys, "P", "{plain", false);
    add_variable(keys, "S", "hidden", true);
    variables_assign(&(struct variables){.rows = buffer_bytes(&stream), .keys = keys}, &out);
    assert_int_equal(out.size, sizeof expected);
    assert_memory_equal(out.data, expected, sizeof expected);
    buffer_clear(&out);
    variables_assign(&(struct variables){.rows = buffer_bytes(&stream)}, &out);
    assert_int_equal(out.data[sizeof expected - sizeof "shidden"], ASSIGNED_UNREADABLE);
    keyring_free(keys);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_output_is_live_and_then_stored),
        cmocka_unit_test(test_bad_streams_are_refused),
        cmocka_unit_test(test_open_outputs_have_a_limit),
        cmocka_unit_test(test_an_assignment_has_config_and_overrides),
        cmocka_unit_test(test_variables_are_assigned_decrypted),
    };
    return cmocka_run_group_tests(tests, setup, teardown);
}
