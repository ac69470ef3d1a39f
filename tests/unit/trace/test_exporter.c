/* The queue of spans while the collector accepts connections and never answers. tests/integration/api/test_traces.py
 * has one that answers. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <arpa/inet.h>
#include <curl/curl.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "exec/trace/exporter.h"
#include "lib/base/limits.h"

/* Returns a listening socket on loopback. */
static int listen_silently(char *url, size_t size)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t length = sizeof address;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_true(fd >= 0);
    assert_int_equal(bind(fd, (struct sockaddr *)&address, sizeof address), 0);
    assert_int_equal(listen(fd, 16), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&address, &length), 0);
    (void)snprintf(url, size, "http://127.0.0.1:%d", ntohs(address.sin_port));
    return fd;
}

static _Atomic CURLcode last_result;

CURLcode __real_curl_easy_perform(CURL *curl);
CURLcode __wrap_curl_easy_perform(CURL *curl);

CURLcode __wrap_curl_easy_perform(CURL *curl)
{
    const CURLcode result = __real_curl_easy_perform(curl);
    last_result = result;
    return result;
}

static void test_the_oldest_spans_are_dropped(void **state)
{
    struct exporter *exporter = NULL;
    struct exporter_stats stats;
    struct error err;
    char url[64];
    int fd = listen_silently(url, sizeof url);
    (void)state;
    assert_int_equal(exporter_start(url, "n1", &exporter, &err), STATUS_OK);
    for (int i = 0; i < TRACE_SPANS_MAX; i++)
        exporter_add(exporter, (struct bytes){"span", 4});
    exporter_stats(exporter, &stats);
    assert_int_equal(stats.waiting, TRACE_SPANS_MAX);
    assert_int_equal(stats.dropped, 0);
    exporter_add(exporter, (struct bytes){"span", 4});
    exporter_stats(exporter, &stats);
    assert_int_equal(stats.waiting, TRACE_SPANS_MAX);
    assert_int_equal(stats.dropped, 1);
    assert_int_equal(stats.sent, 0);
    exporter_stop(exporter);
    assert_true(last_result == CURLE_ABORTED_BY_CALLBACK); /* the stop has not waited for the request's timeout */
    (void)close(fd);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_the_oldest_spans_are_dropped)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
