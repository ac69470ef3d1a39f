/* GET /attention and GET /timeline over a real state. */
#include <stdio.h>
#include <string.h>

#include "node/api/runs/output.h"
#include "node/index/minutes.h"
#include "lib/base/text/json_slice.h"
#include "state/rows/rules.h"
#include "../world.h"
#include "node/api/request/context.h"
#include "node/index/timeline.h"

#define MINUTE_MS INT64_C(60000)
#define HOUR_MS (60 * MINUTE_MS)
#define ATTENTION "/api/v1/attention"
#define IN_NEED "/api/v1/jobs?state=attention&overview=true"

static void publish(void)
{
    api_changes(world.api, &world.f->changes, state_applied(world.f->state));
    world.wall_ms = world.f->now_ms;
}

static struct id start_run(const struct id *job)
{
    struct id run;
    struct placement_node node = node_up(world.f, "n1", 7);
    publish();
    (void)trigger(world.f, job, true, &node, &run);
    publish();
    struct run_report started = report_of(world.f, &run, REPORT_STARTED);
    (void)report(world.f, &started);
    publish();
    return run;
}

static void run(const struct id *job, enum run_status status, const char *output)
{
    struct id execution = start_run(job);
    struct run_report ended = report_of(world.f, &execution, REPORT_FINISHED);
    ended.outcome = status;
    ended.duration_ms = 2000;
    ended.exit_code = status == RUN_SUCCESS ? 0 : 3;
    ended.output_head = (struct bytes){output, strlen(output)};
    ended.output_bytes = strlen(output);
    (void)report(world.f, &ended);
    publish();
}

static void failing_jobs(void **state)
{
    (void)state;
    struct id a = make_job("a"), b = make_job("b");
    ask(METHOD_GET, ATTENTION, NULL, NULL);
    expect(200, "{\"verdict\":{\"severity\":\"note\",\"headline\":\"No problems\"},\"findings\":[");
    expect(200, "\"counts\":{\"jobs\":2,\"enabled\":2,\"running\":0,\"attention\":0,\"health\":{");
    run(&a, RUN_SUCCESS, "");
    run(&a, RUN_FAILED, "first\n");
    run(&b, RUN_FAILED, "");
    ask(METHOD_PATCH, "/api/v1/jobs/a", NULL, "{\"description\":\"second\"}");
    run(&a, RUN_FAILED, "begin\nFATAL: \"no\" clients\n\n");
    ask(METHOD_GET, IN_NEED, NULL, NULL);
    expect(200, "\"attention\":{\"job_id\":\"job_");
    expect(200, "\"job_name\":\"a\",\"executor\":\"shell\",\"typical_ms\":2000,\"kind\":\"failing\"");
    expect(200, "\"count\":2,\"health\":{\"state\":\"failing\",\"reason\":\"failed 2 times in a row\"");
    expect(200, "},\"execution\":{\"id\":\"exec_");
    expect(200, "\"last_error\":\"FATAL: \\\"no\\\" clients\",\"running_again\":null,\"changed_before\":null");
    expect(200, "\"job_name\":\"b\",\"executor\":\"shell\",\"typical_ms\":null");
    ask(METHOD_GET, ATTENTION "?limit=1", NULL, NULL);
    expect(200, "{\"severity\":\"problem\",\"headline\":\"2 problems need attention\"}");
    expect(200, "\"more\":{\"text\":\"and 1 more\"");
    expect(200, "\"worst\":{\"total\":2},\"counts\":{\"jobs\":2,\"enabled\":2,\"running\":0,\"attention\":2,");
    struct id again = start_run(&a);
    ask(METHOD_GET, "/api/v1/jobs/a/attention", NULL, NULL);
    expect(200, "\"running_again\":\"exec_");
    expect(200, "\"next_run\":null},\"typical_ms\":2000,\"findings\":[]}");
    (void)finish(world.f, &again, RUN_SUCCESS);
    publish();
    ask(METHOD_GET, "/api/v1/jobs/a/attention", NULL, NULL);
    expect(200, "{\"attention\":null,\"typical_ms\":");
    ask(METHOD_POST, "/api/v1/jobs/b/disable", NULL, NULL);
    ask(METHOD_GET, ATTENTION, NULL, NULL);
    expect(200, "\"headline\":\"1 problem needs attention\"");
    expect(200, "\"counts\":{\"jobs\":2,\"enabled\":1,\"running\":0,\"attention\":0,\"health\":{");
}

/* The same after a start, when the index does not know the first failure. */
static void since_the_first_failure(void **state)
{
    char before[WORLD_BODY_MAX];
    (void)state;
    struct id a = make_job("a");
    ask(METHOD_PATCH, "/api/v1/jobs/a", NULL, "{\"description\":\"second\"}");
    world.f->now_ms += HOUR_MS;
    for (int i = 0; i < 5; i++) {
        run(&a, RUN_FAILED, "");
        world.f->now_ms += HOUR_MS;
    }
    ask(METHOD_GET, "/api/v1/jobs/a/attention", NULL, NULL);
    expect(200, "\"changed_before\":{\"version\":2,\"updated_at\":\"");
    expect(200, "\"changes\":[{\"field\":\"/description\",\"from\":\"first\",\"to\":\"second\"}]}");
    (void)snprintf(before, sizeof before, "%s", world.answer.body);
    api_reloaded(world.api, state_applied(world.f->state));
    for (int i = 0; i < 2; i++) {
        ask(METHOD_GET, "/api/v1/jobs/a/attention", NULL, NULL);
        assert_string_equal(world.answer.body, before);
    }
}

static void slow_runs(void **state)
{
    (void)state;
    struct id a = make_job("a");
    run(&a, RUN_SUCCESS, "");
    run(&a, RUN_FAILED, "");
    (void)start_run(&a);
    world.wall_ms = world.f->now_ms + 9000; /* more than three times 2 s, but not 10 s */
    ask(METHOD_GET, IN_NEED, NULL, NULL);
    expect(200, "\"kind\":\"failing\"");
    world.wall_ms = world.f->now_ms + 11000;
    ask(METHOD_GET, IN_NEED, NULL, NULL);
    expect(200, "\"kind\":\"slow\"");
    expect(200, "\"execution\":{\"id\":\"exec_");
    expect(200, "\"status\":\"running\"");
    ask(METHOD_GET, ATTENTION, NULL, NULL);
    expect(200, "\"running\":1,\"attention\":1,\"health\":{");
    struct id b = make_job("b");
    run(&b, RUN_SUCCESS, "");
    (void)start_run(&b); /* no other reason */
    world.wall_ms = world.f->now_ms + 11000;
    ask(METHOD_GET, ATTENTION, NULL, NULL);
    expect(200, "\"job_name\":\"b\"");
    expect(200, "\"running\":2,\"attention\":2,\"health\":{");
}

static uint64_t make_nightly(void)
{
    struct job_spec spec = spec_named("nightly");
    struct id id;
    spec.schedule_count = 0; /* the test decides its times */
    uint64_t serial = create_job(world.f, &spec, &id);
    publish();
    return serial;
}

static void drop(uint64_t serial, int64_t first_ms, int64_t last_ms, uint64_t count, enum reason reason)
{
    const struct decided_range range = {.first_ms = first_ms, .last_ms = last_ms, .count = count, .reason = reason};
    const struct decision decision = {.serial = serial,
                                      .job_version = 1,
                                      .from_mark_ms = marks_of(world.f, serial).mark_ms,
                                      .to_mark_ms = last_ms,
                                      .range_count = 1,
                                      .ranges = &range};
    world.f->now_ms = last_ms + HOUR_MS;
    assert_int_equal(decide(world.f, &decision, NULL).status, STATUS_OK);
    publish();
}

static void missed_times(void **state)
{
    (void)state;
    uint64_t serial = make_nightly();
    int64_t first_ms = world.f->now_ms + HOUR_MS;
    drop(serial, first_ms, first_ms + 2 * HOUR_MS, 3, REASON_CATCHUP_WINDOW);
    for (int i = 0; i < 2; i++) { /* the same after a start */
        ask(METHOD_GET, IN_NEED, NULL, NULL);
        expect(200, "\"kind\":\"missed\"");
        expect(200, "\"count\":3,\"health\":{\"state\":\"missed\"");
        expect(200, "},\"execution\":null,\"last_error\":null");
        expect(200, "\"detail\":\"no_leader\",\"placement\":\"any\"");
        api_reloaded(world.api, state_applied(world.f->state));
    }
}

/* --- the timeline --- */

static void ask_timeline(int64_t from_ms, int64_t until_ms, int64_t step_ms)
{
    char path[256], from[TIME_TEXT_SIZE], until[TIME_TEXT_SIZE];
    time_format(from_ms, from);
    time_format(until_ms, until);
    (void)snprintf(path, sizeof path, "/api/v1/timeline?from=%s&until=%s&step_ms=%lld", from, until,
                   (long long)step_ms);
    ask(METHOD_GET, path, NULL, NULL);
}

static void expect_bucket(int64_t start_ms, const char *counts)
{
    char words[256], start[TIME_TEXT_SIZE];
    time_format(start_ms, start);
    (void)snprintf(words, sizeof words, "{\"start\":\"%s\",%s}", start, counts);
    expect(200, words);
}

static void runs_by_the_hour(void **state)
{
    (void)state;
    struct id a = make_job("a");
    const int64_t begin_ms = START_MS / HOUR_MS * HOUR_MS;
    world.f->now_ms = begin_ms + 5 * MINUTE_MS;
    run(&a, RUN_SUCCESS, "");
    run(&a, RUN_FAILED, "");
    world.f->now_ms = begin_ms + HOUR_MS + 5 * MINUTE_MS;
    uint64_t serial = make_nightly();
    run(&a, RUN_SUCCESS, "");
    (void)start_run(&a);
    for (int i = 0; i < 3; i++) { /* from the history; from memory; from the history after a snapshot */
        ask_timeline(begin_ms, begin_ms + 2 * HOUR_MS, HOUR_MS);
        expect_bucket(begin_ms, "\"success\":1,\"running\":0,\"failed\":1,\"missed\":0,\"due\":0");
        expect_bucket(begin_ms + HOUR_MS, "\"success\":1,\"running\":1,\"failed\":0,\"missed\":0,\"due\":0");
        if (i == 1)
            api_reloaded(world.api, state_applied(world.f->state));
    }
    run(&a, RUN_SUCCESS, "");
    int64_t due_time_ms = world.f->now_ms / HOUR_MS * HOUR_MS + HOUR_MS;
    drop(serial, due_time_ms, due_time_ms + 2 * HOUR_MS, 3, REASON_CATCHUP_WINDOW);
    drop(serial, due_time_ms + 3 * HOUR_MS, due_time_ms + 3 * HOUR_MS, 1, REASON_PAUSED);
    for (int i = 0; i < 2; i++) {
        ask_timeline(begin_ms, due_time_ms + 4 * HOUR_MS, HOUR_MS);
        expect_bucket(begin_ms + HOUR_MS, "\"success\":2,\"running\":1,\"failed\":0,\"missed\":0,\"due\":0");
        expect_bucket(due_time_ms, "\"success\":0,\"running\":0,\"failed\":0,\"missed\":1,\"due\":0");
        expect_bucket(due_time_ms + 2 * HOUR_MS, "\"success\":0,\"running\":0,\"failed\":0,\"missed\":1,\"due\":0");
        expect_bucket(due_time_ms + 3 * HOUR_MS, "\"success\":0,\"running\":0,\"failed\":0,\"missed\":0,\"due\":0");
        api_reloaded(world.api, state_applied(world.f->state));
    }
}

static void what_is_due(void **state)
{
    static const char *const schedules[] = {"\"0 * * * *\"", "\"0 * * * *\"", "\"* * * * *\"", "\"@every 30s\"",
                                            "\"@manually\""};
    char body[256];
    (void)state;
    world.wall_ms = (clock_system.wall_ms(clock_system.arg) / HOUR_MS + 1) * HOUR_MS;
    for (size_t i = 0; i < ARRAY_COUNT(schedules); i++) {
        (void)snprintf(body, sizeof body, "{\"name\":\"job-%zu\",\"schedule\":%s,\"command\":\"true\"}", i,
                       schedules[i]);
        ask(METHOD_POST, "/api/v1/jobs", NULL, body);
        expect(201, NULL);
    }
    const int64_t now_ms = world.wall_ms;
    for (int i = 0; i < 2; i++) {
        ask_timeline(now_ms + HOUR_MS, now_ms + 30 * HOUR_MS, HOUR_MS);
        for (int64_t hour = 1; hour < 30; hour += 7)
            expect_bucket(now_ms + hour * HOUR_MS,
                          "\"success\":0,\"running\":0,\"failed\":0,\"missed\":0,\"due\":182"); /* 1 + 1 + 60 + 120 */
    }
    ask(METHOD_POST, "/api/v1/jobs/job-2/disable", NULL, NULL);
    ask_timeline(now_ms + HOUR_MS, now_ms + 3 * HOUR_MS, HOUR_MS);
    expect_bucket(now_ms + HOUR_MS, "\"success\":0,\"running\":0,\"failed\":0,\"missed\":0,\"due\":122");
}

static void bad_timelines(void **state)
{
    static const struct {
        int64_t from_ms, until_ms, step_ms;
        const char *words;
    } wrong[] = {
        {0, HOUR_MS, 1000, "60000"},
        {0, HOUR_MS, 90000, "a multiple of 60000"},
        {HOUR_MS, 0, HOUR_MS, "until must be after from"},
        {-8 * 24 * HOUR_MS, 0, HOUR_MS, "within 7 days"},
        {-TIMELINE_BUCKETS_MAX * MINUTE_MS - 1, 0, MINUTE_MS, "more than 1000 steps"},
    };
    (void)state;
    world.wall_ms = START_MS;
    for (size_t i = 0; i < ARRAY_COUNT(wrong); i++) {
        ask_timeline(START_MS + wrong[i].from_ms, START_MS + wrong[i].until_ms, wrong[i].step_ms);
        expect(400, wrong[i].words);
    }
    ask_timeline(START_MS - TIMELINE_BUCKETS_MAX * MINUTE_MS, START_MS, MINUTE_MS);
    expect(200, "buckets");
    ask(METHOD_GET, "/api/v1/timeline", NULL, NULL);
    expect(400, "send from, until and step_ms");
}

/* --- for some jobs --- */

static void only_the_jobs_of_the_scope(void **state)
{
    char header[sizeof "Bearer " + TOKEN_TEXT_SIZE];
    (void)state;
    struct id a = make_job("a"), b = make_job("etl-b");
    ask(METHOD_POST, "/api/v1/tokens", NULL, "{\"name\":\"etl\",\"role\":\"viewer\",\"name_prefix\":\"etl-\"}");
    (void)snprintf(header, sizeof header, "Bearer %.*s", TOKEN_TEXT_SIZE - 1, strstr(world.answer.body, "chr_"));
    const int64_t begin_ms = world.f->now_ms / HOUR_MS * HOUR_MS;
    run(&a, RUN_FAILED, "");
    run(&b, RUN_FAILED, "");
    run(&b, RUN_FAILED, "");
    ask_timeline(begin_ms, begin_ms + HOUR_MS, HOUR_MS);
    expect_bucket(begin_ms, "\"success\":0,\"running\":0,\"failed\":3,\"missed\":0,\"due\":0");
    world.token = header;
    ask_timeline(begin_ms, begin_ms + HOUR_MS, HOUR_MS);
    expect_bucket(begin_ms, "\"success\":0,\"running\":0,\"failed\":2,\"missed\":0,\"due\":0");
    ask(METHOD_GET, ATTENTION, NULL, NULL);
    expect(200, "\"counts\":{\"jobs\":1,\"enabled\":1,\"running\":0,\"attention\":1,\"health\":{");
    assert_null(strstr(world.answer.body, "\"job_name\":\"a\""));
    ask(METHOD_GET, "/api/v1/jobs/a/attention", NULL, NULL);
    expect(404, NULL);
    world.token = NULL;
}

/* If the backup fails, somebody must know. But lists of jobs do not show its job. */
static void the_job_of_the_backups(void **state)
{
    (void)state;
    struct id backup;
    struct job_spec spec = spec_named(BACKUP_JOB);
    spec.retry.max_attempts = 1;
    (void)create_job(world.f, &spec, &backup);
    publish();
    (void)make_job("a");
    run(&backup, RUN_FAILED, "");
    ask(METHOD_GET, ATTENTION, NULL, NULL);
    expect(200, "\"counts\":{\"jobs\":1,\"enabled\":1,\"running\":0,\"attention\":1,\"health\":{");
    ask(METHOD_GET, "/api/v1/jobs?overview=true", NULL, NULL);
    expect(200, "\"counts\":{\"all\":1,\"attention\":0,\"running\":0,\"paused\":0,\"health\":{");
}

/* Nobody asks again for the lines of an output that is too long for an answer. */
static void lines_of_long_output(void **state)
{
    static char line[1024];
    struct reading reading = {.is_complete = true, .total = 2 * OUTPUT_MAX};
    struct buffer out;
    (void)state;
    memset(line, 'x', sizeof line);
    line[sizeof line - 1] = '\n';
    buffer_init(&reading.out, OUTPUT_MAX);
    buffer_init(&out, 2 * OUTPUT_MAX);
    while (reading.out.size < OUTPUT_MAX)
        buffer_append(&reading.out, line, sizeof line);
    output_write_lines(&reading, &out);
    assert_non_null(strstr(out.data + out.size - 32, "],\"complete\":true}"));
    buffer_deinit(&out);
    buffer_deinit(&reading.out);
}

static void a_job_in_words(void **state)
{
    (void)state;
    ask(METHOD_POST, "/api/v1/jobs", NULL, "{\"name\":\"a\",\"schedule\":\"*/15 * * * *\",\"command\":\"true\"}");
    ask(METHOD_GET, "/api/v1/jobs/a?overview=true", NULL, NULL);
    expect(200, ",\"recent\":[],\"typical_ms\":null,\"placement_description\":\"any node\","
                "\"schedule_description\":\"every 15 minutes\",\"attention\":null,\"summary\":[");
    ask(METHOD_GET, "/api/v1/jobs/a", NULL, NULL);
    assert_null(strstr(world.answer.body, "typical_ms"));
    ask(METHOD_GET, "/api/v1/jobs/a?overview=true&fields=name", NULL, NULL);
    expect(400, "exclude each other");
    world.if_none_match = "\"1\"";
    ask(METHOD_GET, "/api/v1/jobs/a", NULL, NULL);
    expect(304, NULL);
    ask(METHOD_GET, "/api/v1/jobs/a?overview=true", NULL, NULL); /* which changes without the job */
    expect(200, "\"typical_ms\"");
}

/* --- lists --- */

#define LIST "/api/v1/jobs?overview=true"

/* One letter for each job. */
static void expect_jobs(const char *names)
{
    const cJSON *job;
    char found[32];
    size_t count = 0;
    expect(200, NULL);
    cJSON *page = cJSON_Parse(world.answer.body);
    cJSON_ArrayForEach(job, cJSON_GetObjectItemCaseSensitive(page, "jobs")) {
        assert_true(count + 1 < sizeof found);
        found[count++] = cJSON_GetObjectItemCaseSensitive(job, "name")->valuestring[0];
    }
    found[count] = '\0';
    assert_string_equal(found, names);
    cJSON_Delete(page);
}

static void ask_next(const char *path)
{
    char next[256];
    cJSON *page = cJSON_Parse(world.answer.body);
    const cJSON *cursor = cJSON_GetObjectItemCaseSensitive(page, "next_cursor");
    assert_true(cJSON_IsString(cursor));
    (void)snprintf(next, sizeof next, "%s&cursor=%s", path, cursor->valuestring);
    cJSON_Delete(page);
    ask(METHOD_GET, next, NULL, NULL);
}

static void jobs_by_state(void **state)
{
    (void)state;
    struct id a = make_job("a"), b = make_job("b"), c = make_job("c");
    (void)make_job("d");
    ask(METHOD_PATCH, "/api/v1/jobs/d", NULL, "{\"tags\":{\"team\":\"etl\",\"env\":\"prod\"}}");
    run(&a, RUN_FAILED, "");
    run(&b, RUN_FAILED, "");
    run(&b, RUN_FAILED, "");
    run(&c, RUN_SUCCESS, "");
    (void)start_run(&c);
    ask(METHOD_POST, "/api/v1/jobs/d/disable", NULL, NULL);
    expect(200, NULL);
    ask(METHOD_GET, LIST, NULL, NULL);
    expect(200, "\"counts\":{\"all\":4,\"attention\":2,\"running\":1,\"paused\":1,\"health\":{");
    expect(200, "\"tags\":[\"env=prod\",\"team=etl\"]");
    expect(200, "\"typical_ms\":2000,");
    expect(200, "\"recent\":[{\"id\":\"exec_");
    expect(200, "\"attention\":{\"job_id\":");
    for (int i = 0; i < 2; i++) { /* the second list has kept the tags of the first */
        ask(METHOD_PATCH, "/api/v1/jobs/d", NULL, "{\"tags\":{\"team\":\"web\"}}");
        ask(METHOD_GET, LIST, NULL, NULL);
        expect(200, "\"tags\":[\"env=prod\",\"team=web\"]");
    }
    world.api->indexes.tags.took_ns = ALL_TAGS_SLOW_NS; /* as with many jobs: the next list gets the new tags */
    world.api->indexes.tags.learned_ns = 0;
    ask(METHOD_PATCH, "/api/v1/jobs/d", NULL, "{\"tags\":{\"team\":\"ops\"}}");
    ask(METHOD_GET, LIST, NULL, NULL);
    expect(200, "\"tags\":[\"env=prod\",\"team=web\"]");
    ask(METHOD_GET, LIST, NULL, NULL);
    expect(200, "\"tags\":[\"env=prod\",\"team=ops\"]");
    ask(METHOD_GET, LIST "&state=attention&limit=1", NULL, NULL);
    expect_jobs("b");
    ask_next(LIST "&state=attention&limit=1");
    expect_jobs("a");
    expect(200, "\"next_cursor\":null");
    ask(METHOD_GET, "/api/v1/jobs?state=running", NULL, NULL);
    expect_jobs("c");
    assert_null(strstr(world.answer.body, "\"counts\""));
    ask(METHOD_GET, "/api/v1/jobs?state=disabled", NULL, NULL);
    expect_jobs("d");
    ask(METHOD_GET, "/api/v1/jobs?state=paused", NULL, NULL);
    expect(400, "disabled");
    ask(METHOD_GET, "/api/v1/jobs?state=all&fields=name", NULL, NULL);
    expect_jobs("abcd");
    ask(METHOD_GET, "/api/v1/jobs?state=attention&name=a", NULL, NULL);
    expect_jobs("a");
}

static void bad_states(void **state)
{
    static const char *const wrong[][2] = {
        {"state=late", "is all, attention, running or disabled"},
        {"state=running&sort=name", "has an order of its own"},
        {"overview=true&fields=name", "exclude each other"},
        {"overview=1", "overview"},
    };
    char path[128];
    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(wrong); i++) {
        (void)snprintf(path, sizeof path, "/api/v1/jobs?%s", wrong[i][0]);
        ask(METHOD_GET, path, NULL, NULL);
        expect(400, wrong[i][1]);
    }
}

static void runs_with_the_usual_duration(void **state)
{
    (void)state;
    struct id a = make_job("a"), b = make_job("b");
    run(&a, RUN_SUCCESS, "");
    (void)start_run(&a);
    ask(METHOD_GET, "/api/v1/executions?overview=true&status=running", NULL, NULL);
    expect(200, "\"typical_ms\":2000}],\"next_cursor\":null}");
    ask(METHOD_GET, "/api/v1/jobs/a/executions?overview=true&status=success", NULL, NULL);
    expect(200, "\"typical_ms\":2000}],\"next_cursor\":null}");
    run(&b, RUN_FAILED, "");
    ask(METHOD_GET, "/api/v1/executions?overview=true&limit=1", NULL, NULL);
    expect(200, "\"typical_ms\":null}],");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, world_setup, world_teardown)
    const struct CMUnitTest tests[] = {
        TEST(failing_jobs),
        TEST(since_the_first_failure),
        TEST(slow_runs),
        TEST(missed_times),
        TEST(runs_by_the_hour),
        TEST(what_is_due),
        TEST(bad_timelines),
        TEST(only_the_jobs_of_the_scope),
        TEST(a_job_in_words),
        TEST(jobs_by_state),
        TEST(bad_states),
        TEST(runs_with_the_usual_duration),
        TEST(the_job_of_the_backups),
        TEST(lines_of_long_output),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
