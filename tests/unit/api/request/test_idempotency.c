/* Requests with an Idempotency-Key take effect once, whichever node gets them, and repeats get the first answer. */
#include "../world.h"

#include <stdio.h>
#include <string.h>

#include "lib/auth/tokens.h"
#include "lib/base/json.h"

#define BODY(name)                                                                                                     \
    "{\"name\":\"" name "\",\"schedule\":\"@manually\",\"executor\":\"shell\",\"config\":{\"command\":\"true\"}}"

enum { ID_SIZE_MAX = 64, PATH_SIZE_MAX = 256 };

static void id_of_answer(char out[ID_SIZE_MAX])
{
    struct error err;
    cJSON *json = NULL;
    assert_int_equal(json_parse(world.answer.body, strlen(world.answer.body), &json, &err), STATUS_OK);
    (void)snprintf(out, ID_SIZE_MAX, "%s", cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(json, "id")));
    cJSON_Delete(json);
}

static void expect_replayed(bool is_replayed)
{
    assert_int_equal(strstr(world.answer.headers, "Idempotency-Replayed: true\r\n") != NULL, is_replayed);
}

/* Sends a request twice; the second answer must equal the first. */
static void ask_twice(const char *path, const char *body, int status)
{
    char first[ID_SIZE_MAX], second[ID_SIZE_MAX];
    ask(METHOD_POST, path, NULL, body);
    expect(status, NULL);
    expect_replayed(false);
    id_of_answer(first);
    char location[512];
    (void)snprintf(location, sizeof location, "%s", world.answer.headers);
    ask(METHOD_POST, path, NULL, body);
    expect(status, NULL);
    expect_replayed(true);
    id_of_answer(second);
    assert_string_equal(first, second);
    /* ETag and Location are the same. */
    assert_int_equal(strncmp(world.answer.headers, location, strlen(location)), 0);
    assert_int_equal(world.proposals, 0); /* this node knows the result */
}

static void test_each_that_goes_through_the_log(void **state)
{
    char id[ID_SIZE_MAX], path[PATH_SIZE_MAX];
    (void)state;
    world.keys[0] = "one-key-for-all:paths-tell-them-apart";
    ask_twice("/api/v1/jobs", BODY("a"), 201);
    assert_int_equal(count_rows(world.f, STATE_JOBS), 1);
    ask_twice("/api/v1/jobs/a/disable", NULL, 200);
    ask_twice("/api/v1/jobs/a/enable", NULL, 200);
    ask_twice("/api/v1/jobs/a/trigger", "{\"force\":true}", 202);
    id_of_answer(id);
    assert_int_equal(count_rows(world.f, STATE_OPEN), 1);
    (void)snprintf(path, sizeof path, "/api/v1/executions/%s/cancel", id);
    ask_twice(path, NULL, 202);
    (void)snprintf(path, sizeof path, "/api/v1/jobs/a/executions/%s/cancel", id);
    /* The same key with another path is another request, and this one comes too late. */
    ask(METHOD_POST, path, NULL, NULL);
    expect(409, "already ended");
    assert_int_equal(count_rows(world.f, STATE_IDEMPOTENCY), 5);
}

static void test_the_release_of_an_executor(void **state)
{
    static const uint64_t serials[PLUGIN_JOBS_MAX] = {1, 2, 3};
    struct strike strike = {.executor = "shell",
                            .version = "1",
                            .function = "start",
                            .node = "n1",
                            .ends_node = true,
                            .job_count = PLUGIN_JOBS_MAX,
                            .jobs = serials};
    (void)state;
    (void)make_job("a");
    (void)make_job("b");
    (void)make_job("c");
    for (uint8_t i = 1; i <= JOB_STRIKES_MAX; i++) {
        strike.crash.bytes[0] = i;
        struct buffer *command = behind();
        *command = command_buffer();
        strike_encode(&strike, command);
    }
    world.keys[0] = "k";
    for (int i = 0; i < 2; i++) {
        ask(METHOD_POST, "/api/v1/executors/shell/release", NULL, NULL);
        expect(204, NULL);
        expect_replayed(i == 1);
    }
}

/* Only apply finds the first request, so this node has made a secret that the state does not know. */
static void test_a_replay_by_apply_has_no_secret(void **state)
{
    static const char body[] = "{\"name\":\"ci\",\"role\":\"viewer\"}";
    (void)state;
    world.keys[0] = "k";
    send_request(METHOD_POST, "/api/v1/tokens", NULL, body);
    lose_answer(behind());
    ask(METHOD_POST, "/api/v1/tokens", NULL, body);
    expect(201, "\"name\":\"ci\"");
    expect_replayed(true);
    assert_int_equal(world.proposals, 1);
    assert_null(strstr(world.answer.body, "chr_"));
}

/* This node would refuse the request now, but it was executed before. */
static void test_what_is_gone_by_now(void **state)
{
    char id[ID_SIZE_MAX], run[ID_SIZE_MAX], expected[128], path[PATH_SIZE_MAX];
    (void)state;
    world.keys[0] = "k";
    ask(METHOD_POST, "/api/v1/jobs", NULL, BODY("a"));
    expect(201, NULL);
    id_of_answer(id);
    ask(METHOD_POST, "/api/v1/jobs/a/trigger", NULL, NULL);
    expect(202, NULL);
    id_of_answer(run);
    ask(METHOD_POST, "/api/v1/jobs/a/disable", NULL, NULL);
    expect(200, NULL);
    (void)snprintf(path, sizeof path, "/api/v1/jobs/a/executions/%s/cancel", run);
    ask(METHOD_POST, path, NULL, NULL);
    expect(202, NULL);
    ask(METHOD_DELETE, "/api/v1/jobs/a", NULL, NULL);
    expect(204, NULL);
    ask(METHOD_POST, path, NULL, NULL);
    expect(202, run);
    expect_replayed(true);
    world.refused_command = "true";
    ask(METHOD_POST, "/api/v1/jobs", NULL, BODY("a"));
    (void)snprintf(expected, sizeof expected, "{\"id\":\"%s\"}", id);
    expect(201, NULL);
    assert_string_equal(world.answer.body, expected);
    (void)snprintf(expected, sizeof expected, "Location: /api/v1/jobs/%s\r\n", id);
    assert_non_null(strstr(world.answer.headers, expected));
    assert_null(strstr(world.answer.headers, "ETag"));
    ask(METHOD_POST, "/api/v1/jobs/a/disable", NULL, NULL);
    expect(200, id);
    ask(METHOD_POST, "/api/v1/jobs/a/trigger", NULL, NULL);
    expect(202, run);
    struct sweep all = {.before_ms = INT64_MAX};
    struct buffer command = command_buffer();
    sweep_encode(&all, &command);
    assert_int_equal(fixture_apply(world.f, &command).sweep_deleted, 1);
    (void)snprintf(expected, sizeof expected, "{\"id\":\"%s\"}", run);
    ask(METHOD_POST, "/api/v1/jobs/a/trigger", NULL, NULL);
    expect(202, NULL);
    assert_string_equal(world.answer.body, expected);
    ask(METHOD_POST, path, NULL, NULL);
    expect(202, NULL);
    assert_string_equal(world.answer.body, expected);
    ask(METHOD_POST, "/api/v1/jobs/a/trigger", NULL, "{}");
    expect(422, "IDEMPOTENCY_KEY_REUSED");
}

/* Another node has executed the request, and this one does not know yet. */
static void test_a_node_that_lags(void **state)
{
    char body[WORLD_BODY_MAX], headers[512];
    (void)state;
    world.keys[0] = "k";
    send_request(METHOD_POST, "/api/v1/jobs", NULL, BODY("a"));
    lose_answer(behind());
    expect(504, "OUTCOME_UNKNOWN");
    ask(METHOD_POST, "/api/v1/jobs", NULL, BODY("a")); /* apply finds the earlier request */
    expect(201, NULL);
    expect_replayed(true);
    assert_int_equal(world.proposals, 1);
    assert_int_equal(count_rows(world.f, STATE_JOBS), 1);
    (void)snprintf(body, sizeof body, "%s", world.answer.body);
    (void)snprintf(headers, sizeof headers, "%s", world.answer.headers);
    ask(METHOD_POST, "/api/v1/jobs", NULL, BODY("a"));
    assert_string_equal(world.answer.body, body);
    assert_string_equal(world.answer.headers, headers);

    ask(METHOD_POST, "/api/v1/jobs", NULL, BODY("b"));
    expect(422, "IDEMPOTENCY_KEY_REUSED");
    world.keys[0] = "another";
    send_request(METHOD_POST, "/api/v1/jobs", NULL, BODY("b"));
    lose_answer(behind());
    world.refused_command = "true"; /* this node would refuse the request itself, as one with other plugins does */
    ask(METHOD_POST, "/api/v1/jobs", NULL, BODY("b"));
    expect(201, NULL);
    expect_replayed(true);
    assert_int_equal(world.reads, 1);
    assert_int_equal(world.proposals, 0);
}

static void test_another_request(void **state)
{
    (void)make_job("a");
    (void)state;
    world.keys[0] = "k";
    ask(METHOD_POST, "/api/v1/jobs/a/trigger", NULL, "{\"force\":true}");
    expect(202, NULL);
    /* The bytes of the body are compared, not their meaning. */
    ask(METHOD_POST, "/api/v1/jobs/a/trigger", NULL, "{\"force\": true}");
    expect(422, "IDEMPOTENCY_KEY_REUSED");
    ask(METHOD_POST, "/api/v1/jobs/a/trigger", "\"1\"", "{\"force\":true}");
    expect(422, "IDEMPOTENCY_KEY_REUSED");
    ask(METHOD_POST, "/api/v1/jobs/a/trigger", NULL, "{\"force\":true}");
    expect(202, NULL);
    world.keys[0] = "l";
    ask(METHOD_POST, "/api/v1/jobs/a/trigger", NULL, "{\"force\":true}");
    expect(202, NULL);
    expect_replayed(false);
    assert_int_equal(count_rows(world.f, STATE_OPEN), 2);
}

static void test_refusals_leave_the_key_free(void **state)
{
    (void)make_job("a");
    (void)state;
    world.keys[0] = "k";
    ask(METHOD_POST, "/api/v1/jobs", NULL, BODY("a"));
    expect(409, "NAME_TAKEN");
    assert_int_equal(world.proposals, 1);
    assert_int_equal(world.reads, 0);
    ask(METHOD_POST, "/api/v1/jobs", NULL, "{\"name\":\"b\"}");
    expect(422, "INVALID");
    ask(METHOD_POST, "/api/v1/jobs?dry_run=true", NULL, BODY("b"));
    expect(200, NULL);
    ask(METHOD_POST, "/api/v1/jobs", NULL, BODY("b"));
    expect(201, NULL);
    expect_replayed(false);
}

static void test_under_way(void **state)
{
    (void)make_job("a");
    (void)state;
    world.keys[0] = "k";
    send_request(METHOD_POST, "/api/v1/jobs/a/trigger", NULL, NULL);
    assert_int_equal(world.answer.count, 0);
    for (int i = 0; i < 2; i++) { /* the refused request must not release the key of the first one */
        send_request(METHOD_POST, "/api/v1/jobs/a/trigger", NULL, NULL);
        expect(409, "IDEMPOTENCY_KEY_IN_USE");
        assert_non_null(strstr(world.answer.headers, "Retry-After: 1\r\n"));
    }
    world.answer = (struct answer){.count = 0};
    play();
    assert_int_equal(world.answer.count, 1);
    expect(202, NULL);
    expect_replayed(false);
    ask(METHOD_POST, "/api/v1/jobs/a/trigger", NULL, NULL);
    expect(202, NULL);
    expect_replayed(true);
    assert_int_equal(count_rows(world.f, STATE_OPEN), 1);
}

/* The job changes between the check and apply: the edit tries again with the same key. */
static void test_a_race(void **state)
{
    struct id a = make_job("a");
    (void)state;
    theirs_put(behind(), &a, 1, "a", "theirs");
    world.keys[0] = "k";
    ask(METHOD_POST, "/api/v1/jobs/a/disable", NULL, NULL);
    expect(200, "\"version\":3");
    assert_int_equal(world.proposals, 2);
    expect_replayed(false);
    ask(METHOD_POST, "/api/v1/jobs/a/disable", NULL, NULL);
    expect(200, "\"version\":3");
    expect_replayed(true);
}

static void test_limits_are_told(void **state)
{
    uint8_t full[5] = {1, IDEMPOTENCY_ROWS_OF_ONE_MAX & 0xff, IDEMPOTENCY_ROWS_OF_ONE_MAX >> 8};
    (void)make_job("a");
    (void)state;
    put_raw(world.f, "idempotency_counts", "", 1, full, sizeof full); /* for the user without a token */
    world.f->unchecked = true;
    world.keys[0] = "k";
    ask(METHOD_POST, "/api/v1/jobs/a/trigger", NULL, NULL);
    expect(429, "IDEMPOTENCY_KEYS_FULL");
    assert_non_null(strstr(world.answer.headers, "Retry-After"));
    world.keys[0] = NULL;
    ask(METHOD_POST, "/api/v1/jobs/a/trigger", NULL, NULL);
    expect(202, NULL);
}

static void use_tokens(const char *const *names, const char *const *texts, size_t count)
{
    char lines[512] = "";
    struct tokens *tokens;
    struct error err;
    for (size_t i = 0; i < count; i++) {
        uint8_t digest[TOKEN_DIGEST_SIZE];
        char hex[TOKEN_DIGEST_TEXT_SIZE];
        assert_int_equal(token_digest((struct bytes){texts[i], strlen(texts[i])}, digest, &err), STATUS_OK);
        token_digest_format(digest, hex);
        size_t size = strlen(lines);
        (void)snprintf(lines + size, sizeof lines - size, "%s:%s\n", names[i], hex);
    }
    assert_int_equal(tokens_parse("tokens", (struct bytes){lines, strlen(lines)}, &tokens, &err), STATUS_OK);
    api_set_tokens(world.api, tokens);
}

/* Every user has his own keys. */
static void test_principals(void **state)
{
    static const char mine[] = "chr_0123456789abcdef0123456789abcdef", yours[] = "chr_fedcba9876543210fedcba9876543210";
    const char *names[] = {"me", "you"}, *texts[] = {mine, yours};
    char header[128];
    (void)make_job("a");
    (void)state;
    use_tokens(names, texts, 2);
    world.keys[0] = "k";
    for (int i = 0; i < 2; i++) {
        (void)snprintf(header, sizeof header, "Bearer %s", texts[i]);
        world.token = header;
        ask(METHOD_POST, "/api/v1/jobs/a/trigger", NULL, "{\"force\":true}");
        expect(202, NULL);
        expect_replayed(false);
        ask(METHOD_POST, "/api/v1/jobs/a/trigger", NULL, "{\"force\":true}");
        expect_replayed(true);
    }
    assert_int_equal(count_rows(world.f, STATE_OPEN), 2);
    assert_int_equal(count_rows(world.f, STATE_IDEMPOTENCY_COUNTS), 2);
}

static void test_the_form_of_a_key(void **state)
{
    char longest[IDEMPOTENCY_KEY_MAX + 2];
    static const char *const bad[] = {"", "two words", "caf\xc3\xa9", "tab\t", "\x7f"};
    (void)make_job("a");
    (void)state;
    memset(longest, '~', sizeof longest);
    longest[IDEMPOTENCY_KEY_MAX + 1] = '\0';
    world.keys[0] = longest;
    ask(METHOD_POST, "/api/v1/jobs/a/trigger", NULL, NULL);
    expect(400, "Idempotency-Key has 256 bytes; 1 to 255 are possible");
    longest[IDEMPOTENCY_KEY_MAX] = '\0';
    ask(METHOD_POST, "/api/v1/jobs/a/trigger", NULL, NULL);
    expect(202, NULL);
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        world.keys[0] = bad[i];
        ask(METHOD_POST, "/api/v1/jobs/a/trigger", NULL, NULL);
        expect(400, "MALFORMED");
        ask(METHOD_POST, "/api/v1/schedules/validate", NULL, "{\"schedule\":\"@daily\"}"); /* checked on every route */
        expect(400, "Idempotency-Key");
    }
    world.keys[0] = "!";
    world.keys[1] = "!";
    ask(METHOD_POST, "/api/v1/jobs/a/trigger", NULL, NULL);
    expect(400, "more than one Idempotency-Key");
    ask(METHOD_PATCH, "/api/v1/jobs/a", NULL, "{\"description\":\"x\"}");
    expect(400, "more than one Idempotency-Key");
    assert_int_equal(count_rows(world.f, STATE_IDEMPOTENCY), 1);
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, world_setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(test_each_that_goes_through_the_log),
        CASE(test_the_release_of_an_executor),
        CASE(test_a_replay_by_apply_has_no_secret),
        CASE(test_what_is_gone_by_now),
        CASE(test_a_node_that_lags),
        CASE(test_another_request),
        CASE(test_refusals_leave_the_key_free),
        CASE(test_under_way),
        CASE(test_a_race),
        CASE(test_limits_are_told),
        CASE(test_principals),
        CASE(test_the_form_of_a_key),
    };
    return RUN_ON_BACKENDS("idempotency", tests);
}
