/* The answer to a change shows the job as this change left it, whatever others have changed since. */
#include "../world.h"

#define DESCRIBED "{\"description\":\"mine\"}"

static void test_changed_by_others_right_after(void **state)
{
    struct id a = make_job("a");
    (void)state;
    theirs_put(after(), &a, 2, "a", "theirs");
    ask(METHOD_PATCH, "/api/v1/jobs/a", "\"1\"", DESCRIBED);
    expect(200, "\"description\":\"mine\"");
    expect(200, "\"version\":2");
    expect_etag("\"2\"");
    /* Must not overwrite a change that the client has not seen. */
    ask(METHOD_PATCH, "/api/v1/jobs/a", "\"2\"", DESCRIBED);
    expect(412, "at version 3");
    theirs_put(after(), &a, 4, "a", "theirs again");
    ask(METHOD_POST, "/api/v1/jobs/a/disable", NULL, NULL);
    expect(200, "\"description\":\"theirs\"");
    expect(200, "\"enabled\":false,\"version\":4");
    expect_etag("\"4\"");
}

static void test_deleted_by_others_right_after(void **state)
{
    struct id a = make_job("a");
    (void)state;
    theirs_delete(after(), &a);
    ask(METHOD_PATCH, "/api/v1/jobs/a", NULL, DESCRIBED);
    expect(200, "\"description\":\"mine\"");
    expect(200, "\"enabled\":true,\"version\":2,\"created_at\":\"2");
    expect_etag("\"2\"");
}

/* The leader has reported the result, but this node does not catch up. */
static void test_answered_before_it_has_come(void **state)
{
    (void)make_job("a");
    (void)state;
    world.is_stuck = true;
    world.stuck_at.version = 2;
    ask(METHOD_PATCH, "/api/v1/jobs/a", NULL, DESCRIBED);
    expect(200, "\"description\":\"mine\"");
    expect_etag("\"2\"");
    world.stuck_at.version = 1;
    ask(METHOD_POST, "/api/v1/jobs", NULL,
        "{\"name\":\"b\",\"description\":\"mine\",\"schedule\":\"@manually\",\"executor\":\"shell\",\"config\":{\"command\":\"true\"}}");
    expect(201, "\"description\":\"mine\"");
    expect_etag("\"1\"");
}

static void test_a_run_that_cannot_be_shown(void **state)
{
    (void)make_job("a");
    (void)state;
    world.is_stuck = true;
    ask(METHOD_POST, "/api/v1/jobs/a/trigger", NULL, NULL);
    expect(500, "the change was made, but cannot be shown: no run exec_");
}

/* For a job that runs on all nodes the answer has its first run and the ids of the others. Here no node has started
 * yet. */
static void test_a_run_on_each_node(void **state)
{
    (void)state;
    ask(METHOD_POST, "/api/v1/jobs", NULL,
        "{\"name\":\"b\",\"placement\":\"all\",\"schedule\":\"@manually\",\"executor\":\"shell\",\"config\":{\"command\":\"true\"}}");
    expect(201, "\"placement\":\"all\"");
    ask(METHOD_POST, "/api/v1/jobs/b/trigger", NULL, NULL);
    expect(202, "\"reason\":\"no_node\",\"node_id\":null");
    expect(202, "\",\"executions\":[\"exec_");
    expect(202, "\"]}");
}

/* The answer shows the version that was enabled: an earlier change by others comes first. */
static void test_changed_by_others_right_before(void **state)
{
    struct id a = make_job("a");
    (void)state;
    theirs_put(behind(), &a, 1, "a", "theirs");
    theirs_put(after(), &a, 2, "a", "theirs again");
    ask(METHOD_POST, "/api/v1/jobs/a/disable", NULL, NULL);
    expect(200, "\"description\":\"theirs again\"");
    expect(200, "\"enabled\":false,\"version\":4");
    expect_etag("\"4\"");
}

/* Must not delete another job that has taken this name. */
static void test_deleted_by_its_name(void **state)
{
    struct id a = make_job("a"), b = fixture_id(world.f);
    (void)state;
    theirs_put(behind(), &a, 1, "b", "renamed");
    theirs_put(behind(), &b, 0, "a", "another");
    ask(METHOD_DELETE, "/api/v1/jobs/a", NULL, NULL);
    expect(204, NULL);
    ask(METHOD_GET, "/api/v1/jobs/b", NULL, NULL);
    expect(200, "renamed");
    ask(METHOD_GET, "/api/v1/jobs/a", NULL, NULL);
    expect(404, NULL);
}

/* A client repeats a request with the same key after a lost answer. It gets the same warnings, whatever has happened
 * since. */
static void test_warnings(void **state)
{
    static const char often[] =
        "{\"name\":\"b\",\"schedule\":\"* * * * * *\",\"command\":\"true\",\"warnings\":[\"old\"]}";
    static const char every_second[] = "\"warnings\":[\"runs every second ";
    struct id a = make_job("a");
    (void)state;
    assert_null(strstr(world.answer.body, "warnings")); /* without warnings the answer equals that of GET */
    world.keys[0] = "key";
    ask(METHOD_POST, "/api/v1/jobs", NULL, often);
    expect(201, every_second);
    ask(METHOD_POST, "/api/v1/jobs", NULL, often);
    expect(201, every_second);
    world.keys[0] = NULL;
    ask(METHOD_GET, "/api/v1/jobs/b", NULL, NULL);
    assert_null(strstr(world.answer.body, "warnings"));
    ask(METHOD_PATCH, "/api/v1/jobs/a", NULL, "{\"schedule\":\"* * * * * *\",\"warnings\":[]}");
    expect(200, every_second);
    theirs_delete(after(), &a);
    ask(METHOD_PUT, "/api/v1/jobs/a", NULL, "{\"name\":\"a\",\"schedule\":\"* * * * * *\",\"command\":\"false\"}");
    expect(200, every_second);
}

/* chronosctl 0.1.0 compares the members of the answer with those of the job. */
static void test_a_dry_run_without_a_change_has_the_members_of_the_job(void **state)
{
    static const char same[] = "{\"name\":\"b\",\"schedule\":\"* * * * * *\",\"command\":\"true\"}";
    (void)state;
    ask(METHOD_POST, "/api/v1/jobs?dry_run=true", NULL, same);
    expect(200, "\"warnings\":[\"runs every second ");
    ask(METHOD_POST, "/api/v1/jobs", NULL, same);
    ask(METHOD_PUT, "/api/v1/jobs/b?dry_run=true", NULL, same);
    expect_etag("\"1\"");
    assert_null(strstr(world.answer.body, "warnings"));
    ask(METHOD_PATCH, "/api/v1/jobs/b?dry_run=true", NULL, DESCRIBED);
    expect(200, "\"warnings\":[\"runs every second ");
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, world_setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(test_changed_by_others_right_after),
        CASE(test_deleted_by_others_right_after),
        CASE(test_answered_before_it_has_come),
        CASE(test_a_run_that_cannot_be_shown),
        CASE(test_a_run_on_each_node),
        CASE(test_changed_by_others_right_before),
        CASE(test_deleted_by_its_name),
        CASE(test_warnings),
        CASE(test_a_dry_run_without_a_change_has_the_members_of_the_job),
    };
    return RUN_ON_BACKENDS("edit answers", tests);
}
