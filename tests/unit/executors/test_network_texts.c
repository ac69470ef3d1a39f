/* The parsers for the name of a mail server and for libcurl's trace. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "executor_http/stream_event.h"
#include "executor_smtp/server_name.h"

static void expect_server(const char *text, const char *host, int port)
{
    struct server_name name;
    assert_true(server_name_parse(text, &name));
    assert_string_equal(name.host, host);
    assert_int_equal(name.port, port);
}

static void test_server_names(void **state)
{
    static const char *const hosts[] = {"mail.example.com", "192.0.2.1", "cafe", "[::1]", "[::ffff:192.0.2.1]"};
    static const char *const wrong[] = {"",       ":25",     "a:",     "a:0",  "a:65536", "a:+25",   "a:25/",
                                        "a:smtp", "a:25:25", "[a]:25", "[::1", "[::1]25", "smtp://a"};
    (void)state;

    unsigned seed = 1;
    for (int i = 0; i < 1000; i++) {
        const char *host = hosts[i % 5];
        const int port = 1 + rand_r(&seed) % UINT16_MAX;
        char text[64];
        (void)snprintf(text, sizeof text, "%s:%d", host, port);
        expect_server(text, host, port);
        expect_server(host, host, 0);
    }
    expect_server("2001:db8::1:25", "[2001:db8::1:25]", 0);

    struct server_name name;
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++)
        assert_false(server_name_parse(wrong[i], &name));
}

/* A part of the number would prove too much. */
static void test_only_a_whole_goaway_counts(void **state)
{
    (void)state;
    unsigned seed = 1;
    for (int i = 0; i < 1000; i++) {
        const int last = rand_r(&seed) >> i % 32;
        char line[80];
        (void)snprintf(line, sizeof line, " received GOAWAY, error=%d, last_stream=%d\n", i, last);

        int64_t id = 0;
        const size_t size = strlen(line + 1);
        assert_int_equal(stream_event_parse(line + 1, size, &id), STREAM_GOAWAY);
        assert_int_equal(id, last);
        assert_int_equal(stream_event_parse(line + 1, (size_t)rand_r(&seed) % size, &id), STREAM_NO_EVENT);
        assert_int_equal(stream_event_parse(line, size + 1, &id), STREAM_NO_EVENT);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_server_names),
                                       cmocka_unit_test(test_only_a_whole_goaway_counts)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
