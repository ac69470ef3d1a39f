#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <chronos/plugin_context.h>

#include "exec/attempt/params.h"
#include "node/runner/variables.h"

static cJSON *parse(const char *text)
{
    struct error err;
    cJSON *json = NULL;
    assert_int_equal(json_parse(text, strlen(text), &json, &err), STATUS_OK);
    return json;
}

/* RFC 7396, appendix A, for targets that are objects. */
static void test_merge(void **state)
{
    static const struct {
        const char *config, *patch, *result;
    } cases[] = {
        {"{\"a\":\"b\"}", "{\"a\":\"c\"}", "{\"a\":\"c\"}"},
        {"{\"a\":\"b\"}", "{\"b\":\"c\"}", "{\"a\":\"b\",\"b\":\"c\"}"},
        {"{\"a\":\"b\"}", "{\"a\":null}", "{}"},
        {"{\"a\":\"b\",\"b\":\"c\"}", "{\"a\":null}", "{\"b\":\"c\"}"},
        {"{\"a\":[\"b\"]}", "{\"a\":\"c\"}", "{\"a\":\"c\"}"},
        {"{\"a\":\"c\"}", "{\"a\":[\"b\"]}", "{\"a\":[\"b\"]}"},
        {"{\"a\":{\"b\":\"c\"}}", "{\"a\":{\"b\":\"d\",\"c\":null}}", "{\"a\":{\"b\":\"d\"}}"},
        {"{\"a\":[{\"b\":\"c\"}]}", "{\"a\":[1]}", "{\"a\":[1]}"},
        {"{\"e\":null}", "{\"a\":1}", "{\"e\":null,\"a\":1}"},
        {"{}", "{\"a\":{\"bb\":{\"ccc\":null}}}", "{\"a\":{\"bb\":{}}}"},
        {"{\"a\":1}", "{\"a\":{\"b\":2}}", "{\"a\":{\"b\":2}}"},
        {"{\"A\":1}", "{\"a\":null}", "{\"A\":1}"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        cJSON *config = parse(cases[i].config), *patch = parse(cases[i].patch), *expected = parse(cases[i].result);
        cJSON *result = config_merge(config, patch);
        if (!cJSON_Compare(result, expected, true))
            fail_msg("%s with %s is not %s", cases[i].config, cases[i].patch, cases[i].result);
        cJSON *before = parse(cases[i].config);
        assert_true(cJSON_Compare(config, before, true)); /* the config is shared and must not change */
        cJSON_Delete(before);
        cJSON_Delete(result);
        cJSON_Delete(config);
        cJSON_Delete(patch);
        cJSON_Delete(expected);
    }
}

/* --- random configs and patches --- */

static struct random source;

/* Few names, so that objects share some; sizes around the limit for large patches. */
static cJSON *random_value(int depth)
{
    if (depth == 0 || random_below(&source, 3) == 0)
        return random_below(&source, 4) == 0 ? cJSON_CreateNull() : cJSON_CreateNumber(random_below(&source, 100));
    cJSON *object = cJSON_CreateObject();
    for (uint64_t i = 0, step = 1 + random_below(&source, 4); i < 40; i += step) {
        char name[8];
        (void)snprintf(name, sizeof name, "%u", (unsigned)(i * 7 % 40));
        if (random_below(&source, 2) == 0)
            assert_true(cJSON_AddItemToObject(object, name, random_value(depth - 1)));
    }
    return object;
}

/* RFC 7396, section 2, literally. */
static cJSON *merge_by_the_book(cJSON *target, const cJSON *patch)
{
    const cJSON *member;
    if (!cJSON_IsObject(patch)) {
        cJSON_Delete(target);
        return cJSON_Duplicate(patch, true);
    }
    if (!cJSON_IsObject(target)) {
        cJSON_Delete(target);
        target = cJSON_CreateObject();
    }
    cJSON_ArrayForEach(member, patch) {
        cJSON *before = cJSON_DetachItemFromObjectCaseSensitive(target, member->string);
        if (cJSON_IsNull(member))
            cJSON_Delete(before);
        else
            assert_true(cJSON_AddItemToObject(target, member->string, merge_by_the_book(before, member)));
    }
    return target;
}

/* The order of members matters too: a job's text must be the same on each node. */
static void test_merge_of_random_values(void **state)
{
    const char *seed = getenv("CHRONOS_TEST_SEED");
    uint64_t number = seed != NULL ? strtoull(seed, NULL, 10) : 1;
    print_message("CHRONOS_TEST_SEED=%llu\n", (unsigned long long)number);
    random_seed(&source, number);
    (void)state;
    for (int i = 0; i < 300; i++) {
        cJSON *config = random_value(3), *patch = random_value(3);
        cJSON *result = config_merge(config, patch),
              *expected = merge_by_the_book(cJSON_Duplicate(config, true), patch);
        char *text = cJSON_PrintUnformatted(result), *expected_text = cJSON_PrintUnformatted(expected);
        assert_string_equal(text, expected_text);
        cJSON_free(text);
        cJSON_free(expected_text);
        cJSON_Delete(config);
        cJSON_Delete(patch);
        cJSON_Delete(result);
        cJSON_Delete(expected);
    }
}

static void test_merge_with_nothing(void **state)
{
    (void)state;
    cJSON *patch = parse("{\"a\":1,\"b\":null}"), *expected = parse("{\"a\":1}");
    cJSON *result = config_merge(NULL, patch);
    assert_true(cJSON_Compare(result, expected, true));
    cJSON_Delete(result);
    cJSON_Delete(patch);
    cJSON_Delete(expected);
}

static void test_environment(void **state)
{
    (void)state;
    struct job job = {.timeout_ms = 1500, .max_attempts = 4};
    struct attempt attempt = {
        .token = 9, .number = 2, .job = &job, .job_version = 3, .trigger = TRIGGER_CATCHUP, .scheduled_ms = 1000};
    struct plugin_params params = {.count = 0};
    struct run_environment env, again;
    struct run_message message = {.count = 3};
    memset(attempt.execution.bytes, 0x11, sizeof attempt.execution.bytes);
    memset(attempt.job_id.bytes, 0x22, sizeof attempt.job_id.bytes);
    run_environment_fill(&env, &attempt, &params, &message, "n1", 77, 0);
    assert_int_equal(env.run.run_token, 9);
    assert_int_equal(env.run.timeout_ns, UINT64_C(1500000000));
    assert_int_equal(env.run.scheduled_unix_ns, INT64_C(1000000000));
    assert_int_equal(env.run.max_attempts, 4);
    assert_int_equal(env.run.output_limit, 77);
    assert_int_equal(env.run.n_context, 3);
    assert_string_equal(env.run.trigger, "catchup");
    assert_non_null(strstr(env.run.idempotency_key, ":1970-01-01T00:00:01.000Z"));
    assert_memory_equal(env.run.idempotency_key, env.run.job_id, strlen(env.run.job_id));
    assert_int_equal(strlen(env.run.traceparent), 55);
    assert_memory_equal(env.run.traceparent, "00-11111111111111111111111111111111-", 36);
    attempt.number = 3;
    run_environment_fill(&again, &attempt, &params, &message, "n2", 77, 1000);
    assert_string_equal(again.run.idempotency_key, env.run.idempotency_key); /* the same for every attempt and node */
    assert_string_not_equal(again.run.traceparent, env.run.traceparent);
    attempt.trigger = TRIGGER_MANUAL;
    run_environment_fill(&again, &attempt, &params, &message, "n2", 77, 1000);
    assert_string_equal(again.run.idempotency_key, again.run.execution_id);
}

/* A plugin of these headers in a host of revision 2, whose struct ends earlier. */
static void test_context_of_an_older_host(void **state)
{
    static const struct chronos_kv item = {{"event", 5}, {"failed", 6}};
    struct chronos_run run = {.struct_size = sizeof run, .context = &item, .n_context = 1};
    (void)state;
    assert_string_equal(plugin_context_get(&run, "event"), "failed");
    assert_null(plugin_context_get(&run, "job"));
    run.struct_size = offsetof(struct chronos_run, context);
    assert_null(plugin_context_get(&run, "event"));
}

/* --- variables --- */

static struct bytes text_of(const char *text)
{
    return (struct bytes){text, strlen(text)};
}

static void test_names_of_variables(void **state)
{
    struct buffer names, many;
    struct error err;
    (void)state;
    buffer_init(&names, 1 << 20);
    buffer_init(&many, 1 << 20);
    assert_int_equal(
        variables_find(text_of("{\"a\":\"${var:A}${var:B_1} ${var:A}\",\"b\":\"${var:0:3} ${var:-x} ${var:\"}"), &names,
                       &err),
        STATUS_OK);
    assert_int_equal(names.size, 6);
    assert_memory_equal(names.data, "A\0B_1", 6);
    for (int i = 0; i < JOB_VARIABLES_MAX; i++)
        buffer_appendf(&many, "${var:V%d}", i);
    buffer_clear(&names);
    assert_int_equal(variables_find(buffer_bytes(&many), &names, &err), STATUS_OK);
    assert_int_equal(variables_find(text_of("${var:V0}"), &names, &err), STATUS_OK);
    assert_int_equal(variables_find(text_of("${var:one_more}"), &names, &err), STATUS_TOO_MANY);
    buffer_deinit(&names);
    buffer_deinit(&many);
}

static void test_values_of_variables(void **state)
{
    static const char rows[] = "A\0{\"name\":\"A\",\"value\":\"one\",\"secret\":false}\0"
                               "one\0{\"name\":\"one\",\"value\":\"two\",\"secret\":false}";
    struct variables variables = {.rows = {rows, sizeof rows}};
    const struct plugin_secret_resolver resolver = variables_resolver(&variables);
    struct buffer out;
    struct error err;
    (void)state;
    buffer_init(&out, 1000);
    assert_int_equal(resolver.resolve(resolver.arg, "var", "A", &out, &err), STATUS_OK);
    assert_int_equal(resolver.resolve(resolver.arg, "var", "one", &out, &err), STATUS_OK);
    assert_string_equal(out.data, "onetwo");
    assert_int_equal(resolver.resolve(resolver.arg, "var", "B", &out, &err), STATUS_NOT_FOUND);
    assert_string_equal(err.message, "there is no variable \"B\"");
    assert_int_equal(resolver.resolve(resolver.arg, "env", "CHRONOS_TEST_NO_SUCH_VARIABLE", &out, &err),
                     STATUS_NOT_FOUND);
    buffer_deinit(&out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_merge),
        cmocka_unit_test(test_merge_of_random_values),
        cmocka_unit_test(test_merge_with_nothing),
        cmocka_unit_test(test_names_of_variables),
        cmocka_unit_test(test_values_of_variables),
        cmocka_unit_test(test_environment),
        cmocka_unit_test(test_context_of_an_older_host),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
