/* The work of the event loop for a request must grow linearly with its size: while a node works on one request, it
 * neither schedules nor answers its cluster. The test counts text comparisons, because cJSON searches objects with
 * strcmp. It also counts the reads of the store: a request about one thing must not read all others. */
#include "world.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/limits.h"
#include "node/api/request/context.h"
#include "state/rounds/read.h"

static uint64_t compared, searched;

/* Replaces the function of the C library, also for cJSON. */
__attribute__((visibility("default"))) int strcmp(const char *a, const char *b)
{
    compared++;
    for (; *a != '\0' && *a == *b; a++)
        b++;
    return (unsigned char)*a - (unsigned char)*b;
}

const char *__real_synonym_find_misspelt(const char *word, const char *const *known);
const char *__wrap_synonym_find_misspelt(const char *word, const char *const *known);
const char *__wrap_synonym_find_misspelt(const char *word, const char *const *known)
{
    searched++;
    return __real_synonym_find_misspelt(word, known);
}

static atomic_uint reads; /* the thread pool reads too */

typeof(store_get) __real_store_get, __wrap_store_get;
enum status __wrap_store_get(struct store_txn *txn, uint32_t table, struct bytes key, struct bytes *ret,
                             struct error *err)
{
    reads++;
    return __real_store_get(txn, table, key, ret, err);
}

typeof(store_cursor_move) __real_store_cursor_move, __wrap_store_cursor_move;
enum status __wrap_store_cursor_move(struct store_cursor *cursor, int32_t op, struct bytes seek, struct bytes *ret_key,
                                     struct bytes *ret_value, struct error *err)
{
    reads++;
    return __real_store_cursor_move(cursor, op, seek, ret_key, ret_value, err);
}

/* A plan calls these two functions of the HTTP server, which the test lacks. */
typeof(http_body_take) __wrap_http_body_take;
char *__wrap_http_body_take(struct http_server *server, const struct http_request *request)
{
    (void)server;
    return strndup(request->body.data, request->body.size);
}

typeof(http_token_live) __wrap_http_token_live;
bool __wrap_http_token_live(const struct http_server *server, struct http_token token)
{
    (void)server;
    (void)token;
    return true;
}

/* The "%" in the body is replaced by `count` members. */
static uint64_t work_of(enum http_method method, const char *path, const char *format, int count, int status,
                        const char *words)
{
    struct buffer body;
    const char *place = strchr(format, '%');
    buffer_init(&body, 1 << 20);
    buffer_append(&body, format, (size_t)(place - format));
    for (int i = 0; i < count; i++)
        buffer_appendf(&body, "%s\"member_%d\":\"%d\"", i > 0 ? "," : "", i, i);
    buffer_append_string(&body, place + 1);
    assert_int_equal(body.failed, STATUS_OK);
    uint64_t before = compared;
    ask(method, path, NULL, body.data);
    uint64_t work = compared - before;
    expect(status, words);
    buffer_deinit(&body);
    return work;
}

static void check_growth(enum http_method method, const char *path, const char *format, int most, int status,
                         const char *words)
{
    uint64_t few = work_of(method, path, format, most / 10, status, words);
    uint64_t many = work_of(method, path, format, most, status, words);
    if (many > 15 * few)
        fail_msg("%s: %llu comparisons for %d members, %llu for %d", format, (unsigned long long)few, most / 10,
                 (unsigned long long)many, most);
}

static void test_comparisons(void **state)
{
    (void)state;
    cJSON *object = cJSON_CreateObject();
    assert_non_null(cJSON_AddTrueToObject(object, "a"));
    uint64_t before = compared;
    assert_non_null(cJSON_GetObjectItemCaseSensitive(object, "a"));
    assert_true(compared > before); /* otherwise strcmp was not replaced */
    cJSON_Delete(object);
}

static void test_members(void **state)
{
    static const char env[] = "{\"config\":{\"env\":{%}}}", unknown[] = "{%}";
    (void)state;
    (void)make_job("a");
    check_growth(METHOD_PATCH, "/api/v1/jobs/a", env, 1000, 200, NULL);
    check_growth(METHOD_PATCH, "/api/v1/jobs/a", env, 1000, 200, NULL); /* the job already has as many */
    check_growth(METHOD_PATCH, "/api/v1/jobs/a?dry_run=true", env, 1000, 200, NULL);
    check_growth(METHOD_POST, "/api/v1/jobs/a/trigger", env, 1000, 202, NULL);
    check_growth(
        METHOD_PUT, "/api/v1/jobs/a",
        "{\"name\":\"a\",\"schedule\":\"@manually\",\"executor\":\"shell\",\"config\":{\"command\":\"true\",\"env\":{%}}}",
        1000, 200, NULL);
    check_growth(METHOD_PATCH, "/api/v1/jobs/a", unknown, JSON_MEMBERS_MAX, 422, "unknown field");
    check_growth(METHOD_POST, "/api/v1/jobs", unknown, JSON_MEMBERS_MAX, 422, "unknown field");
    check_growth(METHOD_POST, "/api/v1/schedules/validate", unknown, JSON_MEMBERS_MAX, 422, "unknown field");
    check_growth(METHOD_PATCH, "/api/v1/jobs/a", "{\"tags\":{%}}", JSON_MEMBERS_MAX, 422, "at most 64 tags");
    check_growth(METHOD_PATCH, "/api/v1/jobs/a", "{\"placement\":{\"tags\":{%}}}", JSON_MEMBERS_MAX, 422,
                 "at most 16 tags");
}

/* A request with more members than any option takes is refused before further work. */
static void test_too_many_members(void **state)
{
    (void)state;
    (void)make_job("a");
    static const char *const formats[] = {"{\"config\":{\"env\":{%}}}", "{%}"};
    for (size_t i = 0; i < sizeof formats / sizeof formats[0]; i++) {
        uint64_t work = 0;
        work +=
            work_of(METHOD_PATCH, "/api/v1/jobs/a", formats[i], JSON_MEMBERS_MAX + 1, 413, "more than 4096 members");
        work += work_of(METHOD_POST, "/api/v1/jobs/a/trigger", formats[i], JSON_MEMBERS_MAX + 1, 413,
                        "more than 4096 members");
        assert_true(work < 1000);
    }
}

/* Errors that are not listed are only counted, without a search for a similar name. */
static void test_unknown_fields(void **state)
{
    (void)state;
    (void)make_job("a");
    searched = 0;
    (void)work_of(METHOD_PATCH, "/api/v1/jobs/a", "{%}", API_FIELD_ERRORS_MAX, 422, "and 19 more");
    uint64_t few = searched;
    (void)work_of(METHOD_PATCH, "/api/v1/jobs/a", "{%}", 1000, 422, "and 999 more");
    assert_true(few > 0);
    assert_int_equal(searched - few, few);
}

/* --- reads of the store --- */

enum { OTHERS = 30 };

static unsigned reads_of(enum http_method method, const char *path, const char *body, const char *words)
{
    const unsigned before = reads;
    ask(method, path, NULL, body);
    expect(200, words);
    return reads - before;
}

static void create(const char *name, const char *fields)
{
    char body[256];
    (void)snprintf(body, sizeof body, "{\"name\":\"%s\",\"command\":\"true\",%s}", name, fields);
    ask(METHOD_POST, "/api/v1/jobs", NULL, body);
    expect(201, NULL);
}

static void create_others(const char *prefix)
{
    for (int i = 0; i < OTHERS; i++) {
        char name[32];
        (void)snprintf(name, sizeof name, "%s-%d", prefix, i);
        create(name, "\"schedule\":\"@daily\"");
    }
}

static void test_a_forecast_or_plan_reads_only_related_jobs(void **state)
{
    static const char forecast[] = "/api/v1/forecast?job=second";
    static const char plan[] = "{\"jobs\":[{\"name\":\"first\",\"command\":\"true\",\"schedule\":\"@weekly\"}]}";
    (void)state;
    create("first", "\"schedule\":\"@daily\"");
    create("second", "\"depends_on\":[\"first\"]");
    create_others("early");
    const unsigned of_forecast = reads_of(METHOD_GET, forecast, NULL, "\"second\"");
    const unsigned of_plan = reads_of(METHOD_POST, "/api/v1/plans", plan, "second");

    create_others("late");
    assert_in_range(reads_of(METHOD_GET, forecast, NULL, "\"second\""), 1, of_forecast);
    assert_in_range(reads_of(METHOD_POST, "/api/v1/plans", plan, "second"), 1, of_plan);
}

static void start_runs(const char *path, int count)
{
    for (int i = 0; i < count; i++) {
        ask(METHOD_POST, path, NULL, "{\"force\":true}");
        expect(202, NULL);
    }
}

static void test_a_lock_reads_no_run_of_other_jobs(void **state)
{
    (void)state;
    create("other", "\"schedule\":\"@manually\",\"concurrency\":\"allow\"");
    create("user", "\"schedule\":\"@manually\",\"locks\":[\"disk\"]");
    start_runs("/api/v1/jobs/other/trigger", 1);
    start_runs("/api/v1/jobs/user/trigger", 1);
    const unsigned few = reads_of(METHOD_GET, "/api/v1/locks/disk", NULL, "\"waiters\":[\"exec_");

    start_runs("/api/v1/jobs/other/trigger", OTHERS);
    assert_int_equal(reads_of(METHOD_GET, "/api/v1/locks/disk", NULL, "\"waiters\":[\"exec_"), few);
}

/* The reads for each further open run of a job with one set. */
static unsigned reads_per_run(const char *path)
{
    create("sets", "\"schedule\":\"@manually\",\"concurrency\":\"allow\",\"each\":[{\"n\":\"1\"}]");
    start_runs("/api/v1/jobs/sets/trigger", 1);
    const unsigned few = reads_of(METHOD_GET, path, NULL, NULL);

    start_runs("/api/v1/jobs/sets/trigger", OTHERS);
    return (reads_of(METHOD_GET, path, NULL, NULL) - few) / OTHERS;
}

static void test_a_filter_of_open_runs_reads_each_key_and_row_once(void **state)
{
    (void)state;
    assert_int_equal(reads_per_run("/api/v1/jobs/sets/executions?status=running"), 2);
}

static void test_a_lone_run_is_read_once_to_find_its_round(void **state)
{
    struct state_view view;
    struct round round;
    struct id run;
    (void)state;
    const struct id job = make_job("lone");
    assert_int_equal(trigger(world.f, &job, false, &(struct placement_node){.name = ""}, &run).status, STATUS_OK);

    OK(state_view_begin(world.f->state, &view, &failure));
    const unsigned before = reads;
    OK(state_find_round(&view, &run, &round, &failure));
    assert_int_equal(reads - before, 3); /* among rounds, ended runs and open runs */
    state_view_end(&view);
    assert_true(round.is_single);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_comparisons, world_setup, world_teardown),
        cmocka_unit_test_setup_teardown(test_members, world_setup, world_teardown),
        cmocka_unit_test_setup_teardown(test_too_many_members, world_setup, world_teardown),
        cmocka_unit_test_setup_teardown(test_unknown_fields, world_setup, world_teardown),
        cmocka_unit_test_setup_teardown(test_a_forecast_or_plan_reads_only_related_jobs, world_setup, world_teardown),
        cmocka_unit_test_setup_teardown(test_a_lock_reads_no_run_of_other_jobs, world_setup, world_teardown),
        cmocka_unit_test_setup_teardown(test_a_filter_of_open_runs_reads_each_key_and_row_once, world_setup,
                                        world_teardown),
        cmocka_unit_test_setup_teardown(test_a_lone_run_is_read_once_to_find_its_round, world_setup, world_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
