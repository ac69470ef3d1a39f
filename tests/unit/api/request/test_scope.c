/* Roles for some jobs: the others answer 404, are missing from lists, and cannot be changed. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "../world.h"

#include "node/api/request/context.h"
#include "node/api/request/route.h"
#include "node/api/routes.h"

enum { HEADER_SIZE = sizeof "Bearer " + TOKEN_TEXT_SIZE, PATH_MAX_SIZE = 256 };

/* Jobs of both teams, and one run of each. */
static struct id own_run, other_run;
static char editor[HEADER_SIZE], by_prefix[HEADER_SIZE];

static void create(const char *name, const char *team)
{
    char body[256];
    (void)snprintf(
        body, sizeof body,
        "{\"name\":\"%s\",\"schedule\":\"@manually\",\"executor\":\"shell\",\"config\":{\"command\":\"true\"},"
        "\"tags\":{\"team\":\"%s\",\"env\":\"prod\"}}",
        name, team);
    ask(METHOD_POST, "/api/v1/jobs", NULL, body);
    expect(201, NULL);
}

static void make_token(const char *body, char header[HEADER_SIZE])
{
    ask(METHOD_POST, "/api/v1/tokens", NULL, body);
    expect(201, "\"token\":\"chr_");
    (void)snprintf(header, HEADER_SIZE, "Bearer %.*s", TOKEN_TEXT_SIZE - 1, strstr(world.answer.body, "chr_"));
}

static struct id start_run(const char *path)
{
    struct id id;
    ask(METHOD_POST, path, NULL, NULL);
    expect(202, "exec_");
    assert_true(id_parse(EXECUTION_ID_PREFIX, strstr(world.answer.body, "exec_"), strlen("exec_") + 26, &id));
    return id;
}

static int setup(void **state)
{
    if (world_setup(state) != 0)
        return -1;
    create("etl-own", "a");
    create("other", "b");
    own_run = start_run("/api/v1/jobs/etl-own/trigger");
    other_run = start_run("/api/v1/jobs/other/trigger");
    make_token("{\"name\":\"a\",\"role\":\"editor\",\"tags\":{\"team\":\"a\",\"env\":\"prod\"}}", editor);
    make_token("{\"name\":\"p\",\"role\":\"operator\",\"name_prefix\":\"etl-\"}", by_prefix);
    return 0;
}

/* Replaces the parameters of a pattern. */
static void path_of(const char *pattern, const char *job, const struct id *run, char out[PATH_MAX_SIZE])
{
    char id[ID_TEXT_SIZE];
    size_t used = 0;
    id_format(EXECUTION_ID_PREFIX, run, id);
    while (*pattern != '\0') {
        size_t size = strcspn(pattern, ":");
        used += (size_t)snprintf(out + used, PATH_MAX_SIZE - used, "%.*s", (int)size, pattern);
        pattern += size;
        if (*pattern == '\0')
            break;
        size = strcspn(pattern, "/");
        const char *value = strncmp(pattern, ":job", size) == 0         ? job
                            : strncmp(pattern, ":execution", size) == 0 ? id
                                                                        : "1";
        used += (size_t)snprintf(out + used, PATH_MAX_SIZE - used, "%s", value);
        pattern += size;
    }
}

/* Every route that names a job or a run, also one that is added later. */
static void paths_outside_are_missing(void **state)
{
    static const char body[] = "{\"name\":\"other\",\"schedule\":\"@manually\",\"command\":\"true\"}";
    const char *const tokens[] = {editor, by_prefix};
    char path[PATH_MAX_SIZE];
    uint32_t count = 0;
    (void)state;
    for (size_t i = 0; i < api_routes()->count * 2; i++) {
        const struct route *route = &api_routes()->items[i / 2];
        const bool has_job = strstr(route->pattern, "/v1/jobs/:job") != NULL;
        if ((!has_job && strstr(route->pattern, "/executions/:execution") == NULL) ||
            (i % 2 == 1 && (route->flags & ROUTE_ROLE) > ROLE_OPERATOR))
            continue;
        path_of(route->pattern, "other", &other_run, path);
        world.token = tokens[i % 2];
        ask(route->method, path, NULL, route->method == METHOD_PUT || route->method == METHOD_PATCH ? body : NULL);
        if ((route->flags & ROUTE_ROLE) > ROLE_EDITOR) /* the same for each job, so it reveals none */
            expect(403, "needs the role administrator");
        else
            expect(404, has_job ? "there is no job \\\"other\\\"" : "retention may have deleted it");
        count++;
    }
    assert_true(count > 40);
    world.token = NULL;
    ask(METHOD_GET, "/api/v1/jobs/other", NULL, NULL);
    expect(200, "\"version\":1,");
}

static void the_own_jobs_answer(void **state)
{
    char path[PATH_MAX_SIZE];
    (void)state;
    world.token = by_prefix;
    ask(METHOD_GET, "/api/v1/jobs/etl-own", NULL, NULL);
    expect(200, "\"name\":\"etl-own\"");
    path_of("/api/v1/executions/:execution", "", &own_run, path);
    ask(METHOD_GET, path, NULL, NULL);
    expect(200, NULL);
    ask(METHOD_POST, "/api/v1/jobs/etl-own/disable", NULL, NULL);
    expect(200, "\"enabled\":false");
    world.token = editor;
    ask(METHOD_PATCH, "/api/v1/jobs/etl-own", NULL, "{\"description\":\"new\"}");
    expect(200, "\"updated_by\":\"a\"");
    ask(METHOD_DELETE, "/api/v1/jobs/etl-own", NULL, NULL);
    expect(204, NULL);
}

static void lists_have_the_own_jobs(void **state)
{
    static const char *const lists[] = {"/api/v1/jobs", "/api/v1/jobs?sort=created_at", "/api/v1/jobs?fields=name",
                                        "/api/v1/executions", "/api/v1/executions?status=pending"};
    const char *const tokens[] = {editor, by_prefix};
    (void)state;
    for (size_t i = 0; i < 2 * sizeof lists / sizeof lists[0]; i++) {
        world.token = tokens[i % 2];
        ask(METHOD_GET, lists[i / 2], NULL, NULL);
        expect(200, "\"etl-own\"");
        assert_null(strstr(world.answer.body, "\"other\""));
    }
    ask(METHOD_GET, "/api/v1/executions?job=other", NULL, NULL);
    expect(404, "there is no job");
    world.token = NULL;
    ask(METHOD_GET, "/api/v1/executions", NULL, NULL);
    expect(200, "\"other\"");
}

/* The cursor of a page has a part of the next name, which may be another team's. */
static void cursors_tell_no_names(void **state)
{
    (void)state;
    create("p-secret", "b");
    create("q-own", "a");
    world.token = editor;
    ask(METHOD_GET, "/api/v1/jobs?fields=name&limit=1", NULL, NULL);
    expect(200, "[{\"name\":\"etl-own\"}],\"next_cursor\":\"bm8\"}"); /* n and o: the list, and "other" */
    ask(METHOD_GET, "/api/v1/jobs?fields=name&limit=1&cursor=bm8", NULL, NULL);
    expect(200, "[{\"name\":\"q-own\"}],\"next_cursor\":null}");
}

static void jobs_stay_in_the_scope(void **state)
{
    static const char outside[] = "outside of the scope of your token: tags team=a, env=prod";
    (void)state;
    world.token = editor;
    ask(METHOD_PATCH, "/api/v1/jobs/etl-own", NULL, "{\"tags\":{\"team\":\"b\"}}");
    expect(403, outside);
    ask(METHOD_POST, "/api/v1/jobs", NULL, "{\"name\":\"new\",\"schedule\":\"@manually\",\"command\":\"true\"}");
    expect(403, outside);
    ask(METHOD_POST, "/api/v1/jobs?dry_run=true", NULL,
        "{\"name\":\"new\",\"schedule\":\"@manually\",\"command\":\"true\"}");
    expect(403, outside);
    ask(METHOD_POST, "/api/v1/jobs", NULL,
        "{\"name\":\"new\",\"schedule\":\"@manually\",\"command\":\"true\",\"tags\":{\"env\":\"prod\",\"team\":\"a\",\"x\":\"y\"}}");
    expect(201, NULL);
    /* Another job exists only if the job depends on it already. */
    ask(METHOD_PATCH, "/api/v1/jobs/new", NULL, "{\"depends_on\":[\"other\"]}");
    expect(422, "there is no job \\\"other\\\"");
    world.token = NULL;
    ask(METHOD_PATCH, "/api/v1/jobs/new", NULL, "{\"depends_on\":[\"other\"]}");
    expect(200, NULL);
    world.token = editor;
    ask(METHOD_PATCH, "/api/v1/jobs/new", NULL, "{\"description\":\"with it\"}");
    expect(200, "\"depends_on\":[\"other\"]");
}

/* An administrator moves the job out of the scope while the editor changes it. */
static void a_job_that_left_is_not_changed(void **state)
{
    struct state_view view;
    struct error err;
    struct id id;
    (void)state;
    assert_int_equal(state_view_begin(world.f->state, &view, &err), STATUS_OK);
    assert_int_equal(state_find_job(&view, "etl-own", 7, &id, &err), STATUS_OK);
    state_view_end(&view);
    theirs_put(behind(), &id, 1, "etl-own", "theirs, without tags");
    world.token = editor;
    ask(METHOD_PATCH, "/api/v1/jobs/etl-own", NULL, "{\"description\":\"mine\"}");
    expect(404, "there is no job");
    world.token = NULL;
    ask(METHOD_GET, "/api/v1/jobs/etl-own", NULL, NULL);
    expect(200, "theirs, without tags");
}

static void what_concerns_all_jobs_needs_no_scope(void **state)
{
    char path[PATH_MAX_SIZE];
    uint32_t count = 0;
    (void)state;
    world.token = editor;
    for (size_t i = 0; i < api_routes()->count; i++) {
        if ((api_routes()->items[i].flags & ROUTE_CLUSTER) == 0)
            continue;
        path_of(api_routes()->items[i].pattern, "", &own_run, path);
        ask(api_routes()->items[i].method, path, NULL, NULL);
        expect(403,
               strstr(path, "/hosts/") != NULL ? "a host can serve other scopes" : "this request concerns all jobs");
        count++;
    }
    assert_true(count > 0);
    /* What changes no job, nothing with tags and no session is for all jobs, or for administrators. Whoever may create
     * some jobs may also try a config. */
    for (size_t i = 0; i < api_routes()->count; i++) {
        const struct route *route = &api_routes()->items[i];
        const bool is_write = route->method != METHOD_GET && (route->flags & ROUTE_SECRET_PATH) == 0;
        const bool is_of_jobs =
            strstr(route->pattern, "/jobs") != NULL || strstr(route->pattern, "/executions") != NULL ||
            strstr(route->pattern, "/pauses") != NULL || strstr(route->pattern, "/validate") != NULL ||
            strstr(route->pattern, "/problems") != NULL ||  /* world/test_problems.py has their scopes */
            strstr(route->pattern, "/plans") != NULL ||     /* world/test_plans.py has their scopes */
            strstr(route->pattern, "/crontabs:") != NULL || /* world/test_pasted_crontab.py has its scopes */
            strstr(route->pattern, "/mutes") != NULL ||     /* world/test_on_call.py has their scopes */
            strstr(route->pattern, "/rounds") != NULL;      /* test_pipelines.py has their scopes */
        const bool is_own = strstr(route->pattern, "/session") != NULL ||
                            strcmp(route->pattern, "/api/v1/files:read") == 0 || /* reads only its body */
                            strcmp(route->pattern, "/api/v1/lines:read") == 0 ||
                            strcmp(route->pattern, "/api/v1/executors/:executor/test") == 0;
        const bool has_tags =
            strstr(route->pattern, "/calendars") != NULL || strstr(route->pattern, "/locks") != NULL ||
            strstr(route->pattern, "/notifiers") != NULL || strstr(route->pattern, "/variables") != NULL;
        if (is_write && !is_of_jobs && !is_own && !has_tags && (route->flags & ROUTE_CLUSTER) == 0 &&
            (route->flags & ROUTE_ROLE) != ROLE_ADMINISTRATOR)
            fail_msg("%s %s needs ROUTE_CLUSTER", http_method_name(route->method), route->pattern);
    }
}

/* The id of the pause in the newest answer. */
static void pause_path(char out[PATH_MAX_SIZE])
{
    const char *id = strstr(world.answer.body, "pause_");
    assert_non_null(id);
    (void)snprintf(out, PATH_MAX_SIZE, "/api/v1/pauses/%.32s", id);
}

static void pauses_stay_in_the_scope(void **state)
{
    static const struct {
        const char *body;
        int status;
    } cases[] = {
        {"{\"jobs\":[\"etl-own\"]}", 201},
        {"{\"jobs\":[\"other\"]}", 422}, /* for this caller it does not exist */
        {"{}", 403},
        {"{\"tags\":{\"team\":\"a\"}}", 403},
        {"{\"tags\":{\"team\":\"b\",\"env\":\"prod\"}}", 403},
        {"{\"tags\":{\"team\":\"a\",\"env\":\"prod\",\"x\":\"y\"}}", 201},
    };
    char of_other[PATH_MAX_SIZE], of_all[PATH_MAX_SIZE], own[PATH_MAX_SIZE];
    (void)state;
    ask(METHOD_POST, "/api/v1/pauses", NULL, "{\"jobs\":[\"other\"]}");
    pause_path(of_other);
    ask(METHOD_POST, "/api/v1/pauses", NULL, "{}");
    pause_path(of_all);
    world.token = editor;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        ask(METHOD_POST, "/api/v1/pauses", NULL, cases[i].body);
        expect(cases[i].status, NULL);
    }
    pause_path(own);
    ask(METHOD_DELETE, own, NULL, NULL);
    expect(204, NULL);
    ask(METHOD_GET, of_other, NULL, NULL);
    expect(404, "there is no pause");
    ask(METHOD_DELETE, of_other, NULL, NULL);
    expect(404, "there is no pause");
    ask(METHOD_GET, of_all, NULL, NULL);
    expect(200, NULL);
    ask(METHOD_DELETE, of_all, NULL, NULL);
    expect(403, "outside of the scope");
    ask(METHOD_GET, "/api/v1/pauses", NULL, NULL);
    expect(200, of_all + strlen("/api/v1/pauses/"));
    assert_null(strstr(world.answer.body, of_other + strlen("/api/v1/pauses/")));
}

/* Everybody with a role reads calendars, locks and notifiers; the runs that hold a lock belong to jobs. */
static void locks_show_the_own_runs(void **state)
{
    (void)state;
    ask(METHOD_PUT, "/api/v1/locks/disk", NULL, "{\"capacity\":2}");
    ask(METHOD_PATCH, "/api/v1/jobs/etl-own", NULL, "{\"locks\":[\"disk\"]}");
    ask(METHOD_PATCH, "/api/v1/jobs/other", NULL, "{\"locks\":[\"disk\"]}");
    const struct placement_node node = node_up(world.f, "n1", 1);
    (void)cancel(world.f, &other_run, REASON_USER);
    other_run = start_run("/api/v1/jobs/other/trigger");
    assert_int_equal(assign(world.f, &other_run, 0, &node).status, STATUS_OK); /* it holds, and the own run waits */
    ask(METHOD_GET, "/api/v1/locks/disk", NULL, NULL);
    char own[ID_TEXT_SIZE], other[ID_TEXT_SIZE];
    id_format(EXECUTION_ID_PREFIX, &own_run, own);
    id_format(EXECUTION_ID_PREFIX, &other_run, other);
    expect(200, own);
    expect(200, other);
    world.token = editor;
    ask(METHOD_GET, "/api/v1/locks", NULL, NULL);
    expect(200, own);
    assert_null(strstr(world.answer.body, other));
}

static void scopes_are_checked(void **state)
{
    char body[SCOPE_TAGS_MAX * 3];
    (void)state;
    ask(METHOD_POST, "/api/v1/tokens", NULL, "{\"name\":\"x\",\"role\":\"administrator\",\"tags\":{\"a\":\"b\"}}");
    expect(422, "an administrator has no scope");
    ask(METHOD_POST, "/api/v1/tokens", NULL, "{\"name\":\"x\",\"role\":\"viewer\",\"name_prefix\":\"a b\"}");
    expect(422, "/name_prefix");
    ask(METHOD_POST, "/api/v1/tokens", NULL, "{\"name\":\"x\",\"role\":\"viewer\",\"tags\":[\"a\"]}");
    expect(422, "must be an object");
    /* "a=" and "b=" with their NULs take 6 bytes of SCOPE_TAGS_MAX. */
    for (int over = 0; over < 2; over++) {
        (void)snprintf(body, sizeof body,
                       "{\"name\":\"x\",\"role\":\"viewer\",\"tags\":{\"a\":\"%0*d\",\"b\":\"%0*d\",\"c\":\"\"}}",
                       JOB_TAG_VALUE_MAX, 0, SCOPE_TAGS_MAX - JOB_TAG_VALUE_MAX - 9 + over, 0);
        ask(METHOD_POST, "/api/v1/tokens?dry_run=true", NULL, body);
        expect(over ? 422 : 200, over ? "more than 512 bytes" : NULL);
    }
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, world_teardown)
    const struct CMUnitTest tests[] = {
        TEST(paths_outside_are_missing),
        TEST(the_own_jobs_answer),
        TEST(lists_have_the_own_jobs),
        TEST(cursors_tell_no_names),
        TEST(jobs_stay_in_the_scope),
        TEST(a_job_that_left_is_not_changed),
        TEST(what_concerns_all_jobs_needs_no_scope),
        TEST(pauses_stay_in_the_scope),
        TEST(locks_show_the_own_runs),
        TEST(scopes_are_checked),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
