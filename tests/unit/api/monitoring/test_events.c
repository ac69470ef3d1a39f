/* Events over a real state: what listeners get, where they resume, and how often an event becomes text. The linker
 * replaces the streams of the HTTP server by buffers. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/api/monitoring/events.h"
#include "lib/base/limits.h"
#include "node/index/event_ring.h"
#include "lib/base/text/json_slice.h"
#include "../world.h"
#include "node/api/monitoring/monitoring_internal.h"
#include "node/api/request/context.h"
#include "stepped.h"

#define EVENTS "/api/v1/events"
#define DATA(topic) "data: {\"topic\":\"" topic "\""

enum { SINK_BYTES_MAX = 16 << 20 };

static struct sink {
    struct http_stream stream;
    struct buffer text;
    size_t unsent; /* what the test says */
    bool is_open;
} sinks[EVENT_LISTENERS_MAX + 1];

bool __wrap_http_stream_begin(struct http_server *server, struct http_token token, const struct http_response *response,
                              const struct http_stream *stream);
void __wrap_http_stream_send(struct http_server *server, struct http_token token, struct bytes data);
size_t __wrap_http_stream_unsent(const struct http_server *server, struct http_token token);
bool __wrap_http_stream_end(struct http_server *server, struct http_token token);

bool __wrap_http_stream_begin(struct http_server *server, struct http_token token, const struct http_response *response,
                              const struct http_stream *stream)
{
    struct sink *sink = &sinks[token.slot];
    (void)server;
    assert_false(sink->is_open);
    assert_int_equal(response->status, 200);
    assert_string_equal(response->content_type, "text/event-stream");
    assert_int_equal(stream->unsent_max, EVENT_UNSENT_MAX);
    *sink = (struct sink){.stream = *stream, .is_open = true};
    buffer_init(&sink->text, SINK_BYTES_MAX);
    return true;
}

void __wrap_http_stream_send(struct http_server *server, struct http_token token, struct bytes data)
{
    (void)server;
    if (sinks[token.slot].is_open)
        buffer_append(&sinks[token.slot].text, data.data, data.size);
}

size_t __wrap_http_stream_unsent(const struct http_server *server, struct http_token token)
{
    (void)server;
    return sinks[token.slot].unsent;
}

bool __wrap_http_stream_end(struct http_server *server, struct http_token token)
{
    (void)server;
    bool was_open = sinks[token.slot].is_open;
    sinks[token.slot].is_open = false;
    return was_open;
}

/* --- listeners --- */

static void listen_from(uint32_t slot, const char *query, const char *last_id)
{
    char path[256];
    (void)snprintf(path, sizeof path, EVENTS "%s", query);
    world.slot = slot;
    world.last_event_id = last_id;
    send_request(METHOD_GET, path, NULL, NULL);
    world.slot = 0;
    world.last_event_id = NULL;
}

static void hear(uint32_t slot, const char *query)
{
    listen_from(slot, query, NULL);
    assert_true(sinks[slot].is_open);
}

/* The client leaves. */
static void leave(uint32_t slot)
{
    struct sink *sink = &sinks[slot];
    if (sink->is_open)
        sink->stream.closed(sink->stream.arg);
    buffer_deinit(&sink->text);
    *sink = (struct sink){.is_open = false};
}

static const char *heard(uint32_t slot)
{
    return sinks[slot].text.data != NULL ? sinks[slot].text.data : "";
}

static uint32_t count_of(const char *text, const char *word)
{
    uint32_t count = 0;
    for (const char *at = text; (at = strstr(at, word)) != NULL; at += strlen(word))
        count++;
    return count;
}

/* Runs the loop until the listener has heard `word` so often. */
static void await(uint32_t slot, const char *word, uint32_t count)
{
    for (int turns = 0; count_of(heard(slot), word) < count; turns++) {
        if (turns == 200)
            fail_msg("not %u times \"%s\" in: %s", count, word, heard(slot));
        const int next_timer_ms = uv_backend_timeout(&world.loop);
        stepped_loop_step(&world.loop, next_timer_ms > 0 ? next_timer_ms : 0);
        (void)uv_run(&world.loop, UV_RUN_NOWAIT);
    }
    assert_int_equal(count_of(heard(slot), word), count);
}

/* Lets the API know what the fixture has applied. */
static void publish(void)
{
    api_changes(world.api, &world.f->changes, state_applied(world.f->state));
}

static struct id start_run(const struct id *job)
{
    struct id run;
    struct placement_node node = node_up(world.f, "n1", 7);
    publish();
    (void)trigger(world.f, job, true, &node, &run);
    publish();
    return run;
}

static void end_run(const struct id *run)
{
    (void)finish(world.f, run, RUN_SUCCESS);
    publish();
}

static int setup(void **state)
{
    return world_setup(state);
}

static int teardown(void **state)
{
    for (uint32_t i = 0; i <= EVENT_LISTENERS_MAX; i++)
        leave(i);
    return world_teardown(state);
}

/* --- what they hear --- */

static void jobs_and_runs(void **state)
{
    (void)state;
    hear(1, "");
    assert_non_null(strstr(heard(1), "retry: 1000\nid: "));
    assert_non_null(strstr(heard(1), DATA("cluster")));
    struct id job = make_job("a");
    await(1, DATA("job") ",\"change\":\"created\"", 1);
    assert_non_null(strstr(heard(1), "\"name\":\"a\",\"version\":1}\n\n"));
    ask(METHOD_PATCH, "/api/v1/jobs/a", NULL, "{\"description\":\"second\"}");
    await(1, "\"change\":\"changed\"", 1);
    struct id run = start_run(&job);
    await(1, "\"status\":\"pending\"", 1);
    end_run(&run);
    await(1, "\"status\":\"success\"", 1);
    assert_null(strstr(heard(1), "\"attempts\""));
    assert_null(strstr(heard(1), "\"output\""));
    ask(METHOD_DELETE, "/api/v1/jobs/a", NULL, NULL);
    await(1, "\"change\":\"deleted\"", 1);
    assert_int_equal(count_of(heard(1), "\"name\":\"a\""), 3);
}

static void what_they_ask_for(void **state)
{
    char by_id[128], id[ID_TEXT_SIZE];
    (void)state;
    struct id a = make_job("a");
    id_format(JOB_ID_PREFIX, &a, id);
    (void)snprintf(by_id, sizeof by_id, "?topic=job,run&job=%s", id);
    hear(1, "?topic=job");
    hear(2, "?topic=run&topic=job&job=a");
    hear(3, by_id);
    hear(4, "?topic=job&tag.team=data");
    ask(METHOD_POST, "/api/v1/jobs", NULL,
        "{\"name\":\"b\",\"schedule\":\"@manually\",\"command\":\"true\",\"tags\":{\"team\":\"data\"}}");
    expect(201, NULL);
    await(1, "\"name\":\"b\"", 1);
    await(4, "\"name\":\"b\"", 1);
    struct id run = start_run(&a);
    await(2, DATA("run"), 1);
    await(3, DATA("run"), 1);
    end_run(&run);
    ask(METHOD_DELETE, "/api/v1/jobs/a", NULL, NULL);
    ask(METHOD_DELETE, "/api/v1/jobs/b", NULL, NULL); /* its tags are gone from the state */
    await(4, "\"change\":\"deleted\"", 1);
    await(1, "\"change\":\"deleted\"", 2);
    await(2, "\"change\":\"deleted\"", 1);
    await(3, "\"change\":\"deleted\"", 1);
    assert_int_equal(count_of(heard(1), DATA("run")), 0);
    assert_int_equal(count_of(heard(2), "\"name\":\"b\""), 0);
    assert_int_equal(count_of(heard(4), "\"name\":\"a\""), 0);
    assert_null(strstr(heard(4), DATA("cluster")));
}

static void notifiers_are_no_jobs(void **state)
{
    (void)state;
    hear(1, "");
    ask(METHOD_PUT, "/api/v1/notifiers/ops", NULL, "{\"executor\":\"shell\",\"config\":{\"command\":\"true\"}}");
    expect(201, NULL);
    (void)make_job("a");
    await(1, "\"name\":\"a\"", 1);
    assert_null(strstr(heard(1), "notifier:"));
}

static void bad_queries(void **state)
{
    static const struct {
        const char *query, *words;
    } wrong[] = {
        {"?topic=jobs", "topic is job, run, round, cluster or host"},
        {"?topic=", "topic is job"},
        {"?every=10", "a duration from 1s to 1m"},
        {"?every=2m", "a duration from 1s to 1m"},
        {"?job=", "the name or id of a job"},
        {"?topik=job", "did you mean \\\"topic\\\""},
    };
    (void)state;
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        listen_from(1, wrong[i].query, NULL);
        expect(400, wrong[i].words);
        assert_false(sinks[1].is_open);
    }
}

static void merged(void **state)
{
    (void)state;
    struct id job = make_job("a");
    hear(1, "?topic=job,run&every=1s");
    ask(METHOD_PATCH, "/api/v1/jobs/a", NULL, "{\"description\":\"second\"}");
    ask(METHOD_PATCH, "/api/v1/jobs/a", NULL, "{\"description\":\"third\"}");
    struct id run = start_run(&job);
    end_run(&run);
    await(1, DATA("run") ",\"ids\":[\"exec_", 1);
    assert_int_equal(count_of(heard(1), DATA("job") ",\"ids\":[\"job_"), 1);
    assert_int_equal(count_of(heard(1), "\"job_"), 1);
    assert_int_equal(count_of(heard(1), "\"exec_"), 1);
}

/* --- resuming --- */

/* The id of the event with these words. */
static void id_of(const char *text, const char *words, char out[64])
{
    const char *at = strstr(text, words);
    assert_non_null(at);
    while (at > text && strncmp(at, "\nid: ", 5) != 0)
        at--;
    (void)snprintf(out, 64, "%.*s", (int)strcspn(at + 5, "\n"), at + 5);
}

static void from_the_last_event(void **state)
{
    char id[64];
    (void)state;
    hear(1, "?topic=job");
    for (const char *name = "a\0b\0c\0d\0"; *name != '\0'; name += 2)
        (void)make_job(name);
    await(1, "\"name\":\"d\"", 1);
    id_of(heard(1), "\"name\":\"b\"", id);
    listen_from(2, "?topic=job", id);
    await(2, DATA("job"), 2); /* c and d */
    assert_non_null(strstr(heard(2), "\"name\":\"c\""));
    (void)make_job("e");
    await(2, "\"name\":\"e\"", 1);
    await(1, "\"name\":\"e\"", 1);
    assert_int_equal(count_of(heard(2), DATA("job")), 3);
    (void)make_job("f"); /* the group has not heard of it when the next one joins */
    listen_from(3, "?topic=job", id);
    await(3, DATA("job"), 4);
    await(1, "\"name\":\"f\"", 1);
    (void)make_job("g");
    await(3, "\"name\":\"g\"", 1);
    assert_int_equal(count_of(heard(3), DATA("job")), 5);
}

/* This node lags: the listener has heard of entries that it does not have yet. */
static void from_a_later_one(void **state)
{
    char id[64];
    (void)state;
    struct state_position at = state_applied(world.f->state);
    (void)snprintf(id, sizeof id, "%llu-1", (unsigned long long)at.index + 2);
    listen_from(1, "?topic=job", id);
    (void)make_job("a");
    (void)make_job("b");
    (void)make_job("c");
    await(1, "\"name\":\"c\"", 1);
    assert_int_equal(count_of(heard(1), DATA("job")), 1);
}

static void from_a_lost_one(void **state)
{
    (void)state;
    (void)make_job("a");
    listen_from(1, "", "0-1");
    assert_int_equal(count_of(heard(1), DATA("reset")), 1);
    listen_from(2, "", "not an id");
    assert_int_equal(count_of(heard(2), DATA("reset")), 1);
    (void)make_job("b");
    await(1, "\"name\":\"b\"", 1);
    assert_null(strstr(heard(1), "\"name\":\"a\""));
}

static void after_a_snapshot(void **state)
{
    (void)state;
    hear(1, "?topic=run");
    (void)make_job("a");
    api_reloaded(world.api, state_applied(world.f->state));
    assert_int_equal(count_of(heard(1), DATA("reset")), 1);
}

/* One that is behind gets the next piece only after its client has taken the one before. */
static void at_their_own_pace(void **state)
{
    char name[32], id[64];
    (void)state;
    hear(1, "?topic=job");
    for (int i = 0; i < 300; i++) {
        (void)snprintf(name, sizeof name, "job-%d", i);
        (void)make_job(name);
    }
    await(1, "\"name\":\"job-299\"", 1);
    assert_int_equal(count_of(heard(1), DATA("job")), 300);
    id_of(heard(1), "\"name\":\"job-0\"", id);
    sinks[2].unsent = 0;
    listen_from(2, "?topic=job", id);
    await(2, DATA("job"), 299);
}

/* --- costs and limits --- */

static void one_text_for_all(void **state)
{
    struct events_stats stats;
    char last[64];
    (void)state;
    for (uint32_t i = 1; i <= 1000; i++)
        hear(i, i % 2 == 0 ? "?topic=job" : "?topic=job,run");
    for (int i = 0; i < 10; i++) {
        (void)snprintf(last, sizeof last, "job-%d", i);
        (void)make_job(last);
    }
    for (uint32_t i = 1; i <= 1000; i++)
        await(i, "\"name\":\"job-9\"", 1);
    events_stats(world.api->monitoring->events, &stats);
    assert_int_equal(stats.listeners, 1000);
    assert_int_equal(stats.written, 10);
}

static uint64_t slow_monotonic_ns(void *arg)
{
    static uint64_t now_ns;
    (void)arg;
    return now_ns += 1000000;
}

/* The clock says that each event takes a millisecond: a turn of the loop has time for a few of them. */
static void a_filter_leaves_time_for_others(void **state)
{
    static const char *const queries[] = {"?topic=job&job=job-39", "?topic=job", "?topic=job,run&every=1s"};
    enum { JOBS = 40, IN_ONE_TURN = 5 };
    struct clock slow = clock_system;
    char name[32], id[64];
    int turns = 0;
    (void)state;
    slow.monotonic_ns = slow_monotonic_ns;
    for (uint32_t i = 0; i < 3; i++)
        hear(i + 1, queries[i]);
    for (int i = 0; i < JOBS; i++) {
        (void)snprintf(name, sizeof name, "job-%d", i);
        (void)make_job(name);
    }
    world.api->config.clock = &slow;
    for (; count_of(heard(1), DATA("job")) == 0; turns++)
        (void)uv_run(&world.loop, UV_RUN_ONCE);
    assert_true(turns > JOBS / IN_ONE_TURN);
    await(2, DATA("job"), JOBS);
    await(3, "\"job_", JOBS);
    id_of(heard(2), "\"name\":\"job-0\"", id);
    listen_from(4, queries[0], id);
    assert_int_equal(count_of(heard(4), DATA("job")), 0);
    await(4, "\"name\":\"job-39\"", 1);
    ask(METHOD_DELETE, "/api/v1/jobs/job-39", NULL, NULL);
    for (uint32_t i = 0; i < 4; i++)
        await(i + 1, i == 2 ? "\"job_" : "\"change\":\"deleted\"", i == 2 ? JOBS + 1 : 1);
    assert_int_equal(count_of(heard(2), DATA("job")), JOBS + 1);
    world.api->config.clock = &clock_system;
}

static void no_more_than_can_be_served(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < EVENT_LISTENERS_MAX; i++)
        hear(i, "?topic=job");
    listen_from(EVENT_LISTENERS_MAX, "?topic=job", NULL);
    expect(503, "OVERLOADED");
    leave(0);
    hear(EVENT_LISTENERS_MAX, "?topic=job");
}

/* --- who hears them --- */

enum { HEADER_SIZE = sizeof "Bearer " + TOKEN_TEXT_SIZE };

static void make_token(const char *name, const char *more, char header[HEADER_SIZE])
{
    char body[256];
    (void)snprintf(body, sizeof body, "{\"name\":\"%s\",\"role\":\"viewer\"%s}", name, more);
    ask(METHOD_POST, "/api/v1/tokens", NULL, body);
    expect(201, "\"token\":\"chr_");
    (void)snprintf(header, HEADER_SIZE, "Bearer %.*s", TOKEN_TEXT_SIZE - 1, strstr(world.answer.body, "chr_"));
}

static void hear_as(uint32_t slot, const char *query, const char *header)
{
    world.token = header;
    hear(slot, query);
    world.token = NULL;
}

static void only_the_jobs_of_their_scope(void **state)
{
    char data[HEADER_SIZE], etl[HEADER_SIZE], last[64];
    (void)state;
    make_token("data", ",\"tags\":{\"team\":\"data\"}", data);
    make_token("etl", ",\"name_prefix\":\"etl-\"", etl);
    hear(1, "?topic=job,run");
    hear_as(2, "?topic=job,run", data);
    hear_as(3, "?topic=job,run", etl);
    ask(METHOD_POST, "/api/v1/jobs", NULL,
        "{\"name\":\"a\",\"schedule\":\"@manually\",\"command\":\"true\",\"tags\":{\"team\":\"data\"}}");
    struct id etl_job = make_job("etl-b");
    struct id run = start_run(&etl_job);
    end_run(&run);
    ask(METHOD_DELETE, "/api/v1/jobs/a", NULL, NULL);
    ask(METHOD_DELETE, "/api/v1/jobs/etl-b", NULL, NULL);
    (void)make_job("etl-c");
    ask(METHOD_POST, "/api/v1/jobs", NULL,
        "{\"name\":\"end\",\"schedule\":\"@manually\",\"command\":\"true\",\"tags\":{\"team\":\"data\"}}");
    await(1, "\"name\":\"end\"", 1);
    await(2, "\"name\":\"end\"", 1);
    await(3, "\"name\":\"etl-c\"", 1);
    assert_int_equal(count_of(heard(2), "\"name\":\"a\""), 2); /* created and deleted */
    assert_int_equal(count_of(heard(2), "etl-"), 0);
    assert_int_equal(count_of(heard(3), "\"name\":\"etl-b\""), 2);
    assert_true(count_of(heard(3), DATA("run")) > 0);
    assert_int_equal(count_of(heard(3), "\"name\":\"a\""), 0);
    id_of(heard(1), "\"name\":\"a\"", last); /* the same for one that resumes */
    world.token = etl;
    listen_from(4, "?topic=job", last);
    world.token = NULL;
    await(4, "\"name\":\"etl-b\"", 2);
    assert_null(strstr(heard(4), "\"name\":\"a\""));
}

static void only_the_pauses_of_their_scope(void **state)
{
    char etl[HEADER_SIZE];
    (void)state;
    make_token("etl", ",\"name_prefix\":\"etl-\"", etl);
    (void)make_job("a");
    (void)make_job("etl-b");
    ask(METHOD_POST, "/api/v1/pauses", NULL, "{\"jobs\":[\"a\"]}");
    expect(201, NULL);
    publish();
    hear(1, "?topic=cluster");
    hear_as(2, "?topic=cluster", etl);
    assert_null(strstr(heard(2), "\"id\":\"pause_"));
}

static void until_their_token_ends(void **state)
{
    char gone[HEADER_SIZE], stays[HEADER_SIZE];
    (void)state;
    make_token("gone", "", gone);
    make_token("stays", "", stays);
    hear(1, "");
    hear_as(2, "", gone);
    hear_as(3, "", stays);
    ask(METHOD_PUT, "/api/v1/calendars/c", NULL, "{\"days\":[\"12-25\"]}"); /* in the same table */
    assert_true(sinks[1].is_open && sinks[2].is_open && sinks[3].is_open);
    ask(METHOD_DELETE, "/api/v1/tokens/gone", NULL, NULL);
    expect(204, NULL);
    assert_true(sinks[1].is_open && sinks[3].is_open);
    assert_false(sinks[2].is_open);
}

static void until_the_file_has_it_no_more(void **state)
{
    static const char other[] = "ci:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef\n";
    uint8_t digest[TOKEN_DIGEST_SIZE];
    char text[TOKEN_DIGEST_TEXT_SIZE], line[128];
    static const char token[] = "chr_000000000000000000000000000000000000000000000000";
    struct tokens *tokens;
    struct error err;
    (void)state;
    assert_int_equal(token_digest((struct bytes){token, sizeof token - 1}, digest, &err), STATUS_OK);
    token_digest_format(digest, text);
    (void)snprintf(line, sizeof line, "ci:%s\n", text);
    assert_int_equal(tokens_parse("tokens", (struct bytes){line, strlen(line)}, &tokens, &err), STATUS_OK);
    api_set_tokens(world.api, tokens);
    hear_as(1, "", "Bearer chr_000000000000000000000000000000000000000000000000");
    assert_int_equal(tokens_parse("tokens", (struct bytes){line, strlen(line)}, &tokens, &err), STATUS_OK);
    api_set_tokens(world.api, tokens);
    assert_true(sinks[1].is_open);
    assert_int_equal(tokens_parse("tokens", (struct bytes){other, sizeof other - 1}, &tokens, &err), STATUS_OK);
    api_set_tokens(world.api, tokens);
    assert_false(sinks[1].is_open);
}

/* --- the ring alone --- */

static struct state_change closed(uint64_t index)
{
    return (struct state_change){
        .kind = CHANGE_CLOSED, .index = index, .status = RUN_SUCCESS, .trigger = TRIGGER_SCHEDULE};
}

static void the_newest_stay(void **state)
{
    struct event_ring ring;
    uint64_t at;
    (void)state;
    event_ring_init(&ring, 0);
    for (uint64_t i = 0; i <= EVENTS_KEPT_MAX; i++) { /* two for each entry */
        struct state_change change = closed(1 + i / 2);
        event_ring_add(&ring, &change);
    }
    assert_int_equal(ring.next - ring.first, EVENTS_KEPT_MAX);
    assert_false(event_ring_find(&ring, (struct event_position){0, EVENT_NUMBER_LAST}, &at));
    assert_true(event_ring_find(&ring, (struct event_position){1, 1}, &at));
    assert_int_equal(at, ring.first);
    assert_int_equal(event_ring_at(&ring, at)->position.number, 2);
    assert_true(event_ring_find(&ring, (struct event_position){7, EVENT_NUMBER_LAST}, &at));
    assert_int_equal(event_ring_at(&ring, at)->position.index, 8);
    assert_true(event_ring_find(&ring, (struct event_position){1 << 20, 1}, &at));
    assert_int_equal(at, ring.next);
    event_ring_deinit(&ring);
}

static void large_ones_take_the_place_of_others(void **state)
{
    struct event_ring ring;
    char *row = calloc(1, 1 << 20);
    (void)state;
    assert_non_null(row);
    event_ring_init(&ring, 0);
    for (uint64_t i = 1; i <= EVENTS_BYTES_MAX / (1 << 20) + 1; i++) {
        struct state_change change = {.kind = CHANGE_OPEN, .is_new_status = true, .index = i, .row = {row, 1 << 20}};
        event_ring_add(&ring, &change);
        assert_true(ring.bytes <= EVENTS_BYTES_MAX);
    }
    assert_int_equal(ring.first, 1);
    event_ring_deinit(&ring);
    free(row);
}

static void positions(void **state)
{
    static const char *const wrong[] = {
        "", "-", "1-", "-1", "1-2-3", "1 ", "x", "99999999999999999999", "1-4294967296"};
    struct event_position position;
    (void)state;
    assert_true(event_position_parse((struct bytes){"812-3", 5}, "", &position));
    assert_int_equal(position.index, 812);
    assert_int_equal(position.number, 3);
    assert_true(event_position_parse((struct bytes){"18446744073709551615", 20}, "", &position));
    assert_int_equal(position.number, EVENT_NUMBER_LAST);
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++)
        assert_false(event_position_parse((struct bytes){wrong[i], strlen(wrong[i])}, "", &position));
}

static void members(void **state)
{
    static const char *const left_out[] = {"attempts", "output", NULL};
    static const struct {
        const char *object, *rest;
    } cases[] = {
        {"{}", ""},
        {"{\"output\":\"x\"}", ""},
        {"{\"id\":1,\"attempts\":[{\"a\":\"]}\\\"\"},[]],\"x\":{\"output\":2},\"output\":\"\\\\\",\"outputs\":null}",
         "\"id\":1,\"x\":{\"output\":2},\"outputs\":null"},
        {"{\"attempts\":[],\"a\":1", "\"a\":1"}, /* cut off */
        {"{\"a\":\"", "\"a\":\""},
    };
    struct buffer out;
    (void)state;
    buffer_init(&out, 1024);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        buffer_clear(&out);
        buffer_append_string(&out, "");
        json_append_members((struct bytes){cases[i].object, strlen(cases[i].object)}, left_out, &out);
        assert_string_equal(out.size > 0 ? out.data : "", cases[i].rest);
    }
    buffer_deinit(&out);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(jobs_and_runs),
        TEST(what_they_ask_for),
        TEST(notifiers_are_no_jobs),
        TEST(bad_queries),
        TEST(merged),
        TEST(from_the_last_event),
        TEST(from_a_later_one),
        TEST(from_a_lost_one),
        TEST(after_a_snapshot),
        TEST(at_their_own_pace),
        TEST(one_text_for_all),
        TEST(a_filter_leaves_time_for_others),
        TEST(no_more_than_can_be_served),
        TEST(only_the_jobs_of_their_scope),
        TEST(only_the_pauses_of_their_scope),
        TEST(until_their_token_ends),
        TEST(until_the_file_has_it_no_more),
        cmocka_unit_test(the_newest_stay),
        cmocka_unit_test(large_ones_take_the_place_of_others),
        cmocka_unit_test(positions),
        cmocka_unit_test(members),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
