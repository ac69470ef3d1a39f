/* Redirects that the HTTP executor follows, and the data that it sends to their targets. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "http_world.h"

static void test_redirects_are_off(void **state)
{
    struct world *w = *state;
    struct job job = get(w->server, "/loop");

    const struct run_record *r = fake_run(w->host, &job);
    assert_int_equal(r->result.outcome, CHRONOS_OUTCOME_FAILED);
    assert_int_equal(r->result.status_code, 302);
    assert_int_equal(r->result.retry, CHRONOS_RETRY_NO);
    expect_text(r->message, "follow_redirects");
    assert_int_equal(http_server_requests(w->server), 1);
}

static void test_redirect_on_the_same_origin(void **state)
{
    struct world *w = *state;
    struct job job = follow(w->server, 307, w->server, "/echo");

    job_set(&job, "body", "kept");
    job_set(&job, "auth.type", "bearer");
    job_set(&job, "auth.token", "tok-123");
    job_set_key(&job, "headers", "X-Own", "yes");
    const struct run_record *r = fake_run(w->host, &job);
    assert_int_equal(r->result.outcome, CHRONOS_OUTCOME_SUCCESS);
    assert_int_equal(strncmp(r->out, "POST /echo", 10), 0); /* without the body of the redirect itself */
    expect_text(r->out, "Bearer tok-123");
    expect_text(r->out, "X-Own: yes");
    expect_text(r->out, "\r\n\r\nkept");
}

static void test_redirect_to_another_origin_carries_no_secrets(void **state)
{
    struct world *w = *state;

    for (int i = 0; i < 3; i++) {
        struct job job = follow(w->server, 308, w->other, "/echo");
        job_set(&job, "body", "kept");
        job_set_key(&job, "headers", "X-Own", "private");
        job_set_key(&job, "headers", "Cookie", "private");
        job_set(&job, "auth.type", i == 0 ? "basic" : i == 1 ? "bearer" : "api_key");
        job_set(&job, "auth.username", "private");
        job_set(&job, "auth.password", "private");
        job_set(&job, "auth.token", "private");
        job_set(&job, "auth.key", "private");
        const struct run_record *r = fake_run(w->host, &job);
        assert_int_equal(r->result.outcome, CHRONOS_OUTCOME_SUCCESS);
        expect_text(r->out, "POST /echo");
        expect_text(r->out, "Idempotency-Key: job_01:1769850000");
        expect_no_text(r->out, "private");
        expect_no_text(r->out, "Authorization");
        expect_text(r->out, "\r\n\r\nkept");
    }
}

static void test_redirect_changes_the_method(void **state)
{
    static const struct {
        int status;
        const char *method, *expected;
    } cases[] = {
        {301, "POST", "GET"},   {302, "POST", "GET"}, {303, "POST", "GET"},      {307, "POST", "POST"},
        {308, "POST", "POST"},  {301, "PUT", "PUT"},  {302, "PATCH", "PATCH"},   {303, "PUT", "GET"},
        {303, "DELETE", "GET"}, {307, "PUT", "PUT"},  {302, "DELETE", "DELETE"},
    };
    struct world *w = *state;

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        char line[32];
        struct job job = follow(w->server, cases[i].status, w->server, "/echo");
        job_set(&job, "method", cases[i].method);
        job_set(&job, "body", "content");
        (void)snprintf(line, sizeof(line), "%s /echo", cases[i].expected);
        const struct run_record *r = fake_run(w->host, &job);
        if (strncmp(r->out, line, strlen(line)) != 0) {
            fail_msg("%d %s: %s", cases[i].status, cases[i].method, r->out);
        }
        assert_int_equal(strstr(r->out, "content") != NULL, strcmp(cases[i].expected, "GET") != 0);
        assert_int_equal(strstr(r->out, "Content-Type") != NULL, strcmp(cases[i].expected, "GET") != 0);
    }
}

static void test_redirect_limits(void **state)
{
    struct world *w = *state;
    struct job job = get(w->server, "/loop");

    job_set(&job, "follow_redirects", "true");
    const struct run_record *r = fake_run(w->host, &job);
    assert_int_equal(r->result.outcome, CHRONOS_OUTCOME_FAILED);
    assert_int_equal(r->result.retry, CHRONOS_RETRY_NO);
    assert_int_equal(http_server_requests(w->server), 11);
    expect_text(r->message, "after 10 redirects");

    static const char *const targets[] = {"file:||etc|passwd", "ftp:|||x", "gopher:||127.0.0.1|", "http:||a%20b|"};
    for (size_t i = 0; i < sizeof(targets) / sizeof(targets[0]); i++) {
        char path[128];
        (void)snprintf(path, sizeof(path), "/redirect/302/%s", targets[i]);
        job = get(w->server, path);
        job_set(&job, "follow_redirects", "true");
        r = fake_run(w->host, &job);
        assert_int_equal(r->result.outcome, CHRONOS_OUTCOME_FAILED);
        assert_int_equal(r->result.retry, i < 3 ? CHRONOS_RETRY_NO : r->result.retry);
        expect_no_text(r->out, "root:");
    }
}

static void test_redirect_drops_userinfo(void **state)
{
    struct world *w = *state;
    struct job job = get(w->server, "/secret-bounce");

    job_set(&job, "follow_redirects", "true");
    const struct run_record *r = fake_run(w->host, &job);
    assert_int_equal(r->result.outcome, CHRONOS_OUTCOME_SUCCESS);
    expect_no_text(r->out, "Authorization");
}

static void test_redirect_shares_the_timeout(void **state)
{
    struct world *w = *state;
    struct job job = follow(w->server, 302, w->other, "/hang");

    job_set(&job, "timeout", "200");
    const struct run_record *r = fake_run(w->host, &job);
    assert_int_equal(r->result.outcome, CHRONOS_OUTCOME_TIMEOUT);
    assert_true(r->seconds >= 0.19);
    expect_text(r->message, "within 200ms");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        WITH_WORLD(test_redirects_are_off),
        WITH_WORLD(test_redirect_on_the_same_origin),
        WITH_WORLD(test_redirect_to_another_origin_carries_no_secrets),
        WITH_WORLD(test_redirect_changes_the_method),
        WITH_WORLD(test_redirect_limits),
        WITH_WORLD(test_redirect_drops_userinfo),
        WITH_WORLD(test_redirect_shares_the_timeout),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
