/* auth.users, auth.oidc and auth.proxy: people, groups, and the rules between the keys. */
#include "fixture.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/json.h"

#define HASH "\"$2a$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW\""
#define OIDC "issuer: https://id.example.org, client_id: chronos"
#define SECRET "0123456789abcdef0123456789abcdef"
#define TRUSTS "{server: {http: {trusted_proxies: [127.0.0.1]}}, "
#define PROXY TRUSTS "auth: {proxy: {secret: " SECRET ", "
#define COUNT(array) (sizeof(array) / sizeof *(array))
#define AT "chronos.yaml:1: auth."

static void test_users(void **state)
{
    struct outcome outcome = accepted("auth:\n  users:\n    ana: {password_hash: " HASH ", role: administrator}\n"
                                      "    bob:\n      password_hash: " HASH "\n      role: editor\n"
                                      "      tags: {team: backend, env: prod}\n      name_prefix: etl-\n");
    char scope[SCOPE_TEXT_SIZE];
    (void)state;
    assert_true(outcome.config->auth.enabled); /* also without a tokens_file */
    assert_int_equal(outcome.config->auth.user_count, 2);
    const struct user *users = outcome.config->auth.users;
    assert_string_equal(users[0].name, "ana");
    assert_int_equal(users[0].role, ROLE_ADMINISTRATOR);
    assert_true(scope_is_all(&users[0].scope));
    assert_int_equal(users[1].role, ROLE_EDITOR);
    assert_string_equal(scope_text(&users[1].scope, scope), "name prefix etl-, tags team=backend, env=prod");
    outcome_deinit(&outcome);
}

static void test_wrong_users(void **state)
{
    static const struct refusal refusals[] = {
        {"auth: {users: ana}",
         AT "users: must be a map in the file, such as {ana: {password_hash: ..., role: viewer}}"},
        {"auth: {users: {ana: x}}", AT "users.ana: must be a group with password_hash and role, not a single value"},
        {"auth: {users: {\"a b\": {password_hash: " HASH ", role: viewer}}}",
         AT "users.a b: is not a name; use letters, digits and \"-_.@+\", a letter or digit first and last, at "
            "most 63 bytes"},
        {"auth: {users: {ana: {role: viewer}}}",
         AT "users.ana.password_hash: is missing; `chronosctl token password NAME` makes one"},
        {"auth: {users: {ana: {password_hash: hunter2, role: viewer}}}",
         AT "users.ana.password_hash: is not a bcrypt or yescrypt hash; `chronosctl token password NAME` makes one"},
        {"auth: {users: {ana: {password_hash: " HASH "}}}",
         AT "users.ana.role: is missing; write viewer, operator, editor or administrator"},
        {"auth: {users: {ana: {password_hash: " HASH ", role: root}}}",
         AT "users.ana.role: \"root\" is not one of viewer, operator, editor, administrator"},
        {"auth: {users: {ana: {password_hash: " HASH ", role: viewer, name_prefx: a}}}",
         AT "users.ana.name_prefx: unknown key; did you mean \"name_prefix\"?"},
        {"auth: {users: {ana: {password_hash: " HASH ", role: viewer, mail: a}}}",
         AT "users.ana.mail: unknown key; a user has password_hash, role, tags and name_prefix"},
        {"auth: {users: {ana: {password_hash: " HASH ", role: viewer, name_prefix: a b}}}",
         AT "users.ana.name_prefix: has 1 to 128 letters, digits, \".\", \"_\" and \"-\", as names of jobs do"},
        {"auth: {users: {ana: {password_hash: " HASH ", role: administrator, name_prefix: a}}}",
         AT "users.ana.role: an administrator has no scope; leave out tags and name_prefix"},
        {"auth: {users: {ana: {password_hash: " HASH ", role: viewer, tags: a}}}",
         AT "users.ana.tags: must be a map, such as {team: backend}"},
    };
    (void)state;
    assert_all_refused(refusals, COUNT(refusals));
}

static void test_provider(void **state)
{
    struct outcome outcome =
        accepted("auth: {oidc: {" OIDC ", client_secret: s, roles: {ops: administrator, \"/a b\": viewer}}}");
    (void)state;
    assert_true(outcome.config->auth.enabled);
    assert_string_equal(outcome.config->oidc.issuer, "https://id.example.org");
    assert_string_equal(outcome.config->oidc.groups_claim, "groups");
    assert_null(outcome.config->oidc.redirect_uri);
    assert_int_equal(outcome.config->oidc.role_count, 2);
    assert_string_equal(outcome.config->oidc.roles[1].group, "/a b");
    assert_int_equal(outcome.config->oidc.roles[1].role, ROLE_VIEWER);
    assert_null(outcome.config->oidc.scopes);
    outcome_deinit(&outcome);

    outcome = accepted("auth: {oidc: {" OIDC ", scopes: email, people: {ana@example.org: editor}}}");
    assert_string_equal(outcome.config->oidc.scopes, "email");
    assert_int_equal(outcome.config->oidc.role_count, 0);
    assert_int_equal(outcome.config->oidc.people_count, 1);
    assert_string_equal(outcome.config->oidc.people[0].group, "ana@example.org");
    outcome_deinit(&outcome);
}

static void test_wrong_provider(void **state)
{
    static const struct refusal refusals[] = {
        {"auth: {oidc: {issuer: \"http://id.example.org\", client_id: a, roles: {a: viewer}}}",
         AT "oidc.issuer: \"http://id.example.org\" must begin with https://, since secrets are sent to it"},
        {"auth: {oidc: {issuer: \"https://id.example.org\", roles: {a: viewer}}}",
         AT "oidc.issuer: needs auth.oidc.client_id, the client ID of Chronos at the provider"},
        {"auth: {oidc: {client_id: a}}", AT "oidc.client_id: has no effect without auth.oidc.issuer"},
        {"auth: {oidc: {" OIDC "}}",
         AT "oidc.issuer: needs auth.oidc.roles or auth.oidc.people: without a role, no user can sign in"},
        {"auth: {oidc: {" OIDC ", people: {ana: viewer}}}",
         AT "oidc.people.ana: write the e-mail address of one person, such as ana@example.org"},
        {"auth: {oidc: {" OIDC ", people: {\"*@b\": viewer}}}",
         AT "oidc.people.*@b: write the e-mail address of one person, such as ana@example.org"},
        {"auth: {oidc: {" OIDC ", roles: {a: b}}}",
         AT "oidc.roles.a: \"b\" is not one of viewer, operator, editor, administrator"},
        {"auth: {oidc: {" OIDC ", roles: {a: viewer}, redirect_uri: \"https://chronos.example.org/\"}}",
         AT "oidc.redirect_uri: must end with /api/v1/session/oidc/callback"},
    };
    (void)state;
    assert_all_refused(refusals, COUNT(refusals));
}

static void test_grants(void **state)
{
    static const struct refusal refusals[] = {
        {"auth: {oidc: {" OIDC ", roles: {a: {role: administrator, tags: {team: web}}}}}",
         AT "oidc.roles.a.role: an administrator has no scope; leave out tags and name_prefix"},
        {"auth: {oidc: {" OIDC ", roles: {a: {role: editor, team: web}}}}",
         AT "oidc.roles.a.team: unknown key; a grant has role, tags and name_prefix"},
        {"auth: {oidc: {" OIDC ", roles: {a: {tags: {team: web}}}}}",
         AT "oidc.roles.a.role: is missing; write viewer, operator, editor or administrator"},
    };
    struct outcome outcome = accepted("auth: {oidc: {" OIDC ", roles: {web: {role: editor, tags: {team: web}}}, "
                                      "people: {ana@example.org: {role: viewer, name_prefix: etl-}}}}");
    char scope[SCOPE_TEXT_SIZE];
    (void)state;
    assert_int_equal(outcome.config->oidc.roles[0].role, ROLE_EDITOR);
    assert_string_equal(scope_text(&outcome.config->oidc.roles[0].scope, scope), "tags team=web");
    assert_string_equal(scope_text(&outcome.config->oidc.people[0].scope, scope), "name prefix etl-");
    outcome_deinit(&outcome);
    assert_all_refused(refusals, COUNT(refusals));
}

static void test_proxy(void **state)
{
    static const struct refusal refusals[] = {
        {TRUSTS "auth: {proxy: {people: {ana: viewer}}}}",
         AT "proxy.people: needs auth.proxy.secret or CHRONOS_AUTH_PROXY_SECRET, because jobs can use the proxy's "
            "address too; `openssl rand -hex 32` makes a secret"},
        {"auth: {proxy: {secret: " SECRET ", roles: {a: viewer}}}",
         AT "proxy.secret: needs server.http.trusted_proxies, with the address of the proxy"},
        {TRUSTS "auth: {proxy: {secret: 0123456789abcdef0123456789abcde, roles: {a: viewer}}}}",
         AT "proxy.secret: needs at least 32 characters; `openssl rand -hex 32` makes a secret"},
        {TRUSTS "auth: {proxy: {secret: \"" SECRET "\\n\", roles: {a: viewer}}}}",
         AT "proxy.secret: holds a line break or another control character"},
        {PROXY "roles: {}}}}",
         AT "proxy.secret: needs auth.proxy.roles or auth.proxy.people: without a role, no user can sign in"},
        {PROXY "roles: {a: viewer}, user_header: \"Remote User\"}}}",
         AT "proxy.user_header: must be the name of a header, such as Remote-User"},
        {PROXY "roles: {a: viewer}, groups_header: x-chronos-proxy-secret}}}",
         AT "proxy.groups_header: is the header of the secret; choose another one"},
        {PROXY "roles: {\"cn=a,dc=b\": viewer}}}}",
         AT "proxy.roles: the group \"cn=a,dc=b\" contains the separator \",\", so it can never match; set "
            "auth.proxy.groups_separator to the text that the proxy puts between groups"},
    };
    struct outcome outcome = accepted(PROXY "groups_separator: \";\", roles: {\"cn=a,dc=b\": viewer}}}}");
    struct buffer out;
    (void)state;
    assert_true(outcome.config->auth.enabled);
    assert_string_equal(outcome.config->proxy.user_header, "Remote-User");
    assert_string_equal(outcome.config->proxy.groups_header, "Remote-Groups");

    buffer_init(&out, 1 << 20);
    struct json_writer w = json_writer_on(&out);
    config_show(outcome.config, &w);
    assert_null(strstr(out.data, SECRET));
    buffer_deinit(&out);
    outcome_deinit(&outcome);
    assert_all_refused(refusals, COUNT(refusals));
}

static struct outcome many_users(int count)
{
    struct buffer text;
    buffer_init(&text, 1 << 20);
    buffer_append_string(&text, "auth:\n  users:\n");
    for (int i = 0; i < count; i++)
        buffer_appendf(&text, "    u%d: {password_hash: " HASH ", role: viewer}\n", i);
    struct outcome outcome = outcome_of_text(text.data);
    buffer_deinit(&text);
    return outcome;
}

static void check_group_name(size_t size, bool is_good)
{
    char text[1024], name[GROUP_NAME_MAX + 2];
    memset(name, 'g', size);
    name[size] = '\0';
    (void)snprintf(text, sizeof text, "auth: {oidc: {" OIDC ", roles: {%s: viewer}}}", name);
    struct outcome outcome = outcome_of_text(text);
    assert_int_equal(outcome.status == STATUS_OK, is_good);
    outcome_deinit(&outcome);
}

static void test_limits(void **state)
{
    struct outcome outcome = many_users(USERS_MAX);
    (void)state;
    assert_int_equal(outcome.status, STATUS_OK);
    outcome_deinit(&outcome);
    outcome = many_users(USERS_MAX + 1);
    assert_int_equal(outcome.count, 1);
    assert_non_null(strstr(outcome.messages[0], "auth.users: has 1001 members; at most 1000 are allowed"));
    outcome_deinit(&outcome);
    check_group_name(GROUP_NAME_MAX, true);
    check_group_name(GROUP_NAME_MAX + 1, false);
}

/* Hashes and secrets stay out of debug bundles. */
static void test_hidden(void **state)
{
    struct outcome outcome = accepted("auth: {users: {ana: {password_hash: " HASH ", role: viewer}}, oidc: {" OIDC
                                      ", client_secret: hidden, roles: {a: viewer}}}");
    struct buffer out;
    (void)state;
    buffer_init(&out, 1 << 20);
    struct json_writer w = json_writer_on(&out);
    config_show(outcome.config, &w);
    assert_non_null(strstr(out.data, "\"auth.oidc.issuer\":\"https://id.example.org\""));
    assert_null(strstr(out.data, "hidden"));
    assert_null(strstr(out.data, "CCCC"));
    buffer_deinit(&out);
    outcome_deinit(&outcome);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_users),          cmocka_unit_test(test_wrong_users), cmocka_unit_test(test_provider),
        cmocka_unit_test(test_wrong_provider), cmocka_unit_test(test_limits),      cmocka_unit_test(test_hidden),
        cmocka_unit_test(test_grants),         cmocka_unit_test(test_proxy),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
