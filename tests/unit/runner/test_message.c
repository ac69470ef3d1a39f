/* The words of notifications. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "exec/attempt/attempts.h"
#include "exec/attempt/message.h"
#include "lib/base/limits.h"

static const char *get(const struct run_message *message, const char *key)
{
    for (uint64_t i = 0; i < message->count; i++)
        if (strcmp(message->items[i].key.data, key) == 0) {
            assert_int_equal(strlen(message->items[i].value.data), message->items[i].value.size);
            return message->items[i].value.data;
        }
    return NULL;
}

static struct attempt of_notifier(const char *context)
{
    struct attempt attempt = {.job_name = "notifier:ops", .scheduled_ms = INT64_C(1798077600000)};
    attempt.context = (char *)(uintptr_t)context;
    attempt.context_size = context != NULL ? strlen(context) : 0;
    return attempt;
}

static struct run_message make(const char *context)
{
    static struct attempt attempt; /* the message borrows from it */
    struct run_message message;
    struct error err;
    attempt = of_notifier(context);
    if (run_message_init(&message, &attempt, (struct bytes){"", 0}, &err) != STATUS_OK)
        fail_msg("%s", err.message);
    return message;
}

#define AT "\"at\":\"2026-12-24T02:03:11.000Z\",\"scheduled_time\":\"2026-12-24T02:00:00.000Z\""

static void test_a_long_list_explains_its_failures(void **state)
{
    static const char other[] = ",{\"event\":\"failed\",\"job\":\"b\"}";
    char context[1024];
    (void)state;
    (void)snprintf(context, sizeof context,
                   "{\"total\":4,\"counts\":{\"failed\":4},\"events\":[{\"event\":\"failed\",\"job\":\"a\","
                   "\"status\":\"timeout\",\"error\":\"%0300d sh > pg_dump\",\"changes\":\"one\\ntwo\"}%s%s%s]}",
                   0, other, other, other);

    struct run_message message = make(context);
    assert_non_null(
        strstr(get(&message, "text"), "sh > pg_dump\n  Since the last success: one\n  Since the last success: two\n"));
    run_message_deinit(&message);
}

static void test_single(void **state)
{
    struct run_message message =
        make("{\"total\":1,\"events\":[{\"event\":\"failed\",\"job\":\"backup\"," AT
             ",\"execution\":\"exec_1\",\"status\":\"failed\",\"attempts\":3,\"error\":\"exit code 2:\\ndisk  full\"}],"
             "\"counts\":{\"failed\":1}}");
    (void)state;
    assert_string_equal(get(&message, "subject"), "backup failed");
    assert_string_equal(get(&message, "text"), "backup failed: exit code 2: disk full\n\n"
                                               "Job: backup\n"
                                               "Scheduled: 2026-12-24 02:00:00 UTC\n"
                                               "Noticed: 2026-12-24 02:03:11 UTC\n"
                                               "Attempts: 3\n"
                                               "Execution: exec_1\n\n"
                                               "To see its output: chronosctl run output exec_1\n");
    assert_string_equal(get(&message, "notifier"), "ops");
    assert_string_equal(get(&message, "event"), "failed");
    assert_string_equal(get(&message, "attempts"), "3");
    assert_string_equal(get(&message, "error"), "exit code 2:\ndisk  full");
    assert_null(get(&message, "reason"));
    assert_non_null(strstr(get(&message, "json"), "\"attempts\":3"));
    run_message_deinit(&message);
}

static void test_sentences(void **state)
{
    static const struct {
        const char *event, *subject;
    } cases[] = {
        {"\"event\":\"failed\",\"status\":\"timeout\",\"count\":4", "a timed out (4 runs in a row)"},
        {"\"event\":\"failed\",\"status\":\"lost\",\"reason\":\"node_loss\"", "a was lost with its node"},
        {"\"event\":\"failed\",\"status\":\"lost\",\"reason\":\"host_lost\"", "a was lost with its host"},
        {"\"event\":\"failed\",\"status\":\"lost\"", "a was lost"},
        {"\"event\":\"missed\",\"execution\":\"exec_1\",\"reason\":\"host_absent\",\"nodes\":[\"db-1\"]",
         "a missed a run on db-1"},
        {"\"event\":\"failed\",\"status\":\"lost\",\"reason\":\"restored\"", "a was lost in a restore"},
        {"\"event\":\"recovered\",\"status\":\"success\",\"execution\":\"exec_1\"", "a succeeded again"},
        {"\"event\":\"recovered\"", "a is ok again"},
        {"\"event\":\"held\"", "a is held"},
        {"\"event\":\"hosts_lost\"", "Hosts are lost"},
        {"\"event\":\"deleted\"", "a was deleted"},
        {"\"event\":\"missed\"", "a missed a run"},
        {"\"event\":\"missed\",\"count\":2,\"reason\":\"not_reported\",\"nodes\":[\"db-1\"]",
         "a missed 2 runs on db-1"},
        {"\"event\":\"failed\",\"error\":\"db-1: boom\",\"nodes\":[\"db-1\"]", "a failed on db-1"},
        {"\"event\":\"missed\",\"count\":7,\"reason\":\"no_node\"", "a missed 7 runs"},
        {"\"event\":\"running_too_long\",\"status\":\"running\"", "a is still running"},
        {"\"event\":\"silent\"", "a has done no work since 2026-12-24 02:00:00 UTC"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char context[512];
        (void)snprintf(context, sizeof context, "{\"total\":1,\"events\":[{%s,\"job\":\"a\"," AT "}]}", cases[i].event);
        struct run_message message = make(context);
        assert_string_equal(get(&message, "subject"), cases[i].subject);
        if (strstr(context, "host_absent") != NULL)
            assert_non_null(strstr(get(&message, "text"), "To see the run: chronosctl run get exec_1\n"));
        if (strstr(context, "db-1: boom") != NULL)
            assert_string_equal(get(&message, "summary"), "a failed on db-1: boom");
        if (strstr(context, "no_node") != NULL)
            assert_string_equal(
                get(&message, "summary"),
                "a missed 7 runs: Each node is down or drained, or lacks the executor, a tag or a key that the job needs.");
        run_message_deinit(&message);
    }
}

static void test_problems_of_hosts_are_no_jobs(void **state)
{
    (void)state;
    struct run_message message =
        make("{\"total\":2,\"counts\":{\"held\":2},\"events\":[{\"event\":\"held\",\"job\":\"a\"},"
             "{\"event\":\"held\",\"job\":\"host problems\"}]}");
    assert_string_equal(get(&message, "subject"), "1 job is held, 1 problem on hosts");
    run_message_deinit(&message);
}

/* A message lists EVENTS_LISTED_MAX events; the last ones are serious and come first. */
static void test_many(void **state)
{
    struct buffer context;
    (void)state;
    buffer_init(&context, 1 << 20);
    buffer_append_string(&context, "{\"total\":512,\"events\":[");
    for (int i = 0; i < EVENTS_LISTED_MAX; i++)
        buffer_appendf(&context, "%s{\"event\":\"%s\",\"job\":\"job-%d\",\"error\":\"exit code 1\"}", i > 0 ? "," : "",
                       i < 50 ? "recovered" : "failed", i);
    buffer_append_string(&context, "],\"counts\":{\"failed\":462,\"recovered\":50}}");
    struct run_message message = make(context.data);
    assert_string_equal(get(&message, "subject"), "462 runs failed, 50 jobs recovered");
    assert_string_equal(get(&message, "job"), "job-50");
    assert_string_equal(get(&message, "total"), "512");
    const char *text = get(&message, "text");
    assert_memory_equal(text, "462 runs failed:\n- job-50 failed: exit code 1\n- job-51 failed", 61);
    assert_non_null(strstr(text, "\n\n50 jobs recovered:\n- job-0 is ok again"));
    assert_non_null(strstr(text, "\n412 more are not listed.\n"));
    assert_true(strlen(text) < 8000);
    run_message_deinit(&message);
    buffer_deinit(&context);
}

static void test_hosts_beside_a_job(void **state)
{
    (void)state;
    struct run_message message =
        make("{\"total\":2,\"events\":[{\"event\":\"hosts_lost\",\"job\":\"\",\"error\":\"web-1 was lost\"},"
             "{\"event\":\"failed\",\"job\":\"a\"}],\"counts\":{\"failed\":1,\"hosts_lost\":1}}");
    assert_string_equal(get(&message, "subject"), "1 run failed, 1 group of hosts is lost");
    assert_non_null(strstr(get(&message, "text"), "web-1 was lost"));
    run_message_deinit(&message);
}

static void test_other_runs(void **state)
{
    struct attempt attempt = {.job_name = "backup"};
    struct run_message message;
    struct error err;
    (void)state;
    assert_int_equal(run_message_init(&message, &attempt, (struct bytes){"", 0}, &err), STATUS_OK);
    assert_int_equal(message.count, 0);
    run_message_deinit(&message);
}

static void test_invalid(void **state)
{
    static const char *const contexts[] = {"{", "[]", "{}", "{\"events\":[]}", "{\"events\":7}"};
    (void)state;
    for (size_t i = 0; i < sizeof contexts / sizeof *contexts; i++) {
        struct attempt attempt = of_notifier(contexts[i]);
        struct run_message message;
        struct error err;
        assert_int_not_equal(run_message_init(&message, &attempt, (struct bytes){"", 0}, &err), STATUS_OK);
        assert_non_null(strstr(err.message, "the message of this run"));
    }
}

static void test_remedy_for_the_sandbox_is_whole(void **state)
{
    char context[1024];
    (void)state;
    (void)snprintf(context, sizeof context,
                   "{\"total\":1,\"events\":[{\"event\":\"failed\",\"job\":\"a\"," AT
                   ",\"error\":\"%0200d; the sandbox of a; remedy\"}]}",
                   0);
    struct run_message message = make(context);
    assert_non_null(strstr(get(&message, "text"), "; remedy"));
    run_message_deinit(&message);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_single),
        cmocka_unit_test(test_a_long_list_explains_its_failures),
        cmocka_unit_test(test_sentences),
        cmocka_unit_test(test_many),
        cmocka_unit_test(test_problems_of_hosts_are_no_jobs),
        cmocka_unit_test(test_invalid),
        cmocka_unit_test(test_hosts_beside_a_job),
        cmocka_unit_test(test_other_runs),
        cmocka_unit_test(test_remedy_for_the_sandbox_is_whole),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
