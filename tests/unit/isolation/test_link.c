/* What a plugin reports, while the node does not read: only output() waits. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdatomic.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#include "exec/isolation/process_messages.h"

enum { PIECE = 4096, PIECES = 1024 };

/* The thread that writes lives as long as the process, so each test has a link of its own. */
static struct process_messages links[2], *link_;
static int node;
static atomic_uint written;

static int setup(void **state)
{
    int sockets[2];
    (void)state;
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, sockets), 0);
    link_ = link_ == NULL ? links : link_ + 1;
    process_messages_init(link_, sockets[0]);
    node = sockets[1];
    atomic_store(&written, 0);
    return 0;
}

static struct chronos_run run_of(uint64_t token, const char *job)
{
    return (struct chronos_run){.run_token = token, .job_name = job, .output_limit = 2 * PIECE};
}

static void *write_output(void *arg)
{
    static const char piece[PIECE];
    (void)arg;
    for (int i = 0; i < PIECES; i++) {
        (void)process_messages_output(link_, 1, CHRONOS_STREAM_STDOUT, piece, sizeof piece);
        atomic_fetch_add(&written, 1);
    }
    return NULL;
}

static bool is_waiting(void)
{
    unsigned before = atomic_load(&written);
    usleep(50000);
    return (uint64_t)before * PIECE >= PLUGIN_UNSENT_MAX && before == atomic_load(&written);
}

/* PLUGIN_UNSENT_MAX of one run wait beyond what the socket holds; another run is not affected. */
static void test_output_waits(void **state)
{
    const struct chronos_run flood = run_of(1, "flood"), calm = run_of(2, "calm");
    const struct chronos_result result = {.struct_size = sizeof result, .outcome = CHRONOS_OUTCOME_SUCCESS};
    struct wire_stream stream;
    struct wire_frame frame;
    pthread_t thread;
    bool is_broken = false;
    uint64_t bytes = 0, completed = 0;
    (void)state;
    assert_true(process_messages_add_run(link_, &flood) && process_messages_add_run(link_, &calm));
    assert_int_equal(pthread_create(&thread, NULL, write_output, NULL), 0);
    while (!is_waiting())
        ;
    uint64_t taken = (uint64_t)atomic_load(&written) * PIECE;
    assert_in_range(taken, PLUGIN_UNSENT_MAX, PLUGIN_UNSENT_MAX + (1 << 20)); /* and the socket's buffer */
    assert_int_equal(process_messages_output(link_, 2, CHRONOS_STREAM_STDOUT, "x", 1), CHRONOS_OK);
    assert_int_equal(process_messages_complete(link_, 2, &result), CHRONOS_OK);

    wire_stream_init(&stream);
    while (bytes < (uint64_t)PIECES * PIECE + 1) {
        assert_true(wire_receive(&stream, node, 0) > 0);
        while (wire_next(&stream, &frame, &is_broken)) {
            completed += frame.kind == WIRE_COMPLETE ? take_u64(&frame.body) : 0;
            if (frame.kind == WIRE_OUTPUT)
                bytes += (uint64_t)(frame.body.end - frame.body.at) - 12;
        }
    }
    assert_int_equal(pthread_join(thread, NULL), 0);
    assert_false(is_broken);
    assert_int_equal(completed, 2);
    wire_stream_deinit(&stream);
}

static void test_codes(void **state)
{
    static const char piece[PIECE];
    const struct chronos_run run = run_of(5, "nightly");
    const struct chronos_result result = {.struct_size = sizeof result, .outcome = CHRONOS_OUTCOME_SUCCESS};
    char job[JOB_NAME_MAX + 1];
    (void)state;
    assert_int_equal(process_messages_output(link_, 5, CHRONOS_STREAM_STDOUT, piece, 1), CHRONOS_NOTFOUND);
    assert_true(process_messages_add_run(link_, &run));
    assert_int_equal(process_messages_output(link_, 5, CHRONOS_STREAM_STDOUT, piece, PIECE), CHRONOS_OK);
    assert_int_equal(process_messages_output(link_, 5, CHRONOS_STREAM_STDOUT, piece, PIECE), CHRONOS_OK);
    assert_int_equal(process_messages_output(link_, 5, CHRONOS_STREAM_STDOUT, piece, 1), CHRONOS_TOOBIG);
    assert_int_equal(process_messages_complete(link_, 5, &result), CHRONOS_OK);
    assert_int_equal(process_messages_complete(link_, 5, &result), CHRONOS_MISUSE);
    assert_int_equal(process_messages_output(link_, 5, CHRONOS_STREAM_STDOUT, "", 0), CHRONOS_NOTFOUND);
    process_messages_name_job(link_, 5, job, sizeof job);
    assert_string_equal(job, "nightly");
    process_messages_name_job(link_, 6, job, sizeof job);
    assert_string_equal(job, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(test_output_waits, setup),
        cmocka_unit_test_setup(test_codes, setup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
