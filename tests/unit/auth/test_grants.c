/* The grants of an account, and the account that a proxy's headers describe. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "lib/auth/grants.h"
#include "lib/auth/proxy_account.h"
#include "lib/base/cleanup.h"

#define TAGS(text) .tags = "" text, .tags_size = sizeof(text)

static const struct group_role groups[] = {
    {(char[]){"web"}, ROLE_EDITOR, {TAGS("team=web")}},
    {(char[]){"data"}, ROLE_EDITOR, {TAGS("team=data")}},
    {(char[]){"staff"}, ROLE_VIEWER, {.tags_size = 0}},
    {(char[]){"ops"}, ROLE_ADMINISTRATOR, {.tags_size = 0}},
    {(char[]){"a-prod"}, ROLE_EDITOR, {TAGS("team=web\0env=prod")}},
    {(char[]){"b-prod"}, ROLE_EDITOR, {TAGS("env=prod\0team=web")}},
    {(char[]){"web-readers"}, ROLE_VIEWER, {TAGS("team=web")}},
    {(char[]){"etl"}, ROLE_OPERATOR, {.name_prefix = "etl-", TAGS("env=prod")}},
};
static const struct group_role people[] = {{(char[]){"Ana"}, ROLE_OPERATOR, {.tags_size = 0}}};
static const struct grant_table table = {groups, people, sizeof groups / sizeof *groups, 1, false, false};

static struct bytes bytes_of_text(const char *text)
{
    return (struct bytes){text, strlen(text)};
}

static cJSON *account_of(const char *name, const char *list)
{
    return proxy_account_new(bytes_of_text(name), bytes_of_text(list), ";");
}

static void assert_grants(const struct grant_table *entries, const cJSON *account, const char *expected)
{
    struct grants grants;
    grants_find(entries, account, &grants);

    auto_buffer struct buffer names = {.limit = 4096};
    for (uint32_t i = 0; i < grants.count; i++) {
        char name[GRANT_NAME_SIZE];
        buffer_appendf(&names, "%s%s", i > 0 ? "; " : "",
                       grant_name(grants.items[i]->role, &grants.items[i]->scope, name));
    }
    assert_string_equal(names.size > 0 ? names.data : "", expected);
}

static void covered_grants_are_dropped_and_none_are_joined(void **state)
{
    static const char *const rows[][3] = {
        {"bob", "staff;web", "editor of team=web; viewer of all jobs"},
        {"bob", "web;data;web", "editor of team=data; editor of team=web"},
        {"bob", "web;ops;staff", "administrator of all jobs"},
        {"bob", "a-prod;web;web-readers", "editor of team=web"},
        {"bob", "b-prod;a-prod;web-readers", "editor of team=web, env=prod; viewer of team=web"},
        {"bob", "etl;staff;web-readers", "operator of etl-*, env=prod; viewer of all jobs"},
        {"Ana", "etl;staff;web", "editor of team=web; operator of all jobs"},
        {"ana", "Web;Ana", ""},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        auto_json cJSON *account = account_of(rows[i][0], rows[i][1]);
        assert_grants(&table, account, rows[i][2]);
    }
}

static void a_choice_is_a_scope(void **state)
{
    auto_json cJSON *account = account_of("bob", "a-prod;data;staff");
    struct grants grants;
    (void)state;
    grants_find(&table, account, &grants);
    assert_string_equal(grants_choose(&grants, NULL)->group, "a-prod");
    assert_string_equal(grants_choose(&grants, &groups[1].scope)->group, "data");
    assert_string_equal(grants_choose(&grants, &groups[2].scope)->group, "staff");
    assert_string_equal(grants_choose(&grants, &groups[7].scope)->group, "a-prod"); /* that grant is gone */
}

static void an_account_keeps_only_what_counts(void **state)
{
    struct grant_table plain = table;
    auto_json cJSON *account = account_of("bob", "others;web;staff;staff");
    auto_json cJSON *expected = account_of("bob", "staff");
    (void)state;
    plain.ignores_scoped = true;
    assert_grants(&plain, account, "viewer of all jobs");
    assert_true(grants_trim_account(&plain, account));
    assert_true(cJSON_Compare(account, expected, true));
}

static void groups_of_a_proxy_are_split_and_trimmed(void **state)
{
    auto_json cJSON *account = account_of("ana", " cn=a b,dc=c;\tcn=x\\;cn=ops,dc=c ;; d\\\\;e\\");
    auto_free char *text = cJSON_PrintUnformatted(account);
    (void)state;
    assert_string_equal(text, "{\"subject\":\"ana\",\"groups\":"
                              "[\"cn=a b,dc=c\",\"cn=x\\\\;cn=ops,dc=c\",\"d\\\\\\\\\",\"e\\\\\"]}");
}

static void a_name_is_never_repaired(void **state)
{
    static const char *const wrong[] = {"", "a\tb", "a\x7f", "a\xc2\x85", "a\xc2", "\xff"};
    char longest[PROXY_NAME_MAX + 1];
    (void)state;
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++)
        assert_non_null(proxy_name_check(bytes_of_text(wrong[i])));
    assert_null(proxy_name_check(bytes_of_text("EXAMPLE\\J\xc3\xbcrgen M")));

    memset(longest, 'a', sizeof longest);
    assert_null(proxy_name_check((struct bytes){longest, PROXY_NAME_MAX}));
    assert_non_null(proxy_name_check((struct bytes){longest, PROXY_NAME_MAX + 1}));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(covered_grants_are_dropped_and_none_are_joined),
        cmocka_unit_test(a_choice_is_a_scope),
        cmocka_unit_test(an_account_keeps_only_what_counts),
        cmocka_unit_test(groups_of_a_proxy_are_split_and_trimmed),
        cmocka_unit_test(a_name_is_never_repaired),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
