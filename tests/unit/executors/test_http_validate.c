/* Jobs that the HTTP executor refuses when they are saved or started. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "http_world.h"

static void expect_invalid(struct world *w, const struct job *job, const char *text)
{
    struct chronos_error err = {.struct_size = sizeof(err)};

    assert_int_equal(fake_validate(w->host, job, &err), CHRONOS_INVALID);
    expect_text(err.msg, text);
    assert_int_equal(fake_try_start(w->host, job, &err), CHRONOS_INVALID); /* and it never sends anything */
}

static void expect_invalid_value(struct world *w, const char *name, const char *value, const char *text)
{
    struct job job = request(w->server, "/echo");

    job_set(&job, name, value);
    expect_invalid(w, &job, text);
}

static void test_validate_url(void **state)
{
    static const char *const urls[] = {
        "",
        "example.com/x",
        "ftp://example.com/",
        "file:///etc/passwd",
        "http://",
        "http:/",
        "http://a b/",
        "http://exa\nmple.com/",
        "http://example.com:99999/",
        "javascript:alert(1)",
        "//x/y",
        "http://[::1/",
        "gopher://127.0.0.1/",
        "HTTPS//x",
    };
    struct world *w = *state;

    for (size_t i = 0; i < sizeof(urls) / sizeof(urls[0]); i++) {
        struct job job = {0};
        job_set(&job, "url", urls[i]);
        expect_invalid(w, &job, "url");
    }
    struct job job = {0};
    job_set(&job, "url", "ftp://example.com/${x}"); /* no reference to a secret */
    expect_invalid(w, &job, "url: must begin with");
    job = (struct job){0};
    job_set(&job, "url", "ftp://example.com/${env:-x}"); /* no reference either */
    expect_invalid(w, &job, "url: must begin with");
    job = (struct job){0};
    expect_invalid(w, &job, "url: is missing");
    job_set(&job, "url", "https://user:pa55word@example.com/");
    struct chronos_error err = {.struct_size = sizeof(err)};
    assert_int_equal(fake_validate(w->host, &job, &err), CHRONOS_INVALID);
    expect_text(err.msg, "auth.type basic");
    expect_no_text(err.msg, "pa55word");
    job = (struct job){0};
    job_set(&job, "url", "${env:HOOK_URL}");
    assert_int_equal(fake_validate(w->host, &job, NULL), CHRONOS_OK);
    assert_int_equal(fake_try_start(w->host, &job, &err), CHRONOS_INVALID);
}

static void test_validate_headers(void **state)
{
    static const char *const names[] = {
        "",
        "X Space",
        "X:Colon",
        "X-Chronos-Job-ID",
        "x-chronos-anything",
        "Idempotency-Key",
        "Traceparent",
        "content-length",
        "Transfer-Encoding",
        "Connection",
        "Evil\r\nX",
        "T\xc3\xa4g",
    };
    static const char *const values[] = {"a\r\nX-Injected: 1", "a\nb", "a\rb", "a\x01", "a\x7f"};
    struct world *w = *state;

    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        struct job job = request(w->server, "/echo");
        job_set_key(&job, "headers", names[i], "x");
        expect_invalid(w, &job, "headers");
    }
    for (size_t i = 0; i < sizeof(values) / sizeof(values[0]); i++) {
        struct job job = request(w->server, "/echo");
        job_set_key(&job, "headers", "X-Fine", values[i]);
        expect_invalid(w, &job, "line break");
        job = request(w->server, "/echo");
        job_set(&job, "auth.type", "bearer");
        job_set(&job, "auth.token", values[i]);
        expect_invalid(w, &job, "line break");
        job = request(w->server, "/echo");
        job_set(&job, "auth.type", "api_key");
        job_set(&job, "auth.key", values[i]);
        expect_invalid(w, &job, "line break");
    }
    struct job job = request(w->server, "/echo"); /* the host provides these values, but the plugin checks them */
    struct chronos_error err = {.struct_size = sizeof(err)};
    job.traceparent = "00-x\r\nX-Injected: 1";
    assert_int_equal(fake_try_start(w->host, &job, &err), CHRONOS_INVALID);
    assert_int_equal(http_server_requests(w->server), 0);
}

static void expect_refused(struct world *w, const struct job *job, const char *text)
{
    struct chronos_error err = {.struct_size = sizeof(err)};

    assert_int_equal(fake_validate(w->host, job, &err), CHRONOS_INVALID);
    expect_text(err.msg, text);
}

static void test_validate_placeholders(void **state)
{
    static const char *const wrong[] = {"{{.Unknown}}",          "{{JobID}}",       "x {{.JobID",
                                        "{{.JobID}} {{.jobid}}", "{{ .Values.x }}", "{{{.JobID}}}",
                                        "{{- .JobName -}}",      "{{if .Attempt}}", "{{.JobID {{.JobID}}"};
    struct world *w = *state;

    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        char path[64];
        struct job job = request(w->server, "/");
        job_set(&job, "body", wrong[i]);
        expect_refused(w, &job, "body: {{");
        job = request(w->server, "/");
        job_set_key(&job, "headers", "X-Fine", wrong[i]);
        expect_refused(w, &job, "headers: {{");
        (void)snprintf(path, sizeof(path), "/?%s", wrong[i]);
        job = request(w->server, path);
        expect_refused(w, &job, "url: {{");
    }
    struct job job = request(w->server, "/");
    job_set(&job, "body", "{{.JobId}}");
    expect_refused(
        w, &job,
        "{{.JobID}}, {{.JobName}}, {{.ExecutionID}}, {{.ScheduledTime}}, {{.OriginalDate}}, {{.PreviousDate}} and {{.Attempt}}, for notifiers also {{.Event}}; {{'{{'}} sends {{");
}

/* Whoever saves a job must know which server gets its credentials. */
static void test_validate_the_server_is_fixed(void **state)
{
    static const char *const urls[] = {
        "{{.JobName}}://example.com/", "https://{{.JobName}}/",    "https://example.com{{.JobName}}/x",
        "https://x:{{.Attempt}}/",     "https://{{.JobName}}@x/",  "{{.JobName}}",
        "https://{{ name }}/",         "${env:HOST}{{.JobName}}/", "${file:/etc/x}.{{.JobName}}",
        "https://${env:A}.{{.JobID}}",
    };
    static const char *const fine[] = {"${env:HOST}/{{.JobName}}", "${file:/etc/url}&run={{.ExecutionID}}",
                                       "https://x/{{.JobName}}", "https://x?{{ .JobName }}",
                                       "https://${env:A}/{{.JobID}}"};
    struct world *w = *state;

    for (size_t i = 0; i < sizeof(urls) / sizeof(urls[0]); i++) {
        struct job job = {0};
        job_set(&job, "url", urls[i]);
        expect_invalid(w, &job, "scheme, host and port must be fixed");
    }
    for (size_t i = 0; i < sizeof(fine) / sizeof(fine[0]); i++) {
        struct job job = {0};
        job_set(&job, "url", fine[i]);
        assert_int_equal(fake_validate(w->host, &job, NULL), CHRONOS_OK);
    }
    struct job job = {0};
    job_set(&job, "url", "https://x/{{ name }}");
    expect_invalid(w, &job, "write a space as %20");
}

static void test_validate_body(void **state)
{
    struct world *w = *state;
    struct job job = request(w->server, "/echo");

    job_set(&job, "method", "GET");
    job_set(&job, "body", "x");
    expect_invalid(w, &job, "GET");
}

static void test_validate_others(void **state)
{
    static const char *const codes[] = {"",   "2",   "abc", "1xx",     "6xx",  "xx2",
                                        "99", "600", "199", "204-200", "200-", "200-2044"};
    struct world *w = *state;

    for (size_t i = 0; i < sizeof(codes) / sizeof(codes[0]); i++) {
        expect_invalid_value(w, "success_codes", codes[i], "success_codes");
    }
    expect_invalid_value(w, "method", "TRACE", "method");
    expect_invalid_value(w, "auth.type", "digest", "auth.type");
    expect_invalid_value(w, "auth.type", "basic", "auth.username");
    expect_invalid_value(w, "auth.type", "bearer", "auth.token");
    expect_invalid_value(w, "auth.type", "api_key", "auth.key");
    expect_invalid_value(w, "timeout", "0", "timeout");
    expect_invalid_value(w, "connect_timeout", "0", "connect_timeout");
    expect_invalid_value(w, "tls.ca_file", "ca.pem", "absolute");
    expect_invalid_value(w, "tls.client_key", "/key.pem", "tls.client_cert");
    struct job job = request(w->server, "/echo");
    job_set(&job, "auth.type", "basic");
    job_set(&job, "auth.username", "a:b");
    job_set(&job, "auth.password", "c");
    expect_invalid(w, &job, "colon");
    job = request(w->server, "/echo");
    job_set(&job, "auth.type", "bearer");
    job_set(&job, "auth.token", "t");
    job_set_key(&job, "headers", "authorization", "Bearer u");
    expect_invalid(w, &job, "Authorization");
    job = request(w->server, "/echo");
    job_set(&job, "auth.type", "api_key");
    job_set(&job, "auth.header", "X-Chronos-Job-ID");
    job_set(&job, "auth.key", "t");
    expect_invalid(w, &job, "X-Chronos-Job-ID");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        WITH_WORLD(test_validate_url),          WITH_WORLD(test_validate_headers),
        WITH_WORLD(test_validate_placeholders), WITH_WORLD(test_validate_the_server_is_fixed),
        WITH_WORLD(test_validate_body),         WITH_WORLD(test_validate_others),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
