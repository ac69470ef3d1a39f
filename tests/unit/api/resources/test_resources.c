/* Calendars, locks and pauses over a real state: documents, versions, users, repeated requests. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "../world.h"

/* A refusal with exactly this field and these words. */
static void expect_refused(const char *field, const char *words)
{
    char pointer[128];
    (void)snprintf(pointer, sizeof pointer, "{\"field\":\"%s\"", field);
    expect(422, pointer);
    expect(422, words);
}

static void calendars_are_checked(void **state)
{
    static const struct {
        const char *body, *field, *words;
    } wrong[] = {
        {"{\"timezone\":\"Europe/Berlim\"}", "/timezone", "Europe/Berlin"},
        {"{\"days\":[\"2027-02-30\"]}", "/days/0", "must be a day such as"},
        {"{\"weekly\":[{\"days\":\"MON\",\"from\":\"08:00\",\"to\":\"08:00\"}]}", "/weekly/0", "are equal"},
        {"{\"periods\":[{\"from\":\"2027-01-02T00:00:00Z\",\"to\":\"2027-01-01T00:00:00Z\"}]}", "/periods/0", "ends"},
        {"{\"periods\":[{\"from\":\"2027-01-01T00:00:00Z\",\"to\":\"2027-01-02T00:00:00Z\",\"why\":1}]}",
         "/periods/0/why", "unknown field"},
        {"{\"dayz\":[]}", "/dayz", "did you mean \\\"days\\\""},
        {"{\"name\":\"other\"}", "/name", "the one in the path"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        ask(METHOD_PUT, "/api/v1/calendars/holidays", NULL, wrong[i].body);
        expect_refused(wrong[i].field, wrong[i].words);
        assert_int_equal(world.proposals, 0);
    }
    ask(METHOD_PUT, "/api/v1/calendars/no%20name", NULL, "{}");
    expect(422, "/name");
}

static void calendars_have_versions(void **state)
{
    (void)state;
    ask(METHOD_GET, "/api/v1/calendars/holidays", NULL, NULL);
    expect(404, "there is no calendar \\\"holidays\\\"");
    ask(METHOD_PUT, "/api/v1/calendars/holidays?dry_run=true", NULL, "{\"days\":[\"12-25\"]}");
    expect(200, "{\"name\":\"holidays\",\"timezone\":null,\"days\":[\"12-25\"],\"weekly\":[],\"periods\":[]}");
    assert_int_equal(world.proposals, 0);
    ask(METHOD_PUT, "/api/v1/calendars/holidays", "\"1\"", "{\"days\":[\"12-25\"]}");
    expect(404, NULL);
    ask(METHOD_PUT, "/api/v1/calendars/holidays", NULL,
        "{\"days\":[\"12-25\"],\"periods\":[{\"from\":\"2027-01-01T01:00:00+01:00\",\"to\":\"2027-01-02T00:00:00Z\"}]}");
    expect(201,
           "\"periods\":[{\"from\":\"2027-01-01T00:00:00.000Z\",\"to\":\"2027-01-02T00:00:00.000Z\"}],\"version\":1,");
    expect_etag("\"1\"");
    assert_non_null(strstr(world.answer.headers, "Location: /api/v1/calendars/holidays\r\n"));
    ask(METHOD_PUT, "/api/v1/calendars/holidays", "\"2\"", "{}");
    expect(412, "is at version 1");
    world.if_none_match = "*";
    ask(METHOD_PUT, "/api/v1/calendars/holidays", NULL, "{}");
    expect(412, "already");
    world.if_none_match = NULL;
    ask(METHOD_PUT, "/api/v1/calendars/holidays", "\"1\"", "{\"timezone\":\"Europe/Berlin\",\"version\":1}");
    expect(200, "\"version\":2,");
    ask(METHOD_PUT, "/api/v1/calendars/holidays?dry_run=true", NULL, "{\"timezone\":\"Europe/Berlin\"}");
    expect_etag("\"2\""); /* nothing would change */
    ask(METHOD_GET, "/api/v1/calendars/holidays", NULL, NULL);
    expect(200, "{\"name\":\"holidays\",\"timezone\":\"Europe/Berlin\",\"days\":[],");
    ask(METHOD_DELETE, "/api/v1/calendars/holidays", "\"1\"", NULL);
    expect(412, NULL);
    ask(METHOD_DELETE, "/api/v1/calendars/holidays", NULL, NULL);
    expect(204, NULL);
    ask(METHOD_DELETE, "/api/v1/calendars/holidays", NULL, NULL);
    expect(404, NULL);
}

/* Another node changes it between the read and the write. */
static void a_version_that_was_seen_is_compared_again(void **state)
{
    (void)state;
    ask(METHOD_PUT, "/api/v1/locks/disk", NULL, "{}");
    expect(201, "\"capacity\":1");
    struct buffer *command = behind();
    *command = command_buffer();
    resource_put_encode(
        &(struct resource_put){
            .kind = RESOURCE_LOCK, .name = "disk", .document = {"{\"name\":\"disk\",\"capacity\":7}", 28}},
        command);
    ask(METHOD_PUT, "/api/v1/locks/disk", "\"1\"", "{\"capacity\":2}");
    expect(412, "is at version 2");
    ask(METHOD_PUT, "/api/v1/locks/disk", "*", "{\"capacity\":2}");
    expect(200, "\"version\":3");
}

static void calendars_in_use_stay(void **state)
{
    (void)state;
    ask(METHOD_PUT, "/api/v1/calendars/holidays", NULL, "{}");
    expect(201, NULL);
    struct job_put put = {.id = {{9}}, .spec = spec_named("report")};
    struct buffer command = command_buffer();
    put.spec.schedule_count = 0;
    put.spec.rules.exclude = (struct bytes){"holidays", sizeof "holidays"};
    put.document = (struct bytes){"{\"name\":\"report\"}", 17};
    job_put_encode(&put, &command);
    if (command_format_of(buffer_bytes(&command)) == COMMAND_FORMAT)
        command_raise(&command, NULL);
    assert_int_equal(fixture_apply(world.f, &command).status, STATUS_OK);
    ask(METHOD_DELETE, "/api/v1/calendars/holidays", NULL, NULL);
    expect(409, "a job names the calendar: report");
    assert_int_equal(world.proposals, 0);
}

static void locks_have_a_capacity(void **state)
{
    static const char *const wrong[] = {"0", "1001", "1.5", "\"many\"", "true"};
    char body[64];
    (void)state;
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        (void)snprintf(body, sizeof body, "{\"capacity\":%s}", wrong[i]);
        ask(METHOD_PUT, "/api/v1/locks/disk", NULL, body);
        expect_refused("/capacity", "from 1 to 1000");
    }
    (void)snprintf(body, sizeof body, "{\"capacity\":%d}", LOCK_CAPACITY_MAX);
    ask(METHOD_PUT, "/api/v1/locks/disk", NULL, body);
    expect(201, "{\"name\":\"disk\",\"capacity\":1000,\"version\":1,");
    expect(201, "\"holders\":[],\"waiters\":[]}");
}

static void pauses_are_checked(void **state)
{
    static const struct {
        const char *body, *field, *words;
    } wrong[] = {
        {"{\"jobs\":[]}", "/jobs", "names no job"},
        {"{\"jobs\":[\"nobody\"]}", "/jobs/0", "there is no job"},
        {"{\"jobs\":[1]}", "/jobs/0", "must be the name"},
        {"{\"jobs\":\"report\"}", "/jobs", "must be a list"},
        {"{\"tags\":{}}", "/tags", "has no tag"},
        {"{\"tags\":[\"a\"]}", "/tags", "must be an object"},
        {"{\"until\":\"2020-01-01T00:00:00Z\"}", "/until", "is in the past"},
        {"{\"from\":\"2999-01-02T00:00:00Z\",\"until\":\"2999-01-02T00:00:00Z\"}", "/until", "later than from"},
        {"{\"from\":\"noon\"}", "/from", "must be a time"},
        {"{\"job\":\"report\"}", "/job", "did you mean"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        ask(METHOD_POST, "/api/v1/pauses", NULL, wrong[i].body);
        expect_refused(wrong[i].field, wrong[i].words);
    }
}

static void pauses_have_limits(void **state)
{
    struct buffer body;
    (void)state;
    (void)make_job("a");
    for (int over = 0; over < 2; over++) {
        buffer_init(&body, 1 << 20);
        buffer_append_string(&body, "{\"jobs\":[\"a\"");
        for (int i = 1; i < PAUSE_JOBS_MAX + over; i++)
            buffer_append_string(&body, ",\"a\"");
        buffer_append_string(&body, "]}");
        ask(METHOD_POST, "/api/v1/pauses?dry_run=true", NULL, body.data);
        expect(over ? 422 : 200, over ? "at most 1000" : NULL);
        buffer_clear(&body);
        buffer_appendf(&body, "{\"reason\":\"%0*d\"}", PAUSE_REASON_MAX + over, 0);
        ask(METHOD_POST, "/api/v1/pauses", NULL, body.data);
        expect(over ? 422 : 201, over ? "longer than 1024" : NULL);
        buffer_deinit(&body);
    }
}

static void pauses_take_ids_of_jobs(void **state)
{
    char body[96], text[ID_TEXT_SIZE];
    struct id id;
    (void)state;
    id = make_job("report");
    id_format(JOB_ID_PREFIX, &id, text);
    (void)snprintf(body, sizeof body, "{\"jobs\":[\"%s\"]}", text);
    ask(METHOD_POST, "/api/v1/pauses", NULL, body);
    expect(201, "\"jobs\":[\"report\"]");
}

/* The id in the last answer. */
static void pause_path(char out[96])
{
    const char *id = strstr(world.answer.body, "pause_");
    assert_non_null(id);
    (void)snprintf(out, 96, "/api/v1/pauses/%.32s", id);
}

static void pauses_end_and_stay(void **state)
{
    char path[96], again[96];
    (void)state;
    (void)make_job("report");
    world.keys[1] = "once";
    ask(METHOD_POST, "/api/v1/pauses", NULL,
        "{\"jobs\":[\"report\"],\"from\":\"2026-01-01T00:00:00Z\",\"reason\":\"disk\"}");
    expect(201, "\"tags\":null,\"reason\":\"disk\",\"jobs\":[\"report\"],");
    expect(201, "\"state\":\"active\"");
    pause_path(path);
    ask(METHOD_POST, "/api/v1/pauses", NULL,
        "{\"jobs\":[\"report\"],\"from\":\"2026-01-01T00:00:00Z\",\"reason\":\"disk\"}");
    expect(201, NULL);
    pause_path(again);
    assert_string_equal(path, again);
    assert_non_null(strstr(world.answer.headers, "Idempotency-Replayed: true"));
    world.keys[1] = NULL;
    ask(METHOD_GET, path, NULL, NULL);
    expect(200, "\"until\":null,");
    expect(200, "\"version\":1,");
    ask(METHOD_DELETE, path, NULL, NULL);
    expect(204, NULL);
    ask(METHOD_GET, path, NULL, NULL);
    expect(200, "\"state\":\"ended\"");
    ask(METHOD_DELETE, path, NULL, NULL);
    expect(204, NULL);
    assert_int_equal(world.proposals, 0);

    ask(METHOD_POST, "/api/v1/pauses", NULL, "{\"from\":\"2999-01-01T00:00:00Z\"}");
    expect(201, "\"state\":\"planned\"");
    pause_path(path);
    ask(METHOD_DELETE, path, NULL, NULL);
    expect(204, NULL);
    ask(METHOD_GET, path, NULL, NULL);
    expect(404, NULL); /* it never was in force */
}

/* --- notifiers --- */

#define SHELL "\"executor\":\"shell\",\"config\":{\"command\":\"true\",\"env\":{\"API_TOKEN\":\"s3cret\"}}"

static void notifiers_are_checked(void **state)
{
    static const struct {
        const char *body, *field, *words;
    } wrong[] = {
        {"{" SHELL ",\"on\":[\"started\"]}", "/on", "must be a list of"},
        {"{" SHELL ",\"on\":[]}", "/on", "must be a list of"},
        {"{" SHELL ",\"on\":\"failed\"}", "/on", "must be a list of"},
        {"{" SHELL ",\"group_wait\":\"61m\"}", "/group_wait", "from 0s to 1h"},
        {"{" SHELL ",\"repeat\":\"often\"}", "/repeat", "true or false"},
        {"{" SHELL ",\"schedule\":\"@daily\"}", "/schedule", "a notifier has none"},
        {"{" SHELL ",\"tags\":{\"a b\":\"c\"}}", "/tags/a b", "a tag's key"},
        {"{\"on\":[\"failed\"]}", "/executor", "is required"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        ask(METHOD_PUT, "/api/v1/notifiers/ops", NULL, wrong[i].body);
        expect_refused(wrong[i].field, wrong[i].words);
    }
    world.refused_command = "true";
    ask(METHOD_PUT, "/api/v1/notifiers/ops", NULL, "{" SHELL "}");
    expect_refused("/config", "the executor does not like it");
}

static void notifiers_are_no_jobs_for_users(void **state)
{
    struct state_view view;
    struct error err;
    struct job_row row;
    struct job_spec spec;
    struct id id;
    char path[96], text[ID_TEXT_SIZE];
    (void)state;
    ask(METHOD_PUT, "/api/v1/notifiers/ops", NULL,
        "{" SHELL ",\"on\":[\"missed\",\"failed\"],\"tags\":{\"team\":\"a\"},\"group_wait\":\"0s\"}");
    expect(201, "{\"name\":\"ops\",\"description\":\"\",\"on\":[\"failed\",\"missed\"],\"tags\":{\"team\":\"a\"},");
    expect(201, "\"API_TOKEN\":\"********\"");
    expect(201, "\"repeat\":false,\"group_wait\":\"0\",\"version\":1,");
    assert_null(strstr(world.answer.body, "schedule"));
    assert_int_equal(state_view_begin(world.f->state, &view, &err), STATUS_OK);
    assert_int_equal(state_find_job(&view, "notifier:ops", 12, &id, &err), STATUS_OK);
    assert_int_equal(state_get_job(&view, &id, &row, &err), STATUS_OK);
    assert_int_equal(state_get_spec(&view, row.serial, &spec, &err), STATUS_OK);
    assert_int_equal(spec.rules.tells, 1 << EVENT_FAILED | 1 << EVENT_MISSED | 1 << EVENT_DELETED);
    assert_string_equal(spec.rules.tells_of.data, "team=a");
    assert_int_equal(spec.retry.max_attempts, 5);
    assert_int_equal(spec.concurrency, CONCURRENCY_ALLOW);
    state_view_end(&view);

    id_format(JOB_ID_PREFIX, &id, text);
    (void)snprintf(path, sizeof path, "/api/v1/jobs/%s", text);
    ask(METHOD_GET, path, NULL, NULL);
    expect(404, NULL);
    ask(METHOD_DELETE, "/api/v1/jobs/notifier:ops", NULL, NULL);
    expect(404, NULL);

    /* A masked secret that comes back stands for the stored one. */
    ask(METHOD_PUT, "/api/v1/notifiers/ops", "\"1\"",
        "{\"name\":\"ops\",\"executor\":\"shell\",\"config\":{\"command\":\"false\",\"env\":{\"API_TOKEN\":\"********\"}},"
        "\"version\":1,\"updated_by\":null}");
    expect(200, "\"version\":2,");
    assert_int_equal(state_view_begin(world.f->state, &view, &err), STATUS_OK);
    assert_int_equal(state_get_job(&view, &id, &row, &err), STATUS_OK);
    assert_non_null(memmem(row.document.data, row.document.size, "s3cret", 6));
    state_view_end(&view);
    ask(METHOD_DELETE, "/api/v1/notifiers/ops", NULL, NULL);
    expect(204, NULL);
    ask(METHOD_GET, "/api/v1/notifiers/ops", NULL, NULL);
    expect(404, NULL);
}

static void a_test_is_a_message(void **state)
{
    (void)state;
    ask(METHOD_POST, "/api/v1/notifiers/ops/test", NULL, NULL);
    expect(404, "there is no notifier");
    assert_int_equal(world.reads, 1);
    ask(METHOD_PUT, "/api/v1/notifiers/ops", NULL, "{" SHELL "}");
    expect(201, NULL);
    ask(METHOD_POST, "/api/v1/notifiers/ops/test", NULL, NULL);
    expect(202, "\"trigger\":\"notification\"");
    ask(METHOD_POST, "/api/v1/notifiers/ops/test", NULL, "{\"force\":true}");
    expect(422, "unknown field");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, world_setup, world_teardown)
    const struct CMUnitTest tests[] = {
        TEST(calendars_are_checked), TEST(calendars_have_versions), TEST(a_version_that_was_seen_is_compared_again),
        TEST(calendars_in_use_stay), TEST(locks_have_a_capacity),   TEST(pauses_are_checked),
        TEST(pauses_end_and_stay),   TEST(notifiers_are_checked),   TEST(notifiers_are_no_jobs_for_users),
        TEST(a_test_is_a_message),   TEST(pauses_have_limits),      TEST(pauses_take_ids_of_jobs),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
