/* Secrets of stored jobs: which documents need masking, and what is masked. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "node/job/masks.h"
#include "../api/support.h"

static struct bytes text_of(const char *text)
{
    return (struct bytes){text, strlen(text)};
}

static bool is_needed(void **state, const char *document, enum plugin_reader reader)
{
    const struct support *support = *state;
    return masks_needed(support->registry, text_of(document), reader);
}

static void test_needed(void **state)
{
    const enum plugin_reader known = PLUGIN_READER_KNOWN, anybody = PLUGIN_READER_ANYBODY;
    assert_false(is_needed(
        state, "{\"name\":\"n\",\"executor\":\"shell\",\"config\":{\"command\":\"TOKEN=x y\",\"cwd\":\"/\"}}", known));
    assert_false(is_needed(state, "{\"name\":\"n\",\"executor\":\"http\",\"config\":{\"method\":\"GET\"}}", known));
    /* Only a URL with a user or parameters may have secrets. Readers without a token see just the server. */
    assert_false(is_needed(state, "{\"executor\":\"http\",\"config\":{\"url\":\"http://h/x\"}}", known));
    assert_true(is_needed(state, "{\"executor\":\"http\",\"config\":{\"url\":\"http://h/x\"}}", anybody));
    assert_true(is_needed(state, "{\"executor\":\"http\",\"config\":{\"url\":\"http://u:p@h/x\"}}", known));
    assert_true(is_needed(state, "{\"executor\":\"http\",\"config\":{\"url\":\"http://h/x?token=t\"}}", known));
    assert_true(is_needed(state, "{\"executor\":\"http\",\"config\":{\"url\":\"\\u0040\"}}", known));
    assert_true(is_needed(state, "{\"executor\":\"http\",\"config\":{\"url\":[\"x\"]}}", known));
    assert_true(is_needed(state, "{\"executor\":\"http\",\"config\":{\"auth\":{\"password\":\"x\"}}}", known));
    assert_true(is_needed(state, "{\"executor\":\"shell\",\"config\":{\"env\":{\"A\":\"x\"}}}", known));
    assert_true(is_needed(state, "{\"executor\":\"shell\",\"config\":{\"stdin\":\"x\"}}", known));
    /* The text before the config is free text. */
    assert_false(is_needed(state, "{\"description\":\"\\\"env\\\":\",\"executor\":\"shell\",\"config\":{}}", known));
    assert_false(is_needed(state, "{\"executor\":\"shell\",\"config\":{\"kill_signal\":\"INT\"}}", anybody));
    assert_true(is_needed(state, "{\"executor\":\"shell\",\"config\":{\"command\":\"x\"}}", anybody));
    assert_true(is_needed(state, "{\"executor\":\"gone\",\"config\":{\"a\":\"x\"}}", known));
    assert_true(is_needed(state, "{}", known));
}

/* Text that looks like the member is escaped inside a string. */
static void test_executor_is_the_member(void **state)
{
    struct bytes found = document_executor(text_of(
        "{\"name\":\"n\",\"description\":\"\\\"executor\\\":\\\"http\\\"\",\"executor\":\"shell\",\"config\":{}}"));
    (void)state;
    assert_int_equal(found.size, 5);
    assert_memory_equal(found.data, "shell", 5);
    assert_int_equal(document_executor(text_of("{\"executor\":\"")).size, 0);
    assert_int_equal(document_executor(text_of("")).size, 0);
}

static void check_masked_for(void **state, enum plugin_reader reader, const char *text, const char *expected)
{
    const struct support *support = *state;
    cJSON *json = NULL;
    struct buffer out;
    struct error err;
    if (!masks_needed(support->registry, text_of(text), reader))
        assert_string_equal(expected, text);
    buffer_init(&out, 4096);
    assert_int_equal(json_parse(text, strlen(text), &json, &err), STATUS_OK);
    assert_true(masks_apply(support->registry, json, reader));
    json_print(&out, json);
    assert_string_equal(out.data, expected);
    buffer_clear(&out);
    assert_int_equal(masks_append(support->registry, text_of(text), reader, &out, &err), STATUS_OK);
    assert_string_equal(out.data, expected);
    buffer_deinit(&out);
    cJSON_Delete(json);
}

static void check_masked(void **state, const char *text, const char *expected)
{
    check_masked_for(state, PLUGIN_READER_KNOWN, text, expected);
}

static void test_apply(void **state)
{
    check_masked(
        state,
        "{\"executor\":\"http\",\"config\":{\"url\":\"u\",\"auth\":{\"token\":\"s\",\"username\":\"n\"}},\"tags\":{}}",
        "{\"executor\":\"http\",\"config\":{\"url\":\"u\",\"auth\":{\"token\":\"********\",\"username\":\"n\"}},\"tags\":{}}");
    check_masked(state, "{\"executor\":\"http\",\"config\":{\"auth\":{\"token\":\"${env:TOKEN}\"}}}",
                 "{\"executor\":\"http\",\"config\":{\"auth\":{\"token\":\"${env:TOKEN}\"}}}");
    check_masked(state, "{\"executor\":\"shell\",\"config\":{\"command\":\"c\"}}",
                 "{\"executor\":\"shell\",\"config\":{\"command\":\"c\"}}");
    check_masked(state, "{\"executor\":\"gone\",\"config\":{\"a\":[\"x\",1,{\"b\":\"y\"}],\"c\":true}}",
                 "{\"executor\":\"gone\",\"config\":{\"a\":[\"********\",1,{\"b\":\"********\"}],\"c\":true}}");
    check_masked(state, "{\"executor\":\"http\"}", "{\"executor\":\"http\"}");
}

static void test_names(void **state)
{
    static const char shell[] =
        "{\"executor\":\"shell\",\"config\":{\"command\":\"make\",\"env\":{\"DB_PASSWORD\":\"hunter2\",\"LANG\":\"C\","
        "\"P_TOKEN\":\"${env:T}\",\"DB\":\"postgres://u:p@db/\"},\"stdin\":\"token: x\"}}";
    static const char http[] =
        "{\"executor\":\"http\",\"config\":{\"url\":\"https://u:p@h/\",\"headers\":{\"Authorization\":\"Bearer x\","
        "\"X-Auth-Token\":\"Bearer ${file:/t}\",\"Cookie\":\"a=${env:A}; b=${env:B}\",\"Accept\":\"a\"},"
        "\"tls\":{\"client_key\":\"/k.pem\"},\"body\":\"{\\\"key\\\":\\\"x\\\"}\"}}";
    /* Braces and quotes inside of strings do not end the config. */
    check_masked(
        state,
        "{\"name\":\"n\",\"executor\":\"shell\",\"config\":{\"command\":\"}\\\"}\\\\\",\"env\":{\"KEY\":\"x\"}},\"tags\":{\"a\":\"}\"}}",
        "{\"name\":\"n\",\"executor\":\"shell\",\"config\":{\"command\":\"}\\\"}\\\\\",\"env\":{\"KEY\":\"********\"}},\"tags\":{\"a\":\"}\"}}");
    check_masked(
        state, shell,
        "{\"executor\":\"shell\",\"config\":{\"command\":\"make\",\"env\":{\"DB_PASSWORD\":\"********\",\"LANG\":\"C\","
        "\"P_TOKEN\":\"${env:T}\",\"DB\":\"********\"},\"stdin\":\"token: ********\"}}");
    check_masked(
        state, http,
        "{\"executor\":\"http\",\"config\":{\"url\":\"https://********@h/\",\"headers\":{\"Authorization\":\"********\","
        "\"X-Auth-Token\":\"Bearer ${file:/t}\",\"Cookie\":\"a=${env:A}; b=${env:B}\",\"Accept\":\"a\"},"
        "\"tls\":{\"client_key\":\"/k.pem\"},\"body\":\"{\\\"key\\\":\\\"********\\\"}\"}}");
    /* Readers without a token see names, numbers, choices and servers. */
    check_masked_for(
        state, PLUGIN_READER_ANYBODY, shell,
        "{\"executor\":\"shell\",\"config\":{\"command\":\"********\",\"env\":{\"DB_PASSWORD\":\"********\",\"LANG\":\"********\","
        "\"P_TOKEN\":\"********\",\"DB\":\"********\"},\"stdin\":\"********\"}}");
    check_masked_for(
        state, PLUGIN_READER_ANYBODY, http,
        "{\"executor\":\"http\",\"config\":{\"url\":\"https://h/********\",\"headers\":{\"Authorization\":\"********\","
        "\"X-Auth-Token\":\"********\",\"Cookie\":\"********\",\"Accept\":\"********\"},"
        "\"tls\":{\"client_key\":\"********\"},\"body\":\"********\"}}");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_needed),
        cmocka_unit_test(test_executor_is_the_member),
        cmocka_unit_test(test_apply),
        cmocka_unit_test(test_names),
    };
    return cmocka_run_group_tests(tests, support_setup, support_teardown);
}
