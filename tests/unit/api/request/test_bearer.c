/* Access to the API: the form of a token in a header, the public paths, and the effect of `anonymous: read`. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "lib/base/limits.h"
#include "node/api/request/bearer.h"
#include "node/api/request/route.h"
#include "node/api/routes.h"

#define GOOD "chr_0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
#define OTHER "chr_0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdee"

static struct config config;
static struct route routes[200];
static struct api api = {.config = {.config = &config}, .routes = routes};

static struct bytes text_of(const char *text)
{
    return (struct bytes){text, strlen(text)};
}

static int setup(void **state)
{
    uint8_t digest[TOKEN_DIGEST_SIZE];
    char line[TOKEN_DIGEST_TEXT_SIZE + 8] = "ci:";
    struct error err;
    (void)state;
    assert_true(api_routes()->count <= sizeof routes / sizeof *routes);
    memcpy(routes, api_routes()->items, api_routes()->count * sizeof *routes);
    api.route_count = api_routes()->count;
    bearer_note_routes(&api);
    if (token_digest(text_of(GOOD), digest, &err) != STATUS_OK)
        return -1;
    token_digest_format(digest, line + 3);
    return tokens_parse("tokens", text_of(line), &api.tokens, &err) == STATUS_OK ? 0 : -1;
}

static int teardown(void **state)
{
    (void)state;
    tokens_free(api.tokens);
    return 0;
}

static struct caller caller; /* of the newest request */

static enum status ask(enum http_method method, const char *path, const char *authorization, const char *second,
                       const char **name, struct error *err)
{
    struct http_header headers[3] = {{text_of("Host"), text_of("a")}};
    struct http_request request = {.method = method, .path = text_of(path), .headers = headers, .header_count = 1};
    if (authorization != NULL)
        headers[request.header_count++] = (struct http_header){text_of("authorization"), text_of(authorization)};
    if (second != NULL)
        headers[request.header_count++] = (struct http_header){text_of("Authorization"), text_of(second)};
    *name = caller.name;
    return bearer_check(&api, &request, &caller, err);
}

static void test_known(void **state)
{
    static const char *const headers[] = {"Bearer " GOOD, "bearer " GOOD, "BEARER   " GOOD};
    const char *name;
    struct error err;
    (void)state;
    for (size_t i = 0; i < sizeof headers / sizeof *headers; i++) {
        assert_int_equal(ask(METHOD_GET, "/api/v1/jobs", headers[i], NULL, &name, &err), STATUS_OK);
        assert_string_equal(name, "ci");
        assert_int_equal(caller.role, ROLE_ADMINISTRATOR); /* as before there were roles */
    }
}

static void test_unknown(void **state)
{
    static const struct {
        const char *header, *second, *says;
    } cases[] = {
        {NULL, NULL, "a token is needed: send the header \"Authorization: Bearer <token>\""},
        {"Bearer " OTHER, NULL, "does not know the token"},
        {"Bearer " GOOD "0", NULL, "does not know the token"},
        {"Bearer " GOOD, "Bearer " GOOD, "more than one Authorization header"},
        {"Basic Y2k6c2VjcmV0", NULL, "no other scheme"},
        {GOOD, NULL, "no other scheme"},
        {"Bearer" GOOD, NULL, "no other scheme"},
        {"Bearer\t" GOOD, NULL, "no other scheme"},
        {"", NULL, "no other scheme"},
        {"Bearer", NULL, "no other scheme"},
        {"Bearer ", NULL, "is not a token"},
        {"Bearer " GOOD " x", NULL, "is not a token"},
        {"Bearer \"" GOOD "\"", NULL, "is not a token"},
        {"Bearer short", NULL, "is not a token"},
    };
    const char *name;
    struct error err;
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_int_equal(ask(METHOD_POST, "/api/v1/jobs", cases[i].header, cases[i].second, &name, &err),
                         STATUS_UNAUTHENTICATED);
        if (strstr(err.message, cases[i].says) == NULL)
            fail_msg("%s: \"%s\" does not say \"%s\"", cases[i].header, err.message, cases[i].says);
        assert_null(strstr(err.message, "0123")); /* no part of the token */
        assert_string_equal(name, "");
    }
    char longest[TOKEN_MAX + 16] = "Bearer ";
    memset(longest + 7, 'a', TOKEN_MAX + 1);
    assert_int_equal(ask(METHOD_GET, "/", longest, NULL, &name, &err), STATUS_UNAUTHENTICATED);
    assert_non_null(strstr(err.message, "is not a token"));
    longest[7 + TOKEN_MAX] = '\0';
    assert_int_equal(ask(METHOD_GET, "/", longest, NULL, &name, &err), STATUS_UNAUTHENTICATED);
    assert_non_null(strstr(err.message, "does not know the token"));
}

/* Only probes and pings are public, and no path that resembles one. */
static void test_public(void **state)
{
    static const char *const open[] = {"/health", "/live", "/ready", "/version", "/ping/x", "/ping/x/y/z"};
    static const char *const guarded[] = {"/",        "/ping",   "/pings/x",     "/metrics",        "/health/",
                                          "/healthz", "/HEALTH", "/api/v1/jobs", "/api/v1/nothing", "/health/x"};
    const char *name;
    struct error err;
    (void)state;
    for (size_t i = 0; i < sizeof open / sizeof *open; i++)
        assert_int_equal(ask(METHOD_GET, open[i], NULL, NULL, &name, &err), STATUS_OK);
    for (size_t i = 0; i < sizeof guarded / sizeof *guarded; i++)
        assert_int_equal(ask(METHOD_GET, guarded[i], NULL, NULL, &name, &err), STATUS_UNAUTHENTICATED);
    /* Every other route needs a token, also one that is added later. */
    for (size_t i = 0; i < api_routes()->count; i++) {
        bool is_open = (api_routes()->items[i].flags & (ROUTE_PUBLIC | ROUTE_SECRET_PATH | ROUTE_SIGN_IN)) != 0;
        assert_null((api_routes()->items[i].flags & (ROUTE_PUBLIC | ROUTE_SIGN_IN)) != 0
                        ? strchr(api_routes()->items[i].pattern, ':')
                        : NULL);
        assert_int_equal(ask(api_routes()->items[i].method, api_routes()->items[i].pattern, NULL, NULL, &name, &err),
                         is_open ? STATUS_OK : STATUS_UNAUTHENTICATED);
    }
}

static void test_anonymous(void **state)
{
    static const enum http_method writes[] = {METHOD_POST, METHOD_PUT, METHOD_PATCH, METHOD_DELETE, METHOD_OPTIONS};
    const char *name;
    struct error err;
    (void)state;
    config.auth.anonymous = ANONYMOUS_READ;
    assert_int_equal(ask(METHOD_GET, "/api/v1/jobs", NULL, NULL, &name, &err), STATUS_OK);
    assert_int_equal(ask(METHOD_HEAD, "/metrics", NULL, NULL, &name, &err), STATUS_OK);
    assert_string_equal(name, "");
    assert_int_equal(caller.role, ROLE_VIEWER);
    for (size_t i = 0; i < sizeof writes / sizeof *writes; i++)
        assert_int_equal(ask(writes[i], "/api/v1/jobs", NULL, NULL, &name, &err), STATUS_UNAUTHENTICATED);
    /* A wrong token is an error, and not the same as no token. */
    assert_int_equal(ask(METHOD_GET, "/api/v1/jobs", "Bearer " OTHER, NULL, &name, &err), STATUS_UNAUTHENTICATED);
    assert_int_equal(ask(METHOD_GET, "/api/v1/jobs", "Bearer " GOOD, NULL, &name, &err), STATUS_OK);
    assert_string_equal(name, "ci");
    config.auth.anonymous = ANONYMOUS_NONE;
}

static void test_switched_off(void **state)
{
    struct {
        char address[32];
        bool is_network_trusted, has_user;
        uint32_t user;
        enum role role;
    } rows[] = {
        {"127.0.0.1:8080", false, true, 0, ROLE_ADMINISTRATOR},
        {"127.0.0.1:8080", false, true, geteuid(), ROLE_ADMINISTRATOR},
        {"127.0.0.1:8080", false, true, 12345678, ROLE_NONE},
        {"127.0.0.1:8080", false, false, 0, ROLE_NONE},
        {"0.0.0.0:8080", false, false, 0, ROLE_VIEWER},
        {"0.0.0.0:8080", true, false, 0, ROLE_ADMINISTRATOR},
    };
    struct http_header header = {text_of("Authorization"), text_of("Basic of-a-proxy")};
    struct tokens *tokens = api.tokens;
    struct error err;
    (void)state;
    api.tokens = NULL;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct http_request request = {
            .path = text_of("/api/v1/jobs"), .headers = &header, .has_user = rows[i].has_user, .user = rows[i].user};
        config.server.http_address = rows[i].address;
        config.is_network_trusted = rows[i].is_network_trusted;
        for (; request.header_count <= 1; request.header_count++) {
            assert_int_equal(bearer_check(&api, &request, &caller, &err), STATUS_OK);
            assert_int_equal(caller.role, rows[i].role);
        }
    }
    config.server.http_address = NULL;
    config.is_network_trusted = false;
    api.tokens = tokens;
}

/* Root and the daemon's user need no token on the Unix socket, but a token that they send counts. */
static void test_local_administrator(void **state)
{
    const struct {
        bool is_set, has_user;
        uint32_t user;
        const char *name; /* NULL: refused */
    } rows[] = {
        {true, true, 0, "local-root"}, {true, true, 12345678, NULL}, {true, false, 0, NULL}, {false, true, 0, NULL}};
    struct http_header headers[2] = {{text_of("Host"), text_of("a")},
                                     {text_of("Authorization"), text_of("Bearer " OTHER)}};
    struct http_request request = {.path = text_of("/api/v1/jobs"), .headers = headers, .header_count = 1};
    struct error err;
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct caller found;
        config.auth.local_administrator = rows[i].is_set;
        request.has_user = rows[i].has_user;
        request.user = rows[i].user;
        assert_int_equal(bearer_check(&api, &request, &found, &err) == STATUS_OK, rows[i].name != NULL);
        assert_string_equal(found.name, rows[i].name != NULL ? rows[i].name : "");
        assert_int_equal(found.role, rows[i].name != NULL ? ROLE_ADMINISTRATOR : ROLE_NONE);
    }
    struct caller found;
    config.auth.local_administrator = request.has_user = true;
    request.user = 0;
    request.header_count = 2;
    assert_int_equal(bearer_check(&api, &request, &found, &err), STATUS_UNAUTHENTICATED);
    config.auth.local_administrator = false;
}

/* Each route is allowed from its role on, and refused below. */
static void test_roles(void **state)
{
    struct error err;
    (void)state;
    for (size_t i = 0; i < api_routes()->count; i++) {
        const struct route *route = &api_routes()->items[i];
        const enum role needed = (enum role)(route->flags & ROUTE_ROLE);
        const bool is_open = (route->flags & (ROUTE_PUBLIC | ROUTE_SECRET_PATH | ROUTE_SIGN_IN)) != 0;
        if ((needed != ROLE_NONE) == is_open || needed >= ROLE_COUNT)
            fail_msg("%s %s has no role, or one that counts nowhere", http_method_name(route->method), route->pattern);
        for (int role = ROLE_NONE; role < ROLE_COUNT && !is_open; role++) {
            bool is_allowed = role >= (int)needed;
            api.caller = (struct caller){.name = "ci", .role = (enum role)role};
            assert_int_equal(bearer_check_role(&api, route, &err), is_allowed ? STATUS_OK : STATUS_FORBIDDEN);

            if ((route->flags & ROUTE_NOT_ANONYMOUS) != 0)
                is_allowed = role == ROLE_ADMINISTRATOR;
            api.caller.name[0] = '\0';
            assert_int_equal(bearer_check_role(&api, route, &err), is_allowed ? STATUS_OK : STATUS_UNAUTHENTICATED);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_known),     cmocka_unit_test(test_unknown),
        cmocka_unit_test(test_public),    cmocka_unit_test(test_local_administrator),
        cmocka_unit_test(test_anonymous), cmocka_unit_test(test_switched_off),
        cmocka_unit_test(test_roles),
    };
    return cmocka_run_group_tests(tests, setup, teardown);
}
