#include "ctl/manifest/job_match.h"

#include "../check.h"
#include "lib/base/json.h"

static cJSON *parsed(const char *text)
{
    cJSON *json;
    struct error err;
    if (json_parse(text, strlen(text), &json, &err) != STATUS_OK)
        fail_msg("%s: %s", text, err.message);
    return json;
}

/* `present` NULL: the job does not exist yet. */
static void assert_masked(const char *file, const char *present, const char *places, int count)
{
    struct buffer out;
    cJSON *job = parsed(file), *there = present != NULL ? parsed(present) : NULL;
    buffer_init(&out, 1 << 16);
    assert_int_equal(job_append_masked(&out, job, there), count);
    assert_string_equal(out.size > 0 ? out.data : "", places);
    buffer_deinit(&out);
    cJSON_Delete(job);
    cJSON_Delete(there);
}

static void test_masks_without_a_secret_behind_them(void **state)
{
    (void)state;
    assert_masked("{\"config\":{\"url\":\"http://x\"}}", NULL, "", 0);
    assert_masked("{\"config\":{\"auth\":{\"password\":\"********\"},\"list\":[\"a\",\"********\"]}}", NULL,
                  "config/auth/password, config/list/1", 2);
    assert_masked("{\"webhook\":{\"auth\":{\"token\":\"********\"}}}", NULL, "webhook/auth/token", 1);
    assert_masked("{\"command\":\"********\"}", NULL, "command", 1);
    assert_masked("{\"config\":{\"a\":\"*******\",\"b\":\"*********\",\"c\":\"x ********\"}}", NULL, "", 0);
    assert_masked(
        "{\"config\":{\"url\":\"https://********@h/\",\"body\":\"{\\\"token\\\": \\\"********\\\"}\",\"x\":\"a=*********\"}}",
        NULL, "config/url, config/body", 2);
    assert_masked("{\"command\":\"TOKEN=******** x\"}", NULL, "", 0);
    assert_masked("{\"config\":{\"command\":\"TOKEN=******** x\",\"argv\":[\"a=********\"]}}", NULL, "", 0);
    assert_masked("{\"name\":\"********\",\"description\":\"********\",\"tags\":{\"a\":\"********\"}}", NULL, "", 0);
}

static void test_masks_that_keep_a_stored_secret(void **state)
{
    const char *present = "{\"executor\":\"http\",\"config\":{\"url\":\"u\",\"auth\":{\"token\":\"********\"},"
                          "\"list\":[\"********\"]}}";
    (void)state;
    assert_masked("{\"config\":{\"auth\":{\"token\":\"********\"}}}", present, "", 0);
    assert_masked("{\"webhook\":{\"auth\":{\"token\":\"********\"}}}", present, "", 0);
    assert_masked("{\"config\":{\"auth\":{\"password\":\"********\"},\"url\":\"********\"}}", present,
                  "config/auth/password, config/url", 2);
    assert_masked("{\"config\":{\"list\":[\"********\",\"********\"]}}", present, "config/list/1", 1);
    assert_masked("{\"config\":{\"auth\":\"********\"}}", present, "config/auth", 1);
    assert_masked("{\"retry_policy\":{\"token\":\"********\"}}", "{\"retry_policy\":{\"token\":\"********\"}}",
                  "retry_policy/token", 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_masks_without_a_secret_behind_them),
        cmocka_unit_test(test_masks_that_keep_a_stored_secret),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
