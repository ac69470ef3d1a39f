/* The messages between the node and the process of a plugin: what is written is read again, and nothing else is
 * accepted. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#include "exec/isolation/wire.h"

static struct buffer frame;

static int setup(void **state)
{
    (void)state;
    buffer_init(&frame, PLUGIN_FRAME_MAX);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    buffer_deinit(&frame);
    return 0;
}

static struct reader body(void)
{
    return reader_of(frame.data, frame.size);
}

static struct chronos_bytes bytes_of(const char *text)
{
    return (struct chronos_bytes){text, strlen(text)};
}

static struct chronos_run sample_run(void)
{
    static struct chronos_param params[] = {{.name = "name", .type = CHRONOS_OPTION_STRING},
                                            {.name = "headers", .key = "X-A", .type = CHRONOS_OPTION_STRING}};
    static struct chronos_kv context[2];
    static const struct chronos_span span = {.param = 0, .offset = 1, .size = 1};
    params[0].value = bytes_of("a value");
    params[1].value = (struct chronos_bytes){"with\0NUL", 8};
    context[0] = (struct chronos_kv){bytes_of("subject"), bytes_of("a job failed")};
    context[1] = (struct chronos_kv){bytes_of("event"), bytes_of("")};
    return (struct chronos_run){.struct_size = sizeof(struct chronos_run),
                                .attempt = 2,
                                .max_attempts = 3,
                                .n_params = 2,
                                .run_token = 1 << 20 | 7,
                                .scheduled_unix_ns = -5,
                                .timeout_ns = 9,
                                .job_version = 4,
                                .fencing_number = UINT64_C(1) << 50,
                                .team = "data",
                                .group = "acme",
                                .cluster_id = "c1",
                                .places = 192,
                                .job_id = "job_1",
                                .job_name = "nightly",
                                .execution_id = "exec_1",
                                .node_id = "node-1",
                                .trigger = "schedule",
                                .traceparent = "",
                                .idempotency_key = "key",
                                .params = params,
                                .output_limit = 1000,
                                .context = context,
                                .n_context = 2,
                                .parameters = context,
                                .n_parameters = 1,
                                .outputs = context + 1,
                                .n_outputs = 1,
                                .inserted = &span,
                                .n_inserted = 1};
}

static void test_run(void **state)
{
    const struct chronos_run run = sample_run();
    struct wire_run read;
    (void)state;
    wire_put_run(&frame, &run);
    struct reader reader = body();
    assert_true(wire_take_run(&reader, &read));
    assert_int_equal(read.run.struct_size, sizeof read.run);
    assert_int_equal(read.run.attempt, 2);
    assert_int_equal(read.run.max_attempts, 3);
    assert_int_equal(read.run.run_token, run.run_token);
    assert_int_equal(read.run.scheduled_unix_ns, -5);
    assert_int_equal(read.run.timeout_ns, 9);
    assert_int_equal(read.run.job_version, 4);
    assert_int_equal(read.run.fencing_number, run.fencing_number);
    assert_string_equal(read.run.team, "data");
    assert_int_equal(read.run.places, 192);
    assert_int_equal(read.run.output_limit, 1000);
    assert_string_equal(read.run.job_id, "job_1");
    assert_string_equal(read.run.job_name, "nightly");
    assert_string_equal(read.run.idempotency_key, "key");
    assert_int_equal(read.run.n_params, 2);
    assert_null(read.run.params[0].key);
    assert_string_equal(read.run.params[1].key, "X-A");
    assert_int_equal(read.run.params[1].value.size, 8);
    assert_memory_equal(read.run.params[1].value.data, "with\0NUL", 9);
    assert_int_equal(read.run.n_context, 2);
    assert_string_equal(read.run.group, "acme");
    assert_string_equal(read.run.cluster_id, "c1");
    assert_true(read.run.n_parameters == 1 && read.run.n_outputs == 1 && read.run.n_inserted == 1);
    assert_string_equal(read.run.parameters[0].value.data, "a job failed");
    assert_string_equal(read.run.outputs[0].key.data, "event");
    assert_int_equal(read.run.inserted[0].offset, 1);
    assert_string_equal(read.run.context[0].value.data, "a job failed");
    assert_int_equal(read.run.context[1].value.size, 0);
    wire_run_deinit(&read);
}

/* Each shorter message is refused, and so is a longer one. */
static void test_cut_messages(void **state)
{
    const struct chronos_run run = sample_run();
    struct wire_run read;
    (void)state;
    wire_put_run(&frame, &run);
    put_u8(&frame, 0);
    for (size_t size = 0; size <= frame.size; size++) {
        void *copy = malloc(size + 1); /* so that sanitizers see a read behind the end */
        assert_non_null(copy);
        memcpy(copy, frame.data, size);
        struct reader reader = reader_of(copy, size);
        bool is_whole = wire_take_run(&reader, &read);
        assert_int_equal(is_whole, size == frame.size - 1);
        if (is_whole)
            wire_run_deinit(&read);
        free(copy);
    }
}

static void test_result(void **state)
{
    const struct chronos_result result = {.struct_size = sizeof result,
                                          .outcome = CHRONOS_OUTCOME_FAILED,
                                          .exit_code = -1,
                                          .term_signal = 9,
                                          .status_code = 503,
                                          .retry = CHRONOS_RETRY_NO,
                                          .retry_after_ms = INT64_C(1) << 40,
                                          .message = "why",
                                          .cpu_ns = UINT64_C(1) << 41,
                                          .peak_memory_bytes = UINT64_C(1) << 42};
    (void)state;
    wire_put_result(&frame, &result);
    struct reader reader = body();
    const struct chronos_result read = wire_take_result(&reader);
    assert_true(reader_done(&reader));
    assert_int_equal(read.outcome, result.outcome);
    assert_int_equal(read.exit_code, -1);
    assert_int_equal(read.term_signal, 9);
    assert_int_equal(read.status_code, 503);
    assert_int_equal(read.retry, CHRONOS_RETRY_NO);
    assert_int_equal(read.retry_after_ms, result.retry_after_ms);
    assert_int_equal(read.cpu_ns, result.cpu_ns);
    assert_int_equal(read.peak_memory_bytes, result.peak_memory_bytes);
    assert_string_equal(read.message, "why");
}

static void test_log(void **state)
{
    struct log_field read[WIRE_LOG_FIELDS_MAX + 1];
    const struct log_field fields[] = {{.key = "it happened"},  LOG_STRING("plugin", "a"), LOG_INT("count", -3),
                                       LOG_BOOL("known", true), LOG_STRING("none", NULL),  {.key = NULL}};
    enum log_level level;
    (void)state;
    wire_put_log(&frame, LOG_LEVEL_WARN, fields);
    struct reader reader = body();
    assert_true(wire_take_log(&reader, &level, read));
    assert_int_equal(level, LOG_LEVEL_WARN);
    assert_string_equal(read[0].key, "it happened");
    assert_string_equal(read[1].as.string, "a");
    assert_int_equal(read[2].as.integer, -3);
    assert_int_equal(read[3].kind, LOG_KIND_BOOL);
    assert_null(read[4].as.string);
    assert_null(read[5].key);
}

/* The log writes keys without escaping them. */
static void test_log_with_a_wrong_key(void **state)
{
    struct log_field read[WIRE_LOG_FIELDS_MAX + 1];
    const struct log_field fields[] = {{.key = "it happened"}, LOG_STRING("a key", "a"), {.key = NULL}};
    enum log_level level;
    (void)state;
    wire_put_log(&frame, LOG_LEVEL_WARN, fields);
    struct reader reader = body();
    assert_false(wire_take_log(&reader, &level, read));
}

static void test_another_version(void **state)
{
    (void)state;
    wire_put_file(&frame, &(struct wire_file){.path = "/a.so"});
    struct reader reader = body();
    assert_string_equal(wire_take_file(&reader).path, "/a.so");
    assert_true(reader_done(&reader));
    frame.data[0]++;
    reader = body();
    (void)wire_take_file(&reader);
    assert_true(reader.failed);
}

/* --- frames --- */

static void test_frames(void **state)
{
    int sockets[2];
    struct wire_stream stream;
    struct wire_frame got;
    bool is_broken;
    (void)state;
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, sockets), 0);
    wire_stream_init(&stream);
    wire_begin(&frame, WIRE_DRAIN);
    put_u64(&frame, 77);
    assert_true(wire_end(&frame));
    for (size_t i = 0; i < frame.size; i++) { /* it arrives byte by byte */
        assert_false(i > 0 && wire_next(&stream, &got, &is_broken));
        assert_int_equal(write(sockets[0], frame.data + i, 1), 1);
        assert_int_equal(wire_receive(&stream, sockets[1], 0), 1);
    }
    assert_true(wire_next(&stream, &got, &is_broken));
    assert_int_equal(got.kind, WIRE_DRAIN);
    assert_int_equal(take_u64(&got.body), 77);
    assert_true(reader_done(&got.body));
    assert_false(wire_next(&stream, &got, &is_broken));
    assert_false(is_broken);
    assert_int_equal(wire_receive(&stream, sockets[1], MSG_DONTWAIT), -1);
    close(sockets[0]);
    assert_int_equal(wire_receive(&stream, sockets[1], 0), 0);
    close(sockets[1]);
    wire_stream_deinit(&stream);
}

/* PLUGIN_FRAME_MAX: the largest frame is accepted, the next size is not, neither by the writer nor by the reader. */
static void test_largest_frame(void **state)
{
    struct wire_stream stream;
    struct wire_frame got;
    bool is_broken;
    uint8_t head[WIRE_HEAD_SIZE];
    char *text = calloc(1, PLUGIN_FRAME_MAX);
    (void)state;
    assert_non_null(text);
    wire_begin(&frame, WIRE_OUTPUT);
    buffer_append(&frame, text, PLUGIN_FRAME_MAX - WIRE_HEAD_SIZE);
    assert_true(wire_end(&frame));
    buffer_append(&frame, text, 1);
    assert_false(wire_end(&frame));
    for (int more = 0; more < 2; more++) {
        wire_stream_init(&stream);
        wire_head(head, WIRE_OUTPUT, (size_t)PLUGIN_FRAME_MAX - WIRE_HEAD_SIZE + (size_t)more);
        buffer_append(&stream.in, head, sizeof head);
        assert_false(wire_next(&stream, &got, &is_broken));
        assert_int_equal(is_broken, more);
        wire_stream_deinit(&stream);
    }
    free(text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_run, setup, teardown),
        cmocka_unit_test_setup_teardown(test_cut_messages, setup, teardown),
        cmocka_unit_test_setup_teardown(test_result, setup, teardown),
        cmocka_unit_test_setup_teardown(test_log, setup, teardown),
        cmocka_unit_test_setup_teardown(test_log_with_a_wrong_key, setup, teardown),
        cmocka_unit_test_setup_teardown(test_another_version, setup, teardown),
        cmocka_unit_test_setup_teardown(test_frames, setup, teardown),
        cmocka_unit_test_setup_teardown(test_largest_frame, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
