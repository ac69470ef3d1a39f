/* Variables over a real state: what is stored, shown and refused, and the jobs that name them. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/secrets/keyring.h"
#include "../world.h"
#include "node/api/request/context.h"

#define ONE "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
#define TWO "fedcba9876543210fedcba9876543210fedcba9876543210fedcba9876543210"

static struct keyring *keys;

static void take_keys(const char *text)
{
    struct error err;
    assert_int_equal(keyring_parse(keys, "keys", (struct bytes){text, strlen(text)}, &err), STATUS_OK);
}

static int setup(void **state)
{
    int failed = world_setup(state);
    keys = keyring_new();
    assert_non_null(keys);
    take_keys(ONE);
    world.api->config.keys = keys;
    return failed;
}

static int teardown(void **state)
{
    int failed = world_teardown(state);
    keyring_free(keys);
    return failed;
}

static void expect_stored(const char *name, const char *words, bool there)
{
    struct state_view view;
    struct resource_row row;
    struct error err;
    assert_int_equal(state_view_begin(world.f->state, &view, &err), STATUS_OK);
    assert_int_equal(state_get_resource(&view, RESOURCE_VARIABLE, name, &row, &err), STATUS_OK);
    assert_int_equal(memmem(row.document.data, row.document.size, words, strlen(words)) != NULL, there);
    state_view_end(&view);
}

static void plain_values_are_shown(void **state)
{
    (void)state;
    ask(METHOD_PUT, "/api/v1/variables/HOST", NULL, "{\"value\":\"db-1\"}");
    expect(201, "{\"name\":\"HOST\",\"value\":\"db-1\",\"secret\":false,\"version\":1,");
    ask(METHOD_PUT, "/api/v1/variables/HOST", NULL, "{\"value\":8080}");
    expect(200, "\"value\":\"8080\"");
    ask(METHOD_GET, "/api/v1/variables/HOST", NULL, NULL);
    expect(200, "\"value\":\"8080\"");
    ask(METHOD_GET, "/api/v1/variables", NULL, NULL);
    expect(200, "{\"variables\":[{\"name\":\"HOST\"");
    ask(METHOD_DELETE, "/api/v1/variables/HOST", NULL, NULL);
    expect(204, NULL);
    ask(METHOD_GET, "/api/v1/variables/HOST", NULL, NULL);
    expect(404, "there is no variable");
}

static void secrets_are_not(void **state)
{
    static const char *const reads[] = {"/api/v1/variables", "/api/v1/variables/PW", "/api/v1/audit"};
    (void)state;
    ask(METHOD_PUT, "/api/v1/variables/PW", NULL, "{\"value\":\"s3cret\",\"secret\":true}");
    expect(201, "\"value\":\"********\",\"secret\":true,\"key\":\"");
    expect_stored("PW", "s3cret", false);
    ask(METHOD_PUT, "/api/v1/variables/PW", NULL, "{\"value\":\"other s3cret\"}"); /* it stays a secret */
    expect(200, "\"secret\":true");
    expect_stored("PW", "s3cret", false);
    for (size_t i = 0; i < sizeof reads / sizeof *reads; i++) {
        ask(METHOD_GET, reads[i], NULL, NULL);
        expect(200, "\"value\":\"********\"");
        assert_null(strstr(world.answer.body, "s3cret"));
    }
    ask(METHOD_PUT, "/api/v1/variables/PW", NULL, "{\"value\":\"now open\",\"secret\":false}");
    expect(200, "\"value\":\"now open\",\"secret\":false");
}

/* auth.anonymous: read */
static void nobody_sees_values_without_a_token(void **state)
{
    static const char line[] = "root:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef\n";
    struct tokens *tokens;
    struct error err;
    (void)state;
    ask(METHOD_PUT, "/api/v1/variables/HOST", NULL, "{\"value\":\"db-1\"}");
    assert_int_equal(tokens_parse("tokens", (struct bytes){line, sizeof line - 1}, &tokens, &err), STATUS_OK);
    api_set_tokens(world.api, tokens);
    world.support->config.auth.anonymous = ANONYMOUS_READ;
    ask(METHOD_GET, "/api/v1/variables/HOST", NULL, NULL);
    expect(200, "\"value\":\"********\",\"secret\":false");
    ask(METHOD_PUT, "/api/v1/variables/HOST", NULL, "{\"value\":\"x\"}");
    expect(401, NULL);
}

/* `job apply` compares the ETag of a dry run. */
static void the_same_secret_is_no_change(void **state)
{
    char etag[32];
    (void)state;
    ask(METHOD_PUT, "/api/v1/variables/PW", NULL, "{\"value\":\"s3cret\",\"secret\":true}");
    expect_etag("\"1\"");
    static const char *const same[] = {"{\"value\":\"s3cret\"}", "{\"value\":\"********\",\"secret\":true}"};
    for (int i = 0; i < 2; i++) {
        ask(METHOD_PUT, "/api/v1/variables/PW?dry_run=true", NULL, same[i]);
        expect_etag("\"1\"");
    }
    ask(METHOD_PUT, "/api/v1/variables/PW?dry_run=true", NULL, "{\"value\":\"other\"}");
    expect(200, NULL);
    assert_null(strstr(world.answer.headers, "ETag"));
    (void)snprintf(etag, sizeof etag, "%s", "\"1\"");
    ask(METHOD_PUT, "/api/v1/variables/PW", etag, "{\"value\":\"other\"}");
    expect(200, "\"version\":2");
    ask(METHOD_PUT, "/api/v1/variables/PW", etag, "{\"value\":\"third\"}");
    expect(412, NULL);
}

static void a_mask_encrypts_with_the_new_key(void **state)
{
    char old[64], new[64];
    (void)state;
    ask(METHOD_PUT, "/api/v1/variables/PW", NULL, "{\"value\":\"s3cret\",\"secret\":true}");
    (void)snprintf(old, sizeof old, "%.24s", strstr(world.answer.body, "\"key\":"));
    take_keys(TWO "\n" ONE);
    ask(METHOD_PUT, "/api/v1/variables/PW", NULL, "{\"value\":\"********\"}");
    expect(200, "\"key\":");
    (void)snprintf(new, sizeof new, "%.24s", strstr(world.answer.body, "\"key\":"));
    assert_string_not_equal(old, new);
    take_keys(ONE); /* the new one is lost */
    ask(METHOD_PUT, "/api/v1/variables/PW", NULL, "{\"value\":\"********\"}");
    expect(422, "is not in secrets.key_file of this node");
    ask(METHOD_PUT, "/api/v1/variables/PW", NULL, "{\"value\":\"again\"}");
    expect(200, old);
}

static void wrong_requests_are_refused(void **state)
{
    static const struct {
        const char *path, *body, *field, *words;
    } wrong[] = {
        {"A", "{}", "/value", "is required"},
        {"A", "{\"value\":[]}", "/value", ""},
        {"A", "{\"value\":\"x\",\"secrets\":true}", "/secrets", "did you mean"},
        {"A", "{\"value\":\"********\"}", "/value", "there is none"},
        {"A", "{\"name\":\"B\",\"value\":\"x\"}", "/name", "the one in the path"},
        {"1A", "{\"value\":\"x\"}", "/name", "no digit first"},
        {"A-B", "{\"value\":\"x\"}", "/name", "letters, digits"},
        {"PW", "{\"value\":\"********\",\"secret\":false}", "/secret", "only with the value"},
    };
    char path[64], pointer[64];
    (void)state;
    ask(METHOD_PUT, "/api/v1/variables/PW", NULL, "{\"value\":\"s3cret\",\"secret\":true}");
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        (void)snprintf(path, sizeof path, "/api/v1/variables/%s", wrong[i].path);
        (void)snprintf(pointer, sizeof pointer, "{\"field\":\"%s\"", wrong[i].field);
        ask(METHOD_PUT, path, NULL, wrong[i].body);
        expect(422, pointer);
        expect(422, wrong[i].words);
    }
    world.api->config.keys = NULL;
    ask(METHOD_PUT, "/api/v1/variables/B", NULL, "{\"value\":\"x\",\"secret\":true}");
    expect(422, "{\"field\":\"/secret\",\"message\":\"this node has no secrets.key_file");
}

/* PLUGIN_SECRET_MAX bytes fit, also if each takes two in JSON. */
static void values_have_a_limit(void **state)
{
    static char body[2 * PLUGIN_SECRET_MAX + 64];
    (void)state;
    for (int secret = 0; secret < 2; secret++)
        for (int over = 0; over < 2; over++) {
            size_t size = (size_t)snprintf(body, sizeof body, "{\"secret\":%s,\"value\":\"", secret ? "true" : "false");
            for (int i = 0; i < PLUGIN_SECRET_MAX + over; i++, size += 2)
                memcpy(body + size, "\\n", 2);
            memcpy(body + size, "\"}", 3);
            ask(METHOD_PUT, "/api/v1/variables/A", NULL, body);
            expect(over ? 422 : secret ? 200 : 201, over ? "longer than 64 KiB" : NULL);
        }
}

#define JOB(value) "{\"name\":\"a\",\"schedule\":\"@manually\",\"command\":\"true\",\"env\":{\"X\":\"" value "\"}}"

static void jobs_name_variables(void **state)
{
    (void)state;
    ask(METHOD_POST, "/api/v1/jobs", NULL, JOB("on ${var:HOST}"));
    expect(422, "there is no variable \\\"HOST\\\"");
    expect(422, "{\"field\":\"/env/X\"");
    ask(METHOD_POST, "/api/v1/jobs?dry_run=true", NULL, JOB("${var:HOST}"));
    expect(200, "\"warnings\":[\"config/env/X: there is no variable");
    ask(METHOD_POST, "/api/v1/jobs", NULL, JOB("$${var:HOST} ${var:0:3}")); /* no references */
    expect(201, NULL);
    ask(METHOD_PUT, "/api/v1/variables/HOST", NULL, "{\"value\":\"db-1\"}");
    ask(METHOD_PUT, "/api/v1/jobs/a", NULL, JOB("${var:HOST}"));
    expect(200, "\"X\":\"${var:HOST}\"");
    ask(METHOD_DELETE, "/api/v1/variables/HOST", NULL, NULL);
    expect(409, "a job names the variable: a");
    ask(METHOD_PUT, "/api/v1/notifiers/ops", NULL, "{\"command\":\"true\",\"env\":{\"Y\":\"${var:HOST}\"}}");
    expect(201, NULL);
    ask(METHOD_PUT, "/api/v1/jobs/a", NULL, JOB("x"));
    ask(METHOD_DELETE, "/api/v1/variables/HOST", NULL, NULL);
    expect(409, "a job names the variable: notifier:ops");
    ask(METHOD_DELETE, "/api/v1/notifiers/ops", NULL, NULL);
    ask(METHOD_DELETE, "/api/v1/variables/HOST", NULL, NULL);
    expect(204, NULL);
    ask(METHOD_POST, "/api/v1/jobs/a/rollback/2", NULL, NULL);
    expect(422, "there is no variable");
}

/* Another node deletes the variable while this one builds the command. */
static void a_job_never_names_a_missing_one(void **state)
{
    struct resource_put gone = {.kind = RESOURCE_VARIABLE, .name = "HOST"};
    struct buffer *command;
    (void)state;
    ask(METHOD_PUT, "/api/v1/variables/HOST", NULL, "{\"value\":\"db-1\"}");
    command = behind();
    *command = command_buffer();
    resource_put_encode(&gone, command);
    ask(METHOD_POST, "/api/v1/jobs", NULL, JOB("${var:HOST}"));
    expect(422, "there is no variable");
}

static void a_job_names_so_many(void **state)
{
    struct buffer body;
    char path[64];
    (void)state;
    for (int over = 0; over < 2; over++) {
        buffer_init(&body, WORLD_BODY_MAX);
        buffer_append_string(&body,
                             "{\"name\":\"a\",\"schedule\":\"@manually\",\"command\":\"true\",\"env\":{\"X\":\"");
        for (int i = 0; i < JOB_VARIABLES_MAX + over; i++) {
            (void)snprintf(path, sizeof path, "/api/v1/variables/V%d", i);
            ask(METHOD_PUT, path, NULL, "{\"value\":\"x\"}");
            buffer_appendf(&body, "${var:V%d}${var:V%d}", i, i);
        }
        buffer_append_string(&body, "\"}}");
        ask(METHOD_PUT, "/api/v1/jobs/a", NULL, body.data);
        if (over == 0)
            ask(METHOD_POST, "/api/v1/jobs", NULL, body.data);
        expect(over ? 422 : 201, over ? "a job can name 100 variables" : NULL);
        buffer_deinit(&body);
    }
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(plain_values_are_shown),
        TEST(secrets_are_not),
        TEST(nobody_sees_values_without_a_token),
        TEST(the_same_secret_is_no_change),
        TEST(a_mask_encrypts_with_the_new_key),
        TEST(wrong_requests_are_refused),
        TEST(values_have_a_limit),
        TEST(jobs_name_variables),
        TEST(a_job_never_names_a_missing_one),
        TEST(a_job_names_so_many),
    };
    fixture_use("lmdb");
    return cmocka_run_group_tests_name("variables", tests, NULL, NULL);
}
