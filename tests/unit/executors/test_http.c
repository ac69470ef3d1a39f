/* Outcomes of the HTTP executor. The test acts as the host and uses a real server on a loopback port.
 * test_http_request.c checks the request; redirects and TLS have their own files. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "http_world.h"

/* ---- Outcomes ---- */

static void test_descriptor(void **state)
{
    const struct world *w = *state;
    const struct chronos_component *c = fake_host_component(w->host);

    assert_string_equal(c->id, "http");
    assert_string_equal(c->shorthand, "webhook");
    assert_string_equal(c->options[0].name, "url");
    for (uint32_t i = 0; i < c->n_options; i++) { /* options that the core masks */
        const struct chronos_option *o = &c->options[i];
        if (strcmp(o->name, "timeout") == 0) {
            assert_null(o->def); /* by default only the job's own timeout applies */
        }
        bool is_new =
            strcmp(o->name, "connect_timeout") == 0 || strcmp(o->name, "form") == 0 ||
            strcmp(o->name, "routing_key") == 0 || strcmp(o->name, "signing_secret") == 0 ||
            strncmp(o->name, "assert.", 7) == 0; /* a patch keeps these; credentials must not follow a new URL */
        assert_int_equal(is_new, (o->flags & CHRONOS_OPTION_LEVEL_2) != 0);
        bool secret = strcmp(o->name, "auth.password") == 0 || strcmp(o->name, "auth.token") == 0 ||
                      strcmp(o->name, "auth.key") == 0 || strcmp(o->name, "routing_key") == 0 ||
                      strcmp(o->name, "signing_secret") == 0 || strcmp(o->name, "proxy") == 0 ||
                      strcmp(o->name, "oauth.client_secret") == 0;
        assert_int_equal(secret, (o->flags & CHRONOS_OPTION_SECRET) != 0);
    }
}

static void test_statuses(void **state)
{
    static const struct {
        int status, outcome, retry;
    } cases[] = {
        {200, CHRONOS_OUTCOME_SUCCESS, CHRONOS_RETRY_BY_OUTCOME},
        {204, CHRONOS_OUTCOME_SUCCESS, CHRONOS_RETRY_BY_OUTCOME},
        {299, CHRONOS_OUTCOME_SUCCESS, CHRONOS_RETRY_BY_OUTCOME},
        {301, CHRONOS_OUTCOME_FAILED, CHRONOS_RETRY_NO},
        {304, CHRONOS_OUTCOME_FAILED, CHRONOS_RETRY_NO},
        {400, CHRONOS_OUTCOME_FAILED, CHRONOS_RETRY_NO},
        {404, CHRONOS_OUTCOME_FAILED, CHRONOS_RETRY_NO},
        {408, CHRONOS_OUTCOME_FAILED, CHRONOS_RETRY_YES},
        {409, CHRONOS_OUTCOME_FAILED, CHRONOS_RETRY_NO},
        {425, CHRONOS_OUTCOME_FAILED, CHRONOS_RETRY_YES},
        {429, CHRONOS_OUTCOME_FAILED, CHRONOS_RETRY_YES},
        {500, CHRONOS_OUTCOME_FAILED, CHRONOS_RETRY_YES},
        {503, CHRONOS_OUTCOME_FAILED, CHRONOS_RETRY_YES},
        {599, CHRONOS_OUTCOME_FAILED, CHRONOS_RETRY_YES},
    };
    struct world *w = *state;

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        char path[32], text[32];
        (void)snprintf(path, sizeof(path), "/status/%d", cases[i].status);
        struct job job = request(w->server, path);
        const struct run_record *r = fake_run(w->host, &job);
        assert_int_equal(r->result.status_code, cases[i].status);
        assert_int_equal(r->result.outcome, cases[i].outcome);
        assert_int_equal(r->result.retry, cases[i].retry);
        assert_int_equal(r->result.exit_code, -1);
        (void)snprintf(text, sizeof(text), "answered %d", cases[i].status);
        assert_int_equal(strstr(r->message, text) != NULL, cases[i].outcome == CHRONOS_OUTCOME_FAILED);
    }
}

static void test_success_codes(void **state)
{
    struct world *w = *state;
    struct job job = request(w->server, "/status/404");

    job_set(&job, "success_codes", "200-204");
    job_set(&job, "success_codes", "404");
    assert_int_equal(fake_run(w->host, &job)->result.outcome, CHRONOS_OUTCOME_SUCCESS);
    job = request(w->server, "/status/503");
    job_set(&job, "success_codes", "5xx");
    assert_int_equal(fake_run(w->host, &job)->result.outcome, CHRONOS_OUTCOME_SUCCESS);
    job = request(w->server, "/status/205");
    job_set(&job, "success_codes", "200-204");
    const struct run_record *r = fake_run(w->host, &job);
    assert_int_equal(r->result.outcome, CHRONOS_OUTCOME_FAILED);
    assert_int_equal(r->result.retry, CHRONOS_RETRY_NO);
}

static int64_t retry_after(struct world *w, const char *path)
{
    struct job job = request(w->server, path);

    return fake_run(w->host, &job)->result.retry_after_ms;
}

static void test_retry_after(void **state)
{
    struct world *w = *state;
    char path[128], date[64];
    time_t then = time(NULL) + 120;
    struct tm parts;

    assert_int_equal(retry_after(w, "/retry-after/429/7"), 7000);
    assert_int_equal(retry_after(w, "/retry-after/503/120"), 120000);
    assert_int_equal(retry_after(w, "/retry-after/503/99999999999999999999"), INT64_C(86400000)); /* at most a day */
    assert_int_equal(retry_after(w, "/retry-after/503/soon"), 0);
    assert_int_equal(retry_after(w, "/retry-after/503/-5"), 0);
    /* Not retried, so without effect. */
    assert_int_equal(retry_after(w, "/retry-after/404/7"), 0);
    assert_int_equal(retry_after(w, "/retry-after/503/Sun,_06_Nov_1994_08:49:37_GMT"), 0); /* a time in the past */

    assert_non_null(gmtime_r(&then, &parts));
    assert_true(strftime(date, sizeof(date), "%a,_%d_%b_%Y_%H:%M:%S_GMT", &parts) > 0);
    (void)snprintf(path, sizeof(path), "/retry-after/503/%s", date);
    int64_t ms = retry_after(w, path);
    assert_true(ms > 60000 && ms <= 120000);
}

static void test_timeout(void **state)
{
    struct world *w = *state;
    struct job job = request(w->server, "/hang");

    job_set(&job, "timeout", "150");
    const struct run_record *r = fake_run(w->host, &job);
    assert_int_equal(r->result.outcome, CHRONOS_OUTCOME_TIMEOUT);
    assert_int_equal(r->result.retry, CHRONOS_RETRY_YES);
    assert_int_equal(r->result.status_code, -1);
    assert_true(r->seconds >= 0.14);
    expect_text(r->message, "within 150ms (config.timeout)");
}

/* A timeout that is not shorter than the job's own has no effect: the host ends the run and names its limit. */
static void test_timeout_of_the_job_wins(void **state)
{
    struct world *w = *state;
    struct job job = request(w->server, "/hang");

    job_set(&job, "timeout", "100");
    job.timeout_ms = 100;
    uint64_t token = fake_start(w->host, &job);
    job = request(w->server, "/hang");
    job_set(&job, "timeout", "300");
    assert_int_equal(fake_run(w->host, &job)->result.outcome, CHRONOS_OUTCOME_TIMEOUT);
    assert_false(fake_is_complete(w->host, token));
    fake_cancel(w->host, token, CHRONOS_CANCEL_TIMEOUT, 0);
    const struct run_record *r = fake_wait(w->host, token);
    assert_int_equal(r->result.outcome, CHRONOS_OUTCOME_CANCELLED);
    assert_int_equal(r->result.status_code, -1);
}

static void test_broken_connections(void **state)
{
    static const char *const paths[] = {"/drop", "/short"};
    struct world *w = *state;

    for (size_t i = 0; i < 2; i++) {
        struct job job = request(w->server, paths[i]);
        const struct run_record *r = fake_run(w->host, &job);
        assert_int_equal(r->result.outcome, CHRONOS_OUTCOME_FAILED);
        assert_int_equal(r->result.retry, CHRONOS_RETRY_YES);
    }
    struct http_server *gone = http_server_new(); /* afterwards its port refuses connections */
    struct job job = request(gone, "/");
    http_server_free(gone);
    const struct run_record *r = fake_run(w->host, &job);
    assert_int_equal(r->result.outcome, CHRONOS_OUTCOME_FAILED);
    assert_int_equal(r->result.retry, CHRONOS_RETRY_YES);
    assert_int_equal(r->result.status_code, -1);
    expect_text(r->message, "connect");
}

static void test_unknown_host(void **state)
{
    struct world *w = *state;
    struct job job = {0};

    job_set(&job, "url", "http://no-such-host.invalid/hook");
    const struct run_record *r = fake_run(w->host, &job);
    assert_int_equal(r->result.outcome, CHRONOS_OUTCOME_FAILED);
    assert_int_equal(r->result.retry, CHRONOS_RETRY_YES);
    expect_text(r->message, "no-such-host.invalid");
}

/* ---- Bodies ---- */

static void test_body_within_and_beyond_the_quota(void **state)
{
    struct world *w = *state;
    struct job job = get(w->server, "/huge/2");

    job.output_limit = 4 << 20;
    const struct run_record *r = fake_run(w->host, &job);
    assert_int_equal(r->result.outcome, CHRONOS_OUTCOME_SUCCESS);
    assert_int_equal(r->out_size, 2 << 20);

    job = get(w->server, "/huge/4"); /* the rest was read, so the connection can be reused */
    job.output_limit = 1000;
    r = fake_run(w->host, &job);
    assert_int_equal(r->result.outcome, CHRONOS_OUTCOME_SUCCESS);
    assert_int_equal(r->out_size, 1000);
    assert_int_equal(r->out_total, 4 << 20);
    assert_int_equal(http_server_connections(w->server), 1);
}

static void test_endless_body_is_cut(void **state)
{
    struct world *w = *state;
    struct job job = get(w->server, "/huge/1024");

    job.output_limit = 1000;
    const struct run_record *r = fake_run(w->host, &job);
    /* The status decides, although the body was too long. */
    assert_int_equal(r->result.outcome, CHRONOS_OUTCOME_SUCCESS);
    assert_int_equal(r->result.status_code, 200);
    assert_true(r->out_total < 16 << 20);
    assert_true(http_server_sent(w->server) < 64 << 20);
}

/* ---- Cancel ---- */

static void test_cancel(void **state)
{
    struct world *w = *state;
    struct job job = request(w->server, "/hang");
    uint64_t token = fake_start(w->host, &job);

    wait_until(one_request, w->server, "the request arrives");
    assert_false(fake_is_complete(w->host, token));
    fake_cancel(w->host, token, CHRONOS_CANCEL_TIMEOUT, 60000);
    fake_cancel(w->host, token, CHRONOS_CANCEL_TIMEOUT, 60000);
    const struct run_record *r = fake_wait(w->host, token);
    assert_int_equal(r->result.outcome, CHRONOS_OUTCOME_CANCELLED);
    expect_text(r->message, "timeout");
    wait_until(nothing_open, w->server, "the connection is closed");
    fake_cancel(w->host, token, CHRONOS_CANCEL_USER, 0);
    fake_cancel(w->host, 4711, CHRONOS_CANCEL_USER, 0);
}

static void test_cancel_at_once(void **state)
{
    struct world *w = *state;

    for (int i = 0; i < 100; i++) {
        struct job job = request(w->server, "/hang");
        uint64_t token = fake_start(w->host, &job);
        fake_cancel(w->host, token, CHRONOS_CANCEL_USER, 0);
        assert_int_equal(fake_wait(w->host, token)->result.outcome, CHRONOS_OUTCOME_CANCELLED);
    }
}

/* ---- Life of the instance ---- */

static bool fds_at_most(void *arg)
{
    const size_t *count = arg;

    return count_fds() <= *count;
}

static void test_nothing_left_after_destroy(void **state)
{
    struct world *w = *state;
    struct fake_host *host = fake_host_new(PLUGIN_PATH, NULL);
    struct job job = get(w->server, "/echo");

    (void)fake_run(host, &job); /* libraries open some descriptors once */
    fake_host_free(host);
    wait_until(nothing_open, w->server, "the connection is closed");
    size_t fds = count_fds(), threads = count_threads();
    host = fake_host_new(PLUGIN_PATH, NULL);
    fake_host_free(host);
    host = fake_host_new(PLUGIN_PATH, NULL);
    for (int i = 0; i < 10; i++) {
        job = get(w->server, i % 2 == 0 ? "/echo" : "/drop");
        (void)fake_run(host, &job);
    }
    fake_host_free(host);
    /* The server may not have counted the last connection yet. */
    wait_until(fds_at_most, &fds, "all descriptors are closed");
    wait_for_threads(threads);
}

static void test_destroy_ends_what_was_written_off(void **state)
{
    struct world *w = *state;
    struct fake_host *host = fake_host_new(PLUGIN_PATH, NULL);
    struct job job = request(w->server, "/hang");
    uint64_t token = fake_start(host, &job);

    wait_until(one_request, w->server, "the request arrives");
    fake_host_destroy_instance(host);
    assert_int_equal(fake_wait(host, token)->result.outcome, CHRONOS_OUTCOME_LOST);
    fake_host_free(host);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        WITH_WORLD(test_descriptor),
        WITH_WORLD(test_statuses),
        WITH_WORLD(test_success_codes),
        WITH_WORLD(test_retry_after),
        WITH_WORLD(test_timeout),
        WITH_WORLD(test_timeout_of_the_job_wins),
        WITH_WORLD(test_broken_connections),
        WITH_WORLD(test_unknown_host),
        WITH_WORLD(test_body_within_and_beyond_the_quota),
        WITH_WORLD(test_endless_body_is_cut),
        WITH_WORLD(test_cancel),
        WITH_WORLD(test_cancel_at_once),
        WITH_WORLD(test_nothing_left_after_destroy),
        WITH_WORLD(test_destroy_ends_what_was_written_off),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
