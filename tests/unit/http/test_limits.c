/* Every limit in time and memory: its effect, and that it leaves nothing behind. */
#include <errno.h>
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "harness.h"
#include "lib/base/limits.h"
#include "stepped.h"

enum { TIMEOUT_MS = 5000 };

static void await_no_connections(struct harness *h)
{
    uint64_t deadline = now_ms() + 30000;
    while (harness_stats(h).connections_open > 0) {
        assert_true(now_ms() < deadline);
        harness_step(h, -1, 1000);
    }
}

/* --- time --- */

/* Sends `head`, then one byte in each tick. */
static void check_drip(const struct http_limits *limits, const char *head, char byte)
{
    struct harness h;
    struct client c;
    size_t at = 0;
    harness_start(&h, limits);
    client_connect(&h, &c);
    client_deliver(&h, &c, head, strlen(head));
    for (int passed_ms = 0; passed_ms < TIMEOUT_MS; passed_ms += HARNESS_TICK_MS) {
        assert_int_equal(harness_stats(&h).timeouts, 0);
        client_deliver(&h, &c, &byte, 1);
        harness_pass(&h, HARNESS_TICK_MS);
    }
    struct answer a = client_await(&h, &c, &at, false);
    assert_int_equal(a.status, 408);
    assert_true(a.close);
    client_await_eof(&h, &c);
    assert_int_equal(harness_stats(&h).timeouts, 1);
    client_close(&c);
    await_no_connections(&h);
    harness_stop(&h);
}

static void test_header_drip(void **state)
{
    struct http_limits limits = harness_limits();
    (void)state;
    limits.header_timeout_ms = TIMEOUT_MS;
    check_drip(&limits, "GET / HTTP/1.1\r\nHost: a\r\nX: ", 'y');
}

static void test_body_drip(void **state)
{
    struct http_limits limits = harness_limits();
    (void)state;
    limits.body_timeout_ms = TIMEOUT_MS;
    check_drip(&limits, "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 100000\r\n\r\n", 'y');
}

static void test_chunked_body_drip(void **state)
{
    struct http_limits limits = harness_limits();
    (void)state;
    limits.body_timeout_ms = TIMEOUT_MS;
    check_drip(&limits, "POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\nffff\r\n", 'y');
}

/* Bytes that arrive at HTTP_BODY_RATE_MIN extend the deadline: 32 KiB give two more seconds. */
static void test_body_with_progress(void **state)
{
    static const char head[] = "POST /b HTTP/1.1\r\nHost: a\r\nContent-Length: 32769\r\n\r\n";
    struct harness h;
    struct http_limits limits = harness_limits();
    struct client c;
    static char body[32768];
    size_t at = 0;
    (void)state;
    limits.body_timeout_ms = 100;
    harness_start(&h, &limits);
    client_connect(&h, &c);
    memset(body, 'b', sizeof body);
    client_deliver(&h, &c, head, sizeof head - 1);
    client_deliver(&h, &c, body, sizeof body);
    harness_pass(&h, 2000);
    assert_true(client_send(&h, &c, "b", 1));
    assert_int_equal(client_await(&h, &c, &at, false).status, 200);
    client_close(&c);
    harness_stop(&h);
}

static void test_idle(void **state)
{
    struct harness h;
    struct http_limits limits = harness_limits();
    struct client fresh, used;
    size_t at = 0;
    (void)state;
    limits.idle_timeout_ms = TIMEOUT_MS;
    harness_start(&h, &limits);
    client_connect(&h, &fresh);
    client_connect(&h, &used);
    static const char request[] = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";
    assert_true(client_send(&h, &used, request, sizeof request - 1));
    assert_int_equal(client_await(&h, &used, &at, false).status, 200);
    assert_true(client_shake(&h, &fresh));
    harness_pass(&h, TIMEOUT_MS - 1);
    assert_int_equal(harness_stats(&h).timeouts, 0);
    harness_pass(&h, HARNESS_TICK_MS);
    client_await_eof(&h, &fresh);
    client_await_eof(&h, &used);
    assert_int_equal(fresh.in.size, 0);
    assert_int_equal(used.in.size, at);
    assert_int_equal(harness_stats(&h).timeouts, 2);
    client_close(&fresh);
    client_close(&used);
    await_no_connections(&h);
    harness_stop(&h);
}

/* No deadline applies to the handler. */
static void test_waiting_is_not_timed(void **state)
{
    static const char request[] = "GET /later HTTP/1.1\r\nHost: a\r\n\r\n";
    struct harness h;
    struct http_limits limits = harness_limits();
    struct client c;
    size_t at = 0;
    (void)state;
    limits.idle_timeout_ms = limits.header_timeout_ms = limits.body_timeout_ms = limits.write_timeout_ms = 50;
    harness_start(&h, &limits);
    client_connect(&h, &c);
    client_deliver(&h, &c, request, sizeof request - 1);
    harness_pass(&h, TIMEOUT_MS);
    harness_pass(&h, TIMEOUT_MS);
    harness_answer(&h, h.kept[0], "done");
    assert_int_equal(client_await(&h, &c, &at, false).status, 200);
    client_close(&c);
    harness_stop(&h);
}

static void test_stalled_writer(void **state)
{
    static const char request[] = "GET /large?size=20000000 HTTP/1.1\r\nHost: a\r\n\r\n";
    struct harness h;
    struct http_limits limits = harness_limits();
    struct client c;
    (void)state;
    limits.write_timeout_ms = TIMEOUT_MS;
    harness_start(&h, &limits);
    client_connect(&h, &c);
    assert_true(client_send(&h, &c, request, sizeof request - 1));
    while (h.handled_count == 0)
        harness_step(&h, -1, 1000);
    /* The client reads nothing. The kernel takes some bytes at first, which counts as progress. */
    for (int i = 0; i < 10 && harness_stats(&h).connections_open > 0; i++)
        harness_pass(&h, TIMEOUT_MS);
    assert_int_equal(harness_stats(&h).timeouts, 1);
    client_await_eof(&h, &c);
    assert_true(c.is_reset);
    client_close(&c);
    harness_stop(&h);
}

/* A slow client that makes progress may exceed both the write timeout and the idle timeout. It reads
 * megabytes in each tick, because the kernel tells the server only after more than a megabyte that there is space
 * again. */
static void test_slow_reader(void **state)
{
    enum { SIZE = 20000000, BYTES_PER_MS = 5000, SLOW_MS = 3500 };
    static const char request[] = "GET /large?size=20000000 HTTP/1.1\r\nHost: a\r\n\r\n";
    static char bytes[64 * 1024];
    struct harness h;
    struct http_limits limits = harness_limits();
    struct client c;
    size_t at = 0;
    (void)state;
    limits.write_timeout_ms = 1400;
    limits.idle_timeout_ms = 1000;
    harness_start(&h, &limits);
    client_connect(&h, &c);
    assert_true(client_send(&h, &c, request, sizeof request - 1));
    while (h.handled_count == 0)
        harness_step(&h, -1, 1000);
    for (size_t passed = HARNESS_TICK_MS; passed <= SLOW_MS; passed += HARNESS_TICK_MS) {
        while (c.in.size < passed * BYTES_PER_MS) {
            ssize_t n = client_read(&c, bytes, sizeof bytes);
            assert_true(n > 0 || (n < 0 && errno == EAGAIN));
            if (n > 0)
                buffer_append(&c.in, bytes, (size_t)n);
            else
                harness_step(&h, c.fd, 1000);
        }
        harness_pass(&h, HARNESS_TICK_MS);
    }
    assert_true(c.in.size < SIZE);
    assert_int_equal(client_await(&h, &c, &at, false).body.size, SIZE);
    client_close(&c);
    harness_stop(&h);
}

/* --- numbers of connections --- */

static void test_max_connections(void **state)
{
    static const char request[] = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";
    struct harness h;
    struct http_limits limits = harness_limits();
    struct client c[3], refused;
    size_t at = 0;
    (void)state;
    limits.max_connections = 3;
    limits.max_connections_per_ip = 1; /* does not apply to loopback */
    harness_start(&h, &limits);
    for (int i = 0; i < 3; i++)
        client_connect(&h, &c[i]);
    client_connect(&h, &refused);
    assert_true(client_send(&h, &refused, request, sizeof request - 1));
    struct answer a = client_await(&h, &refused, &at, false);
    assert_int_equal(a.status, 503);
    assert_true(a.close && answer_has(&a, "Retry-After: 1"));
    client_await_eof(&h, &refused);
    assert_false(refused.is_reset);
    client_close(&refused);
    client_close(&c[0]);
    while (harness_stats(&h).connections_open > 2)
        harness_step(&h, -1, 1000);
    client_connect(&h, &c[0]);
    assert_true(client_send(&h, &c[0], request, sizeof request - 1));
    at = 0;
    assert_int_equal(client_await(&h, &c[0], &at, false).status, 200);
    struct http_stats stats = harness_stats(&h);
    assert_int_equal(stats.connections_accepted, 4);
    assert_int_equal(stats.connections_refused, 1);
    assert_int_equal(stats.responses_by_class[5], 1);
    for (int i = 0; i < 3; i++)
        client_close(&c[i]);
    await_no_connections(&h);
    harness_stop(&h);
}

/* While HTTP_REFUSED_MAX connections are getting a 503, further ones are closed without a response. */
static void test_many_refused(void **state)
{
    enum { COUNT = HTTP_REFUSED_MAX + 40 };
    struct harness h;
    struct http_limits limits = harness_limits();
    static struct client c[COUNT + 1];
    int told = 0;
    (void)state;
    limits.max_connections = 1;
    harness_start(&h, &limits);
    client_connect(&h, &c[0]);
    harness_settle(&h);
    for (int i = 1; i <= COUNT; i++)
        client_connect(&h, &c[i]);
    harness_settle(&h);
    for (int i = 1; i <= COUNT; i++) {
        client_await_eof(&h, &c[i]);
        told += c[i].in.size > 0;
    }
    assert_true(told >= HTTP_REFUSED_MAX && told < COUNT);
    assert_int_equal(harness_stats(&h).connections_refused, COUNT);
    for (int i = 0; i <= COUNT; i++)
        client_close(&c[i]);
    await_no_connections(&h);
    harness_stop(&h);
}

/* --- bodies --- */

static void test_body_cap(void **state)
{
    struct harness h;
    struct http_limits limits = harness_limits();
    static const struct {
        const char *request;
        int status;
    } cases[] = {
        {"POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 11\r\n\r\n", 413},
        {"POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 10\r\n\r\n0123456789", 200},
        {"POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n5\r\n01234\r\n6\r\n", 413},
        {"POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n5\r\n01234\r\n5\r\n56789\r\n0\r\n\r\n", 200},
        {"POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n5\r\n01234\r\n5\r\n56789\r\n1\r\n", 413},
    };
    (void)state;
    limits.max_body_bytes = 10;
    harness_start(&h, &limits);
    for (size_t i = 0; i < 2 * sizeof cases / sizeof cases[0]; i++) {
        struct client c;
        size_t at = 0;
        const char *request = cases[i / 2].request;
        client_connect(&h, &c);
        if (i % 2 == 0)
            assert_true(client_send(&h, &c, request, strlen(request)));
        else
            client_send_bytewise(&h, &c, request, strlen(request));
        assert_int_equal(client_await(&h, &c, &at, false).status, cases[i / 2].status);
        client_close(&c);
    }
    harness_stop(&h);
}

/* The discarded middle counts towards HTTP_CUT_BODY_MAX, and towards no other limit. */
static void test_cut_body_cap(void **state)
{
    struct harness h;
    struct http_limits limits = harness_limits();
    (void)state;
    limits.max_body_bytes = limits.max_bodies_total_bytes = 4;
    harness_start(&h, &limits);
    for (unsigned i = 0; i < 4; i++) {
        unsigned is_chunked = i / 2, extra = i % 2;
        struct client c;
        char request[256];
        size_t at = 0;
        if (is_chunked)
            (void)snprintf(
                request, sizeof request,
                "POST /cut HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n8\r\n01234567\r\n%x\r\n89",
                HTTP_CUT_BODY_MAX - 8 + extra);
        else
            (void)snprintf(request, sizeof request,
                           "POST /cut HTTP/1.1\r\nHost: a\r\nContent-Length: %u\r\n\r\n0123456789",
                           HTTP_CUT_BODY_MAX + extra);
        client_connect(&h, &c);
        assert_true(client_send(&h, &c, request, strlen(request)));
        harness_settle(&h);
        client_take(&c);
        if (extra == 0)
            assert_int_equal(c.in.size, 0);
        else
            assert_int_equal(client_await(&h, &c, &at, false).status, 413);
        client_close(&c);
    }
    await_no_connections(&h);
    harness_stop(&h);
}

static void test_bodies_total_cap(void **state)
{
    static const char head[] = "POST /b HTTP/1.1\r\nHost: a\r\nContent-Length: 60000\r\n\r\n";
    static char body[60000];
    struct harness h;
    struct http_limits limits = harness_limits();
    struct client first, second;
    size_t at = 0, second_at = 0;
    (void)state;
    limits.max_bodies_total_bytes = 100000;
    harness_start(&h, &limits);
    memset(body, 'b', sizeof body);
    client_connect(&h, &first);
    client_connect(&h, &second);
    assert_true(client_send(&h, &first, head, sizeof head - 1));
    assert_true(client_send(&h, &first, body, 59999));
    while (harness_stats(&h).bytes_in < sizeof head - 1 + 59999)
        harness_step(&h, -1, 1000);
    harness_settle(&h);
    assert_true(client_send(&h, &second, head, sizeof head - 1));
    assert_true(client_send(&h, &second, body, 59999));
    struct answer a = client_await(&h, &second, &second_at, false);
    assert_int_equal(a.status, 503);
    assert_true(answer_has(&a, "Retry-After: 1"));
    client_await_eof(&h, &second);
    assert_true(client_send(&h, &first, body, 1));
    assert_int_equal(client_await(&h, &first, &at, false).status, 200);
    client_close(&second);

    /* Memory of finished bodies is available again, so three bodies fit one after the other. */
    for (int i = 0; i < 3; i++) {
        assert_true(client_send(&h, &first, head, sizeof head - 1));
        harness_settle(&h);
        assert_true(client_send(&h, &first, body, sizeof body));
        assert_int_equal(client_await(&h, &first, &at, false).status, 200);
    }
    client_close(&first);
    harness_stop(&h);
}

/* If bodies may be larger than a chunk, a chunk of exactly HTTP_CHUNK_SIZE_MAX is accepted. */
static void test_chunk_size(void **state)
{
    static const char head[] = "POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n";
    struct harness h;
    struct http_limits limits = harness_limits();
    struct client c;
    size_t at = 0;
    char size[32];
    (void)state;
    limits.max_body_bytes = limits.max_bodies_total_bytes = (uint64_t)4 * HTTP_CHUNK_SIZE_MAX;
    harness_start(&h, &limits);
    for (int extra = 0; extra <= 1; extra++) {
        client_connect(&h, &c);
        assert_true(client_send(&h, &c, head, sizeof head - 1));
        (void)snprintf(size, sizeof size, "%x\r\nx", HTTP_CHUNK_SIZE_MAX + extra);
        assert_true(client_send(&h, &c, size, strlen(size)));
        harness_settle(&h);
        client_take(&c);
        if (extra == 0) {
            assert_int_equal(c.in.size, 0);
        } else {
            struct answer answer = client_await(&h, &c, &at, false);
            assert_int_equal(answer.status, 413);
            assert_true(answer.close);
        }
        client_close(&c);
    }
    await_no_connections(&h);
    harness_stop(&h);
}

/* After its last response the server drops all input for HTTP_DRAIN_MS, then closes the connection. */
static void test_drain_of_input(void **state)
{
    static const char request[] = "NONSENSE\r\n\r\n";
    static char more[4096];
    struct harness h;
    struct http_limits limits = harness_limits();
    struct client c;
    size_t at = 0;
    (void)state;
    harness_start(&h, &limits);
    client_connect(&h, &c);
    assert_true(client_send(&h, &c, request, sizeof request - 1));
    assert_int_equal(client_await(&h, &c, &at, false).status, 400);
    client_await_eof(&h, &c); /* the server has closed its side */
    assert_int_equal(send(c.fd, more, sizeof more, MSG_NOSIGNAL), sizeof more);
    harness_pass(&h, HTTP_DRAIN_MS - 1);
    assert_int_equal(harness_stats(&h).connections_open, 1);
    assert_int_equal(send(c.fd, more, sizeof more, MSG_NOSIGNAL), sizeof more);
    harness_pass(&h, HARNESS_TICK_MS);
    assert_int_equal(harness_stats(&h).connections_open, 0);
    assert_false(c.is_reset);
    client_close(&c);
    harness_stop(&h);
}

/* --- output --- */

/* The server parses no further requests while the client has more than HTTP_OUTPUT_QUEUE_MAX to read. */
static void test_output_queue(void **state)
{
    static const char request[] = "GET /large?size=1000000 HTTP/1.1\r\nHost: a\r\n\r\n";
    enum { COUNT = 60 };
    struct harness h;
    struct http_limits limits = harness_limits();
    struct client c;
    size_t at = 0;
    (void)state;
    harness_start(&h, &limits);
    client_connect(&h, &c);
    for (int i = 0; i < COUNT; i++)
        assert_true(client_send(&h, &c, request, sizeof request - 1));
    harness_settle(&h);
    assert_true(h.handled_count < COUNT / 2); /* the kernel has buffered some megabytes, then the server stopped */
    for (int i = 0; i < COUNT; i++)
        assert_int_equal(client_await(&h, &c, &at, false).body.size, 1000000);
    assert_int_equal(h.handled_count, COUNT);
    client_close(&c);
    harness_stop(&h);
}

static void answer_after_a_turn(struct harness *h, const struct http_request *request)
{
    stepped_clock_step(HTTP_TURN_MS + 1);
    harness_answer(h, request->token, "slow");
}

/* If one connection sends many slow requests at once, the server handles one and then the other connections. */
static void test_turns(void **state)
{
    enum { COUNT = 5 };
    static const char slow[] = "GET /hook HTTP/1.1\r\nHost: a\r\n\r\n";
    struct harness h;
    struct http_limits limits = harness_limits();
    struct client c;
    char all[COUNT * sizeof slow] = "";
    size_t at = 0;
    (void)state;
    harness_start(&h, &limits);
    h.on_request = answer_after_a_turn;
    client_connect(&h, &c);
    harness_settle(&h);
    for (int i = 0; i < COUNT; i++)
        strcat(all, slow);
    assert_true(client_send(&h, &c, all, strlen(all)));
    client_half_close(&c); /* requests that were sent before still get responses */
    while (h.handled_count < COUNT) {
        assert_int_equal(harness_stats(&h).connections_open, 1);
        size_t before = h.handled_count;
        (void)uv_run(&h.loop, UV_RUN_NOWAIT); /* the number of remaining handles does not matter here */
        assert_true(h.handled_count <= before + 1);
    }
    for (int i = 0; i < COUNT; i++)
        assert_int_equal(client_await(&h, &c, &at, false).status, 200);
    client_await_eof(&h, &c);
    client_close(&c);
    harness_stop(&h);
}

/* --- many connections that ask at once --- */

enum { ASKING = 4 };
static struct {
    uint32_t by;
    bool is_late;
} asked[ASKING + 1];
static uint32_t asked_count;

static void note_turn(struct harness *h, const struct http_request *request)
{
    assert_true(asked_count <= ASKING);
    asked[asked_count].by = (uint32_t)atoi((const char *)request->query.data);
    asked[asked_count++].is_late = request->is_late;
    stepped_clock_step(HTTP_TURN_MS + 1);
    harness_answer(h, request->token, "slow");
}

static void ask_as(struct harness *h, struct client *c, uint32_t number)
{
    char request[64];
    (void)snprintf(request, sizeof request, "GET /hook?%u HTTP/1.1\r\nHost: a\r\n\r\n", number);
    assert_true(client_send(h, c, request, strlen(request)));
}

/* Each turn of the loop takes one of them. Whoever asks again waits behind the others. */
static void test_turns_of_many(void **state)
{
    struct harness h;
    struct http_limits limits = harness_limits();
    struct client c[ASKING];
    size_t at[ASKING] = {0};
    (void)state;
    harness_start(&h, &limits);
    h.on_request = note_turn;
    asked_count = 0;
    for (uint32_t i = 0; i < ASKING; i++) {
        client_connect(&h, &c[i]);
        assert_true(client_shake(&h, &c[i]));
    }
    harness_settle(&h);
    for (uint32_t i = 0; i < ASKING; i++)
        ask_as(&h, &c[i], i);
    for (uint32_t before = 0; asked_count <= ASKING; before = asked_count) {
        (void)uv_run(&h.loop, UV_RUN_NOWAIT); /* the number of remaining handles does not matter here */
        assert_true(asked_count <= before + 1);
        if (before == 0 && asked_count == 1)
            ask_as(&h, &c[asked[0].by], asked[0].by);
    }
    for (uint32_t i = 1; i < ASKING; i++)
        assert_int_not_equal(asked[i].by, asked[0].by);
    assert_int_equal(asked[ASKING].by, asked[0].by);
    for (uint32_t i = 0; i < ASKING; i++) {
        assert_int_equal(client_await(&h, &c[i], &at[i], false).status, 200);
        client_close(&c[i]);
    }
    harness_stop(&h);
}

enum { LATE_CLIENTS = 60 };
static uint32_t late_count, late_seconds;

/* The first request uses up its turn, so the others wait. The second one keeps the loop busy until they are late, and
 * the third one for longer than the server tolerates that. */
static void note_late(struct harness *h, const struct http_request *request)
{
    static const int64_t first_ms[] = {HTTP_TURN_MS, HTTP_WAIT_MAX_MS + 10, 200};
    stepped_clock_step(h->handled_count <= 3 ? first_ms[h->handled_count - 1] : 1);
    late_count += request->is_late;
    late_seconds += request->is_late && atoi((const char *)request->query.data) >= LATE_CLIENTS;
    harness_answer(h, request->token, "slow");
}

/* Of the requests that have waited for HTTP_WAIT_MAX_MS, the handler may refuse some, and the others succeed. Each
 * client sends two at once. */
static void test_late_requests(void **state)
{
    enum { COUNT = 2 * LATE_CLIENTS }; /* of 1 ms each, so two fit into a turn */
    struct harness h;
    struct http_limits limits = harness_limits();
    struct client c[LATE_CLIENTS];
    char requests[128];
    (void)state;
    harness_start(&h, &limits);
    h.on_request = note_late;
    late_count = late_seconds = 0;
    for (int i = 0; i < LATE_CLIENTS; i++) {
        client_connect(&h, &c[i]);
        assert_true(client_shake(&h, &c[i]));
    }
    harness_settle(&h);
    for (int i = 0; i < LATE_CLIENTS; i++) {
        (void)snprintf(requests, sizeof requests,
                       "GET /hook?%d HTTP/1.1\r\nHost: a\r\n\r\nGET /hook?%d HTTP/1.1\r\nHost: a\r\n\r\n", i,
                       i + LATE_CLIENTS);
        assert_true(client_send(&h, &c[i], requests, strlen(requests)));
    }
    while (h.handled_count < COUNT)
        (void)uv_run(&h.loop, UV_RUN_NOWAIT); /* the number of remaining handles does not matter here */
    assert_in_range(late_count, 1, COUNT - COUNT / 4);
    assert_true(late_seconds > 0);
    for (int i = 0; i < LATE_CLIENTS; i++)
        client_close(&c[i]);
    harness_stop(&h);
}

static void ask_large(struct harness *h, struct client *c, size_t count)
{
    static const char request[] = "GET /large?size=20000000 HTTP/1.1\r\nHost: a\r\n\r\n";
    client_connect(h, c);
    assert_true(client_send(h, c, request, sizeof request - 1));
    while (h->handled_count < count)
        harness_step(h, -1, 1000);
    harness_settle(h);
}

/* The client's side has buffers, too; without HTTP_KERNEL_UNSENT_MAX the kernel takes some megabytes. */
static void test_bytes_in_the_kernel(void **state)
{
    struct harness h;
    struct http_limits limits = harness_limits();
    struct client c;
    (void)state;
    harness_start(&h, &limits);
    ask_large(&h, &c, 1);
    assert_in_range(harness_stats(&h).bytes_out, HTTP_KERNEL_UNSENT_MAX / 2, 8 * HTTP_KERNEL_UNSENT_MAX);
    client_close(&c);
    harness_stop(&h);
}

/* The daemon's limit is HTTP_OUTPUT_TOTAL_MAX. Two responses fit, three do not, however much of them the kernel has
 * buffered. */
static void test_output_total_cap(void **state)
{
    struct harness h;
    struct http_limits limits = harness_limits();
    struct client stalled, reading, fresh;
    size_t reading_at = 0, fresh_at = 0;
    (void)state;
    limits.max_output_total_bytes = 41000000;
    harness_start(&h, &limits);
    ask_large(&h, &stalled, 1);
    ask_large(&h, &reading, 2);
    client_take(&reading);
    assert_int_equal(harness_stats(&h).connections_open, 2);
    ask_large(&h, &fresh, 3);
    assert_int_equal(harness_stats(&h).connections_open, 2);
    assert_int_equal(harness_stats(&h).connections_shed, 1);
    client_await_eof(&h, &stalled);
    assert_true(stalled.is_reset);
    assert_int_equal(client_await(&h, &reading, &reading_at, false).body.size, 20000000);
    assert_int_equal(client_await(&h, &fresh, &fresh_at, false).body.size, 20000000);
    assert_int_equal(harness_stats(&h).connections_shed, 1);
    client_close(&stalled);
    client_close(&reading);
    client_close(&fresh);
    await_no_connections(&h);
    harness_stop(&h);
}

/* --- idle connections --- */

static size_t resident_bytes(void)
{
    FILE *f = fopen("/proc/self/statm", "r");
    unsigned long total, resident;
    assert_non_null(f);
    assert_int_equal(fscanf(f, "%lu %lu", &total, &resident), 2);
    (void)fclose(f); /* opened read-only */
    return resident * (size_t)sysconf(_SC_PAGESIZE);
}

static size_t raise_descriptors(size_t wanted)
{
    struct rlimit limit;
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
    limit.rlim_cur = limit.rlim_max < wanted ? limit.rlim_max : wanted;
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
    return limit.rlim_cur;
}

/* Both ends are in this process, so a connection takes two descriptors. Each one has sent a request, so that remaining
 * buffers would show. */
static void test_idle_memory(void **state)
{
    enum { WANTED = HARNESS_TLS ? 100 : 5000, BYTES_EACH = HARNESS_TLS ? 40 * 1024 : 2048 };
    static const char request[] = "POST /b HTTP/1.1\r\nHost: a\r\nContent-Length: 5\r\n\r\nhello";
    static struct client c[WANTED];
    struct harness h;
    struct http_limits limits = harness_limits();
    size_t descriptors = raise_descriptors(2 * WANTED + 100);
    size_t count = descriptors >= 2 * WANTED + 100 ? WANTED : (descriptors - 100) / 2;
    (void)state;
    limits.max_connections = WANTED;
    harness_start(&h, &limits);
    size_t before = 0;
    for (size_t i = 0; i < count; i++) {
        size_t at = 0;
        if (i == 1) {             /* the first connection also allocates what all share */
            (void)malloc_trim(0); /* memory that was freed must not hide a leak */
            before = resident_bytes();
        }
        client_connect(&h, &c[i]);
        /* Splits the request in the header and in the body, so that every kind of buffer is used. */
        client_send_bytewise(&h, &c[i], request, 1);
        assert_true(client_send(&h, &c[i], request + 1, sizeof request - 4));
        harness_step(&h, c[i].fd, 100);
        assert_true(client_send(&h, &c[i], request + sizeof request - 3, 2));
        assert_int_equal(client_await(&h, &c[i], &at, false).status, 200);
        buffer_deinit(&c[i].in);
        SSL_free(c[i].ssl); /* only the server's part counts; the socket stays open */
        c[i].ssl = NULL;
    }
    assert_int_equal(harness_stats(&h).connections_open, count);
    size_t grown = resident_bytes() - before;
#if !defined(__SANITIZE_ADDRESS__)
    if (grown > count * BYTES_EACH)
        fail_msg("%zu idle connections hold %zu bytes", count, grown);
#endif
    print_message("%zu idle connections: %zu bytes each\n", count, grown / count);
    for (size_t i = 0; i < count; i++)
        client_close(&c[i]);
    await_no_connections(&h);
    harness_stop(&h);
}

/* An idle daemon must not wake up: without connections the loop could sleep for ever. */
static void test_no_wake_up(void **state)
{
    struct harness h;
    struct http_limits limits = harness_limits();
    struct client c;
    (void)state;
    harness_start(&h, &limits);
    assert_int_equal(uv_backend_timeout(&h.loop), -1);
    client_connect(&h, &c);
    while (harness_stats(&h).connections_open == 0)
        harness_step(&h, -1, 1000);
    assert_true(uv_backend_timeout(&h.loop) >= 0);
    client_close(&c);
    await_no_connections(&h);
    harness_settle(&h);
    assert_int_equal(uv_backend_timeout(&h.loop), -1);
    harness_stop(&h);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_idle_memory),
        cmocka_unit_test(test_header_drip),
        cmocka_unit_test(test_body_drip),
        cmocka_unit_test(test_chunked_body_drip),
        cmocka_unit_test(test_body_with_progress),
        cmocka_unit_test(test_idle),
        cmocka_unit_test(test_waiting_is_not_timed),
        cmocka_unit_test(test_stalled_writer),
        cmocka_unit_test(test_slow_reader),
        cmocka_unit_test(test_max_connections),
        cmocka_unit_test(test_many_refused),
        cmocka_unit_test(test_body_cap),
        cmocka_unit_test(test_cut_body_cap),
        cmocka_unit_test(test_bodies_total_cap),
        cmocka_unit_test(test_chunk_size),
        cmocka_unit_test(test_drain_of_input),
        cmocka_unit_test(test_output_queue),
        cmocka_unit_test(test_turns),
        cmocka_unit_test(test_turns_of_many),
        cmocka_unit_test(test_late_requests),
        cmocka_unit_test(test_bytes_in_the_kernel),
        cmocka_unit_test(test_output_total_cap),
        cmocka_unit_test(test_no_wake_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
