/* Explain over every result, from the rows that the state has. 2027-01-15 is a Friday. */
#include "../../state/fixture.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/clock.h"
#include "lib/base/zoneinfo.h"
#include "node/api/jobs/explain.h"

static int64_t ms_of(const char *time)
{
    int64_t ms;
    OK(time_parse(time, strlen(time), &ms, &failure));
    return ms;
}

static struct {
    struct fixture *f;
    struct id id;
    uint64_t serial;
    uint32_t version;
    struct placement_node node;
} job;

static void set_clock(const char *time)
{
    job.f->now_ms = job.f->mark_ms = ms_of(time);
}

/* Creates or changes the job "a"; `fields` follow the schedule in its document. */
static void save(const char *schedule, const char *zone, const char *fields)
{
    char document[512];
    struct command_origin ops = {.principal = "ops"};
    struct buffer command = command_buffer();
    struct job_spec spec = spec_named("a");
    (void)snprintf(spec.timezone, sizeof spec.timezone, "%s", zone);
    spec.schedules[0] = schedule;
    (void)snprintf(document, sizeof document, "{\"name\":\"a\",\"schedule\":\"%s\",\"timezone\":\"%s\"%s}", schedule,
                   zone, fields);
    struct job_put put = {.id = job.id,
                          .expected_version = job.version,
                          .resets_mark = true,
                          .mark_ms = job.f->now_ms,
                          .spec = spec,
                          .document = {document, strlen(document)}};
    job_put_encode(&put, &command);
    command_raise(&command, &ops);
    struct apply_result result = fixture_apply(job.f, &command);
    assert_int_equal(result.status, STATUS_OK);
    job.version = result.version;
}

static int setup(void **state)
{
    int failed = fixture_setup(state);
    job.f = *state;
    job.id = fixture_id(job.f);
    job.version = 0;
    job.serial = 1;
    job.node = node_up(job.f, "n1", 1);
    set_clock("2027-01-15T08:10:00Z");
    save("0 * * * *", "UTC", "");
    return failed;
}

/* The answers about a time; the caller frees them. */
static cJSON *explain(const char *at)
{
    struct explain_query query = {
        .zones = {.load = zoneinfo_load, .nearest = zoneinfo_nearest}, .job = "a", .now_ms = job.f->now_ms};
    struct state_view view;
    struct buffer out;
    cJSON *json = NULL;
    buffer_init(&out, 1 << 20);
    (void)snprintf(query.at, sizeof query.at, "%s", at);
    OK(state_view_begin(job.f->state, &view, &failure));
    OK(explain_write(&query, &view, &out, &failure));
    state_view_end(&view);
    OK(json_parse(out.data, out.size, &json, &failure));
    buffer_deinit(&out);
    return json;
}

static const char *member(const cJSON *answer, const char *name)
{
    const cJSON *value = cJSON_GetObjectItemCaseSensitive(answer, name);
    return cJSON_IsString(value) ? value->valuestring : "";
}

static void check(const cJSON *answer, const char *result, const char *reason, const char *words)
{
    assert_string_equal(member(answer, "result"), result);
    assert_string_equal(member(answer, "reason"), reason);
    if (strstr(member(answer, "detail"), words) == NULL)
        fail_msg("\"%s\" lacks \"%s\"", member(answer, "detail"), words);
}

/* Expects one answer. */
static void expect(const char *at, const char *result, const char *reason, const char *words)
{
    cJSON *json = explain(at), *answers = cJSON_GetObjectItemCaseSensitive(json, "answers");
    assert_int_equal(cJSON_GetArraySize(answers), 1);
    check(answers->child, result, reason, words);
    cJSON_Delete(json);
}

static struct id fire_now(const char *time, const struct placement_node *node)
{
    struct id run;
    set_clock(time);
    assert_int_equal(fire(job.f, job.serial, TRIGGER_SCHEDULE, node, &run).status, STATUS_OK);
    return run;
}

static void runs_and_skips(void **state)
{
    (void)state;
    struct id run = fire_now("2027-01-15T09:00:00Z", &job.node);
    expect("2027-01-15T09:00", "waiting", "", "waits for its node");
    struct run_report started = report_of(job.f, &run, REPORT_STARTED);
    assert_int_equal(report(job.f, &started).status, STATUS_OK);
    expect("2027-01-15T09:00", "ran", "", "It runs on n1.");
    (void)fire_now("2027-01-15T10:00:00Z", &job.node);
    expect("2027-01-15T10:00:00Z", "skipped", "overlap", "Another run of the job was still running.");
    assert_int_equal(finish(job.f, &run, RUN_SUCCESS).status, STATUS_OK);
    expect("2027-01-15T10:00:00+01:00", "ran", "", "It ran on n1 and succeeded.");
    (void)fire_now("2027-01-15T11:00:00Z", NULL);
    expect("2027-01-15T11:00", "waiting", "capacity",
           "or the last quarter is reserved for jobs and teams that use fewer.");
}

static void a_run_by_hand_counts(void **state)
{
    struct id run;
    (void)state;
    set_clock("2027-01-15T08:30:20Z");
    assert_int_equal(trigger(job.f, &job.id, false, &job.node, &run).status, STATUS_OK);
    assert_int_equal(cancel(job.f, &run, REASON_USER).status, STATUS_OK);
    assert_int_equal(finish(job.f, &run, RUN_CANCELLED).status, STATUS_OK);
    cJSON *json = explain("2027-01-15T08:30");
    const cJSON *answer = cJSON_GetObjectItemCaseSensitive(json, "answers")->child;
    assert_string_equal(member(answer, "time"), "2027-01-15T08:30:20.000Z");
    assert_int_equal(strncmp(member(answer, "execution"), "exec_", 5), 0);
    cJSON_Delete(json);
}

/* As with placement `all`, or after a replay: the run that did its work decides. */
static void several_runs_of_one_due_time(void **state)
{
    (void)state;
    struct id first = fire_now("2027-01-15T09:00:00Z", &job.node);
    assert_int_equal(finish(job.f, &first, RUN_FAILED).status, STATUS_OK);
    assert_int_equal(cancel(job.f, &first, REASON_USER).status, STATUS_OK); /* no further attempt */
    struct trigger_run again = {.job = job.id, .execution = fixture_id(job.f), .node = job.node};
    struct trigger_cause cause = {.trigger = TRIGGER_REPLAY,
                                  .scheduled_ms = ms_of("2027-01-15T09:00:00Z"),
                                  .job_version = 1,
                                  .executor = "shell"};
    struct buffer command = command_buffer();
    trigger_run_encode(&again, &command);
    trigger_cause_encode(&cause, &command);
    assert_int_equal(fixture_apply(job.f, &command).status, STATUS_OK);
    struct run_report started = report_of(job.f, &again.execution, REPORT_STARTED);
    assert_int_equal(report(job.f, &started).status, STATUS_OK);
    assert_int_equal(finish(job.f, &again.execution, RUN_SUCCESS).status, STATUS_OK);
    cJSON *json = explain("2027-01-15T09:00");
    const cJSON *answer = cJSON_GetObjectItemCaseSensitive(json, "answers")->child;
    char text[ID_TEXT_SIZE];
    id_format(EXECUTION_ID_PREFIX, &again.execution, text);
    check(answer, "ran", "", "succeeded");
    assert_string_equal(member(answer, "execution"), text);
    assert_int_equal(cJSON_GetArraySize(cJSON_GetObjectItemCaseSensitive(answer, "executions")), 2);
    cJSON_Delete(json);
}

static void drop(const char *until, const char *first, const char *last, uint64_t count, enum reason reason)
{
    struct decided_range range = {.first_ms = ms_of(first), .last_ms = ms_of(last), .count = count, .reason = reason};
    set_clock(until);
    struct decision decision = {.serial = job.serial,
                                .job_version = job.version,
                                .from_mark_ms = marks_of(job.f, job.serial).mark_ms,
                                .to_mark_ms = job.f->now_ms,
                                .range_count = count > 0,
                                .ranges = &range};
    assert_int_equal(decide(job.f, &decision, NULL).status, STATUS_OK);
}

static void put_resource(enum resource_kind kind, const char *name, const char *document)
{
    struct buffer command = command_buffer();
    struct resource_put put = {.kind = kind, .document = {document, strlen(document)}};
    (void)snprintf(put.name, sizeof put.name, "%s", name);
    resource_put_encode(&put, &command);
    assert_int_equal(fixture_apply(job.f, &command).status, STATUS_OK);
}

static void outages_pauses_and_calendars(void **state)
{
    (void)state;
    put_resource(RESOURCE_CALENDAR, "holidays", "{\"days\":[\"2027-01-16\"]}");
    save("0 * * * *", "UTC", ",\"tags\":{\"team\":\"db\"},\"exclude\":[\"holidays\"]");
    put_resource(RESOURCE_PAUSE, "p1",
                 "{\"tags\":{\"team\":\"db\"},\"from\":\"2027-01-15T13:00:00Z\",\"until\":\"2027-01-15T15:30:00Z\","
                 "\"reason\":\"new disks\"}");
    put_resource(RESOURCE_PAUSE, "p2", "{\"jobs\":[\"b\"],\"from\":\"2027-01-15T09:00:00Z\"}");
    expect("2027-01-15T14:00", "future", "paused", "A pause covers the job. Reason of the pause: new disks");
    expect("2027-01-15T16:00", "future", "", "The job is due then.");
    expect("2027-01-16T09:00", "future", "calendar", "Calendar: \"holidays\".");
    drop("2027-01-15T12:30:00Z", "2027-01-15T09:00:00Z", "2027-01-15T12:00:00Z", 4, REASON_MISSED);
    expect("2027-01-15T11:00", "dropped", "missed", "The job could not run in time");
    drop("2027-01-15T15:00:00Z", "2027-01-15T13:00:00Z", "2027-01-15T15:00:00Z", 3, REASON_PAUSED);
    expect("2027-01-15T14:00", "dropped", "paused", "new disks");
    drop("2027-01-16T01:00:00Z", "2027-01-16T00:00:00Z", "2027-01-16T01:00:00Z", 2, REASON_CALENDAR);
    expect("2027-01-16T01:00", "dropped", "calendar", "\"holidays\"");
}

static void an_edit_counts_from_its_moment(void **state)
{
    (void)state;
    expect("2027-01-15T08:00", "not_a_slot", "not_created", "The job was created at 2027-01-15 08:10.");
    drop("2027-01-15T10:20:00Z", "2027-01-15T09:00:00Z", "2027-01-15T10:00:00Z", 2, REASON_IGNORED);
    save("30 12-18 * * MON-FRI", "UTC", "");
    expect("2027-01-15T09:30", "not_a_slot", "schedule", "The schedule leaves out this minute.");
    expect("2027-01-15T10:00", "dropped", "ignore_missed", "ignores missed runs");
    expect("2027-01-15T11:30", "not_a_slot", "schedule", "The schedule leaves out this hour.");
    expect("2027-01-16T12:30", "not_a_slot", "schedule", "The schedule leaves out this day.");
    expect("2027-01-15T12:30", "future", "", "due then");
    cJSON *json = explain("2027-01-15T10:30");
    const cJSON *answer = cJSON_GetObjectItemCaseSensitive(json, "answers")->child;
    assert_string_equal(member(answer, "before"), "2027-01-15T10:00:00.000Z"); /* of the old version */
    assert_string_equal(member(answer, "after"), "2027-01-15T12:30:00.000Z");
    cJSON_Delete(json);
}

static void says_who_disabled_it(void **state)
{
    struct buffer command = command_buffer();
    struct command_origin ops = {.principal = "ops"};
    (void)state;
    set_clock("2027-01-15T08:40:00Z");
    job_enable_encode(&(struct job_enable){.id = job.id, .enabled = false}, &command);
    command_raise(&command, &ops);
    assert_int_equal(fixture_apply(job.f, &command).status, STATUS_OK);
    expect("2027-01-15T09:00", "not_a_slot", "disabled", "ops disabled the job at 2027-01-15 08:40.");
}

static void bounds(void **state)
{
    (void)state;
    save("0 * * * *", "UTC", ",\"start_at\":\"2027-01-16T00:00:00Z\",\"end_at\":\"2027-01-17T00:00:00Z\"");
    expect("2027-01-15T23:00", "not_a_slot", "start_at", "The job starts at 2027-01-16 00:00");
    expect("2027-01-16T00:00", "future", "", "due then");
    expect("2027-01-17T00:00", "not_a_slot", "end_at", "The job ended at 2027-01-17 00:00");
    save("@manually", "UTC", "");
    expect("2027-01-17T00:00", "not_a_slot", "schedule", "The job has no schedule (@manually).");
}

static void clock_changes(void **state)
{
    (void)state;
    save("30 2 * * *", "Europe/Berlin", "");
    expect("2027-03-28T02:30", "not_a_slot", "clock_change",
           "The clock skipped this time: it jumped forward at 2027-03-28 03:00, when the job is due instead.");
    expect("2027-03-28T03:00", "future", "", "due then");
    cJSON *json = explain("2027-10-31T02:30"), *answers = cJSON_GetObjectItemCaseSensitive(json, "answers");
    assert_int_equal(cJSON_GetArraySize(answers), 2);
    check(answers->child, "future", "", "due then");
    check(answers->child->next, "not_a_slot", "clock_change", "The clock shows this time twice");
    assert_string_equal(member(answers->child->next, "time_local"), "2027-10-31T02:30:00.000+01:00");
    cJSON_Delete(json);
}

static void what_has_left_is_unknown(void **state)
{
    (void)state;
    set_clock("2027-01-15T09:00:01Z");
    expect("2027-01-15T09:00", "waiting", "", "the leader has not decided about it yet");
    drop("2027-01-15T09:30:00Z", "2027-01-15T09:00:00Z", "2027-01-15T09:00:00Z", 0, REASON_MISSED);
    expect("2027-01-15T09:00", "unknown", "", "retention has deleted its run");
    for (int i = 0; i <= JOB_VERSIONS_KEPT; i++)
        save("0 * * * *", "UTC", "");
    expect("2027-01-15T08:20", "unknown", "", "is no longer stored");
}

static void a_minute_may_hold_several_due_times(void **state)
{
    (void)state;
    save("*/20 * * * * *", "UTC", "");
    cJSON *json = explain("2027-01-15T12:00");
    assert_int_equal(cJSON_GetArraySize(cJSON_GetObjectItemCaseSensitive(json, "answers")), 3);
    cJSON_Delete(json);
    expect("2027-01-15T12:00:20", "future", "", "due then");
    expect("2027-01-15T12:00:21", "not_a_slot", "schedule", "this second");
}

static void other_texts_are_refused(void **state)
{
    static const char *const texts[] = {"", "yesterday", "2027-01-15", "2027-13-15T12:00", "2027-01-15T12:00:00 1"};
    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(texts); i++) {
        struct explain_query query = {.zones = {.load = zoneinfo_load}, .job = "a"};
        struct state_view view;
        struct buffer out;
        buffer_init(&out, 1 << 20);
        (void)snprintf(query.at, sizeof query.at, "%s", texts[i]);
        OK(state_view_begin(job.f->state, &view, &failure));
        assert_int_equal(explain_write(&query, &view, &out, &failure), STATUS_MALFORMED);
        state_view_end(&view);
        buffer_deinit(&out);
    }
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, fixture_teardown)
    const struct CMUnitTest tests[] = {
        TEST(runs_and_skips),
        TEST(a_run_by_hand_counts),
        TEST(several_runs_of_one_due_time),
        TEST(outages_pauses_and_calendars),
        TEST(an_edit_counts_from_its_moment),
        TEST(says_who_disabled_it),
        TEST(bounds),
        TEST(clock_changes),
        TEST(what_has_left_is_unknown),
        TEST(a_minute_may_hold_several_due_times),
        TEST(other_texts_are_refused),
    };
    return RUN_ON_BACKENDS("explain", tests);
}
