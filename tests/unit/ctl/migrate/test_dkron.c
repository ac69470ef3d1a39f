/* Jobs of dkron and the jobs that do the same. */
#include "migrate.h"

#include <stdio.h>

#include "ctl/migrate/dkron_text.h"

/* One job with these members beside name and command. */
static struct migration job_with(const char *members)
{
    char text[4096];
    (void)snprintf(text, sizeof text,
                   "[{\"name\": \"a\", \"executor\": \"shell\", \"executor_config\": {\"command\": \"run -x\"}%s%s}]",
                   *members != '\0' ? ", " : "", members);
    return migrated_dkron(text);
}

static void assert_job(struct migration migration, const char *name, const char *expected)
{
    assert_member(&migration, 0, name, expected);
    migration_deinit(&migration);
}

static void assert_job_warned(struct migration migration, const char *text)
{
    assert_warned(&migration, 0, text);
    migration_deinit(&migration);
}

static void assert_disabled(struct migration migration, const char *text)
{
    assert_member(&migration, 0, "enabled", "false");
    assert_warned(&migration, 0, "warning: disabled: ");
    assert_job_warned(migration, text);
}

/* The job is enabled, and has this member and this warning. */
static void assert_kept(struct migration migration, const char *name, const char *expected, const char *text)
{
    assert_member(&migration, 0, "enabled", "");
    assert_member(&migration, 0, name, expected);
    assert_job_warned(migration, text);
}

static void assert_left_out(struct migration migration, const char *text)
{
    assert_int_equal(migration.count, 0);
    assert_int_equal(migration.left_out, 1);
    assert_warned(&migration, -1, text);
    migration_deinit(&migration);
}

static void test_defaults(void **state)
{
    struct migration migration = job_with(
        "\"schedule\": \"0 30 2 * * *\", \"timezone\": \"\", \"retries\": 0, "
        "\"processors\": null, \"tags\": null, \"next\": \"2027-01-01T00:00:00Z\", "
        "\"id\": \"a\", \"status\": \"failed\", \"success_count\": 1, \"error_count\": 2, \"last_error\": \"x\", "
        "\"last_success\": \"x\", \"disabled\": false, \"ephemeral\": false, \"parent_job\": \"\", \"concurrency\": \"allow\"");
    (void)state;
    assert_member(&migration, 0, "name", "\"a\"");
    assert_member(&migration, 0, "schedule", "\"30 2 * * *\"");
    assert_member(&migration, 0, "timezone", "\"Europe/Berlin\"");
    assert_member(&migration, 0, "argv", "[\"run\",\"-x\"]");
    assert_member(&migration, 0, "timeout", "\"365d\"");
    assert_member(&migration, 0, "concurrency", "\"allow\"");
    assert_member(&migration, 0, "retry_policy", "{\"max_attempts\":1}");
    assert_member(&migration, 0, "missed_run_policy", "\"ignore\"");
    assert_member(&migration, 0, "placement", "{\"all\":true}");
    assert_member(&migration, 0, "enabled", "");
    assert_warned(&migration, 0, "every node runs it");
    assert_not_warned(&migration, "left out");
    assert_member(&migration, 0, "on_node_loss", "\"fail\"");
    assert_noted(&migration, "variables of dkron's agent");
    assert_noted(&migration, "1 job uses the time zone of dkron's machine, taken as Europe/Berlin");
    migration_deinit(&migration);
}

static void test_schedules(void **state)
{
    static const char *const cases[][2] = {
        {"0 0 0 * * MON,WED", "\"0 0 * * MON,WED\""},
        {"15 0 0 * * *", "\"15 0 0 * * *\""},
        {"*/10 * * * * *", "\"*/10 * * * * *\""},
        {"0 ~ * * * *", "\"37 * * * *\""}, /* the name "a" is 97 */
        {"~ ~/15 8,~ ~ ~ ~", "\"37 37/15 8,1 14 2 6\""},
        {"TZ=UTC 0 0 ~ * * *", "\"0 1 * * *\""},
        {"0 0 0 30 2 *", "\"@manually\""},
        {"1 0 0 30 2 *", "\"@manually\""},
        {"@at 2020-01-02T03:04:05Z", "\"@manually\""},
        {"@every 1h30m", "\"@every 1h30m\""},
        {"@every 90.7s", "\"@every 1m30s\""},
        {"@every 10ms", "\"@every 1s\""},
        {"@minutely", "\"* * * * *\""},
        {"@daily", "\"@daily\""},
        {"@manually", "\"@manually\""},
        {"", "\"@manually\""},
        {"@at 2099-01-02T03:04:05Z", "\"@at 2099-01-02T03:04:05Z\""},
        {"CRON_TZ=Asia/Tokyo 0 0 3 * * *", "\"0 3 * * *\""},
    };
    static const char *const refused[] = {"0 0 * * *", "0 0 0 * * * *", "60 0 0 * * *", "0 10~20 * * * *",
                                          "0 @daily",  "@reboot",       "@every soon",  "@at noon",
                                          "~ ~",       "0 ~x * * * *"};
    char members[128];
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        (void)snprintf(members, sizeof members, "\"schedule\": \"%s\"", cases[i][0]);
        assert_job(job_with(members), "schedule", cases[i][1]);
    }
    for (size_t i = 0; i < sizeof refused / sizeof refused[0]; i++) {
        (void)snprintf(members, sizeof members, "\"schedule\": \"%s\"", refused[i]);
        assert_left_out(job_with(members), "left out: a: ");
    }
    assert_job(job_with("\"schedule\": \"TZ=Asia/Tokyo 0 0 3 * * *\", \"timezone\": \"UTC\""), "timezone",
               "\"Asia/Tokyo\"");
    assert_job(job_with("\"schedule\": \"0 0 3 * * *\", \"timezone\": \"UTC\""), "timezone", "\"UTC\"");
    assert_job(job_with("\"schedule\": \"0 0 3 * * *\", \"timezone\": \"Local\""), "timezone", "\"Europe/Berlin\"");
    assert_job(job_with("\"schedule\": \"TZ=Asia/Tokyo @daily\""), "timezone", "\"Asia/Tokyo\"");
    assert_kept(job_with("\"schedule\": \"@daily\", \"timezone\": \"Asia/Tokyo\""), "timezone", "\"Europe/Berlin\"",
                "dkron ignores the timezone Asia/Tokyo");
    assert_job(migrated_dkron("{\"name\": \"\u00e4\u1f00\", \"schedule\": \"0 ~ * * * *\", \"executor\": \"shell\", "
                              "\"executor_config\": {\"command\": \"x\"}}"),
               "schedule", "\"4 * * * *\"");
}

static void test_bounds(void **state)
{
    (void)state;
    assert_job(job_with("\"starts_at\": \"2099-01-01T00:00:00Z\""), "start_at", "\"2099-01-01T00:00:00Z\"");
    assert_job(job_with("\"starts_at\": \"2020-01-01T00:00:00Z\""), "start_at", "");
    assert_disabled(job_with("\"schedule\": \"@daily\", \"expires_at\": \"2020-01-01T00:00:00Z\""),
                    "no further due time");
    assert_disabled(job_with("\"schedule\": \"@at 2099-01-02T00:00:00Z\", \"expires_at\": \"2099-01-01T00:00:00Z\""),
                    "no further due time");
    assert_disabled(job_with("\"expires_at\": \"soon\""), "expires_at is \"soon\"");
    assert_kept(job_with("\"schedule\": \"@at 2020-01-02T03:04:05Z\""), "schedule", "\"@manually\"",
                "no further due time");
}

static void test_unknown_fields_and_other_types(void **state)
{
    static const char *const texts[] = {"displayname", "timezone",   "schedule",    "owner",     "owner_email",
                                        "disabled",    "tags",       "metadata",    "retries",   "dependent_jobs",
                                        "parent_job",  "processors", "concurrency", "ephemeral", "starts_at",
                                        "expires_at",  "Disabled",   "new_field"};
    char members[128];
    (void)state;
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        (void)snprintf(members, sizeof members, "\"%s\": 1.5", texts[i]);
        assert_disabled(job_with(members), texts[i]);
    }
    assert_disabled(job_with("\"retries\": \"2\""), "retries is \"2\"");
    assert_disabled(job_with("\"concurrency\": \"Forbid\""), "concurrency is \"Forbid\"");
    assert_disabled(job_with("\"tags\": {\"n\": 1}"), "tags.n is 1");
    assert_disabled(job_with("\"metadata\": {\"n\": 1}"), "metadata.n is 1");
    assert_disabled(job_with("\"dependent_jobs\": [1]"), "dependent_jobs");
    assert_kept(job_with("\"processors\": {\"syslog\": {\"level\": \"x\"}}"), "syslog", "true",
                "processors.syslog.level");
}

static void test_fields(void **state)
{
    (void)state;
    assert_job(job_with("\"retries\": 2"), "retry_policy",
               "{\"max_attempts\":3,\"initial_interval\":\"1s\",\"max_interval\":\"1s\"}");
    assert_job(job_with("\"concurrency\": \"forbid\""), "concurrency", "\"forbid\"");
    assert_job(job_with("\"disabled\": true"), "enabled", "false");
    assert_job(job_with("\"tags\": {\"role\": \"web:1\"}"), "placement", "{\"tags\":{\"role\":\"web\"}}");
    assert_job(job_with("\"tags\": {\"role\": \"web\", \"dc\": \"x\"}"), "placement",
               "{\"tags\":{\"role\":\"web\",\"dc\":\"x\"},\"all\":true}");
    assert_job_warned(job_with("\"tags\": {\"role\": \"web:3\", \"dc\": \"x:2\"}"), "dkron runs it on 2 nodes at once");
    assert_job(job_with("\"metadata\": {\"k\": \"v\"}, \"owner\": \"ann\""), "tags", "{\"k\":\"v\",\"owner\":\"ann\"}");
    assert_job(job_with("\"tags\": {\"a\": \"b:c:1\"}"), "placement", "{\"tags\":{\"a\":\"b\"},\"all\":true}");
    assert_disabled(job_with("\"tags\": {\"role\": \"web:0\"}"), "dkron runs it on no node");
    assert_disabled(job_with("\"tags\": {\"host\": \"db:x\"}"), "dkron runs it on no node");
    assert_disabled(job_with("\"tags\": {\"a b\": \"c:1\"}"), "the tag \"a b\" is left out");
    assert_kept(job_with("\"metadata\": {\"a b\": \"c\"}"), "tags", "", "\"a b\"");
    assert_job_warned(job_with("\"metadata\": {\"owner\": \"x\"}, \"owner\": \"ann\""), "left out: the owner ann");
    assert_job_warned(job_with("\"retries\": 100"), "dkron makes 100 retries, a job at most 99");
    assert_job_warned(job_with("\"dependent_jobs\": [\"b\"]"), "left out: its dependent job b");
    assert_job(job_with("\"displayname\": \"A job\""), "description", "\"A job\"");
    assert_job_warned(job_with("\"owner_email\": \"ann@example.org\""), "for mail to ann@example.org make a notifier");
    assert_job(job_with("\"expires_at\": \"2099-01-01T00:00:00Z\""), "end_at", "\"2099-01-01T00:00:00Z\"");
    assert_job(job_with("\"expires_at\": \"0001-01-01T00:00:00Z\""), "end_at", "");
    assert_job(job_with("\"ephemeral\": true"), "after_last", "\"delete\"");
    assert_job(job_with("\"processors\": {\"syslog\": {\"forward\": \"true\"}}"), "syslog", "true");
    assert_job_warned(job_with("\"processors\": {\"files\": {}}"), "left out: the processor files");
    assert_left_out(migrated_dkron("{\"name\": \"k\", \"executor\": \"kafka\", \"schedule\": \"@daily\"}"),
                    "left out: k: Chronos has no such executor");
    assert_left_out(migrated_dkron("{\"name\": \"k\", \"command\": \"a\", \"schedule\": \"@daily\"}"),
                    "left out: k: it has no executor");
    assert_left_out(migrated_dkron("nonsense"), "left out: ");
    assert_left_out(migrated_dkron("[7]"), "a job without a name");
}

static struct migration shell(const char *config)
{
    char text[4096];
    (void)snprintf(text, sizeof text,
                   "[{\"name\": \"a\", \"schedule\": \"@daily\", \"executor\": \"shell\", \"executor_config\": {%s}}]",
                   config);
    return migrated_dkron(text);
}

static void test_shell(void **state)
{
    (void)state;
    assert_job(shell("\"command\": \"a | b ${env:X}\", \"shell\": \"true\""), "command", "\"a | b $${env:X}\"");
    assert_job(shell("\"command\": \"a 'b c' \\\"d e\\\" f\\\\ g\""), "argv", "[\"a\",\"b c\",\"d e\",\"f g\"]");
    assert_job_warned(shell("\"command\": \"a b | c\""), "drops \"| c\" at its end");
    assert_left_out(shell("\"command\": \"a 'b\""), "cannot split its command");
    assert_left_out(shell("\"shell\": \"true\""), "it has no text in executor_config.command");
    assert_job(shell("\"command\": \"a\", \"env\": \"A=1,B=x=y,,C\""), "env",
               "{\"A\":\"1\",\"B\":\"x=y\",\"ENV_JOB_NAME\":\"a\"}");
    assert_job_warned(shell("\"command\": \"a\", \"env\": \"A=1,C\""), "left out: the part of env at byte 5,");
    assert_job(shell("\"command\": \"a\", \"cwd\": \"/app\""), "cwd", "\"/app\"");
    assert_job(shell("\"command\": \"a\", \"timeout\": \"1h30m\""), "timeout", "\"1h30m\"");
    assert_left_out(shell("\"command\": \"a\", \"timeout\": \"soon\""), "is not a duration");
    assert_job(shell("\"command\": \"a\", \"payload\": \"aGVsbG8K\""), "stdin", "\"hello\\n\"");
    assert_job(shell("\"command\": \"a\", \"payload\": \"aGVs\\r\\nbG8=\\n\""), "stdin", "\"hello\"");
    assert_kept(shell("\"command\": \"a 2>&1\""), "argv", "[\"a\"]", "drops \"2>&1\"");
    assert_kept(shell("\"command\": \"a\", \"shell\": \"yes\""), "argv", "[\"a\"]", "reads \"yes\" in shell as false");
    assert_job(shell("\"command\": \"#!/bin/bash\\nx\", \"shell\": \"1\""), "argv",
               "[\"/bin/sh\",\"-c\",\"#!/bin/bash\\nx\"]");
    assert_job(shell("\"command\": \"x $A $ENV_JOB_NAME\", \"shell\": \"T\", \"env\": \"A=\""), "enabled", "");
    assert_kept(shell("\"command\": \"a\", \"timeout\": \"500us\""), "timeout", "\"100ms\"",
                "its timeout becomes 100ms");
    assert_job(shell("\"command\": \"a\", \"su\": \"ann:staff\""), "group", "\"staff\"");
    assert_kept(shell("\"command\": \"a\", \"mem_limit\": \"5MB\""), "limits", "", "left out: mem_limit 5MB");
}

static void test_commands_that_could_differ(void **state)
{
    static const char *const cases[][2] = {
        {"\"command\": \"a\", \"shell\": true", "executor_config.shell is true"},
        {"\"command\": \"a\", \"timeout\": 60", "executor_config.timeout is 60"},
        {"\"command\": \"a\", \"chroot\": \"/x\"", "executor_config.chroot"},
        {"\"command\": \"a\", \"payload\": \"/w==\"", "the payload is left out"},
        {"\"command\": \"a\", \"cwd\": \"app\"", "the working directory"},
        {"\"command\": \"a\", \"su\": \"ann:\"", "executor_config.su"},
        {"\"command\": \"a\", \"env\": \"PATH=/opt\"", "in the PATH of its agent"},
        {"\"command\": \"a\", \"env\": \"CHRONOS_JOB_ID=1\"", "CHRONOS_JOB_ID"},
        {"\"command\": \"rm -r /srv/$APP\", \"shell\": \"true\"", "reads $APP"},
        {"\"command\": \"/bin/bash -e -c 'cd $HOME'\"", "reads $HOME"},
        {"\"command\": \"rm -rf cache tmp\"", "set `cwd`"},
        {"\"command\": \"php artisan x\"", "set `cwd`"},
        {"\"command\": \"bin/run\"", "set `cwd`"},
        {"\"command\": \"tar cf /x .\"", "set `cwd`"},
        {"\"command\": \"sh -c 'a; rm *.log'\"", "set `cwd`"},
        {"\"command\": \"a >> log\", \"shell\": \"true\"", "set `cwd`"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        assert_disabled(shell(cases[i][0]), cases[i][1]);
    assert_job(shell("\"command\": \"./run\", \"cwd\": \"/app\""), "enabled", "");
    assert_job(shell("\"command\": \"psql -c \\\"SELECT * FROM a\\\" a/b > log\""), "enabled", "");
    assert_job(shell("\"command\": \". /etc/profile; A=a/b c 2>&1; cd /app && ./run\", \"shell\": \"1\""), "enabled",
               "");
}

static struct migration http(const char *config)
{
    char text[4096];
    (void)snprintf(text, sizeof text,
                   "[{\"name\": \"a\", \"schedule\": \"@daily\", \"executor\": \"http\", \"executor_config\": {%s}}]",
                   config);
    return migrated_dkron(text);
}

static struct migration get(const char *more)
{
    char config[1024];
    (void)snprintf(config, sizeof config, "\"url\": \"http://x.example/\", \"method\": \"GET\", %s", more);
    return http(config);
}

static void assert_webhook(struct migration migration, const char *part, const char *warning)
{
    assert_member(&migration, 0, "enabled", "");
    char *text = cJSON_PrintUnformatted(cJSON_GetObjectItem(migration.jobs[0].json, "webhook"));
    assert_contains(text, part);
    cJSON_free(text);
    if (warning != NULL)
        assert_warned(&migration, 0, warning);
    migration_deinit(&migration);
}

static void test_http(void **state)
{
    static const char *const cases[][3] = {
        {"\"debug\": \"1\"", "\"follow_redirects\":true,\"success_codes\":[\"200-599\"]}", "executor_config.debug"},
        {"\"expectCode\": \"\"", "200-599", "every answer is a success"},
        {"\"expectCode\": \"200, 206\"", "[\"200\",\"206\"]", NULL},
        {"\"expectCode\": \"200-299,2xx\"", "[\"299\"]", "is not a list of at most 32 codes"},
        {"\"headers\": \"[\\\"a: b\\\", \\\"A: c:d\\\"]\"", "{\"A\":\"c\"}", "at its first colon"},
        {"\"headers\": \"[\\\"Host: b\\\"]\"", "\"GET\",\"follow", "left out: the header Host"},
        {"\"expectBody\": \"all ok\"", "\"assert\":{\"contains\":\"all ok\"}", NULL},
        {"\"expectBody\": \"^ok\"", "]}", "left out: expectBody"},
        {"\"tlsNoVerifyPeer\": \"True\", \"tlsRootCAsFile\": \"/a\"", "{\"ca_file\":\"/a\",\"skip_verify\":true}",
         NULL},
        {"\"tlsCertificateFile\": \"/a\", \"tlsCertificateKeyFile\": \"/b\"",
         "{\"client_cert\":\"/a\",\"client_key\":\"/b\"}", NULL},
        {"\"tlsCertificateFile\": \"/a\"", "true,\"success_codes", "only together"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        assert_webhook(get(cases[i][0]), cases[i][1], cases[i][2]);
    assert_job(get("\"timeout\": \"\""), "timeout", "\"30s\"");
    assert_job(get("\"timeout\": \"120\""), "timeout", "\"2m\"");
    assert_job(get("\"timeout\": \"0\""), "timeout", "\"365d\"");
    assert_kept(get("\"timeout\": \"5m\""), "timeout", "\"30s\"", "not a number of seconds");
    assert_webhook(http("\"url\": \"http://ann:a%40b@x/a b#c\", \"method\": \"GET\""),
                   "\"url\":\"http://x/a%20b\",\"auth\":{\"type\":\"basic\",\"username\":\"ann\",\"password\":\"a@b\"}",
                   "are in `auth`");
    assert_left_out(http("\"method\": \"GET\""), "it has no url");
    assert_left_out(http("\"url\": \"http://x/\", \"method\": \"OPTIONS\""), "its method is none of");
}

static void test_requests_that_could_differ(void **state)
{
    static const char *const cases[][2] = {
        {"\"body\": \"x\"", "the body is left out"},
        {"\"headers\": \"A: b\"", "not a JSON list"},
        {"\"headers\": \"[\\\"A\\\"]\"", "dkron fails at a header"},
        {"\"headers\": \"[\\\"Idempotency-Key: 1\\\"]\"", "the header Idempotency-Key is left out"},
        {"\"tlsRootCAsFile\": \"ca.pem\"", "tlsRootCAsFile is left out"},
        {"\"proxy\": \"x\"", "executor_config.proxy"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        assert_disabled(get(cases[i][0]), cases[i][1]);
    assert_disabled(http("\"url\": \"http://x/\", \"method\": \"post\""), "sends the method as \"post\"");
    assert_disabled(http("\"url\": \"http://x/\", \"method\": \"POST\", \"body\": \"x\""), "without a Content-Type");
    assert_disabled(http("\"url\": \"http://x/a/../b\", \"method\": \"GET\""), "resolves");
    assert_disabled(http("\"url\": \"http://x/?a b\", \"method\": \"GET\""), "in the query");
}

static void test_parents_stand_first(void **state)
{
    static const char format[] =
        "{\"name\": \"%s\", \"executor\": \"shell\", \"executor_config\": {\"command\": \"x\"}%s}%s";
    char text[4096];
    size_t size = 0;
    (void)state;
    static const char *const jobs[][2] = {{"c", ", \"parent_job\": \"b\", \"schedule\": \"@every 1m\""},
                                          {"b", ", \"parent_job\": \"a\""},
                                          {"a", ", \"schedule\": \"@daily\", \"dependent_jobs\": [\"b\", \"d\"]"},
                                          {"d", ""},
                                          {"e", ", \"parent_job\": \"gone\""}};
    text[size++] = '[';
    for (int i = 0; i < 5; i++)
        size += (size_t)snprintf(text + size, sizeof text - size, format, jobs[i][0], jobs[i][1], i < 4 ? "," : "]");
    struct migration migration = migrated_dkron(text);
    static const char *const order[][2] = {
        {"\"a\"", ""}, {"\"b\"", "[\"a\"]"}, {"\"c\"", "[\"b\"]"}, {"\"d\"", "[\"a\"]"}, {"\"e\"", ""}};
    assert_int_equal(migration.count, 5);
    for (size_t i = 0; i < 5; i++) {
        assert_member(&migration, i, "name", order[i][0]);
        assert_member(&migration, i, "depends_on", order[i][1]);
    }
    assert_member(&migration, 2, "schedule", "\"@manually\"");
    assert_warned(&migration, 2, "which dkron ignores in a job with a parent");
    assert_warned(&migration, 4, "left out: its parent gone");
    migration_deinit(&migration);
}

static void test_durations(void **state)
{
    static const struct {
        const char *text;
        int64_t ms;
    } cases[] = {{"0", 0},       {"1h", 3600000}, {"1h2m3s", 3723000}, {"1.5h", 5400000}, {"1.001s", 1001},
                 {"250ms", 250}, {".5s", 500},    {"3000us", 3},       {"+1s", 1000},     {"87600h", 315360000000}};
    static const char *const refused[] = {"",    "1",  "s",     "-1s",    "1d",
                                          "1 s", ".s", "1..2s", "87601h", "99999999999999999999h"};
    int64_t ms;
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_true(go_duration_read(cases[i].text, &ms));
        assert_int_equal(ms, cases[i].ms);
    }
    for (size_t i = 0; i < sizeof refused / sizeof refused[0]; i++)
        assert_false(go_duration_read(refused[i], &ms));
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_defaults),
        cmocka_unit_test(test_schedules),
        cmocka_unit_test(test_fields),
        cmocka_unit_test(test_shell),
        cmocka_unit_test(test_http),
        cmocka_unit_test(test_parents_stand_first),
        cmocka_unit_test(test_durations),
        cmocka_unit_test(test_bounds),
        cmocka_unit_test(test_unknown_fields_and_other_types),
        cmocka_unit_test(test_commands_that_could_differ),
        cmocka_unit_test(test_requests_that_could_differ),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
