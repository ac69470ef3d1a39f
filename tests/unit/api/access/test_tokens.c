/* Tokens over the API, and what their roles allow, over a real state. */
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

#define DAY_MS (INT64_C(24) * 3600 * 1000)

enum { HEADER_SIZE = sizeof "Bearer " + TOKEN_TEXT_SIZE };

/* Creates a token as administrator, and gives the header that sends it. */
static void make_token(const char *name, const char *role, const char *more, char header[HEADER_SIZE])
{
    char body[512];
    const char *token = world.token;
    world.token = NULL;
    (void)snprintf(body, sizeof body, "{\"name\":\"%s\",\"role\":\"%s\"%s}", name, role, more);
    ask(METHOD_POST, "/api/v1/tokens", NULL, body);
    expect(201, "\"token\":\"chr_");
    (void)snprintf(header, HEADER_SIZE, "Bearer %.*s", TOKEN_TEXT_SIZE - 1, strstr(world.answer.body, "chr_"));
    world.token = token;
}

/* From here on, requests without a token are refused. */
static void turn_on(void)
{
    static const char line[] = "root:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef\n";
    struct tokens *tokens;
    struct error err;
    assert_int_equal(tokens_parse("tokens", (struct bytes){line, sizeof line - 1}, &tokens, &err), STATUS_OK);
    api_set_tokens(world.api, tokens);
}

static void a_token_is_shown_once(void **state)
{
    char header[HEADER_SIZE];
    (void)state;
    make_token("ci", "editor", ",\"expires_in\":\"90d\"", header);
    expect(
        201,
        "{\"name\":\"ci\",\"role\":\"editor\",\"tags\":{},\"name_prefix\":\"\",\"created_by\":null,\"expires_at\":\"20");
    assert_non_null(strstr(world.answer.headers, "Cache-Control: no-store\r\n"));
    assert_non_null(strstr(world.answer.headers, "Location: /api/v1/tokens/ci\r\n"));
    assert_null(strstr(world.answer.body, "digest"));
    static const char *const reads[] = {"/api/v1/tokens", "/api/v1/tokens/ci"};
    for (size_t i = 0; i < 2; i++) {
        ask(METHOD_GET, reads[i], NULL, NULL);
        expect(200, "\"state\":\"valid\"");
        assert_null(strstr(world.answer.body, "chr_"));
        assert_null(strstr(world.answer.body, "digest"));
    }
    /* The state has the digest alone. */
    struct state_view view;
    struct resource_row row;
    struct error err;
    assert_int_equal(state_view_begin(world.f->state, &view, &err), STATUS_OK);
    assert_int_equal(state_get_resource(&view, RESOURCE_TOKEN, "ci", &row, &err), STATUS_OK);
    assert_null(memmem(row.document.data, row.document.size, header + sizeof "Bearer chr_" - 1, 16));
    assert_non_null(memmem(row.document.data, row.document.size, "\"digest\":\"", 10));
    state_view_end(&view);
}

/* The revocation is in the log, but this node has not applied it when the request comes. */
static void apply_refuses_a_revoked_token(void **state)
{
    static const char revoked[] = "{\"name\":\"ci\",\"role\":\"editor\",\"withdrawn_at\":\"2026-01-01T00:00:00Z\"}";
    static const char job[] = "{\"name\":\"a\",\"schedule\":\"@manually\",\"command\":\"true\"}";
    char header[HEADER_SIZE];
    (void)state;
    make_token("ci", "editor", "", header);
    world.token = header;
    ask(METHOD_POST, "/api/v1/jobs", NULL, job);
    expect(201, NULL);
    struct buffer *revocation = behind();
    buffer_init(revocation, ENTRY_SIZE_MAX);
    resource_put_encode(
        &(struct resource_put){.kind = RESOURCE_TOKEN, .name = "ci", .document = {revoked, sizeof revoked - 1}},
        revocation);
    ask(METHOD_DELETE, "/api/v1/jobs/a", NULL, NULL);
    expect(401, "nothing was changed");
    world.token = NULL;
    ask(METHOD_GET, "/api/v1/jobs/a", NULL, NULL);
    expect(200, NULL);
}

/* A node that is cut off cannot know whether the token is still valid. */
static void a_test_of_a_config_needs_the_cluster(void **state)
{
    char header[HEADER_SIZE];
    (void)state;
    make_token("ci", "editor", "", header);
    world.token = header;
    world.refuses_reads = STATUS_NO_LEADER;
    ask(METHOD_POST, "/api/v1/executors/shell/test", NULL, "{\"config\":{\"command\":\"true\"}}");
    expect(503, "NO_LEADER");
    world.token = NULL;
}

static void requests_are_checked(void **state)
{
    static const struct {
        const char *body, *field, *words;
    } wrong[] = {
        {"{\"role\":\"viewer\"}", "/name", "is required"},
        {"{\"name\":\"a b\",\"role\":\"viewer\"}", "/name", "letters, digits"},
        {"{\"name\":\"local-root\",\"role\":\"viewer\"}", "/name", "auth.local_administrator"},
        {"{\"name\":\"a\"}", "/role", "must be viewer, operator, editor or administrator"},
        {"{\"name\":\"a\",\"role\":\"none\"}", "/role", "must be viewer"},
        {"{\"name\":\"a\",\"role\":\"viewer\",\"expires_in\":\"59s\"}", "/expires_in", "from 1m to 3650d"},
        {"{\"name\":\"a\",\"role\":\"viewer\",\"expires_in\":\"3651d\"}", "/expires_in", "from 1m to 3650d"},
        {"{\"name\":\"a\",\"role\":\"viewer\",\"expires\":\"1d\"}", "/expires", "expires_in"},
        {"{\"name\":\"a\",\"role\":\"viewer\",\"token\":\"x\"}", "/token", "unknown field"},
    };
    char pointer[64];
    (void)state;
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        ask(METHOD_POST, "/api/v1/tokens", NULL, wrong[i].body);
        (void)snprintf(pointer, sizeof pointer, "{\"field\":\"%s\"", wrong[i].field);
        expect(422, pointer);
        expect(422, wrong[i].words);
        assert_int_equal(world.proposals, 0);
    }
}

static void names_are_unique(void **state)
{
    char header[HEADER_SIZE];
    (void)state;
    make_token("ci", "administrator", "", header);
    ask(METHOD_POST, "/api/v1/tokens", NULL, "{\"name\":\"ci\",\"role\":\"viewer\"}");
    expect(409, "there is a token \\\"ci\\\"");
    turn_on();
    world.token = header;
    ask(METHOD_POST, "/api/v1/tokens", NULL, "{\"name\":\"root\",\"role\":\"viewer\"}");
    expect(409, "auth.tokens_file has a token \\\"root\\\"");
}

static void a_token_ends(void **state)
{
    char header[HEADER_SIZE], other[HEADER_SIZE];
    (void)state;
    make_token("ci", "viewer", "", header);
    make_token("ops", "administrator", "", other);
    turn_on();
    world.token = header;
    ask(METHOD_GET, "/api/v1/jobs", NULL, NULL);
    expect(200, NULL);
    world.token = other;
    ask(METHOD_DELETE, "/api/v1/tokens/ci", NULL, NULL);
    expect(204, NULL);
    ask(METHOD_DELETE, "/api/v1/tokens/ci", NULL, NULL);
    expect(204, NULL);
    assert_int_equal(world.proposals, 0);
    ask(METHOD_GET, "/api/v1/tokens/ci", NULL, NULL);
    expect(200, "\"state\":\"withdrawn\"");
    ask(METHOD_POST, "/api/v1/tokens", NULL,
        "{\"name\":\"ci\",\"role\":\"viewer\"}"); /* idempotency keys have the name */
    expect(409, "free after 24 hours");
    ask(METHOD_DELETE, "/api/v1/tokens/nobody", NULL, NULL);
    expect(404, "there is no token");
    world.token = header;
    ask(METHOD_GET, "/api/v1/jobs", NULL, NULL);
    expect(401, "does not know the token");
}

/* Puts the row of a token that ended then. */
static void put_ended(const char *name, const char *key, int64_t ms, const char *digest)
{
    char document[512], text[TIME_TEXT_SIZE];
    struct buffer *command = behind();
    struct resource_put put = {.kind = RESOURCE_TOKEN};
    time_format(ms, text);
    (void)snprintf(put.name, sizeof put.name, "%s", name);
    (void)snprintf(document, sizeof document, "{\"name\":\"%s\",\"role\":\"viewer\",\"%s\":\"%s\"%s}", name, key, text,
                   digest);
    put.document = (struct bytes){document, strlen(document)};
    *command = command_buffer();
    resource_put_encode(&put, command);
}

static void a_renewal_does_not_undo_a_revocation_on_another_node(void **state)
{
    char header[HEADER_SIZE];
    (void)state;
    make_token("ci", "viewer", "", header);
    put_ended("ci", "withdrawn_at", clock_system.wall_ms(clock_system.arg), "");
    ask(METHOD_POST, "/api/v1/tokens/ci/renew", NULL, NULL);
    expect(409, "is revoked");
}

static void the_name_of_an_old_token_is_free(void **state)
{
    static const char digest[] = ",\"digest\":\"0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef\"";
    const int64_t now_ms = clock_system.wall_ms(clock_system.arg);
    char header[HEADER_SIZE];
    (void)state;
    put_ended("old", "withdrawn_at", now_ms - DAY_MS - 1000, "");
    put_ended("new", "withdrawn_at", now_ms - DAY_MS + 60000, "");
    put_ended("expired", "expires_at", now_ms - DAY_MS - 1000, digest);
    make_token("ci", "viewer", "", header); /* applies them */
    api_forget_tokens(world.api);
    play();
    ask(METHOD_GET, "/api/v1/tokens", NULL, NULL);
    expect(200, "\"name\":\"new\"");
    assert_null(strstr(world.answer.body, "\"name\":\"old\""));
    assert_null(strstr(world.answer.body, "\"name\":\"expired\""));
    make_token("old", "viewer", "", header);
}

static void the_last_use_is_written_once_an_hour(void **state)
{
    char header[HEADER_SIZE];
    (void)state;
    make_token("ci", "viewer", "", header);
    expect(201, "\"last_used_at\":null");
    world.token = header;
    ask(METHOD_GET, "/api/v1/jobs", NULL, NULL);
    assert_int_equal(world.proposals, 1);
    ask(METHOD_GET, "/api/v1/jobs", NULL, NULL);
    assert_int_equal(world.proposals, 0);
    world.token = NULL;
    ask(METHOD_GET, "/api/v1/tokens/ci", NULL, NULL);
    expect(200, "\"last_used_at\":\"20");
}

static uint64_t test_ns = UINT64_C(1000000000000);

static uint64_t read_test_clock(void *arg)
{
    (void)arg;
    return test_ns;
}

static void who_guesses_has_to_wait(void **state)
{
    static const struct clock clock = {.monotonic_ns = read_test_clock};
    char header[HEADER_SIZE];
    (void)state;
    make_token("ci", "viewer", "", header);
    turn_on();
    world.api->config.clock = &clock;
    world.token = "Bearer chr_0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef";
    for (int i = 0; i < WRONG_TOKENS_MAX; i++) {
        ask(METHOD_GET, "/api/v1/jobs", NULL, NULL);
        expect(401, "does not know the token");
    }
    ask(METHOD_GET, "/api/v1/jobs", NULL, NULL);
    expect(429, "too many wrong tokens");
    assert_non_null(strstr(world.answer.headers, "Retry-After: 1\r\n"));
    ask(METHOD_POST, "/api/v1/jobs", NULL, "{}");
    expect(429, NULL);
    world.token = NULL; /* that is no guess */
    ask(METHOD_GET, "/api/v1/jobs", NULL, NULL);
    expect(401, "a token is needed");
    world.token = header;
    ask(METHOD_GET, "/api/v1/jobs", NULL, NULL);
    expect(200, NULL);
}

/* A refusal comes before the handler, so that every route can be asked. */
static void each_route_refuses_lower_roles(void **state)
{
    static const char *const roles[] = {"", "viewer", "operator", "editor", "administrator"};
    char header[HEADER_SIZE], path[256], words[64];
    (void)state;
    for (int role = ROLE_VIEWER; role < ROLE_ADMINISTRATOR; role++) {
        make_token(roles[role], roles[role], "", header);
        world.token = header;
        for (size_t i = 0; i < api_routes()->count; i++) {
            const struct route *route = &api_routes()->items[i];
            if ((int)(route->flags & ROUTE_ROLE) <= role)
                continue;
            (void)snprintf(path, sizeof path, "%s", route->pattern);
            (void)snprintf(words, sizeof words, "needs the role %s", roles[route->flags & ROUTE_ROLE]);
            ask(route->method, path, NULL, NULL);
            expect(403, words);
        }
        world.token = NULL;
    }
}

#define JOB(config) "{\"name\":\"a\",\"schedule\":\"@manually\",\"executor\":\"shell\",\"config\":{" config "}}"

/* A command that runs as another user has that user's rights. */
static void only_administrators_choose_the_user(void **state)
{
    static const char as_root[] = JOB("\"command\":\"true\",\"user\":\"root\"");
    char editor[HEADER_SIZE], operator[HEADER_SIZE];
    (void)state;
    make_token("editor", "editor", "", editor);
    make_token("operator", "operator", "", operator);
    world.token = editor;
    ask(METHOD_POST, "/api/v1/jobs", NULL, as_root);
    expect(403, "only an administrator may set \\\"user\\\"");
    ask(METHOD_POST, "/api/v1/jobs", NULL, JOB("\"command\":\"true\""));
    expect(201, "\"updated_by\":\"editor\"");
    ask(METHOD_PATCH, "/api/v1/jobs/a", NULL, "{\"config\":{\"user\":\"root\"}}");
    expect(403, NULL);
    world.token = NULL;
    ask(METHOD_PUT, "/api/v1/jobs/a", NULL, as_root);
    expect(200, NULL);
    world.token = editor;
    ask(METHOD_PATCH, "/api/v1/jobs/a", NULL, "{\"config\":{\"command\":\"false\"}}");
    expect(403, "change the config of a job that has it");
    ask(METHOD_PATCH, "/api/v1/jobs/a", NULL, "{\"description\":\"as before\"}");
    expect(200, "\"user\":\"root\"");
    ask(METHOD_POST, "/api/v1/jobs/a/trigger", NULL, "{\"config\":{\"command\":\"false\"}}");
    expect(403, "only an administrator");
    ask(METHOD_PATCH, "/api/v1/jobs/a", NULL, "{\"config\":{\"user\":null}}");
    expect(403, "only an administrator");
    world.token = NULL;
    ask(METHOD_PATCH, "/api/v1/jobs/a", NULL, "{\"config\":{\"user\":null}}");
    expect(200, NULL);
    world.token = editor;
    ask(METHOD_POST, "/api/v1/jobs/a/trigger", NULL, "{\"config\":{\"command\":\"false\"}}");
    expect(202, NULL);
    world.token = operator;
    ask(METHOD_POST, "/api/v1/jobs/a/trigger", NULL, "{\"config\":{\"command\":\"false\"}}");
    expect(403, "needs the role editor");
    ask(METHOD_POST, "/api/v1/jobs/a/trigger", NULL, NULL);
    expect(202, NULL);
    world.token = editor;
    ask(METHOD_PUT, "/api/v1/notifiers/ops", NULL,
        "{\"executor\":\"shell\",\"config\":{\"command\":\"true\",\"user\":\"root\"}}");
    expect(403, "only an administrator");
}

/* Whoever knows a ping_url can report runs. */
static void viewers_see_no_ping_url(void **state)
{
    char viewer[HEADER_SIZE];
    (void)state;
    make_token("viewer", "viewer", "", viewer);
    ask(METHOD_POST, "/api/v1/jobs", NULL, "{\"name\":\"a\",\"schedule\":\"@daily\",\"ping\":{\"grace\":\"5m\"}}");
    expect(201, "/ping/");
    world.token = viewer;
    ask(METHOD_GET, "/api/v1/jobs/a", NULL, NULL);
    expect(200, "\"grace\"");
    assert_null(strstr(world.answer.body, "/ping/"));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, world_setup, world_teardown)
    const struct CMUnitTest tests[] = {
        TEST(a_token_is_shown_once),
        TEST(a_test_of_a_config_needs_the_cluster),
        TEST(apply_refuses_a_revoked_token),
        TEST(requests_are_checked),
        TEST(names_are_unique),
        TEST(a_token_ends),
        TEST(a_renewal_does_not_undo_a_revocation_on_another_node),
        TEST(the_name_of_an_old_token_is_free),
        TEST(the_last_use_is_written_once_an_hour),
        TEST(who_guesses_has_to_wait),
        TEST(each_route_refuses_lower_roles),
        TEST(only_administrators_choose_the_user),
        TEST(viewers_see_no_ping_url),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
