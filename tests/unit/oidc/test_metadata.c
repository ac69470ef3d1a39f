/* The document in which a provider describes itself, names and groups of people, and URLs. */
#include "signer.h"

#include <string.h>

#include "lib/base/json.h"
#include "lib/oidc/sign_in.h"

#define ISSUER "https://id.example.org/a"
#define ENDS                                                                                                           \
    "\"authorization_endpoint\":\"https://id.example.org/auth\",\"token_endpoint\":\"https://id.example.org/token\","  \
    "\"jwks_uri\":\"https://id.example.org/keys\""

static enum status read_text(const char *text, const char *groups, struct metadata *ret, struct error *err)
{
    return metadata_read((struct bytes){text, strlen(text)}, ISSUER, groups, ret, err);
}

static void expect_scopes(const struct oidc_client *client, const struct metadata *metadata, const char *scopes)
{
    struct buffer url, part;
    buffer_init(&url, 4096);
    buffer_init(&part, 4096);
    oidc_authorization_url(client, metadata, "https://chronos.example.org", &(struct flow_texts){.state = "s"}, &url);
    buffer_append_string(&part, "&scope=");
    fetch_escape(&part, scopes);
    buffer_append_string(&part, "&state=s");
    if (strstr(url.data, part.data) == NULL)
        fail_msg("%s lacks %s", url.data, part.data);
    buffer_deinit(&url);
    buffer_deinit(&part);
}

static void test_scopes(void **state)
{
    const struct metadata all = {.has_profile_scope = true, .has_email_scope = true, .has_groups_scope = true};
    (void)state;
    expect_scopes(&(struct oidc_client){.groups_claim = "g", .skips_groups_scope = true}, &all, "openid profile email");
    expect_scopes(&(struct oidc_client){.scopes = "openid"}, &all, "openid");
    expect_scopes(&(struct oidc_client){.scopes = "email, openid  api://a&b"}, &all, "openid email api://a&b");
}

static void test_accepted(void **state)
{
    static const struct {
        const char *text, *groups, *scopes;
        bool posts_secret;
    } rows[] = {
        {"{\"issuer\":\"" ISSUER "\"," ENDS "}", "groups", "openid profile email", false},
        {"{\"issuer\":\"" ISSUER "\"," ENDS ",\"scopes_supported\":[\"openid\",\"email\",\"groups\"]}", "groups",
         "openid email groups", false},
        {"{\"issuer\":\"" ISSUER "\"," ENDS ",\"scopes_supported\":[\"openid\",\"a b\"]}", "a b", "openid", false},
        {"{\"issuer\":\"" ISSUER "\"," ENDS ",\"token_endpoint_auth_methods_supported\":[\"client_secret_post\"]}",
         "groups", "openid profile email", true},
        {"{\"issuer\":\"" ISSUER "\"," ENDS
         ",\"token_endpoint_auth_methods_supported\":[\"client_secret_post\",\"client_secret_basic\"]}",
         "groups", "openid profile email", false},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct metadata metadata;
        struct error err = {.message = ""};
        if (read_text(rows[i].text, rows[i].groups, &metadata, &err) != STATUS_OK)
            fail_msg("%s: %s", rows[i].text, err.message);
        expect_scopes(&(struct oidc_client){.groups_claim = "groups"}, &metadata, rows[i].scopes);
        assert_string_equal(metadata.token_endpoint, "https://id.example.org/token");
        assert_string_equal(metadata.userinfo_endpoint, "");
        assert_int_equal(metadata.posts_secret, rows[i].posts_secret);
    }
}

static void test_refused(void **state)
{
    static const char *const rows[][2] = {
        {"", "is not a JSON object"},
        {"[]", "is not a JSON object"},
        {"{" ENDS "}", "calls itself \"\""},
        {"{\"issuer\":\"" ISSUER "/\"," ENDS "}", "calls itself \"https://id.example.org/a/\""},
        {"{\"issuer\":\"" ISSUER "\"}", "authorization_endpoint of the identity provider is missing"},
        {"{\"issuer\":\"" ISSUER "\"," ENDS ",\"userinfo_endpoint\":\"http://id.example.org/\"}", "userinfo_endpoint"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct metadata metadata;
        struct error err = {.message = ""};
        assert_int_equal(read_text(rows[i][0], "groups", &metadata, &err), STATUS_PROVIDER_FAILED);
        if (strstr(err.message, rows[i][1]) == NULL)
            fail_msg("%s: %s", rows[i][0], err.message);
    }
}

static void test_people(void **state)
{
    static const char *const rows[][4] = {
        /* ID token, userinfo, name, account */
        {"{\"sub\":\"7\",\"preferred_username\":\"ana\",\"groups\":[\"a\",1,\"b\"]}", NULL, "oidc:ana",
         "{\"subject\":\"7\",\"groups\":[\"a\",\"b\"]}"},
        {"{\"sub\":\"7\"}", "{\"email\":\"ana@example.org\",\"groups\":\"a\"}", "oidc:ana@example.org",
         "{\"subject\":\"7\",\"groups\":[\"a\"]}"},
        {"{\"sub\":\"7\",\"email\":\"a@b\",\"email_verified\":true}", NULL, "oidc:a@b",
         "{\"subject\":\"7\",\"groups\":[],\"email\":\"a@b\"}"},
        {"{\"sub\":\"7\"}", "{\"email\":\"a@b\",\"email_verified\":\"true\"}", "oidc:a@b",
         "{\"subject\":\"7\",\"groups\":[],\"email\":\"a@b\"}"},
        {"{\"sub\":\"7\",\"email\":\"a@b\",\"email_verified\":\"false\"}", NULL, "oidc:a@b",
         "{\"subject\":\"7\",\"groups\":[]}"},
        {"{\"sub\":\"7\",\"email\":\"a@b\"}", "{\"email\":\"c@d\",\"email_verified\":true}", "oidc:a@b",
         "{\"subject\":\"7\",\"groups\":[],\"email\":\"c@d\"}"},
        {"{\"sub\":\"7\",\"groups\":{\"a\":{\"1\":\"example.org\"},\"b\":true,\"c\":false,\"d\":null}}", NULL, "oidc:7",
         "{\"subject\":\"7\",\"groups\":[\"a\",\"b\"]}"},
        {"{\"sub\":\"7\",\"email\":\"\"}", NULL, "oidc:7", "{\"subject\":\"7\",\"groups\":[]}"},
        {"{\"sub\":\"7\",\"preferred_username\":\"a\\nb\"}", NULL, "oidc:a_b", "{\"subject\":\"7\",\"groups\":[]}"},
        {"{\"sub\":\"7\",\"preferred_username\":\"123456789012345678901234567890123456789012345678901234567890\"}",
         NULL, "oidc:1234567890123456789012345678901234567890123456789012345678", "{\"subject\":\"7\",\"groups\":[]}"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct identity identity = {.account = NULL};
        struct buffer account;
        cJSON *claims = cJSON_Parse(rows[i][0]), *more = rows[i][1] != NULL ? cJSON_Parse(rows[i][1]) : NULL;
        assert_true(identity_of(claims, more, "groups", &identity));
        assert_string_equal(identity.name, rows[i][2]);
        buffer_init(&account, 4096);
        json_print(&account, identity.account);
        assert_string_equal(account.data, rows[i][3]);
        buffer_deinit(&account);
        cJSON_Delete(identity.account);
        cJSON_Delete(claims);
        cJSON_Delete(more);
    }
}

static void test_nested_claims(void **state)
{
    static const struct {
        const char *name;
        int value; /* 0: there is none */
    } rows[] = {{"a.b", 1}, {"a.c", 3},   {"a.my.app.roles", 4}, {"https://example.org/groups", 5},
                {"a.", 0},  {"a.c.d", 0}, {"list.0", 0},         {"A.c", 0},
                {"ab", 0}};
    cJSON *claims = cJSON_Parse("{\"a\":{\"b\":2,\"c\":3,\"my\":{},\"my.app\":{\"roles\":4}},\"a.b\":1,"
                                "\"https://example.org/groups\":5,\"list\":[6]}");
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const cJSON *found = claim_find(claims, rows[i].name);
        if ((found != NULL ? found->valueint : 0) != rows[i].value)
            fail_msg("%s", rows[i].name);
    }
    cJSON_Delete(claims);
}

static void test_urls(void **state)
{
    static const struct {
        const char *url;
        bool is_good, is_good_http;
    } rows[] = {
        {"https://id.example.org", true, true},
        {"https://id.example.org:8443/a?b=c", true, true},
        {"http://127.0.0.1:8080/a", true, true},
        {"http://localhost/a", true, true},
        {"http://[::1]:8080", true, true},
        {"http://id.example.org", false, true},
        {"http://127.0.0.1.example.org", false, true},
        {"http://localhost.example.org", false, true},
        {"https://", false, false},
        {"https:///a", false, false},
        {"ftp://id.example.org", false, false},
        {"id.example.org", false, false},
        {"https://a@id.example.org", false, false},
        {"https://id.example.org/#a", false, false},
        {"https://id.example.org/a b", false, false},
        {"https://id.example.org/\r\nX: y", false, false},
        {"http://127.0.0.1@example.org/", false, false},
        {"https://id.example.org/\xc3\xa4", false, false},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        if ((provider_url_check(rows[i].url, false) == NULL) != rows[i].is_good ||
            (provider_url_check(rows[i].url, true) == NULL) != rows[i].is_good_http)
            fail_msg("%s", rows[i].url);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_accepted), cmocka_unit_test(test_refused),       cmocka_unit_test(test_people),
        cmocka_unit_test(test_scopes),   cmocka_unit_test(test_nested_claims), cmocka_unit_test(test_urls),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
