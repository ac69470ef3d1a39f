/* Compressed responses: which clients get them, and what they contain. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <zlib.h>

#include "harness.h"
#include "lib/base/limits.h"

/* The response of the hook. */
static struct {
    size_t size;
    bool compresses, is_owned, is_random;
} hook;
static char text[HTTP_COMPRESSING_MAX + 1];

static void fill(void)
{
    uint32_t random = 1;
    for (size_t i = 0; i < hook.size; i++) {
        random = random * 1664525 + 1013904223;
        text[i] = (char)(hook.is_random ? random >> 24 : 'a' + i % 7);
    }
}

static void answer(struct harness *h, const struct http_request *request)
{
    struct http_response response = {.status = 200,
                                     .content_type = "text/plain",
                                     .headers = {"X-Own: 1\r\n", 10},
                                     .body = {text, hook.size},
                                     .compresses = hook.compresses};
    if (hook.is_owned) {
        response.body_owned = malloc(hook.size);
        assert_non_null(response.body_owned);
        memcpy(response.body_owned, text, hook.size);
        response.body.data = response.body_owned;
    }
    http_respond(h->server, request->token, &response);
}

static void expect_text(struct bytes packed)
{
    char *out = malloc(hook.size + 1);
    z_stream stream = {.next_in = (Bytef *)(uintptr_t)packed.data,
                       .avail_in = (uInt)packed.size,
                       .next_out = (Bytef *)out,
                       .avail_out = (uInt)hook.size + 1};
    assert_int_equal(inflateInit2(&stream, 15 + 16), Z_OK);
    assert_int_equal(inflate(&stream, Z_FINISH), Z_STREAM_END);
    assert_int_equal(stream.total_out, hook.size);
    assert_memory_equal(out, text, hook.size);
    assert_int_equal(inflateEnd(&stream), Z_OK);
    free(out);
}

static struct answer ask(struct harness *h, struct client *c, const char *method, const char *headers)
{
    static size_t at;
    char request[512];
    at = 0;
    int size = snprintf(request, sizeof request, "%s /hook HTTP/1.1\r\nHost: a\r\n%s\r\n", method, headers);
    client_connect(h, c);
    assert_true(client_send(h, c, request, (size_t)size));
    return client_await(h, c, &at, method[0] == 'H');
}

static void test_who_gets_it(void **state)
{
    static const struct {
        const char *headers;
        bool is_packed;
    } rows[] = {
        {"", false},
        {"Accept-Encoding: gzip\r\n", true},
        {"accept-encoding: br, deflate, GZIP\r\n", true},
        {"Accept-Encoding: br;q=1.0, gzip;q=0.5, *;q=0\r\n", true},
        {"Accept-Encoding: br\r\nAccept-Encoding: gzip\r\n", true},
        {"Accept-Encoding:\r\n", false},
        {"Accept-Encoding: identity, xgzip\r\n", false},
        {"Accept-Encoding: gzip;q=0\r\n", false},
        {"Accept-Encoding: gzip; q=0.000, br\r\n", false},
        {"Accept-Encoding: gzip;q=0.001\r\n", true},
        {"Accept-Encoding: ,,gzip,\r\n", true},
    };
    static const size_t sizes[] = {HTTP_COMPRESS_MIN, 100000}; /* on the loop, and on the thread pool */
    struct http_limits limits = harness_limits();
    struct harness h;
    (void)state;
    harness_start(&h, &limits);
    h.on_request = answer;
    for (size_t i = 0; i < 2 * 2 * sizeof rows / sizeof rows[0]; i++) {
        struct client c;
        const char *headers = rows[i / 4].headers;
        hook.size = sizes[i % 2];
        hook.is_owned = i / 2 % 2 == 1;
        hook.compresses = true;
        fill();
        struct answer a = ask(&h, &c, "GET", headers);
        if (answer_has(&a, "Content-Encoding: gzip") != rows[i / 4].is_packed)
            fail_msg("%s", headers);
        assert_true(answer_has(&a, "Vary: Accept-Encoding"));
        assert_true(answer_has(&a, "X-Own: 1"));
        assert_true(answer_has(&a, "Content-Type: text/plain"));
        if (rows[i / 4].is_packed)
            expect_text(a.body);
        else
            assert_memory_equal(a.body.data, text, hook.size);
        client_close(&c);
    }
    harness_stop(&h);
}

static void test_sent_as_it_is(void **state)
{
    static const struct {
        size_t size;
        bool compresses, is_random, varies;
    } rows[] = {
        {HTTP_COMPRESS_MIN - 1, true, false, false}, /* too small */
        {100000, false, false, false},               /* the handler does not want it */
        {100000, true, true, true},                  /* it would not be smaller */
        {2000, true, true, true},
        {HTTP_COMPRESSING_MAX + 1, true, false, true}, /* too much at once */
    };
    struct http_limits limits = harness_limits();
    struct harness h;
    (void)state;
    harness_start(&h, &limits);
    h.on_request = answer;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct client c;
        hook.size = rows[i].size;
        hook.compresses = rows[i].compresses;
        hook.is_random = rows[i].is_random;
        hook.is_owned = true;
        fill();
        struct answer a = ask(&h, &c, "GET", "Accept-Encoding: gzip\r\n");
        assert_false(answer_has(&a, "Content-Encoding: gzip"));
        assert_int_equal(answer_has(&a, "Vary: Accept-Encoding"), rows[i].varies);
        assert_int_equal(a.body.size, hook.size);
        assert_memory_equal(a.body.data, text, hook.size);
        client_close(&c);
    }
    hook.is_random = false;
    harness_stop(&h);
}

/* HEAD answers the headers of GET. */
static void test_head(void **state)
{
    struct http_limits limits = harness_limits();
    struct harness h;
    struct client c;
    char length[64];
    (void)state;
    harness_start(&h, &limits);
    h.on_request = answer;
    hook.size = 50000;
    hook.compresses = true;
    fill();
    struct answer a = ask(&h, &c, "GET", "Accept-Encoding: gzip\r\n");
    (void)snprintf(length, sizeof length, "Content-Length: %zu", a.body.size);
    client_close(&c);
    a = ask(&h, &c, "HEAD", "Accept-Encoding: gzip\r\n");
    assert_true(answer_has(&a, length));
    assert_true(answer_has(&a, "Content-Encoding: gzip"));
    client_close(&c);
    harness_stop(&h);
}

/* The client leaves, or the server closes, while the thread pool works. */
static void test_nobody_waits(void **state)
{
    static const char request[] = "GET /hook HTTP/1.1\r\nHost: a\r\nAccept-Encoding: gzip\r\n\r\n";
    struct http_limits limits = harness_limits();
    struct harness h;
    struct client c;
    (void)state;
    hook.size = 4 << 20;
    hook.compresses = hook.is_owned = true;
    fill();
    for (int leaves = 0; leaves < 2; leaves++) {
        harness_start(&h, &limits);
        h.on_request = answer;
        client_connect(&h, &c);
        assert_true(client_send(&h, &c, request, sizeof request - 1));
        while (h.handled_count == 0)
            harness_step(&h, -1, 1000);
        if (leaves)
            client_close(&c);
        harness_stop(&h);
        if (!leaves)
            client_close(&c);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_who_gets_it),
        cmocka_unit_test(test_sent_as_it_is),
        cmocka_unit_test(test_head),
        cmocka_unit_test(test_nobody_waits),
    };
    return cmocka_run_group_tests_name("http.compress", tests, NULL, NULL);
}
