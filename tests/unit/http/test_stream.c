/* Responses in pieces: chunks or plain bytes, what ends them, and clients that read slowly. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "harness.h"
#include "lib/base/limits.h"

#define HOOK "GET /hook HTTP/1.1\r\nHost: a\r\n\r\n"
#define TAIL "GET /tail HTTP/1.1\r\nHost: a\r\n\r\n"

enum { UNSENT_MAX = 64 * 1024 };

/* The newest stream. */
static struct {
    struct http_token token;
    bool has_begun, is_begun;
    int drained, closed;
    const char *at_once; /* pieces that the handler sends itself: one for each character */
    bool ends_at_once, is_cut_by_drain;
} stream;

static void on_drained(void *arg)
{
    (void)arg;
    stream.drained++;
}

static void on_closed(void *arg)
{
    (void)arg;
    stream.closed++;
}

static void send_text(struct harness *h, const char *text)
{
    http_stream_send(h->server, stream.token, (struct bytes){text, strlen(text)});
}

static void begin(struct harness *h, const struct http_request *request)
{
    struct http_response head = {.status = 200, .content_type = "text/event-stream"};
    struct http_stream callbacks = {.drained = on_drained,
                                    .closed = on_closed,
                                    .unsent_max = UNSENT_MAX,
                                    .is_cut_by_drain = stream.is_cut_by_drain};
    stream.token = request->token;
    stream.has_begun = true;
    stream.is_begun = http_stream_begin(h->server, request->token, &head, &callbacks);
    for (const char *at = stream.at_once; at != NULL && *at != '\0'; at++)
        http_stream_send(h->server, stream.token, (struct bytes){at, 1});
    if (stream.ends_at_once)
        assert_true(http_stream_end(h->server, stream.token));
}

static void start(struct harness *h, const struct http_limits *limits)
{
    memset(&stream, 0, sizeof stream);
    harness_start(h, limits);
    h->on_request = begin;
}

static void ask(struct harness *h, struct client *c, const char *request)
{
    client_connect(h, c);
    stream.has_begun = false;
    assert_true(client_send(h, c, request, strlen(request)));
    while (!stream.has_begun)
        harness_step(h, -1, 1000);
}

/* Waits until the received bytes end with `text`. */
static void await_end(struct harness *h, struct client *c, const char *text)
{
    uint64_t deadline = now_ms() + 30000;
    size_t size = strlen(text);
    for (client_take(c); c->in.size < size || memcmp(c->in.data + c->in.size - size, text, size) != 0; client_take(c)) {
        if (now_ms() > deadline || c->is_eof)
            fail_msg("not received: %s", text);
        harness_step(h, c->fd, 1000);
    }
}

static void await_closed(struct harness *h)
{
    uint64_t deadline = now_ms() + 30000;
    while (stream.closed == 0) {
        assert_true(now_ms() < deadline);
        harness_step(h, -1, 1000);
    }
}

static void test_chunks(void **state)
{
    struct harness h;
    struct http_limits limits = harness_limits();
    struct client c;
    (void)state;
    start(&h, &limits);
    ask(&h, &c, HOOK);
    assert_true(stream.is_begun);
    assert_int_equal(harness_stats(&h).streams_open, 1);
    send_text(&h, "hello world, 17 b");
    await_end(&h, &c, "\r\n\r\n11\r\nhello world, 17 b\r\n");
    assert_non_null(strstr(c.in.data, "Transfer-Encoding: chunked\r\n"));
    assert_null(strstr(c.in.data, "Content-Length"));
    send_text(&h, ""); /* an empty chunk would end the response */
    send_text(&h, "b");
    await_end(&h, &c, "\r\n1\r\nb\r\n");
    assert_true(http_stream_end(h.server, stream.token));
    await_end(&h, &c, "1\r\nb\r\n0\r\n\r\n");
    assert_false(http_stream_end(h.server, stream.token));
    send_text(&h, "too late");
    size_t at = c.in.size; /* the connection takes further requests */
    assert_true(client_send(&h, &c, TAIL, sizeof TAIL - 1));
    assert_int_equal(client_await(&h, &c, &at, false).status, 200);
    assert_int_equal(stream.closed, 0);
    assert_int_equal(harness_stats(&h).streams_open, 0);
    client_close(&c);
    harness_stop(&h);
}

/* The handler sends and ends; a request that came with this one follows. */
static void test_within_the_handler(void **state)
{
    struct harness h;
    struct http_limits limits = harness_limits();
    struct client c;
    (void)state;
    start(&h, &limits);
    stream.at_once = "xyz";
    stream.ends_at_once = true;
    client_connect(&h, &c);
    assert_true(client_send(&h, &c, TAIL HOOK TAIL, sizeof TAIL HOOK TAIL - 1));
    size_t at = 0;
    assert_int_equal(client_await(&h, &c, &at, false).status, 200);
    for (client_take(&c); strstr(c.in.data, "0\r\n\r\nHTTP/1.1 200") == NULL; client_take(&c))
        harness_step(&h, c.fd, 1000);
    assert_non_null(strstr(c.in.data, "\r\n\r\n1\r\nx\r\n1\r\ny\r\n1\r\nz\r\n0\r\n\r\n"));
    client_close(&c);
    harness_stop(&h);
}

static void test_version_1_0(void **state)
{
    struct harness h;
    struct http_limits limits = harness_limits();
    struct client c;
    (void)state;
    start(&h, &limits);
    ask(&h, &c, "GET /hook HTTP/1.0\r\nConnection: keep-alive\r\n\r\n");
    send_text(&h, "one ");
    send_text(&h, "two");
    await_end(&h, &c, "\r\n\r\none two");
    assert_null(strstr(c.in.data, "Transfer-Encoding"));
    assert_non_null(strstr(c.in.data, "Connection: close\r\n"));
    assert_true(http_stream_end(h.server, stream.token));
    client_await_eof(&h, &c);
    assert_false(c.is_reset);
    client_close(&c);
    harness_stop(&h);
}

static void test_head(void **state)
{
    struct harness h;
    struct http_limits limits = harness_limits();
    struct client c;
    size_t at;
    const char *next;
    (void)state;
    start(&h, &limits);
    ask(&h, &c, "HEAD /hook HTTP/1.1\r\nHost: a\r\n\r\n" TAIL);
    assert_false(stream.is_begun);
    /* The head of the stream without a body, and the next answer directly after it. */
    for (client_take(&c); (next = strstr(c.in.data, "\r\n\r\nHTTP/1.1 200")) == NULL; client_take(&c))
        harness_step(&h, c.fd, 1000);
    assert_non_null(strstr(c.in.data, "Transfer-Encoding: chunked\r\n"));
    at = (size_t)(next + 4 - c.in.data);
    assert_int_equal(client_await(&h, &c, &at, false).status, 200);
    client_close(&c);
    harness_stop(&h);
    assert_int_equal(stream.closed, 0);
}

static void test_a_piece_beyond_one_chunk(void **state)
{
    struct harness h;
    struct http_limits limits = harness_limits();
    struct client c;
    char first[16];
    size_t size = HTTP_STREAM_PIECE_MAX + 1;
    char *piece = malloc(size);
    (void)state;
    assert_non_null(piece);
    memset(piece, 'p', size);
    start(&h, &limits);
    ask(&h, &c, HOOK);
    http_stream_send(h.server, stream.token, (struct bytes){piece, size});
    await_end(&h, &c, "p\r\n1\r\np\r\n");
    (void)snprintf(first, sizeof first, "\r\n%x\r\np", HTTP_STREAM_PIECE_MAX);
    assert_non_null(strstr(c.in.data, first));
    free(piece);
    client_close(&c);
    harness_stop(&h);
}

/* --- ends --- */

static void test_no_timeout_ends_it(void **state)
{
    struct harness h;
    struct http_limits limits = harness_limits();
    struct client c;
    (void)state;
    limits.idle_timeout_ms = limits.header_timeout_ms = limits.body_timeout_ms = limits.write_timeout_ms = 100;
    start(&h, &limits);
    ask(&h, &c, HOOK);
    for (int i = 0; i < 3; i++)
        harness_pass(&h, HARNESS_TICK_MS);
    send_text(&h, "still there");
    await_end(&h, &c, "still there\r\n");
    client_close(&c);
    await_closed(&h);
    harness_stop(&h);
}

static void test_the_client_leaves(void **state)
{
    struct harness h;
    struct http_limits limits = harness_limits();
    struct client c;
    (void)state;
    start(&h, &limits);
    ask(&h, &c, HOOK);
    client_close(&c);
    await_closed(&h);
    send_text(&h, "nobody");
    assert_int_equal(http_stream_unsent(h.server, stream.token), 0);
    assert_false(http_stream_end(h.server, stream.token));
    harness_stop(&h);
    assert_int_equal(stream.closed, 1);
}

static void test_drain(void **state)
{
    struct harness h;
    struct http_limits limits = harness_limits();
    struct client c;
    (void)state;
    start(&h, &limits);
    ask(&h, &c, HOOK);
    send_text(&h, "last");
    http_server_drain(h.server);
    client_await_eof(&h, &c);
    assert_false(c.is_reset);
    assert_non_null(strstr(c.in.data, "4\r\nlast\r\n0\r\n\r\n")); /* a complete response */
    client_close(&c);
    await_closed(&h);
    harness_stop(&h);
    assert_int_equal(stream.closed, 1);
}

/* Output that is followed has more to come, so it must not look complete. */
static void test_drain_cuts(void **state)
{
    struct harness h;
    struct http_limits limits = harness_limits();
    struct client c;
    (void)state;
    start(&h, &limits);
    stream.is_cut_by_drain = true;
    ask(&h, &c, HOOK);
    send_text(&h, "half");
    await_end(&h, &c, "half\r\n");
    http_server_drain(h.server);
    client_await_eof(&h, &c);
    assert_null(strstr(c.in.data, "0\r\n\r\n"));
    client_close(&c);
    harness_stop(&h);
    assert_int_equal(stream.closed, 1);
}

static void test_close(void **state)
{
    struct harness h;
    struct http_limits limits = harness_limits();
    struct client c;
    (void)state;
    start(&h, &limits);
    ask(&h, &c, HOOK);
    harness_stop(&h);
    assert_int_equal(stream.closed, 1);
    client_close(&c);
}

/* The client notices that the response is incomplete. */
static void test_cut(void **state)
{
    struct harness h;
    struct http_limits limits = harness_limits();
    struct client c;
    (void)state;
    start(&h, &limits);
    ask(&h, &c, HOOK);
    send_text(&h, "half");
    http_stream_cut(h.server, stream.token);
    client_await_eof(&h, &c);
    assert_null(strstr(c.in.data, "0\r\n\r\n"));
    client_close(&c);
    harness_stop(&h);
    assert_int_equal(stream.closed, 1);
}

/* --- slow clients --- */

static void test_a_slow_client_is_closed(void **state)
{
    struct harness h;
    struct http_limits limits = harness_limits();
    struct client c;
    char piece[8192];
    uint64_t sent = 0;
    (void)state;
    memset(piece, 's', sizeof piece);
    start(&h, &limits);
    ask(&h, &c, HOOK); /* and reads nothing */
    while (stream.closed == 0) {
        size_t before = http_stream_unsent(h.server, stream.token);
        assert_true(before <= UNSENT_MAX + sizeof piece + 16);
        http_stream_send(h.server, stream.token, (struct bytes){piece, sizeof piece});
        sent += sizeof piece;
        assert_true(sent < 256 << 20);
        harness_step(&h, -1, 0);
    }
    assert_int_equal(harness_stats(&h).connections_shed, 1);
    client_close(&c);
    harness_stop(&h);
}

static void test_drained(void **state)
{
    struct harness h;
    struct http_limits limits = harness_limits();
    struct client c;
    char piece[8192];
    (void)state;
    memset(piece, 's', sizeof piece);
    start(&h, &limits);
    ask(&h, &c, HOOK);
    while (http_stream_unsent(h.server, stream.token) == 0)
        http_stream_send(h.server, stream.token, (struct bytes){piece, sizeof piece});
    assert_int_equal(stream.drained, 0);
    while (stream.drained == 0) {
        client_take(&c);
        harness_step(&h, c.fd, 100);
    }
    assert_int_equal(http_stream_unsent(h.server, stream.token), 0);
    client_close(&c);
    harness_stop(&h);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_chunks),
        cmocka_unit_test(test_within_the_handler),
        cmocka_unit_test(test_version_1_0),
        cmocka_unit_test(test_head),
        cmocka_unit_test(test_a_piece_beyond_one_chunk),
        cmocka_unit_test(test_no_timeout_ends_it),
        cmocka_unit_test(test_the_client_leaves),
        cmocka_unit_test(test_drain),
        cmocka_unit_test(test_drain_cuts),
        cmocka_unit_test(test_close),
        cmocka_unit_test(test_cut),
        cmocka_unit_test(test_a_slow_client_is_closed),
        cmocka_unit_test(test_drained),
    };
    return cmocka_run_group_tests_name("http.stream", tests, NULL, NULL);
}
