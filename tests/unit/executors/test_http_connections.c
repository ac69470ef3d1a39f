/* Connections of the HTTP executor: their reuse, how often a request is sent, and the limits. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>
#include <time.h>

#include <chronos/ext/defer.h>

#include "http_world.h"

/* ---- At most once ---- */

/* Uses a kept connection that the server closes after it has read the next request. */
static const struct run_record *run_on_closing_connection(struct world *w, const char *method, const char *body)
{
    struct job first = request(w->server, "/echo");
    const struct run_record *r = fake_run(w->host, &first);

    if (r->result.outcome != CHRONOS_OUTCOME_SUCCESS) {
        fail_msg("%s", r->message);
    }
    struct job second = request(w->server, "/drop");
    job_set(&second, "method", method);
    if (body != NULL) {
        job_set(&second, "body", body);
    }
    return fake_run(w->host, &second);
}

static void test_request_on_a_closing_connection_is_sent_once(void **state)
{
    static const struct {
        const char *method, *body;
    } cases[] = {{"POST", "content"}, {"POST", NULL},   {"POST", ""},  {"PATCH", "content"},
                 {"PUT", "content"},  {"DELETE", NULL}, {"GET", NULL}, {"HEAD", NULL}};
    struct world *w = *state;

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        size_t before = http_server_requests(w->server);
        const struct run_record *r = run_on_closing_connection(w, cases[i].method, cases[i].body);
        /* The first request, and the second one once. */
        assert_int_equal(http_server_requests(w->server), before + 2);
        assert_int_equal(r->result.outcome, CHRONOS_OUTCOME_FAILED);
        assert_int_equal(r->result.retry, CHRONOS_RETRY_YES); /* the job decides about another attempt */
        expect_text(r->message, "closed the connection without an answer; the request may have arrived");
    }
}

static void test_request_on_a_new_connection_may_have_arrived(void **state)
{
    struct world *w = *state;
    struct job job = request(w->server, "/drop");

    expect_text(fake_run(w->host, &job)->message, "the request may have arrived");
    struct http_server *gone = http_server_new();
    job = request(gone, "/");
    http_server_free(gone);
    expect_no_text(fake_run(w->host, &job)->message, "arrived"); /* a refused connection has sent nothing */
}

static bool two_requests(void *server)
{
    return http_server_requests(server) == 2;
}

/* The receiver exits after reading the request. libcurl's second connection is refused, but the first request may have
 * taken effect. */
static void test_receiver_that_ends_may_have_got_the_request(void **state)
{
    struct world *w = *state;
    struct http_server *server = http_server_new();
    struct job first = request(server, "/echo");

    (void)fake_run(w->host, &first);
    struct job second = request(server, "/hang");
    uint64_t token = fake_start(w->host, &second);
    wait_until(two_requests, server, "the request arrives");
    http_server_free(server);
    expect_text(fake_wait(w->host, token)->message, "the request may have arrived");
}

/* Each redirect sends another request, also on the same connection. */
static void test_redirects_are_sent_on_a_kept_connection(void **state)
{
    struct world *w = *state;

    for (int i = 0; i < 3; i++) {
        struct job job = follow(w->server, 307, w->server, "/echo");
        job_set(&job, "body", "content");
        const struct run_record *r = fake_run(w->host, &job);
        assert_int_equal(r->result.outcome, CHRONOS_OUTCOME_SUCCESS);
        expect_text(r->out, "\r\n\r\ncontent");
    }
    assert_int_equal(http_server_requests(w->server), 6);
    assert_int_equal(http_server_connections(w->server), 1);
}

/* ---- Reuse ---- */

static void test_idle_connections_are_not_reused(void **state)
{
    struct timespec pause = {.tv_sec = 1, .tv_nsec = 100 * 1000 * 1000}; /* longer than the limit of 1 s */
    struct world *w = *state;
    struct job job = request(w->server, "/echo");

    (void)fake_run(w->host, &job);
    (void)nanosleep(&pause, NULL);
    assert_int_equal(fake_run(w->host, &job)->result.outcome, CHRONOS_OUTCOME_SUCCESS);
    assert_int_equal(http_server_connections(w->server), 2);
}

static void test_connections_are_reused(void **state)
{
    struct world *w = *state;

    for (int i = 0; i < 20; i++) {
        struct job job = get(w->server, "/echo");
        assert_int_equal(fake_run(w->host, &job)->result.outcome, CHRONOS_OUTCOME_SUCCESS);
    }
    assert_int_equal(http_server_connections(w->server), 1);
}

static int setup_few_connections(void **state)
{
    static const struct config_value config[] = {
        {.key = "max_connections", .number = 8}, {.key = "max_connections_per_host", .number = 2}, {0}};

    return setup_with(state, config);
}

static void test_connection_limits(void **state)
{
    enum { COUNT = 40 };
    struct world *w = *state;
    uint64_t tokens[COUNT];

    for (int i = 0; i < COUNT; i++) {
        struct job job = get(i % 4 == 0 ? w->other : w->server, "/echo");
        tokens[i] = fake_start(w->host, &job);
    }
    for (int i = 0; i < COUNT; i++) {
        assert_int_equal(fake_wait(w->host, tokens[i])->result.outcome, CHRONOS_OUTCOME_SUCCESS);
    }
    assert_true(http_server_connections(w->server) <= 2);
    assert_true(http_server_connections(w->other) <= 2);
}

static void test_300_at_once(void **state)
{
    enum { COUNT = 300 };
    struct world *w = *state;
    uint64_t tokens[COUNT];

    for (int i = 0; i < COUNT; i++) {
        struct job job = request(w->server, i % 3 == 0 ? "/status/503" : "/echo");
        tokens[i] = fake_start(w->host, &job);
    }
    for (int i = 0; i < COUNT; i++) {
        assert_int_equal(fake_wait(w->host, tokens[i])->result.outcome,
                         i % 3 == 0 ? CHRONOS_OUTCOME_FAILED : CHRONOS_OUTCOME_SUCCESS);
    }
}

/* ---- Waiting for a free connection ---- */

/* Sends requests that occupy connections until their run is cancelled or the instance ends. */
static void occupy(struct world *w, struct http_server *server, size_t count, uint64_t *tokens)
{
    for (size_t i = 0; i < count; i++) {
        struct job job = request(server, "/hang");
        job_set(&job, "timeout", "600000");
        tokens[i] = fake_start(w->host, &job);
    }
}

static void expect_not_sent(const struct run_record *r, const char *option)
{
    assert_int_equal(r->result.outcome, CHRONOS_OUTCOME_FAILED);
    assert_int_equal(r->result.retry, CHRONOS_RETRY_YES);
    assert_true(r->seconds >= 0.09);
    expect_text(r->message, "the request was not sent");
    expect_text(r->message, option);
}

static void test_the_wait_of_a_redirect_ends(void **state)
{
    struct world *w = *state;
    uint64_t tokens[2];

    occupy(w, w->server, 2, tokens);
    wait_until(two_requests, w->server, "both connections are in use");
    struct job job = follow(w->other, 307, w->server, "/echo");
    job_set(&job, "timeout", "4000"); /* the first server must respond within it */
    expect_not_sent(fake_run(w->host, &job), "(max_connections_per_host,");
    assert_int_equal(http_server_requests(w->server), 2);
}

static int setup_two_connections(void **state)
{
    static const struct config_value config[] = {{.key = "max_connections", .number = 2}, {0}};

    return setup_with(state, config);
}

static void test_a_request_waits_for_the_node(void **state)
{
    struct world *w = *state;
    struct http_server *third = http_server_new();
    uint64_t tokens[2];

    occupy(w, w->server, 1, &tokens[0]);
    occupy(w, w->other, 1, &tokens[1]);
    struct job job = request(third, "/echo");
    uint64_t waiting = fake_start(w->host, &job);
    assert_int_equal(http_server_requests(third), 0);
    fake_cancel(w->host, tokens[0], CHRONOS_CANCEL_USER, 0);
    assert_int_equal(fake_wait(w->host, waiting)->result.outcome, CHRONOS_OUTCOME_SUCCESS);
    fake_host_destroy_instance(w->host);
    http_server_free(third);
}

static void test_the_timeout_begins_after_the_wait(void **state)
{
    struct world *w = *state;
    uint64_t first;

    occupy(w, w->server, 1, &first);
    struct job job = request(w->server, "/echo");
    job_set(&job, "timeout", "60000");
    uint64_t second = fake_start(w->host, &job);
    job = request(w->other, "/echo"); /* requests reach the queue in order; a cancellation would overtake them */
    assert_int_equal(fake_run(w->host, &job)->result.outcome, CHRONOS_OUTCOME_SUCCESS);
    fake_clock_step(120000);
    fake_cancel(w->host, first, CHRONOS_CANCEL_USER, 0);
    assert_int_equal(fake_wait(w->host, second)->result.outcome, CHRONOS_OUTCOME_SUCCESS);
}

static void test_cancel_while_waiting(void **state)
{
    struct world *w = *state;
    uint64_t tokens[3];

    occupy(w, w->server, 3, tokens);
    wait_until(two_requests, w->server, "both connections are in use");
    struct job job = request(w->server, "/echo");
    uint64_t waiting = fake_start(w->host, &job);
    fake_cancel(w->host, tokens[2], CHRONOS_CANCEL_USER, 0);
    assert_int_equal(fake_wait(w->host, tokens[2])->result.outcome, CHRONOS_OUTCOME_CANCELLED);
    assert_false(fake_is_complete(w->host, waiting));
    fake_cancel(w->host, tokens[0], CHRONOS_CANCEL_USER, 0); /* its connection goes to the waiting request */
    assert_int_equal(fake_wait(w->host, waiting)->result.outcome, CHRONOS_OUTCOME_SUCCESS);
    assert_int_equal(http_server_requests(w->server), 3);
}

static void test_a_recall_ends_only_requests_that_wait(void **state)
{
    struct world *w = *state;
    uint64_t tokens[3];

    occupy(w, w->server, 3, tokens);
    wait_until(two_requests, w->server, "both connections are in use");
    for (int i = 0; i < 3; i++) {
        fake_cancel(w->host, tokens[i], CHRONOS_CANCEL_RECALL, 0);
    }
    assert_int_equal(fake_wait(w->host, tokens[2])->result.outcome, CHRONOS_OUTCOME_CANCELLED);
    assert_false(fake_is_complete(w->host, tokens[0]) || fake_is_complete(w->host, tokens[1]));
    fake_cancel(w->host, tokens[0], CHRONOS_CANCEL_USER, 0);
    expect_text(fake_wait(w->host, tokens[0])->message, "on request");
    assert_int_equal(http_server_requests(w->server), 2);
}

/* Many more requests than connections for a host that never responds, and more than its share for one that does. */
static void test_slow_host_leaves_others_alone(void **state)
{
    enum { SLOW = 40, QUICK = 40 };
    struct world *w = *state;
    uint64_t slow[SLOW], quick[QUICK];

    occupy(w, w->server, SLOW, slow);
    for (size_t i = 0; i < QUICK; i++) {
        struct job job = request(w->other, "/echo");
        quick[i] = fake_start(w->host, &job);
    }
    for (size_t i = 0; i < QUICK; i++) {
        assert_int_equal(fake_wait(w->host, quick[i])->result.outcome, CHRONOS_OUTCOME_SUCCESS);
    }
    for (size_t i = 0; i < SLOW; i++) {
        assert_false(fake_is_complete(w->host, slow[i]));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        WITH_WORLD(test_request_on_a_closing_connection_is_sent_once),
        WITH_WORLD(test_request_on_a_new_connection_may_have_arrived),
        WITH_WORLD(test_receiver_that_ends_may_have_got_the_request),
        WITH_WORLD(test_redirects_are_sent_on_a_kept_connection),
        WITH_WORLD(test_idle_connections_are_not_reused),
        WITH_WORLD(test_connections_are_reused),
        cmocka_unit_test_setup_teardown(test_connection_limits, setup_few_connections, teardown),
        WITH_WORLD(test_300_at_once),
        cmocka_unit_test_setup_teardown(test_the_wait_of_a_redirect_ends, setup_few_connections, teardown),
        cmocka_unit_test_setup_teardown(test_a_request_waits_for_the_node, setup_two_connections, teardown),
        cmocka_unit_test_setup_teardown(test_the_timeout_begins_after_the_wait, setup_two_connections, teardown),
        cmocka_unit_test_setup_teardown(test_cancel_while_waiting, setup_few_connections, teardown),
        cmocka_unit_test_setup_teardown(test_a_recall_ends_only_requests_that_wait, setup_few_connections, teardown),
        cmocka_unit_test_setup_teardown(test_slow_host_leaves_others_alone, setup_few_connections, teardown),
        cmocka_unit_test_setup_teardown(test_slow_host_leaves_others_alone, setup_two_connections, teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
