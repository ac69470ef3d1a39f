/* Sessions with a password and with a one-time code, over a real state. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "../world.h"

#include "node/api/request/context.h"

#define HOUR_MS INT64_C(3600000)

enum { HEADER_SIZE = sizeof "Bearer " + TOKEN_TEXT_SIZE };

/* The password of each is "U*U". */
static const char hash[] = "$2a$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW";
static struct user users[2];
static char ops[] = "ops", staff[] = "staff", others[] = "others", issuer[] = "https://id.example.org";
static struct group_role roles[] = {{.group = ops, .role = ROLE_EDITOR}, {.group = staff, .role = ROLE_VIEWER}};
static struct config people;

static int setup(void **state)
{
    struct error err;
    static const char line[] = "root:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef\n";
    struct tokens *tokens;
    if (world_setup(state) != 0 ||
        tokens_parse("tokens", (struct bytes){line, sizeof line - 1}, &tokens, &err) != STATUS_OK)
        return -1;
    api_set_tokens(world.api, tokens);
    users[0] = (struct user){.name = "ana", .role = ROLE_EDITOR, .scope = {.name_prefix = "a"}};
    users[1] = (struct user){.name = "joe", .role = ROLE_VIEWER};
    memcpy(users[0].password_hash, hash, sizeof hash);
    memcpy(users[1].password_hash, hash, sizeof hash);
    people = (struct config){.auth = {.users = users, .user_count = 2}};
    api_set_users(world.api, &people);
    return 0;
}

/* Passwords are checked on the thread pool, and then a command may follow. */
static void finish_check(void)
{
    (void)uv_run(&world.loop, UV_RUN_DEFAULT);
    play();
    assert_int_equal(world.answer.count, 1);
}

static void sign_in(const char *body)
{
    world.token = NULL;
    send_request(METHOD_POST, "/api/v1/session", NULL, body);
    play();
    finish_check();
}

/* Signs in, and gives the header with the token of the session. */
static void begin(const char *name, char header[HEADER_SIZE])
{
    char body[128];
    (void)snprintf(body, sizeof body, "{\"name\":\"%s\",\"password\":\"U*U\"}", name);
    sign_in(body);
    expect(201, "\"token\":\"chr_");
    (void)snprintf(header, HEADER_SIZE, "Bearer %.*s", TOKEN_TEXT_SIZE - 1, strstr(world.answer.body, "chr_"));
    world.token = header;
}

static struct session *only_session(void)
{
    uint32_t cursor = 0;
    assert_int_equal(world.api->indexes.sessions.by_digest.count, 1);
    return map_next(&world.api->indexes.sessions.by_digest, &cursor);
}

static void a_session_has_the_role_of_its_person(void **state)
{
    char header[HEADER_SIZE];
    (void)state;
    begin("ana", header);
    expect(201, "\"name\":\"ana\",\"role\":\"editor\",\"tags\":{},\"name_prefix\":\"a\",\"is_session\":true");
    assert_non_null(strstr(world.answer.headers, "Cache-Control: no-store\r\n"));
    ask(METHOD_GET, "/api/v1/session", NULL, NULL);
    expect(200, "{\"name\":\"ana\",\"role\":\"editor\"");
    expect(200, "\"sign_in\":[\"token\",\"password\"]");
    assert_null(strstr(world.answer.body, "chr_"));
    (void)make_job("a");
    ask(METHOD_GET, "/api/v1/jobs/a", NULL, NULL);
    expect(200, "\"updated_by\":\"ana\"");
    ask(METHOD_GET, "/api/v1/tokens", NULL, NULL);
    expect(403, "needs the role administrator");
    ask(METHOD_DELETE, "/api/v1/session", NULL, NULL);
    expect(204, NULL);
    ask(METHOD_GET, "/api/v1/session", NULL, NULL);
    expect(401, "does not know the token");
    assert_int_equal(world.api->indexes.sessions.by_digest.count, 0);
}

static void wrong_ones_are_refused_alike(void **state)
{
    static const char *const bodies[] = {"{\"name\":\"ana\",\"password\":\"U*V\"}",
                                         "{\"name\":\"eve\",\"password\":\"U*U\"}",
                                         "{\"name\":\"\\u00e4\",\"password\":\"U*U\"}"};
    (void)state;
    for (size_t i = 0; i < sizeof bodies / sizeof bodies[0]; i++) {
        sign_in(bodies[i]);
        expect(401, "\"detail\":\"the name or the password is wrong\"");
        expect(401, "\"sign_in\":[\"token\",\"password\"]}");
    }
    assert_int_equal(world.api->indexes.sessions.by_digest.count, 0);
    people.auth.user_count = 0;
    sign_in(bodies[0]);
    expect(401, "auth.users is empty");
    expect(401, "\"sign_in\":[\"token\"]}");
}

static void requests_are_checked(void **state)
{
    static const struct {
        const char *body;
        int status;
        const char *words;
    } rows[] = {
        {"", 400, "send name and password"},
        {"[]", 400, "must be a JSON object"},
        {"{\"name\":\"ana\"}", 422, "/password"},
        {"{\"password\":\"a\"}", 422, "/name"},
        {"{\"name\":\"ana\",\"password\":\"\"}", 422, "has 1 to 511 bytes"},
        {"{\"name\":\"ana\",\"password\":1}", 422, "/password"},
        {"{\"name\":\"ana\",\"passwort\":\"a\"}", 422, "/passwort"},
        {"{\"name\":\"ana\",\"code\":\"a\"}", 422, "/code"},
    };
    char body[SIGN_IN_BODY_MAX + 2], password[PASSWORD_MAX + 2];
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        sign_in(rows[i].body);
        expect(rows[i].status, rows[i].words);
    }
    for (size_t size = PASSWORD_MAX; size <= PASSWORD_MAX + 1; size++) {
        memset(password, 'a', size);
        password[size] = '\0';
        (void)snprintf(body, sizeof body, "{\"name\":\"ana\",\"password\":\"%s\"}", password);
        sign_in(body);
        expect(size == PASSWORD_MAX ? 401 : 422, NULL);
    }
    memset(body, ' ', sizeof body);
    memcpy(body, "{}", 2);
    body[SIGN_IN_BODY_MAX + 1] = '\0';
    sign_in(body);
    expect(400, "at most 4096 bytes");
    body[SIGN_IN_BODY_MAX] = '\0';
    sign_in(body);
    expect(422, "/name");
}

static void a_new_configuration_counts_at_once(void **state)
{
    char header[HEADER_SIZE];
    struct config next = people;
    (void)state;
    begin("joe", header);
    users[1].role = ROLE_ADMINISTRATOR;
    api_set_users(world.api, &next);
    ask(METHOD_GET, "/api/v1/tokens", NULL, NULL);
    expect(200, NULL);
    users[1].password_hash[sizeof hash - 2]++; /* a new password */
    ask(METHOD_GET, "/api/v1/session", NULL, NULL);
    expect(401, "does not know the token");
    users[1].password_hash[sizeof hash - 2]--;
    ask(METHOD_GET, "/api/v1/session", NULL, NULL);
    expect(200, NULL);
    next.auth.user_count = 1; /* he left */
    ask(METHOD_GET, "/api/v1/session", NULL, NULL);
    expect(401, "does not know the token");
}

static void a_session_ends_by_itself(void **state)
{
    char header[HEADER_SIZE];
    (void)state;
    begin("joe", header);
    struct session *session = only_session();
    const int64_t now_ms = session->used_ms;
    assert_int_equal(session->end_ms - session->created_ms, 12 * HOUR_MS);
    ask(METHOD_GET, "/api/v1/session", NULL, NULL);
    assert_int_equal(world.proposals, 0);
    session->used_ms = now_ms - HOUR_MS; /* its last use is written at most every 5 minutes */
    ask(METHOD_GET, "/api/v1/session", NULL, NULL);
    expect(200, NULL);
    assert_int_equal(world.proposals, 1);
    session = only_session();
    assert_true(session->used_ms >= now_ms);
    session->used_ms = now_ms - HOUR_MS - SESSION_NOTE_MS;
    ask(METHOD_GET, "/api/v1/session", NULL, NULL);
    expect(401, NULL);
    session->used_ms = now_ms;
    session->end_ms = now_ms;
    ask(METHOD_GET, "/api/v1/session", NULL, NULL);
    expect(401, NULL);
    api_forget_sessions(world.api);
    play();
    assert_int_equal(world.api->indexes.sessions.by_digest.count, 0);
}

static void a_token_is_no_session(void **state)
{
    (void)state;
    world.token = NULL;
    api_set_tokens(world.api, NULL);
    ask(METHOD_GET, "/api/v1/session", NULL, NULL);
    expect(200, "{\"name\":null,\"role\":\"administrator\",\"tags\":{},\"name_prefix\":\"\",\"is_session\":false,"
                "\"expires_at\":null,\"sign_in\":[]}");
    ask(METHOD_DELETE, "/api/v1/session", NULL, NULL);
    expect(409, "without a session");
    ask(METHOD_POST, "/api/v1/tokens", NULL, "{\"name\":\"ana\",\"role\":\"viewer\"}");
    expect(409, "auth.users has \\\"ana\\\"");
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
    world.api->config.clock = &clock;
    for (int i = 0; i < WRONG_TOKENS_MAX; i++) {
        sign_in("{\"name\":\"ana\",\"password\":\"U*V\"}");
        expect(401, NULL);
    }
    sign_in("{\"name\":\"ana\",\"password\":\"U*U\"}"); /* the right one tells him nothing */
    expect(429, "too many wrong passwords");
    assert_non_null(strstr(world.answer.headers, "Retry-After: 1\r\n"));
    begin("joe", header); /* others behind the same proxy */
    test_ns += UINT64_C(1000000000);
    begin("ana", header);
}

/* SESSIONS_OF_ONE_MAX: one more ends the oldest. */
static void one_person_has_few_sessions(void **state)
{
    char header[HEADER_SIZE], first[HEADER_SIZE];
    (void)state;
    begin("joe", first);
    only_session()->used_ms -= 1000;
    for (int i = 1; i < SESSIONS_OF_ONE_MAX; i++)
        begin("joe", header);
    assert_int_equal(world.api->indexes.sessions.by_digest.count, SESSIONS_OF_ONE_MAX);
    world.token = first;
    ask(METHOD_GET, "/api/v1/session", NULL, NULL);
    expect(200, NULL);
    begin("joe", header);
    assert_int_equal(world.api->indexes.sessions.by_digest.count, SESSIONS_OF_ONE_MAX);
    world.token = first;
    ask(METHOD_GET, "/api/v1/session", NULL, NULL);
    expect(401, NULL);
}

/* PASSWORDS_WAITING_MAX behind the PASSWORDS_AT_ONCE_MAX that run. */
static void few_passwords_wait(void **state)
{
    char body[128];
    (void)state;
    world.token = NULL;
    for (int i = 0; i <= PASSWORDS_AT_ONCE_MAX + PASSWORDS_WAITING_MAX; i++) {
        assert_int_equal(world.answer.count, 0);
        (void)snprintf(body, sizeof body, "{\"name\":\"%d\",\"password\":\"a\"}", i);
        send_request(METHOD_POST, "/api/v1/session", NULL, body);
    }
    expect(503, "too many passwords are being checked");
    (void)uv_run(&world.loop, UV_RUN_DEFAULT);
    assert_int_equal(world.answer.count, 1 + PASSWORDS_AT_ONCE_MAX + PASSWORDS_WAITING_MAX);
}

/* What the callback of a provider leaves for the page. */
static void put_code(const char *code, int64_t end_ms, const char *group)
{
    struct session session = {.kind = SESSION_CODE, .name = "oidc:eve", .end_ms = end_ms};
    struct buffer *command = behind(), document;
    struct error err;
    char account[128];
    (void)snprintf(account, sizeof account, "{\"subject\":\"7\",\"groups\":[\"%s\"]}", group);
    session.account = cJSON_Parse(account);
    assert_int_equal(token_digest((struct bytes){code, strlen(code)}, session.digest, &err), STATUS_OK);
    buffer_init(&document, 4096);
    session_write(&session, &document);
    *command = command_buffer();
    session_put(&session, RESOURCE_VERSION_NONE, buffer_bytes(&document), command);
    buffer_deinit(&document);
    cJSON_Delete(session.account);
}

static void a_code_counts_once(void **state)
{
    char header[HEADER_SIZE];
    const int64_t now_ms = clock_system.wall_ms(clock_system.arg);
    (void)state;
    people.oidc.issuer = issuer;
    people.oidc.roles = roles;
    people.oidc.role_count = 2;
    put_code("one", now_ms + 60000, "ops"); /* of another node; this one lags */
    put_code("old", now_ms - 1, "ops");
    sign_in("{\"code\":\"one\"}");
    expect(201, "\"name\":\"oidc:eve\",\"role\":\"editor\"");
    expect(201, "\"sign_in\":[\"token\",\"password\",\"oidc\"]");
    (void)snprintf(header, HEADER_SIZE, "Bearer %.*s", TOKEN_TEXT_SIZE - 1, strstr(world.answer.body, "chr_"));
    sign_in("{\"code\":\"one\"}");
    expect(401, "the code is unknown");
    sign_in("{\"code\":\"old\"}");
    expect(401, "the code is unknown");
    world.token = header;
    ask(METHOD_GET, "/api/v1/session", NULL, NULL);
    expect(200, "\"is_session\":true");
    roles[0].role = ROLE_OPERATOR;
    ask(METHOD_GET, "/api/v1/session", NULL, NULL);
    expect(200, "\"role\":\"operator\"");
    roles[0].group = others;
    ask(METHOD_GET, "/api/v1/session", NULL, NULL);
    expect(401, NULL);
    world.token = "Bearer one-time-codes-are-no-tokens-here";
    ask(METHOD_GET, "/api/v1/session", NULL, NULL);
    expect(401, NULL);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, world_teardown)
    const struct CMUnitTest tests[] = {
        TEST(a_session_has_the_role_of_its_person),
        TEST(wrong_ones_are_refused_alike),
        TEST(requests_are_checked),
        TEST(a_new_configuration_counts_at_once),
        TEST(a_session_ends_by_itself),
        TEST(a_token_is_no_session),
        TEST(who_guesses_has_to_wait),
        TEST(one_person_has_few_sessions),
        TEST(few_passwords_wait),
        TEST(a_code_counts_once),

    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
