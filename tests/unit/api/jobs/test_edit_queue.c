/* Simultaneous edits of one job wait for each other and need one log entry each. */
#include "../world.h"

#include <stdio.h>

#include "node/api/jobs/edit.h"
#include "node/api/request/context.h"
#include "node/api/request/request_internal.h"

#define PATH "/api/v1/jobs/a"

static uint64_t monotonic_ns(void *arg)
{
    (void)arg;
    return world.now_ns;
}

static const struct clock test_clock = {.monotonic_ns = monotonic_ns};

static void expect_stored(const char *words)
{
    ask(METHOD_GET, PATH, NULL, NULL);
    expect(200, words);
}

static void each_is_built_from_the_one_before(void **state)
{
    (void)state;
    (void)make_job("a");
    send_request(METHOD_PATCH, PATH, NULL, "{\"description\":\"one\"}");
    assert_int_equal(world.proposals, 1);
    send_request(METHOD_PATCH, PATH, NULL, "{\"timezone\":\"Europe/Berlin\"}");
    assert_int_equal(world.proposals, 0);
    send_request(METHOD_POST, PATH "/disable", NULL, NULL);
    play();
    assert_int_equal(world.answer.count, 3);
    assert_int_equal(world.proposals, 2); /* no edit was repeated */
    expect(200, "\"enabled\":false");
    expect_etag("\"4\"");
    expect_stored("\"description\":\"one\"");
    expect_stored("Europe/Berlin");
}

static void other_jobs_do_not_wait(void **state)
{
    (void)state;
    (void)make_job("a");
    (void)make_job("b");
    send_request(METHOD_PATCH, PATH, NULL, "{\"description\":\"one\"}");
    send_request(METHOD_PATCH, PATH, NULL, "{\"description\":\"two\"}");
    send_request(METHOD_PATCH, "/api/v1/jobs/b", NULL, "{\"description\":\"other\"}");
    assert_int_equal(world.proposals, 1);
    send_request(METHOD_POST, PATH "/trigger", NULL, NULL);
    assert_int_equal(world.proposals, 1);
    play();
}

/* If-Match is compared when it is the edit's turn. */
static void the_version_that_stands_then(void **state)
{
    (void)state;
    (void)make_job("a");
    send_request(METHOD_PATCH, PATH, "\"1\"", "{\"description\":\"one\"}");
    send_request(METHOD_PATCH, PATH, "\"2\"", "{\"description\":\"two\"}");
    play();
    expect(200, "two");
    send_request(METHOD_PATCH, PATH, "\"3\"", "{\"description\":\"three\"}");
    send_request(METHOD_PATCH, PATH, "\"3\"", "{\"description\":\"four\"}");
    play();
    expect(412, "the job is at version 4, If-Match asks for");
    assert_int_equal(world.proposals, 0);
}

static void those_behind_a_deletion(void **state)
{
    (void)state;
    (void)make_job("a");
    send_request(METHOD_DELETE, PATH, NULL, NULL);
    send_request(METHOD_PATCH, PATH, NULL, "{\"description\":\"two\"}");
    play();
    expect(404, NULL);
    (void)make_job("a");
}

static void no_more_than_fit(void **state)
{
    (void)state;
    (void)make_job("a");
    for (int i = 0; i <= EDIT_QUEUE_MAX; i++) {
        send_request(METHOD_PATCH, PATH, NULL, "{\"description\":\"one\"}");
        assert_int_equal(world.answer.count, 0);
    }
    send_request(METHOD_PATCH, PATH, NULL, "{\"description\":\"one\"}");
    expect(503, "OVERLOADED");
    play();
    assert_int_equal(world.answer.count, 1 + 1 + EDIT_QUEUE_MAX);
    expect_stored("\"version\":2,"); /* the others have changed nothing */
}

static void let_time_pass(uint64_t ms)
{
    world.now_ns += ms * 1000000;
    api_changes(world.api, &(struct state_changes){.count = 0}, (struct state_position){.index = 1});
    uv_ref((uv_handle_t *)&world.api->pending->retry_timer); /* an idle loop calls no timers */
    (void)uv_run(&world.loop, UV_RUN_NOWAIT);
    uv_unref((uv_handle_t *)&world.api->pending->retry_timer);
}

/* The first edit never ends. */
static void not_for_longer_than_clients_wait(void **state)
{
    (void)state;
    (void)make_job("a");
    world.api->config.clock = &test_clock;
    send_request(METHOD_PATCH, PATH, NULL, "{\"description\":\"one\"}");
    send_request(METHOD_PATCH, PATH, NULL, "{\"description\":\"two\"}");
    let_time_pass(1000);
    send_request(METHOD_PATCH, PATH, NULL, "{\"timezone\":\"Europe/Berlin\"}");
    let_time_pass(EDIT_WAIT_MS - 1001);
    assert_int_equal(world.answer.count, 0);
    let_time_pass(1);
    assert_int_equal(world.answer.count, 1);
    expect(503, "OVERLOADED");
    play();
    assert_int_equal(world.answer.count, 3);
    expect(200, "\"description\":\"one\"");
    expect_stored("Europe/Berlin");
}

/* Waiting edits get an answer when the leader is lost, without further calls of the cluster. */
static void without_a_leader(void **state)
{
    (void)state;
    (void)make_job("a");
    for (int i = 0; i < 3; i++)
        send_request(METHOD_PATCH, PATH, NULL, "{\"description\":\"one\"}");
    world.refuses_reads = STATUS_NO_LEADER;
    play();
    assert_int_equal(world.answer.count, 3);
    expect(503, "NO_LEADER");
    assert_int_equal(world.proposals, 0);
}

/* Each waiting edit keeps the text of its body, even if that is mostly white space. */
static void no_more_bytes_than_fit(void **state)
{
    static char body[1 << 20];
    (void)state;
    (void)make_job("a");
    memset(body, ' ', sizeof body - 1);
    memcpy(body, "{\"description\":\"one\"", 20);
    body[sizeof body - 2] = '}';
    uint32_t fit = CHANGE_BYTES_MAX / (sizeof body - 1);
    for (uint32_t i = 0; i < fit; i++) {
        send_request(METHOD_PATCH, PATH, NULL, body);
        assert_int_equal(world.answer.count, 0);
    }
    send_request(METHOD_PATCH, PATH, NULL, body);
    assert_int_equal(world.answer.count, 1);
    expect(503, "of waiting changes already");
    play();
    ask(METHOD_PATCH, PATH, NULL, body); /* all memory was released */
    expect(200, NULL);
}

static void a_node_that_stops(void **state)
{
    (void)state;
    (void)make_job("a");
    for (int i = 0; i < 3; i++)
        send_request(METHOD_PATCH, PATH, NULL, "{\"description\":\"one\"}");
    assert_int_equal(world.answer.count, 0); /* the sanitizers check the rest in the teardown */
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, world_setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(each_is_built_from_the_one_before),
        CASE(other_jobs_do_not_wait),
        CASE(the_version_that_stands_then),
        CASE(those_behind_a_deletion),
        CASE(no_more_than_fit),
        CASE(not_for_longer_than_clients_wait),
        CASE(without_a_leader),
        CASE(no_more_bytes_than_fit),
        CASE(a_node_that_stops),
    };
    return RUN_ON_BACKENDS("edit_queue", tests);
}
