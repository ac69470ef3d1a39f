/* The places of values for a plugin that says nothing about them. tests/integration/pipelines/test_values.py has the
 * others. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "lib/options/value_places.h"

#define TEXT(name, flags)                                                                                              \
    {                                                                                                                  \
        name, CHRONOS_OPTION_STRING, CHRONOS_OPTION_PER_JOB | (flags), NULL, NULL, "Help."                             \
    }

static const struct chronos_option options[] = {TEXT("text", 0),     TEXT("url", 0),
                                                TEXT("target", 0),   TEXT("key_file", 0),
                                                TEXT("ssh.host", 0), TEXT("mode", CHRONOS_OPTION_ADMINISTRATOR)};

static void count(void *counter, const char *field, const char *message)
{
    assert_true(field[0] == '/' && message[0] != '\0');
    ++*(size_t *)counter;
}

static void expect(const char *json, size_t refused, size_t warned)
{
    struct plugin_schema *schema = NULL;
    struct error err;
    size_t reports = 0;
    cJSON *config = cJSON_Parse(json);
    assert_int_equal(plugin_schema_new(options, sizeof options / sizeof *options, sizeof *options, &schema, &err),
                     STATUS_OK);
    assert_int_equal(plugin_schema_check_places(schema, config, count, count, &reports), refused);
    assert_int_equal(reports, refused + warned);
    cJSON_Delete(config);
    plugin_schema_free(schema);
}

static void test_names_decide(void **state)
{
    (void)state;
    expect("{\"text\": \"${param:a}\", \"key_file\": \"/$${param:a}\"}", 0, 1);
    expect("{\"key_file\": \"/${param:a}\", \"ssh\": {\"host\": \"${output:a.b}\"}, \"mode\": \"${param:a}\"}", 3, 0);
}

static void test_the_server_of_a_url_is_fixed(void **state)
{
    (void)state;
    expect("{\"url\": \"${file:/a/b}/${param:a}\", \"target\": \"ftp://a?${param:a}\"}", 0, 2);
    expect("{\"url\": \"${file:/a/b}${param:a}\", \"target\": \"ftp://a:${param:a}/\"}", 2, 0);
    expect("{\"url\": \"${param:a}://a/\", \"target\": \"ftp:///${param:a}\"}", 2, 0);
}

static void test_flags_that_do_not_fit(void **state)
{
    static const struct chronos_option wrong[] = {
        TEXT("a", CHRONOS_OPTION_VALUES_TOPIC + CHRONOS_OPTION_VALUES_NEVER),
        TEXT("a", CHRONOS_OPTION_VALUES_MASK),
        {"a", CHRONOS_OPTION_STRING, CHRONOS_OPTION_VALUES_TEXT, NULL, NULL, "Help."}};
    struct plugin_schema *schema = NULL;
    struct error err;
    (void)state;
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++)
        assert_int_equal(plugin_schema_new(&wrong[i], 1, sizeof *wrong, &schema, &err), STATUS_MISUSE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_names_decide),
                                       cmocka_unit_test(test_the_server_of_a_url_is_fixed),
                                       cmocka_unit_test(test_flags_that_do_not_fit)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
